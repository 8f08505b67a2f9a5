package valuetext

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/types"
)

func TestSpellings(t *testing.T) {
	for _, c := range []struct {
		of, written string
		want        string // as SELECT JSON prints it, or a part of the error after "!"
		style       Style
	}{
		{of: "int", written: "1.0", want: "1"},
		{of: "int", written: "1.5", want: "!not of type"},
		{of: "int", written: "1.000", want: "!thousands"},
		{of: "int", written: "1.000", want: "1000", style: Style{DecimalSep: ",", ThousandsSep: "."}},
		{of: "bigint", written: "9007199254740992.0", want: "!lost digits"},
		{of: "bigint", written: "1.23457E+11", want: "!not of type"},
		{of: "double", written: "1,5", want: "!--decimal-separator"},
		{of: "time", written: "0930", want: "!HH:MM:SS"},
		{of: "timestamp", written: "1700000000", want: "!--time-format"},
		{of: "timestamp", written: "202401311200", want: "!--time-format"},
		{of: "timestamp", written: "1700000000", want: `"2023-11-14 22:13:20.000Z"`, style: Style{TimeFormat: "s"}},
		{of: "timestamp", written: "1700000000000", want: `"2023-11-14 22:13:20.000Z"`},
		{of: "timestamp", written: "2024-01-31 10:00:00.5+02", want: `"2024-01-31 08:00:00.500Z"`},
		{of: "timestamp", written: "2024-07-01 10:00 BST", want: "!several time zones"},
		{of: "timestamp", written: "2024-07-01 10:00 EST", want: "!another offset"},
		{of: "timestamp", written: "2024-01-01 10:00 CEST", want: "!another offset"},
		{of: "timestamp", written: "2024-07-01 10:00 CEST", want: `"2024-07-01 08:00:00.000Z"`},
		{of: "timestamp", written: "2024-07-01 10:00 ET", want: `"2024-07-01 14:00:00.000Z"`},
		{of: "timestamp", written: "2024-07-01 10:00 JST", want: `"2024-07-01 01:00:00.000Z"`},
		{of: "timestamp", written: "2024-07-01 10:00 Europe/London", want: `"2024-07-01 09:00:00.000Z"`},
		{of: "timestamp", written: "2024-11-03 01:30 PDT", want: `"2024-11-03 08:30:00.000Z"`},
		{of: "timestamp", written: "2024-11-03 01:30 PST", want: `"2024-11-03 09:30:00.000Z"`, style: Style{Zones: "America/Los_Angeles"}},
		{of: "timestamp", written: "2024-11-03 01:30 EST", want: `"2024-11-03 06:30:00.000Z"`},
		{of: "timestamp", written: "2024-01-15 10:00 CST", want: "!--zones"},
		{of: "timestamp", written: "2024-01-15 10:00 CST", want: "!several", style: Style{Zones: "America/Chicago,Asia/Shanghai"}},
		{of: "timestamp", written: "2024-01-15 10:00 CST", want: `"2024-01-15 16:00:00.000Z"`, style: Style{Zones: "America/Chicago,America/Regina"}},
		{of: "timestamp", written: "2024-01-15 10:00 BST", want: "!several", style: Style{Zones: "Europe/London"}},
		{of: "timestamp", written: "2024-07-01 10:00 BST", want: `"2024-07-01 09:00:00.000Z"`, style: Style{Zones: "Europe/London"}},
		{of: "timestamp", written: "2024-07-01 10:00 MST", want: `"2024-07-01 17:00:00.000Z"`, style: Style{Zones: "America/Phoenix"}},
		{of: "timestamp", written: "2024-07-01 10:00 IDT", want: `"2024-07-01 07:00:00.000Z"`, style: Style{Zones: "Asia/Jerusalem"}},
		{of: "list<timestamp>", written: `["2024-07-01 10:00 IST"]`, want: "!several"},
		{of: "float", written: "16777217", want: "1.6777216E7"},
		{of: "float", written: "16777216", want: "1.6777216E7"},
		{of: "float", written: "0.123456789", want: "0.12345679"},
		{of: "double", written: "9007199254740993", want: "9.007199254740992E15"},
		{of: "date", written: "01/02/2024", want: "!--time-format"},
		{of: "date", written: "01/02/2024", want: `"2024-02-01"`, style: Style{TimeFormat: "%d/%m/%Y"}},
		{of: "date", written: "2024-02-30", want: "!no such day"},
		{of: "date", written: "2024-02-01 10:00:00", want: "!time of day"},
		{of: "blob", written: `\x0012`, want: "!0x"},
		{of: "list<text>", written: `[a b, 'it''s', "c"]`, want: `["a b", "it's", "c"]`},
		{of: "list<text>", written: "['a' 'b']", want: "!not valid"},
		{of: "list<text>", written: `['a\nb']`, want: "!backslash"},
		{of: "list<text>", written: "[a, NULL]", want: "!cannot hold null"},
		{of: "set<int>", written: "{2, 1}", want: "[1, 2]"},
		{of: "map<text, int>", written: "{b=1, a=2}", want: `{"a": 2, "b": 1}`},
		{of: "map<text, int>", written: "[('a', 1)]", want: `{"a": 1}`},
		{of: "vector<float, 2>", written: "[1]", want: "!has 1 elements"},
	} {
		of, _ := types.Parse(c.of, nil)
		v, err := NewConverter(c.style, 1<<20).Append(nil, of, Datum{Kind: Text, Text: c.written})
		cause, refused := strings.CutPrefix(c.want, "!")
		if refused != (err != nil) || refused && !strings.Contains(err.Error(), cause) || !refused && string(of.AppendJSON(nil, v)) != c.want {
			t.Errorf("%s as %s is %s: %v", c.written, c.of, of.AppendJSON(nil, v), err)
		}
	}
}

