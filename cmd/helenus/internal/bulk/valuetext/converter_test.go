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
