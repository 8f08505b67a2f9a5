package types

import (
	"math"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

// unescape reverses the escapes in the recorded results.
var unescape = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\t`, "\t", `\r`, "\r")

// sameAnswer compares with a recorded result.
func sameAnswer(got, want string) bool { return got == unescape.Replace(want) }

func TestTextGolden(t *testing.T) {
	golden(t, "text.tsv", func(t *testing.T, typ *Type, args []string) {
		v := unhex(t, args[0])
		var got string
		switch args[1] {
		case "string":
			if typ.Kind == Counter || typ.Kind == Custom {
				return // Cassandra prints a counter's bytes here, but CAST returns the number; a custom type has no text.
			}
			got = string(typ.AppendText(nil, v))
		case "json":
			if typ.Kind == Custom {
				return
			}
			got = string(typ.AppendJSON(nil, v))
			if typ.IsZeroDuration(v) {
				args[2] = `"0s"` // Cassandra's "" is read back as an empty value
			}
			if typ.Kind == Timestamp && len(v) == 8 && Int64(v) < firstYearMillis {
				args[2] = strconv.FormatInt(Int64(v), 10) // Cassandra's text lacks the era
			}
		case "cqllit":
			got = string(typ.AppendCQL(nil, v))
		}
		if !sameAnswer(got, args[2]) {
			t.Errorf("%s: %s of %s is %q, want %q", typ, args[1], args[0], got, args[2])
		}
	})
}

func TestFromStringGolden(t *testing.T) {
	golden(t, "fromstring.tsv", func(t *testing.T, typ *Type, args []string) {
		s, err := strconv.Unquote(args[0])
		if err != nil {
			t.Fatalf("%s: %v", args[0], err)
		}
		v, err := typ.FromString(s)
		if got := answer(t, enhex(v), err); !sameAnswer(got, args[1]) {
			t.Errorf("%s: from string %s: %q, want %q", typ, args[0], got, args[1])
		}
	})
}

// roundedDecimals maps the JSON numbers that Cassandra rounds to a double to their exact decimals.
var roundedDecimals = map[string]string{"1E400": "ok xfffffe7001", "100000000000000000000.5": "ok x000000013635c9adc5dea00005"}

func TestFromJSONGolden(t *testing.T) {
	golden(t, "fromjson.tsv", func(t *testing.T, typ *Type, args []string) {
		s, err := strconv.Unquote(args[0])
		if err != nil {
			t.Fatalf("%s: %v", args[0], err)
		}
		var v []byte
		decoded, err := DecodeJSON(s)
		got := ""
		if err != nil {
			got = "err Error decoding JSON string: " + err.Error()
		} else {
			v, err = typ.FromJSON(decoded)
			got = answer(t, enhex(v), err)
		}
		if exact, rounded := roundedDecimals[s]; rounded && typ.Kind == Decimal {
			args[1] = exact
		}
		if !sameAnswer(got, args[1]) {
			t.Errorf("%s: from JSON %s: %q, want %q", typ, args[0], got, args[1])
		}
	})
}

// constOf returns the kind of a CQL constant, and its text as the parser returns it.
func constOf(s string) (ConstKind, string) {
	_, isUUID := ParseUUID(s)
	switch last := s[len(s)-1]; {
	case s[0] == '\'':
		return ConstString, s[1 : len(s)-1]
	case s == "null":
		return ConstNull, ""
	case isUUID:
		return ConstUUID, s
	case strings.HasPrefix(strings.ToLower(s), "0x"):
		return ConstHex, s[2:]
	case strings.EqualFold(s, "true"):
		return ConstBoolean, s
	case strings.Trim(s, "-0123456789") == "":
		return ConstInteger, s
	case strings.HasSuffix(s, "NaN") || strings.HasSuffix(s, "Infinity"):
		return ConstFloat, s
	case last >= '0' && last <= '9':
		return ConstFloat, s
	}
	return ConstDuration, s
}

func TestFromConstantGolden(t *testing.T) {
	golden(t, "literal.tsv", func(t *testing.T, typ *Type, args []string) {
		s, err := strconv.Unquote(args[0])
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(args[1], " constant (") || typ.Kind == Custom {
			return // the planner refuses this kind
		}
		kind, text := constOf(s)
		if typ.AcceptsConstant(kind) == NotAssignable {
			t.Errorf("%s does not accept %s", typ, s)
			return
		}
		v, err := typ.FromConstant(kind, text)
		if got := answer(t, enhex(v), err); !sameAnswer(got, args[1]) {
			t.Errorf("%s: constant %s: %q, want %q", typ, s, got, args[1])
		}
	})
}

func TestAcceptsConstantGolden(t *testing.T) {
	names := map[string]Assignability{
		"NOT_ASSIGNABLE": NotAssignable, "WEAKLY_ASSIGNABLE": WeaklyAssignable, "EXACT_MATCH": ExactMatch,
	}
	order := []ConstKind{ConstString, ConstInteger, ConstUUID, ConstFloat, ConstBoolean, ConstHex, ConstDuration, ConstNull}
	golden(t, "assign.tsv", func(t *testing.T, typ *Type, args []string) {
		for i, want := range strings.Fields(args[0]) {
			if got := typ.AcceptsConstant(order[i]); got != names[want] {
				t.Errorf("%s: %s is %d, want %s", typ, order[i], got, want)
			}
		}
	})
}

// TestDurationNumbers checks that numbers beyond 64 bits cause a server error, as in Cassandra.
func TestDurationNumbers(t *testing.T) {
	_, err := ParseDuration("9223372036854775808ns")
	if err == nil || err.Error() != `java.lang.NumberFormatException: For input string: "9223372036854775808"` {
		t.Errorf("error is %v", err)
	}
	if _, ok := (DurationValue{Nanos: math.MinInt64}).Negate(); ok {
		t.Error("the least number of nanoseconds has a negation")
	}
}

// FuzzText checks that printing does not panic for any bytes, and that valid native values can be parsed back from
// their CQL, JSON and plain text.
func FuzzText(f *testing.F) {
	f.Add(byte(5), []byte{0, 0, 0, 1, 10})
	f.Add(byte(10), []byte{0x80, 0, 0, 0, 0, 0, 0, 0})
	f.Add(byte(15), []byte{0xff, 0, 0, 1})
	f.Add(byte(23), []byte{0, 0, 0, 1, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 0, 5, 0, 0, 0, 0, 7})
	f.Fuzz(func(t *testing.T, kind byte, v []byte) {
		typ := fuzzTypes[int(kind)%len(fuzzTypes)]
		typ.AppendText(nil, v)
		typ.AppendCQL(nil, v)
		json := string(typ.AppendJSON(nil, v))
		decoded, err := DecodeJSON(json)
		if err != nil {
			if len(json) > maxJSONNumber && strings.Contains(err.Error(), "length") {
				return
			}
			t.Fatalf("%s: %x prints as %s, which is not JSON: %v", typ, v, json, err)
		}
		if typ.Validate(v) != nil || len(v) == 0 {
			return
		}
		switch typ.Kind {
		case Bigint, Boolean, UUID, Timeuuid, Date, Int, Smallint, Tinyint, Varint, Inet:
			text := string(typ.AppendText(nil, v))
			back, err := typ.FromString(text)
			if err != nil || typ.Compare(typ.canonical(v), typ.canonical(back)) != 0 {
				t.Errorf("%s: %x prints as %s, which reads as %x, %v", typ, v, text, back, err)
			}
			back, err = typ.FromJSON(decoded)
			if err != nil || typ.Compare(typ.canonical(v), typ.canonical(back)) != 0 {
				t.Errorf("%s: %x prints as %s, which reads as %x, %v", typ, v, json, back, err)
			}
		}
	})
}

// FuzzFromString checks that no text produces an invalid value.
func FuzzFromString(f *testing.F) {
	for kind, s := range map[byte]string{
		10: "2011-02-03 04:05:06+01:00", 19: "P1Y2M3DT4H5M6S", 5: "1e10", 14: "::1%x", 16: "1:2:3.4",
	} {
		f.Add(kind, s)
	}
	f.Fuzz(func(t *testing.T, kind byte, s string) {
		typ := fuzzTypes[int(kind)%len(fuzzTypes)]
		if !utf8.ValidString(s) || len(s) > 200 {
			return
		}
		v, err := typ.FromString(s)
		if err == nil && len(v) > 0 && typ.Validate(v) != nil {
			t.Errorf("%s: %q gives %x: %v", typ, s, v, typ.Validate(v))
		}
	})
}

// FuzzFromJSON checks that JSON produces valid values or errors.
func FuzzFromJSON(f *testing.F) {
	f.Add(byte(23), `{"1": 2.5}`)
	f.Add(byte(25), `{"a": 1, "\"B\"": ["1d", "2h"]}`)
	f.Add(byte(27), `["a", "\u00e9"]`)
	f.Fuzz(func(t *testing.T, kind byte, s string) {
		typ := fuzzTypes[int(kind)%len(fuzzTypes)]
		decoded, err := DecodeJSON(s)
		if err != nil || !utf8.ValidString(s) {
			return
		}
		v, err := typ.FromJSON(decoded)
		if strings.Contains(s, `""`) {
			return // Cassandra stores it as an empty value even for types that do not allow that, such as a duration in a list
		}
		if err == nil && len(v) > 0 && typ.Validate(v) != nil {
			t.Errorf("%s: %q gives %x: %v", typ, s, v, typ.Validate(v))
		}
	})
}
