package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// spelling is one way to write a value in a CSV field.
type spelling struct {
	text string
	// meant is the CQL literal of the one value that a person would mean, or "" if there is none.
	meant string
	// listed has the rows of cmd/helenus/internal/cqlsh/DESIGN.md by which the two shells may differ.
	listed []string
}

func spelt(text, meant string, listed ...string) spelling { return spelling{text, meant, listed} }

// The first cells of the table in cmd/helenus/internal/cqlsh/DESIGN.md.
const (
	padded       = "Spaces around a value that is not text"
	misgrouped   = "`1,5`, when THOUSANDSSEP is a comma"
	doubtful     = "`1.234`, when DECIMALSEP is not a point"
	tooLarge     = "`1e400`, which is too large for a double"
	otherTruth   = "`true` or `false`, when BOOLSTYLE defines other words for the booleans"
	noTruth      = "A boolean that is neither `true`, `false` nor a word of BOOLSTYLE"
	bareBlob     = "A blob without `0x`"
	oddAddress   = "The IP addresses `10.1` and `010.0.0.1`"
	dayCount     = "A date before the year 1 or after 9999"
	cqlTime      = "A `time` value that is written as a number of nanoseconds"
	noTime       = "An invalid time, such as `12:00:60` or a time with ten fractional digits"
	millisecond  = "A timestamp with a fraction of a second"
	cqlTimestamp = "A timestamp that is valid in CQL but does not match DATETIMEFORMAT"
	noTimestamp  = "30 February, or a timestamp with extra text after it"
	duration     = "A value of the type `duration`"
	quotedEmpty  = "`\"\"` in a text column, in a file that does not quote all fields"
	jsonQuotes   = "JSON-style double quotes in a collection"
	commaNumbers = "`[1,5, 2]`, when the decimal or thousands separator is a comma"
	apostrophes  = "`[1'000, 2]`, when THOUSANDSSEP is an apostrophe"
	emptyField   = "An empty field for a column that is not text, when the option NULL is set to a non-empty marker"
	bareColons   = "An unquoted value that contains a colon, in a map or a user type"
	emptyElement = "`''` in a map or a user type"
	nullField    = "`null`, `None` or the marker of the option NULL, in a tuple or a user type"
	extraField   = "A field that the tuple or the user type does not have"
	blankBody    = "`[ ]`, with a space between the brackets"
	openQuote    = "An unmatched apostrophe in a collection, as in `[it's]`"
)

// speller draws the spellings of values under the options of one COPY.
type speller struct {
	*rand.Rand
	copyOptions
}

func oneOf[T any](s speller, list ...T) T { return list[s.IntN(len(list))] }

// when returns the literal if the type has such a value, and else "".
func when(valid bool, literal string) string {
	if !valid {
		return ""
	}
	return literal
}

func quoted(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// scalar returns spellings of one value. The first is as COPY TO writes it.
func (s speller) scalar(kind string) []spelling {
	switch kind {
	case "tinyint", "smallint", "int", "bigint", "varint":
		return s.integer(map[string]int{"tinyint": 8, "smallint": 16, "int": 32, "bigint": 64, "varint": 64}[kind], kind == "varint")
	case "float", "double", "decimal":
		return s.fraction(kind)
	case "boolean":
		return s.boolean()
	case "blob":
		digits := fmt.Sprintf("%02x%x", s.IntN(256), []byte(strconv.Itoa(s.IntN(999))))
		v := "0x" + digits
		return []spelling{
			spelt(v, v), spelt(strings.ToUpper(v), v), spelt(`\x`+digits, v), spelt(v[:4]+" "+v[4:], v), spelt("0x", "0x"),
			spelt(v+"a", ""), spelt(v+"zz", ""), spelt(digits, "", bareBlob),
		}
	case "uuid", "timeuuid":
		v := fmt.Sprintf("%08x-%04x-1%03x-8%03x-%012x", s.Uint32(), s.IntN(1<<16), s.IntN(1<<12), s.IntN(1<<12), s.Int64N(1<<48))
		digits := strings.ReplaceAll(v, "-", "")
		return []spelling{
			spelt(v, v), spelt(strings.ToUpper(v), v), spelt("{"+v+"}", v), spelt(digits, v), spelt("{"+digits+"}", v), spelt("urn:uuid:"+v, v),
			spelt(digits[:16]+"-"+digits[16:], v), spelt(v[:14]+"4"+v[15:], when(kind == "uuid", v[:14]+"4"+v[15:])), spelt(v[1:], ""), spelt(v+"0", ""), spelt("1-2-1003-4-5", ""),
		}
	case "inet":
		four, six := fmt.Sprintf("10.%d.0.%d", s.IntN(256), s.IntN(256)), fmt.Sprintf("2001:db8::%x", s.IntN(1<<16))
		return []spelling{
			spelt(four, quoted(four)), spelt(six, quoted(six)), spelt(strings.ToUpper(six), quoted(six)), spelt(strings.Replace(six, "::", ":0:0:0:0:0000:", 1), quoted(six)),
			spelt("::ffff:1.2.3.4", "blobAsInet(0x00000000000000000000ffff01020304)"), spelt(four+"/24", ""), spelt(four+":80", ""), spelt("["+six+"]", ""), spelt(six+"%1", ""), spelt("localhost", ""), spelt("10.0.0.256", ""),
			spelt(oneOf(s, "10.1", "10.1.2", "167772161", "010.0.0.1", "0x10.0.0.1"), "", oddAddress),
		}
	case "date":
		return s.date()
	case "time":
		return s.timeOfDay()
	case "timestamp":
		return s.timestamp()
	case "duration":
		v := oneOf(s, "1y2mo3d", "-90m", "12h30m5s7ms", "P2W", "PT1H", "3us")
		return []spelling{spelt(v, v, duration), spelt(strings.ToUpper(v), v, duration), spelt("5", ""), spelt("1 day", ""), spelt("1.5h", "")}
	}
	var list []spelling
	for _, text := range []string{
		"word" + strconv.Itoa(s.IntN(100)), "two words", " padded ", "it's", "'quoted'", `say "hi"`, `C:\new\dir`, "a,b;c|d", "tab\there", "k: v", "[1]",
		"10115,10117", "null", "None", "café", "日本語😀",
	} {
		list = append(list, spelt(text, quoted(text)))
	}
	return list
}

// grouped puts a separator before each three digits, or as in India before the last three and then each two.
func grouped(number, separator string, width int) string {
	for at := len(number) - 3; at > 0 && number[at-1] != '-'; at -= width {
		number = number[:at] + separator + number[at:]
	}
	return number
}

// inDigits writes a number with the digits of the script that has this zero.
func inDigits(number string, zero rune) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return r - '0' + zero
		}
		return r
	}, number)
}

