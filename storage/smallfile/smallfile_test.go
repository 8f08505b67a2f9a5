package smallfile

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

var rewrite = flag.Bool("rewrite", false, "write the table of small files in docs/recovery.md")

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestSaveAndLoad(t *testing.T) {
	disk := vfs.NewMem()
	check(t, disk.MkdirAll("d"))
	for _, f := range All {
		if _, err := f.Load(disk, "d"); !errors.Is(err, fs.ErrNotExist) || f.Fatal(err) {
			t.Errorf("%s is missing, and gives %v", f.Name, err)
		}
		check(t, f.Save(disk, "d", []byte("text\n")))
		if text, err := f.Load(disk, "d"); err != nil || string(text) != "text\n" {
			t.Errorf("%s has %q, %v", f.Name, text, err)
		}
	}
}

func TestDamage(t *testing.T) {
	sound := vfs.Seal([]byte("[1]"))
	flipped, large := bytes.Replace(sound, []byte("1"), []byte("2"), 1), make([]byte, 101)
	for name, c := range map[string]struct {
		file         File
		content      []byte
		fails, fatal bool
	}{
		"sound":                   {File{}, sound, false, false},
		"from an older version":   {File{}, []byte("[1]"), false, false},
		"without a required seal": {File{seal: alwaysSealed}, []byte("[1]"), true, true},
		"flipped and refused":     {File{policy: refuse}, flipped, true, true},
		"flipped":                 {File{policy: assumeWorst}, flipped, true, false},
		"cut":                     {File{policy: assumeWorst}, sound[:2], true, false},
		"too large":               {File{policy: assumeWorst}, large, true, true},
		"too large and clipped":   {File{policy: assumeWorst, clipped: true}, large, true, false},
		"too large and forgotten": {File{policy: forget}, large, true, false},
	} {
		disk, f := vfs.NewMem(), c.file.Named("f")
		f.Limit = 100
		check(t, errors.Join(disk.MkdirAll("d"), vfs.WriteFile(disk, "d/f", c.content)))
		if err := f.LoadJSON(disk, "d", new([]int)); (err != nil) != c.fails || f.Fatal(err) != c.fatal {
			t.Errorf("%s: %v, fatal: %v", name, err, f.Fatal(err))
		}
	}
}

func TestAllIsComplete(t *testing.T) {
	source, err := os.ReadFile("list.go")
	check(t, err)
	if n := bytes.Count(source, []byte("File{")); n != len(All) {
		t.Errorf("All has %d of %d files", len(All), n)
	}
}

// TestCatalogueIsUnambiguous checks that no entry is hidden by an earlier one.
func TestCatalogueIsUnambiguous(t *testing.T) {
	all := Catalogue()
	for i, f := range all {
		example := strings.ReplaceAll(f.Name, "*", "1")
		if first := slices.IndexFunc(all, func(g File) bool { return g.Matches(example) }); first != i {
			t.Errorf("%s matches entry %d in place of %d", example, first, i)
		}
	}
}

// TestRecoveryPage keeps the manual's table equal to the list.
func TestRecoveryPage(t *testing.T) {
	const page, head = "../../docs/recovery.md", "| The damaged small file | Stops a start | What follows, and what to do |\n|---|---|---|"
	text, err := os.ReadFile(page)
	check(t, err)
	before, rest, found := strings.Cut(string(text), head)
	if !found {
		t.Fatal("docs/recovery.md lacks the table")
	}
	_, after, _ := strings.Cut(rest, "\n\n")
	want := []byte(before + head)
	for _, f := range All {
		want = fmt.Appendf(want, "\n| `%s` | %s | %s |", f.Name, map[bool]string{true: "Yes", false: "No"}[f.policy == refuse], f.effect)
	}
	if want = append(want, "\n\n"+after...); *rewrite {
		check(t, os.WriteFile(page, want, 0o644))
	} else if !bytes.Equal(text, want) {
		t.Error("docs/recovery.md is out of date: run make docs")
	}
}
