package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
)

// seedSources are the functions from which a test takes its seeds.
var seedSources = []string{"harness.Seeds", "simulator.Seeds", "simring.Many"}

// testsIn returns the names of the tests in a package's folder, and for each whether it is seeded. A test is seeded if it uses one of the
// seedSources, also through other functions of its package. Methods count by their names alone.
func testsIn(dir string) (seeded map[string]bool, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		return nil, err
	}
	seeded = map[string]bool{}
	users := map[string][]string{} // the functions that mention each name
	for _, file := range files {
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, d := range f.Decls {
			function, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			name := function.Name.Name
			if function.Recv != nil {
				name = "." + name
			} else if strings.HasPrefix(name, "Test") && name != "TestMain" {
				seeded[name] = false
			}
			for _, used := range mentions(function.Body) {
				users[used] = append(users[used], name)
			}
		}
	}
	reached := slices.Clone(seedSources)
	for i := 0; i < len(reached); i++ {
		if _, isTest := seeded[reached[i]]; isTest {
			seeded[reached[i]] = true
		}
		for _, user := range users[reached[i]] {
			if !slices.Contains(reached, user) {
				reached = append(reached, user)
			}
		}
	}
	return seeded, nil
}

// mentions returns the names in a function's body, in the forms "function", "package.Function" and ".method".
func mentions(body *ast.BlockStmt) (names []string) {
	for n := range ast.Preorder(body) {
		switch n := n.(type) {
		case *ast.Ident:
			names = append(names, n.Name)
		case *ast.SelectorExpr:
			names = append(names, types.ExprString(n), "."+n.Sel.Name)
		}
	}
	return names
}

// testsOf resolves a line of an entry's tests. A package that stands alone means those of its seeded tests which no campaign names.
func (t *table) testsOf(line string) (pkg string, names []string, err error) {
	words := strings.Fields(line)
	pkg, names = words[0], words[1:]
	seeded, err := testsIn(filepath.Join(t.root, pkg))
	if err != nil {
		return "", nil, err
	}
	for _, name := range names {
		if _, exists := seeded[name]; !exists {
			return "", nil, fmt.Errorf("the package %s has no test %s", pkg, name)
		}
	}
	if len(names) > 0 {
		return pkg, names, nil
	}
	for name, is := range seeded {
		if is && !t.names(pkg, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return "", nil, fmt.Errorf("the package %s has no seeded test that another campaign does not name", pkg)
	}
	slices.Sort(names)
	return pkg, names, nil
}

// names reports whether a campaign lists a test by its name.
func (t *table) names(pkg, test string) bool {
	return slices.ContainsFunc(t.Campaigns, func(e entry) bool {
		return slices.ContainsFunc(e.Tests, func(line string) bool {
			words := strings.Fields(line)
			return words[0] == pkg && slices.Contains(words, test)
		})
	})
}
