package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestBugsApply fails when an edit has changed the code that a bug replaces. Otherwise only make planted would notice.
func TestBugsApply(t *testing.T) {
	if _, err := newBuilder("../..", "", trials(0)); err != nil {
		t.Error(err)
	}
}

// TestEachTrialHasOnlyItsBug builds a small program with three edits, of which one lies outside of any function.
func TestEachTrialHasOnlyItsBug(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":  "module small\n",
		"main.go": "package main\nconst base = 100\nfunc sum(a int) (n int) {\nn, b := a+10, base\ndefer func() { n += b }()\nreturn\n}\nfunc main() { print(sum(1)) }\n",
	} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	b, err := newBuilder(root, t.TempDir(), []trial{
		{name: "112", edits: []edit{{"main.go", "sum(1)", "sum(2)"}}},
		{name: "121", edits: []edit{{"main.go", "a+10", "a+20"}}},
		{name: "211", edits: []edit{{"main.go", "= 100", "= 200"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"111", "112", "211", "121"} {
		program, err := b.build(want, ".", "build")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := exec.Command(program).CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("the trial %s prints %q: %v", want, got, err)
		}
	}
}
