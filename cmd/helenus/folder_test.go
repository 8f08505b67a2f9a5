package main

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/internal/harness"
)

// tree returns a line for each file and folder below one: name, mode, time of the last change, and a digest of the content.
func tree(t *testing.T, root string) string {
	t.Helper()
	var b strings.Builder
	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		var content []byte
		if info.Mode().IsRegular() {
			if content, err = os.ReadFile(name); err != nil {
				return err
			}
		}
		fmt.Fprintf(&b, "%s %v %d %x\n", name, info.Mode(), info.ModTime().UnixNano(), sha256.Sum256(content))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// put writes files below a folder; a name that ends in a slash is a folder.
func put(t *testing.T, root string, names ...string) {
	t.Helper()
	for _, name := range names {
		name, isDir := strings.CutSuffix(name, "/")
		dir := filepath.Join(root, name)
		if !isDir {
			dir = filepath.Dir(dir)
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if isDir {
			continue
		}
		if err := os.WriteFile(filepath.Join(root, name), []byte("somebody's "+name), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// TestStrangersFolders runs start, import, demo and the metadata tools on foreign folders. Each must say what the folder is
// and leave every byte unchanged.
func TestStrangersFolders(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const leftAlone = "left alone"
	source := t.TempDir()
	unpack(t, east, source)
	five := []string{"data/system/local-7ad54392bcdd35a684174e047860b377/nb-1-big-Data.db", "data/system_schema/tables-afddfb9dbc1e30688056eed6c302ba09/nb-7-big-TOC.txt",
		"data/system_auth/roles-5bc52802de2535edaeab188eecebb090/nb-1-big-Data.db", "commitlog/CommitLog-7-1797761021833.log", "hints/", "saved_caches/KeyCache-f.db"}
	three := []string{"data/system/local-7ad54392bcdd35a684174e047860b377/md-1-big-Data.db", "data/system_schema/tables-afddfb9dbc1e30688056eed6c302ba09/md-7-big-TOC.txt",
		"commitlog/CommitLog-6-1500000000000.log", "hints/5b6962dd-3f90-4c93-8f61-eabfa4a803e2-1500000000000-1.hints", "saved_caches/"}
	for _, v := range []struct {
		name  string
		files []string
		data  string            // the folder given as --data-dir; "" for a new one
		env   map[string]string // settings that name other folders
		want  string
	}{
		{"Cassandra 5.0", five, "data", nil, "helenus import --data-dir NEW-FOLDER"},
		{"Cassandra 5.0, the folder above", five, ".", nil, "helenus import --data-dir NEW-FOLDER"},
		{"Cassandra 3.11", three, "data", nil, "helenus import --data-dir NEW-FOLDER"},
		{"a commit log", five, "", map[string]string{"COMMITLOG_DIRECTORY": "commitlog"}, "commitlog_directory"},
		{"hints", three, "", map[string]string{"HINTS_DIRECTORY": "hints", "SEEDS": "127.0.0.1:1"}, "hints_directory"},
		{"caches", five, "", map[string]string{"SAVED_CACHES_DIRECTORY": "saved_caches"}, "saved_caches_directory"},
		{"a home", []string{".bashrc", "Documents/letter.txt", "Music/"}, ".", nil, "--data-dir"},
		{"a node without metadata", []string{"manifest.journal", "node.lock", "ks/t-afddfb9dbc1e30688056eed6c302ba09/nb-1-big-Data.db"}, ".", nil, "metadata.log is missing"},
	} {
		root := t.TempDir()
		put(t, root, v.files...)
		before := tree(t, root)
		data, fresh := filepath.Join(root, v.data), filepath.Join(t.TempDir(), "new")
		if v.data == "" {
			data = fresh
		}
		calls := [][]string{
			{"start", "--port", "0", "--admin-port", "0", "--internode-port", "0", "--data-dir", data}, {"metadata", "dump", "--data-dir", data},
			{"metadata", "recover", "--yes", "--data-dir", data},
		}
		if v.data != "" {
			calls = append(calls, []string{"import", "--data-dir", data, filepath.Join(source, "data")}, []string{"demo", "--data-dir", data})
		}
		for _, args := range calls {
			cmd := command(t, args...)
			for name, dir := range v.env {
				if name != "SEEDS" {
					dir = filepath.Join(root, dir)
				}
				cmd.Env = append(cmd.Env, cli.EnvPrefix+name+"="+dir)
			}
			out, err := cmd.CombinedOutput()
			if err == nil || args[0] == "start" && (!strings.Contains(string(out), v.want) || v.data != "." && !strings.Contains(string(out), leftAlone)) {
				t.Errorf("%s, %s: %v, want %q in:\n%s", v.name, args[0], err, v.want, out)
			}
		}
		if after := tree(t, root); after != before {
			t.Errorf("%s: was\n%s\nis\n%s", v.name, before, after)
		}
		if _, err := os.Stat(fresh); err == nil {
			t.Errorf("%s: a folder was made", v.name)
		}
	}
}

// TestOwnFolderOtherwise checks that the folders of another cluster and of a newer version are refused and unchanged.
func TestOwnFolderOtherwise(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	root := t.TempDir()
	data, log := filepath.Join(root, "data"), filepath.Join(root, "log")
	run := func(name string) *servedNode {
		cmd := command(t, "start", "--port", "0", "--admin-port", "0", "--data-dir", data, "--cluster-name", name)
		cmd.Env = append(cmd.Env, "HELENUS_COMMITLOG_DIRECTORY="+log)
		return start(t, cmd)
	}
	n := run("one")
	r := dialRaw(t, n.addr)
	r.query("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
	r.query("CREATE TABLE k.t (k int PRIMARY KEY)")
	r.query("INSERT INTO k.t (k) VALUES (1)")
	n.stop(t)
	refused := func(what, want string, env []string, args ...string) {
		t.Helper()
		before := tree(t, root)
		cmd := command(t, append([]string{"start", "--port", "0", "--admin-port", "0"}, args...)...)
		cmd.Env = append(cmd.Env, env...)
		if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v, want %q in:\n%s", what, err, want, out)
		}
		if after := tree(t, root); after != before {
			t.Errorf("%s: was\n%s\nis\n%s", what, before, after)
		}
	}
	own := []string{"HELENUS_COMMITLOG_DIRECTORY=" + log}
	refused("another cluster", `saved cluster name "one"`, own, "--data-dir", data, "--cluster-name", "two")
	refused("another rack", "rack", own, "--data-dir", data, "--cluster-name", "one", "--rack", "elsewhere")
	refused("a new node with the log of another one", "another node", own, "--data-dir", filepath.Join(t.TempDir(), "new"))
	mark := filepath.Join(data, "helenus.format")
	old, err := os.ReadFile(mark)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(mark, []byte("helenus format 99\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	refused("a newer version", "newer Helenus (format 99", own, "--data-dir", data, "--cluster-name", "one")
	if err := os.WriteFile(mark, old, 0o600); err != nil {
		t.Fatal(err)
	}
	n = run("one")
	if got := dialRaw(t, n.addr).rows("SELECT k FROM k.t"); len(got) != 1 {
		t.Errorf("%v", got)
	}
	n.stop(t)
}

// TestImportMakesNothing checks that an import of what is not there leaves no folder behind.
func TestImportMakesNothing(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	data := filepath.Join(t.TempDir(), "q")
	if code, out, errs := call(t, "import", "/nothere", "--data-dir", data); code == 0 || !strings.Contains(errs, "/nothere does not exist") {
		t.Errorf("exit %d, %s%s", code, out, errs)
	}
	if _, err := os.Stat(data); err == nil {
		t.Errorf("%s was made", data)
	}
}
