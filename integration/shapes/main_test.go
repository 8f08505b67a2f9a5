package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func inFunction(statements string) []byte {
	return []byte("package p\nfunc f() {\n" + statements + "\n}\n")
}

func TestShapes(t *testing.T) {
	for statement, want := range map[string]int{
		"if mu.Unlock(); met {}":          1,
		"if n++; n > 1 {}":                1,
		"switch a, b = 1, 2; {}":          1,
		"switch g(); x.(type) {}":         1,
		"_ = a && b || c && d":            2,
		"if x := g(); x > 1 {}":           0,
		"if x, err = g(); err != nil {}":  0,
		"if r.err = g(); r.err != nil {}": 0,
		"_ = (a && b) || c":               0,
		"_ = a && (b || c)":               0,
	} {
		if got, err := find("f.go", inFunction(statement)); err != nil || len(got) != want {
			t.Errorf("%s has the shapes %v, want %d: %v", statement, got, want, err)
		}
	}
}

func TestMovedLinesDoNotCount(t *testing.T) {
	root := t.TempDir()
	write := func(name, statements string) {
		if err := os.WriteFile(filepath.Join(root, name), inFunction(statements), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("old.go", "_ = ready && b || c")
	for _, args := range [][]string{{"init"}, {"add", "."}, {"-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-m", "old"}} {
		if _, err := git(root, args...); err != nil {
			t.Fatal(err)
		}
	}
	write("old.go", "_ = ready && b || changed")
	write("new.go", "\t_ = other.Ready && b || c\nif g(); added {}")
	want := []string{"old.go:3: put && in parentheses beside ||", "new.go:4: give the statement in this header a line of its own"}
	if got, err := check(root, "HEAD"); err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v", got, err)
	}
}
