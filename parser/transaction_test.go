package parser

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/parser/ast"
)

// printedForms are statements of the dialect 6.0 as the tree prints them.
var printedForms = []string{
	`BEGIN TRANSACTION USING TIMEOUT 1s LET x = (SELECT a, "B" FROM k.t WHERE p = :a LIMIT 1); SELECT x.a, x."B".f, x.m[:b]; ` +
		"IF x IS NOT NULL AND x.m[:c] <= :d AND x.a IS NULL THEN UPDATE t SET a += x.a, m[:e] = x.u.f, n = n - 1 WHERE p = :f; " +
		"INSERT INTO t (p, a) VALUES (k.f(1), x.a); DELETE FROM t WHERE p = 1; END IF COMMIT TRANSACTION",
	"BEGIN TRANSACTION SELECT let, commit FROM transaction WHERE end = 1; UPDATE then SET let = 1 WHERE commit = 2; COMMIT TRANSACTION",
	`SELECT * FROM t WHERE a = 1 ALLOW FILTERING WITH included_indexes = {a, k."B"} AND excluded_indexes = {c}`,
}

func TestTransactionTrees(t *testing.T) {
	for _, text := range printedForms {
		if p, err := ParseIn(cql.Dialect6, text); err != nil || p.Statement.String() != text || !p.Shaped {
			t.Errorf("%s: %+v, %v", text, p, err)
		}
	}
	p, _ := ParseIn(cql.Dialect6, printedForms[0])
	if !slices.Equal(p.Markers, strings.Fields("a b c d e f")) {
		t.Errorf("markers %q", p.Markers)
	}
	p, err := ParseIn(cql.Dialect6, "BEGIN TRANSACTION\n DELETE FROM t WHERE k = '𝄞'; DELETE FROM t WHERE k = 1;\n\nDELETE FROM t WHERE k = 2; APPLY TRANSACTION;")
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"at [2:2]", "at [2:32]", "at [4:1]"} {
		if got := p.Statement.(*ast.Transaction).Writes[i].At(); got != want {
			t.Errorf("write %d is %s, not %s", i, got, want)
		}
	}
}

// FuzzDialect6 checks that a text is refused with an error for the client, or that its printed tree prints the same.
func FuzzDialect6(f *testing.F) {
	for _, text := range printedForms {
		words := strings.Fields(text)
		for i := range words {
			f.Add(strings.Join(words[:i+1], " "))
			f.Add(strings.Join(slices.Delete(slices.Clone(words), i, i+1), " "))
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, err := ParseIn(cql.Dialect6, text)
		if err != nil {
			if _, ok := errors.AsType[*cql.Error](err); !ok {
				t.Fatalf("%q: %#v", text, err)
			}
			return
		}
		printed := p.Statement.String()
		if again, err := ParseIn(cql.Dialect6, printed); err != nil || again.Statement.String() != printed {
			t.Fatalf("%q is printed as %q: %v", text, printed, err)
		}
	})
}
