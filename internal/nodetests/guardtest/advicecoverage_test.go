package guardtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestEachUnsafeFindingHasItsSituation reads the source of package checkup. For each place that makes an unsafe finding, a situation must
// expect a text that only this place has.
func TestEachUnsafeFindingHasItsSituation(t *testing.T) {
	places := unsafePlaces(t)
	covered := map[string]bool{}
	for _, s := range allSituations("") {
		for _, part := range s.findings {
			var having []string
			for place, text := range places {
				if strings.Contains(text, part) {
					having = append(having, place)
				}
			}
			if len(having) == 1 {
				covered[having[0]] = true
			}
		}
	}
	if len(covered) == 0 {
		t.Fatal("the test has found no place")
	}
	for place, text := range places {
		if !covered[place] {
			t.Errorf("no situation leads to the finding at %s: %q", place, text)
		}
	}
}

// unsafePlaces returns the texts of the places that make an unsafe finding, by position. Those are the calls of unsafe and onNodes, the
// literals with the verdict Unsafe, and the results of DiskUse.advice.
func unsafePlaces(t *testing.T) map[string]string {
	names, err := filepath.Glob("../../../cluster/operations/checkup/*.go")
	must(t, err)
	positions, constants := token.NewFileSet(), map[string]ast.Expr{}
	var places []ast.Node
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		must(t, err)
		function := ""
		for n := range ast.Preorder(file) {
			switch n := n.(type) {
			case *ast.FuncDecl:
				function = n.Name.Name
			case *ast.ValueSpec:
				if len(n.Values) == 1 {
					constants[n.Names[0].Name] = n.Values[0]
				}
			}
			if makesUnsafeFinding(function, n) {
				places = append(places, n)
			}
		}
	}
	texts := map[string]string{}
	for _, place := range places {
		for n := range ast.Preorder(place) {
			if name, ok := n.(*ast.Ident); ok && constants[name.Name] != nil {
				n = constants[name.Name]
			}
			text := ""
			if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				text, _ = strconv.Unquote(literal.Value) // the parser has checked it
			}
			texts[positions.Position(place.Pos()).String()] += text
		}
	}
	return texts
}

func makesUnsafeFinding(function string, n ast.Node) bool {
	if function == "unsafe" || function == "onNodes" {
		return false
	}
	switch n := n.(type) {
	case *ast.CallExpr:
		return lastName(n.Fun) == "unsafe" || lastName(n.Fun) == "onNodes"
	case *ast.CompositeLit:
		return slices.ContainsFunc(n.Elts, func(e ast.Expr) bool {
			field, ok := e.(*ast.KeyValueExpr)
			return ok && lastName(field.Value) == "Unsafe"
		})
	case *ast.ReturnStmt:
		return function == "advice"
	}
	return false
}

// lastName returns "b" for the expressions b and a.b, and "" for any other.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}
