package vfs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAbs(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	check(t, err)
	t.Chdir(root)
	data := Slashed(root) + "/data"
	names := map[string]string{"./data": data, "data/": data, "x/../data//.": data, "../" + filepath.Base(root) + "/data": data}
	if runtime.GOOS == "windows" {
		names[`\\?\C:\a b\data\`], names[`\\?\UNC\nas\share\data`], names["//nas/share/data"] = "C:/a b/data", `\\nas\share/data`, `\\nas\share/data`
	}
	for name, want := range names {
		if got, err := (OS{}).Abs(name); got != want || err != nil {
			t.Errorf("%s is %s, not %s: %v", name, got, want, err)
		}
	}
}

func TestContains(t *testing.T) {
	root := Slashed(t.TempDir())
	check(t, os.MkdirAll(root+"/real/data", 0o700))
	other := root + "/link"
	if runtime.GOOS == "windows" { // where a symbolic link needs a privilege, and case is ignored
		other = root + "/REAL"
	} else {
		check(t, os.Symlink(root+"/real", other))
	}
	for _, v := range []struct {
		dir, name string
		want      bool
	}{
		{root + "/real/data", other + "/data", true},
		{root + "/real/data", other + "/data/new/log", true},
		{root + "/real/new", other + "/new/log", true},
		{root + "/real/new", other + "/newer", false},
		{root + "/real/data", other, false},
		{root + "/real/data", root + "/real/data2", false},
	} {
		if got := Contains(OS{}, v.dir, v.name); got != v.want {
			t.Errorf("%s contains %s: %v", v.dir, v.name, got)
		}
	}
	if !Same(OS{}, root+"/real/data", other+"/data/") || Same(OS{}, root+"/real", other+"/data") {
		t.Error("Same judges by the text")
	}
}

// lacking returns a file system on which one operation is not supported.
func lacking(fsys FS, missing Op) FS {
	return &Faulty{FS: fsys, Hook: func(op Op, _ string) error {
		if op == missing {
			return syscall.EPERM
		}
		return nil
	}}
}

func TestCopying(t *testing.T) {
	fsys := Copying{lacking(NewMem(), OpLink)}
	for _, content := range []string{"", "rows"} {
		check(t, WriteFile(fsys, "from", []byte(content)))
		check(t, fsys.Link("from", "to"+content))
		if got, err := ReadFile(fsys, "to"+content, 10); string(got) != content || err != nil {
			t.Errorf("the copy of %q is %q: %v", content, got, err)
		}
	}
	if err := fsys.Link("from", "to"); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a link over a file: %v", err)
	}
	if err := fsys.Link("missing", "other"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a link of nothing: %v", err)
	}
}

func TestProbe(t *testing.T) {
	dir := Slashed(t.TempDir())
	for missing, want := range map[Op][2]bool{"": {true, true}, OpLink: {false, true}, OpRename: {true, false}, OpTruncate: {true, false}} {
		links, err := Probe(lacking(OS{}, missing), dir)
		if left, _ := os.ReadDir(dir); [2]bool{links, err == nil} != want || len(left) > 0 {
			t.Errorf("without %q: links %v, error %v, files %v", missing, links, err, left)
		}
	}
}

// TestNamesOfDevices uses folders that are named as Windows names its devices.
func TestNamesOfDevices(t *testing.T) {
	root := Slashed(t.TempDir())
	for _, name := range []string{"con", "AUX", "nul", "com1"} {
		dir := root + "/" + name + "/table"
		check(t, OS{}.MkdirAll(dir))
		check(t, ReplaceFile(OS{}, dir+"/file", []byte(name)))
		check(t, OS{}.SyncDir(root+"/"+name))
		if got, err := ReadFile(OS{}, dir+"/file", 10); string(got) != name || err != nil {
			t.Errorf("in %s: %q, %v", name, got, err)
		}
		check(t, RemoveAll(OS{}, root+"/"+name))
	}
}