func (s speller) integer(bits int, unbounded bool) []spelling {
	v := strconv.FormatInt(int64(s.Uint64())>>(64-bits+s.IntN(bits)), 10)
	if unbounded && s.IntN(3) == 0 && v != "0" {
		v += "000000000000000000001"
	}
	abs, least, beyond := strings.TrimPrefix(v, "-"), strconv.FormatInt(-1<<(bits-1), 10), strconv.FormatUint(1<<(bits-1), 10)
	list := []spelling{
		spelt(grouped(v, s.thousands, 3), v), spelt(v, v), spelt(grouped(v, s.thousands, 2), v), spelt("+"+abs, abs), spelt("00"+abs, abs), spelt(grouped(v, "_", 3), v),
		spelt(inDigits(v, oneOf(s, '٠', '०', '０')), v), spelt(least, least), spelt(beyond, when(unbounded, beyond)), spelt("-0", "0"), spelt(v+s.decimal+"0", ""), spelt(v+"e1", ""), spelt("0x1F", ""),
		spelt(v+"L", ""), spelt("_"+abs, ""), spelt("--"+abs, ""), spelt("$"+abs, ""), spelt("-", ""),
	}
	if s.thousands != "" {
		list = append(list, spelt("1"+s.thousands+"5", "", misgrouped))
	}
	return list
}

func (s speller) fraction(kind string) []spelling {
	whole, part := strconv.Itoa(s.IntN(2e8)>>s.IntN(28)-s.IntN(50)), strconv.FormatInt(s.Int64N(1e17)>>s.IntN(56), 10)
	v, local, exponent := whole+"."+part, whole+s.decimal+part, strconv.Itoa(s.IntN(50)-25)
	withPoint := spelt(v, v)
	switch {
	case s.thousands == "." && len(part) == 3:
		withPoint = spelt(v, whole+part)
	case s.thousands == ".":
		withPoint = spelt(v, "", misgrouped)
	case s.decimal != "." && len(part) == 3 && len(strings.TrimPrefix(whole, "-")) <= 3 && whole != "0":
		withPoint = spelt(v, "", doubtful)
	}
	list := []spelling{
		spelt(grouped(whole, s.thousands, 3)+s.decimal+part, v), spelt(local, v), withPoint, spelt(whole, whole), spelt(local+"00", v+"00"), spelt(whole+s.decimal, whole),
		spelt(s.decimal+part, "0."+part), spelt("+1"+s.decimal+part, "1."+part), spelt(local+"e"+exponent, v+"e"+exponent), spelt(whole+"E+03", whole+"e3"),
		spelt(grouped(whole, "_", 3)+s.decimal+part, v), spelt(inDigits(local, '٠'), v), spelt("-0"+s.decimal+"0", "-0.0"), spelt("1e-400", "1e-400"),
		spelt(local+"f", ""), spelt(local+"%", ""), spelt("0x1p-2", ""), spelt("1e", ""), spelt(s.decimal, ""), spelt("1/2", ""), spelt("1"+s.decimal+"2"+s.decimal+"3", ""),
		spelt("1e39", when(kind != "float", "1e39")),
		spelt(oneOf(s, "NaN", "nan"), when(kind != "decimal", "NaN")), spelt(oneOf(s, "Infinity", "inf", "+INF"), when(kind != "decimal", "Infinity")),
		spelt("-Infinity", when(kind != "decimal", "-Infinity")), spelt("-nan", map[string]string{"float": "blobAsFloat(0xffc00000)", "double": "blobAsDouble(0xfff8000000000000)"}[kind]),
	}
	if s.thousands != "" {
		list = append(list, spelt("1"+s.thousands+"5", "", misgrouped), spelt(local+s.thousands+"5", "", misgrouped))
	}
	if kind == "float" { // just above the middle between two floats, where the nearest double is the middle
		list = append(list, spelt("1"+s.decimal+"00000005960464477539062500001", "1.0"))
	}
	if kind != "decimal" {
		list = append(list, spelt("1e400", "", tooLarge))
	}
	return list
}

