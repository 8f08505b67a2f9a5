package script

import (
	"fmt"
	"strings"
	"testing"
	"testing/iotest"
)

// split returns the statements of a text as line:text, and then why the rest is none.
func split(text string) string {
	var s Splitter
	var found []string
	lines := NewLines(iotest.OneByteReader(strings.NewReader(text)))
	for number := 1; ; number++ {
		line, err := lines.Next()
		if err != nil {
			break
		}
		if err := s.Add(line, number); err != nil {
			found = append(found, err.Error())
		}
		for _, st := range s.Take() {
			found = append(found, fmt.Sprint(st.Line, ":", st.Text))
		}
	}
	if line, why, _ := s.Unfinished(); !s.Complete() {
		found = append(found, fmt.Sprint(line, ": ", why))
	}
	return strings.Join(found, "|")
}

func TestSplitter(t *testing.T) {
	for text, want := range map[string]string{
		"-- a;\n// b;\n/* c;\n */":                         "",
		"a;\n\nb\nc; d;":                                   "1:a;|3:b\nc;|4:d;",
		"a; -- it's\rb 'x\r\ny';\r\n\ufeffc 5µs;":          "1:a;|2:b 'x\r\ny';|4:c 5µs;",
		"/* ; */ a 'it''\n''s;' \"x;\"\"y\" $$ ;\n $$ ;":   "1:a 'it''\n''s;' \"x;\"\"y\" $$ ;\n $$ ;",
		"begin batch\nu;\ni; apply Batch;\nx;":             "1:begin batch\nu;\ni; apply Batch;|4:x;",
		"insert into begin (apply) values (1);":            "1:insert into begin (apply) values (1);",
		"a; DESC b -- c\nsource 'x\ny'\nexit":              "1:a;|1:DESC b|2:source 'x\ny'|4:exit",
		"a;\nb":                                            "1:a;|2: the last statement has no semicolon",
		"a;\nb;\t/* c\nd;":                                 "1:a;|2: a comment is not closed",
		"a\n'b;\nc;":                                       "2: a quote (') is not closed",
		"begin transaction\nu;\ncommit\nTransaction; x;":   "1:begin transaction\nu;\ncommit\nTransaction;|4:x;",
		"BEGIN TRANSACTION u commit x; APPLY TRANSACTION;": "1:BEGIN TRANSACTION u commit x; APPLY TRANSACTION;",
		"BEGIN TRANSACTION u; COMMIT;":                     "1: the transaction has no COMMIT TRANSACTION",
		"BEGIN BATCH a;":                                   "1: the batch has no APPLY BATCH",
		"é @;\nb;":                                         "Invalid syntax at char 1|2:b;",
		"a; -- caf\xe9\nb 'caf\xe9';\nc '\ncaf\xe9';\nd;/": "1:a;|Line 2 is not UTF-8: save the file as UTF-8|Line 4 is not UTF-8: save the file as UTF-8|5: the last statement has no semicolon",
	} {
		if got := split(text); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// FuzzSplitter also checks that the tokens of any text have values.
func FuzzSplitter(f *testing.F) {
	f.Add("a 'b''' $$c$$ \"d\" /* e */ -- f\r;'")
	f.Fuzz(func(_ *testing.T, text string) {
		split(text)
		for _, t := range Tokens(text) {
			_ = t.Name()
		}
	})
}
