package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// east holds a drained Cassandra 5.0.6 from the data center "east". It has one row in app.t, a materialized view, and
// the roles cassandra, readers and ann.
const east = "testdata/east.tar.gz"

// TestImportAdvice imports a node whose data center and roles need the operator's attention, and follows the advice.
func TestImportAdvice(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	source, data := t.TempDir(), t.TempDir()
	unpack(t, east, source)
	args := []string{"import", "--data-dir", data, filepath.Join(source, "data")}
	if code, _, errs := call(t, args...); code != 1 || !strings.Contains(errs, "--no-roles") {
		t.Fatalf("without a choice of the roles: exit %d, %s", code, errs)
	}
	code, _, errs := call(t, append(args, "--no-roles")...)
	_, alter, advised := strings.Cut(errs, "or run: ")
	if code != 0 || !advised {
		t.Fatalf("exit %d, %s", code, errs)
	}
	if code, _, errs := call(t, append(args, "--roles")...); code != 0 || strings.Contains(errs, "--roles") {
		t.Fatalf("with --roles: exit %d, %s", code, errs)
	}
	n := start(t, command(t, "start", "--port", "0", "--admin-port", "0", "--data-dir", data))
	r := dialRaw(t, n.addr)
	alter, _, _ = strings.Cut(alter, "\n")
	r.query(alter)
	if got := r.rows("SELECT k FROM app.t"); !slices.Equal(got, []string{"00000001"}) {
		t.Errorf("after %s: %q", alter, got)
	}
	harness.Await(t, "the materialized view is filled", func() bool { return len(r.rows("SELECT k FROM app.by_v")) == 1 })
	if got := r.rows("SELECT role FROM system_auth.roles"); len(got) != 3 {
		t.Errorf("roles: %q", got)
	}
	n.stop(t)
}

// TestImportReadOnly imports from folders that the user can only read.
func TestImportReadOnly(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	source, data := t.TempDir(), t.TempDir()
	unpack(t, east, source)
	chmod := func(root string, mode fs.FileMode) {
		if err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, _ error) error { return os.Chmod(name, mode) }); err != nil {
			t.Fatal(err)
		}
	}
	cmd := command(t, "import", "--no-roles", "--dc", "east", "--data-dir", data, filepath.Join(source, "data"))
	if os.Geteuid() == 0 { // root ignores file modes
		asNobody(t, cmd, source)
	}
	chmod(data, 0o777)
	chmod(source, 0o555)
	defer chmod(source, 0o755)
	before := tree(t, source)
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "app.t: 1 sstables") || strings.Contains(string(out), "unavailable") {
		t.Errorf("%v: %s", err, out)
	}
	if after := tree(t, source); after != before {
		t.Errorf("the source was\n%s\nand is\n%s", before, after)
	}
}

// TestImportOfSnapshot imports a snapshot that lacks the roles, and one that lacks a table.
func TestImportOfSnapshot(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	source := t.TempDir()
	unpack(t, east, source)
	for tag, pattern := range map[string]string{"app": "/data/app/t-*", "other": "/data/system_auth/roles-*"} {
		folders, _ := filepath.Glob(source + pattern)
		copied := t.TempDir()
		must(t, os.CopyFS(copied, os.DirFS(folders[0])))
		must(t, os.CopyFS(folders[0]+"/snapshots/"+tag, os.DirFS(copied)))
	}
	args := func(flags string) []string {
		return slices.Concat([]string{"import", "--dc", "east", "--data-dir", t.TempDir(), source + "/data"}, strings.Fields(flags))
	}
	fails(t, "lacks the roles", args("--snapshot app --roles")...)
	fails(t, "lacks app.t", args("--snapshot other --roles")...)
	mustMatch(t, succeed(t, args("--snapshot app")...), "app.t: 1 sstables")
	succeed(t, args("--snapshot other --roles --partial")...)
}

// TestMigrateRefusesOutdatedFolder makes one of four recorded nodes look as if it had run for eleven days longer than the others.
func TestMigrateRefusesOutdatedFolder(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const recorded, day = 1798352695343198, 24 * 3600 * 1e6 // in microseconds
	ring, o := t.TempDir(), operate(t, t.TempDir())
	unpack(t, "../../integration/ring/testdata/cassandra-four-nodes.tar.gz", ring)
	o.query("CREATE TABLE ks.t (k int PRIMARY KEY)")
	o.query(fmt.Sprint("INSERT INTO ks.t (k) VALUES (1) USING TIMESTAMP ", int64(recorded+11*day)))
	o.tool("flush")
	must(t, os.CopyFS(ring+"/1/system/size_estimates-618f817b005f3678b8a453f3930b8e86", os.DirFS(filepath.Dir(o.files("*-Data.db")[0]))))
	migrate := []string{"migrate", "--host", "127.0.0.1:" + o.port, "--keyspace", "shop", ring + "/1", ring + "/2", ring + "/3", ring + "/4"}
	fails(t, "deleted rows could come back", migrate...)
	fails(t, "materialized_views_enabled", append(migrate, "--force")...) // the next check
}
