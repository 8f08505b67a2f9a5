package messaging

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"testing"
)

// TestVerbTable checks that each verb has its row in the table, and no two have one name or number.
func TestVerbTable(t *testing.T) {
	f, err := parser.ParseFile(token.NewFileSet(), "verb.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]string{}
	ast.Inspect(f, func(n ast.Node) bool {
		s, ok := n.(*ast.ValueSpec)
		if !ok {
			return true
		}
		value, err := strconv.Atoi(s.Values[0].(*ast.BasicLit).Value)
		if err != nil {
			t.Fatal(err)
		}
		v, name := Verb(value), s.Names[0].Name
		switch {
		case !v.Known():
			t.Errorf("%s has no row in the table of verbtable.go", name)
		case names[v.String()] != "":
			t.Errorf("%s and %s are both %v", name, names[v.String()], v)
		}
		names[v.String()] = name
		return true
	})
	if len(names) < 20 || Verb(9999).Known() || Verb(0).String() != "UNKNOWN" {
		t.Errorf("%d verbs", len(names))
	}
}
