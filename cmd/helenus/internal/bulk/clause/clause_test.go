package clause

import (
	"fmt"
	"testing"
)

func TestParseWhere(t *testing.T) {
	for text, want := range map[string]string{
		`a = 'x AND y IS NULL' and "B" is not null -- c`: `{[a = 'x AND y IS NULL'] [{B false}]} <nil>`,
		`(a, b) > (1, -2.5) AND c IS NULL`:               `{[(a, b) > (1, -2.5)] [{c true}]} <nil>`,
		`a = 1 OR b = 2 AND c = 3`:                       `{[(a = 1 OR b = 2 AND c = 3)] []} <nil>`,
		`a = 1 OR b IS NULL`:                             `{[] []} a test for null is COLUMN IS NULL or COLUMN IS NOT NULL, joined to the rest by AND`,
		`a = 1) OR (b = 2`:                               `{[] []} unexpected )`,
		`a = 1; DROP TABLE t`:                            `{[] []} unexpected ;`,
		`a = 'x`:                                         `{[] []} ' is missing at the end`,
		` `:                                              `{[] []} a part is empty`,
	} {
		if got := fmt.Sprintln(ParseWhere(text)); got != want+"\n" {
			t.Errorf("%s gives %s", text, got)
		}
	}
}

func TestParseSet(t *testing.T) {
	for text, want := range map[string]string{
		`A = f(b, c), "D" = {1: ',', 2: ''}`: `[{a f(b, c)} {D {1: ',', 2: ''}}] <nil>`,
		`m[1] = 2`:                           `[] expected COLUMN = VALUE for a whole column, and not m[1] = 2`,
		`a = 1, a = 2`:                       `[] a is set twice`,
	} {
		if got := fmt.Sprintln(ParseSet(text)); got != want+"\n" {
			t.Errorf("%s gives %s", text, got)
		}
	}
}