func TestKeysAreNotRounded(t *testing.T) {
	for of, cases := range map[*types.Type][2]string{ // the values that fit, and those that do not
		types.TFloat:     {"0.1 16777216 0.100000001 1.4E-45 1.500000000 -0.0 NaN", "16777217 0.123456789 1e-50"},
		types.TDouble:    {"0.1 0.10000000000000001 0.30000000000000004 5e-324 1e23 1152921504606846976", "9007199254740993 0.12345678901234567891 1e-400"},
		types.TTimestamp: {"2024-01-01T00:00:00.001000Z 2024-01-01T00:00:00.001000", "2024-01-01T00:00:00.0001Z 2024-01-01T00:00:00.0001"},
	} {
		for i, values := range cases {
			for s := range strings.FieldsSeq(values) {
				c, d := NewConverter(Style{}, 1<<20), Datum{Kind: Text, Text: s}
				_, asValue := c.Append(nil, of, d)
				c.Exact = true
				if _, asKey := c.Append(nil, of, d); asValue != nil || (c.Warning != "") != (i == 1) || (asKey != nil) != (i == 1) {
					t.Errorf("%s as %v: %v, %q, %v", s, of, asValue, c.Warning, asKey)
				}
			}
		}
	}
}

func TestGuesses(t *testing.T) {
	for _, c := range [][4]string{ // the values, and their types as fields of CSV, as a key in CSV, and as strings of JSON
		{"1 -2", "bigint", "bigint", "text"},
		{"1 -007", "text", "text", "text"},
		{"1 2.5 3.0 1e-07", "double", "double", "text"},
		{"1.1 1.10", "double", "text", "text"},
		{"0.5 9007199254740993", "decimal", "decimal", "text"},
		{"12E3", "text", "text", "text"},
		{"true FALSE", "boolean", "boolean", "text"},
		{"[1]", "list<bigint>", "list<bigint>", "text"},
		{`["1"] [007]`, "list<text>", "list<text>", "text"},
		{"2024-01-02", "date", "date", "date"},
		{"2024-1-2", "date", "date", "text"},
		{"1001-2-3", "text", "text", "text"},
		{"09:30:00", "time", "time", "time"},
		{"2024-01-02T10:00:00Z", "timestamp", "timestamp", "timestamp"},
		{"2024-01-02T10:00:00.000001Z", "timestamp", "text", "timestamp"},
		{"f47ac10b-58cc-4372-a567-0e02b2c3d479", "uuid", "uuid", "uuid"},
	} {
		for i, want := range c[1:] {
			var samples []Datum
			for s := range strings.FieldsSeq(c[0]) {
				samples = append(samples, Datum{Kind: Text, Quoted: i == 2, Text: s})
			}
			converter := NewConverter(Style{}, 1<<20)
			converter.Rules = Rules{Exact: i == 1, Guessed: true}
			if got := converter.Infer(samples).String(); got != want {
				t.Errorf("%s in form %d is %s", c[0], i, got)
			}
		}
	}
}

// FuzzScanner checks that the scanner reads JSON as package encoding/json does.
func FuzzScanner(f *testing.F) {
	f.Add(`{"a": [1e3, "\u00e9\\", null, {}], "b": true}`)
	f.Fuzz(func(t *testing.T, text string) {
		var want, got any
		d, err := (&Scanner{Loose: len(text)%2 == 0, Limit: 1 << 20}).Parse(text)
		if err == nil && json.Unmarshal([]byte(text), &want) == nil && (json.Unmarshal(d.AppendJSON(nil), &got) != nil || !reflect.DeepEqual(got, want)) {
			t.Errorf("%q is read as %v", text, d)
		}
	})
}
