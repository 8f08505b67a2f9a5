// Command shapes finds two shapes of compressed Go in the lines that were added or changed since a commit: an unrelated statement in the
// header of an if or a switch, and && mixed with || without parentheses. A line that was only moved does not count.
//
// Usage: go run ./shapes ROOT COMMIT
package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: shapes ROOT COMMIT")
		os.Exit(2)
	}
	found, err := check(os.Args[1], os.Args[2])
	for _, line := range found {
		fmt.Println(line)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	if err != nil || len(found) > 0 {
		os.Exit(1)
	}
}

// check returns a message for each shape in a line of the repository at root that the commit does not have.
func check(root, commit string) (messages []string, err error) {
	lines, err := git(root, "grep", "-h", "-e", "", commit, "--", "*.go")
	if err != nil {
		return nil, err
	}
	old := map[string]bool{}
	for _, line := range lines {
		if strings.Contains(line, ";") || strings.Contains(line, "&&") {
			old[essence(line)] = true
		}
	}
	changed, err := git(root, "diff", "--name-only", "--diff-filter=d", commit, "--", "*.go")
	if err != nil {
		return nil, err
	}
	untracked, err := git(root, "ls-files", "--others", "--exclude-standard", "*.go")
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Concat(changed, untracked) {
		source, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return nil, err
		}
		shapes, err := find(name, source)
		if err != nil {
			return nil, err
		}
		text := strings.Split(string(source), "\n")
		for _, s := range shapes {
			if !old[essence(text[s.line-1])] {
				messages = append(messages, fmt.Sprintf("%s:%d: %s", name, s.line, s.advice))
			}
		}
	}
	return messages, nil
}

// git runs a command of git, and returns the lines of its output that are not empty.
func git(root string, args ...string) ([]string, error) {
	out, err := exec.Command("git", append([]string{"-C", root}, args...)...).Output()
	if failure, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("git %s: %w: %s", args[0], err, failure.Stderr)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' }), err
}

var qualifiers = regexp.MustCompile(`\w+\.|\s`)

// essence returns a line without what a move to another package changes: its indentation, the qualifiers of names, and their case.
func essence(line string) string { return strings.ToLower(qualifiers.ReplaceAllString(line, "")) }

// shape is a place in a file that should be written otherwise.
type shape struct {
	line   int
	advice string
}

// find returns the shapes in the source of a file.
func find(name string, source []byte) (shapes []shape, err error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	checkHeader := func(s ast.Stmt) {
		if !suitsHeader(s) {
			shapes = append(shapes, shape{files.Position(s.End()).Line, "give the statement in this header a line of its own"})
		}
	}
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.IfStmt:
			checkHeader(n.Init)
		case *ast.SwitchStmt:
			checkHeader(n.Init)
		case *ast.TypeSwitchStmt:
			checkHeader(n.Init)
		case *ast.BinaryExpr:
			for _, operand := range []ast.Expr{n.X, n.Y} {
				inner, ok := operand.(*ast.BinaryExpr)
				if ok && n.Op == token.LOR && inner.Op == token.LAND {
					shapes = append(shapes, shape{files.Position(inner.OpPos).Line, "put && in parentheses beside ||"})
				}
			}
		}
	}
	return shapes, nil
}

// suitsHeader reports whether a statement is missing, declares variables, or assigns to err or ok.
func suitsHeader(s ast.Stmt) bool {
	assignment, ok := s.(*ast.AssignStmt)
	if !ok {
		return s == nil
	}
	return assignment.Tok == token.DEFINE || slices.ContainsFunc(assignment.Lhs, func(x ast.Expr) bool {
		if field, ok := x.(*ast.SelectorExpr); ok {
			x = field.Sel
		}
		name, ok := x.(*ast.Ident)
		return ok && (name.Name == "err" || name.Name == "ok")
	})
}