func (s speller) boolean() []spelling {
	i := s.IntN(2)
	word, v := s.truths[i], []string{"true", "false"}[i]
	return []spelling{
		spelt(word, v), spelt(strings.ToUpper(word), v), spelt(strings.ToLower(word), v), spelt(v, v, otherTruth),
		spelt(oneOf(s, "t", "f", "on", "2", "nope"), "", noTruth),
	}
}

func (s speller) instant() time.Time { return time.Unix(s.Int64N(4e9)-5e8, 0).UTC() }

func (s speller) date() []spelling {
	t := s.instant()
	day := t.Format(time.DateOnly)
	v := quoted(day)
	return []spelling{
		spelt(day, v), spelt(t.Format("2006-1-2"), v), spelt(t.Format("2006-01-_2"), v), spelt("+"+day, v), spelt("0001-01-01", "'0001-01-01'"), spelt("9999-12-31", "'9999-12-31'"),
		spelt(t.Format("06-01-02"), ""), spelt(t.Format("2006/01/02"), ""), spelt(t.Format("02-01-2006"), ""), spelt(t.Format("20060102"), ""), spelt(day+" 10:00:00", ""),
		spelt(day+"Z", ""), spelt("2023-02-29", ""), spelt("2023-13-01", ""), spelt("45000", ""),
		spelt("-800000", "2146683648", dayCount), spelt("+12345-01-01", "'+12345-01-01'", dayCount),
	}
}

func (s speller) timeOfDay() []spelling {
	t := s.instant()
	clock, part := t.Format(time.TimeOnly), fmt.Sprintf("%09d", s.IntN(1e9))
	short := clock + "." + part[:1+s.IntN(8)]
	return []spelling{
		spelt(clock+"."+part, quoted(clock+"."+part)), spelt(clock, quoted(clock)), spelt(short, quoted(short)), spelt(clock+".", quoted(clock)),
		spelt(fmt.Sprintf("%d:%d:%d", t.Hour(), t.Minute(), t.Second()), quoted(clock)), spelt(clock[:5], ""), spelt(t.Format("3:04:05 PM"), ""), spelt("24:00:00", ""),
		spelt("12:60:00", ""), spelt(clock+"Z", ""), spelt("+"+clock, ""), spelt("12:00:60", "", noTime), spelt("01:00:00."+part+"1", "", noTime), spelt("45000", "45000", cqlTime),
	}
}

func (s speller) timestamp() []spelling {
	t := s.instant()
	zoned, fine := t.In(time.FixedZone("", (s.IntN(48)-22)*1800)), t.Add(time.Duration(s.IntN(1e6))*time.Microsecond)
	ms := func(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }
	inFormat := func(t time.Time, layout string) spelling {
		if !strings.Contains(layout, "-07") {
			t = t.UTC()
		}
		read, _ := time.Parse(layout, t.Format(layout))
		return spelt(t.Format(layout), ms(read))
	}
	own, fraction := inFormat(t, s.layout), inFormat(fine, s.layout)
	fraction.listed = []string{millisecond}
	list := []spelling{
		own, inFormat(zoned, s.layout), fraction, inFormat(t, strings.NewReplacer("002", "002", "01", "1", "02", "2", "04", "4").Replace(s.layout)),
		spelt(strings.ToUpper(own.text), own.meant), spelt(strings.Replace(own.text, " ", "  ", 1), own.meant), spelt(ms(fine), ms(fine)), spelt("+5", "5"),
		inFormat(t, time.DateOnly), inFormat(t, time.DateTime), spelt(t.Format(time.DateTime+"+0000"), ms(t)),
		spelt("2023-02-30 10:00:00", "", noTimestamp), spelt(t.Format(time.DateTime)+" or so", "", noTimestamp), spelt("2023-01-01 25:00:00", "", noTimestamp),
		spelt("now", ""), spelt(t.Format("2 Jan 06"), ""), spelt("1.5e12", ""), spelt(t.Format("06-01-02"), ""),
	}
	for _, layout := range []string{"2006-01-02 15:04", "2006-01-02T15:04:05", "2006-01-02T15:04:05.000Z", "2006-01-02 15:04:05-0700", "2006-01-02T15:04:05-07:00", "2006-01-02-0700"} {
		other := inFormat(zoned, layout)
		list = append(list, spelt(other.text, other.meant, cqlTimestamp))
	}
	return list
}
