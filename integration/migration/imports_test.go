package migration

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// helenus runs the program, and returns its output.
func helenus(t *testing.T, args ...string) (string, error) {
	t.Helper()
	cmd, err := start.Command(args...)
	must(t, err)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// TestImports brings a row into a moving keyspace in each way that passes the mirror by. The comparison would delete that row.
func TestImports(t *testing.T) {
	spareport.NeedAddresses(t)
	t.Parallel()
	const why = "Keyspace golden is being migrated"
	dir := t.TempDir()
	archiving := func(line string) {
		must(t, os.WriteFile(dir+"/commitlog_archiving.properties", []byte(line+"\n"), 0o600))
	}
	archiving("archive_command=/bin/cp %path " + dir + "/log/%name")
	must(t, errors.Join(os.Mkdir(dir+"/log", 0o700), os.WriteFile(dir+"/cassandra.yaml", nil, 0o600)))
	config := []string{"--config", dir + "/cassandra.yaml"}
	from, err := start.NewRing(1, config...)
	must(t, err)
	defer from.Stop()
	there := connect(t, from, observing)
	run(t, there, keyspace("golden", 1), "CREATE TABLE golden.t (k int PRIMARY KEY)", "INSERT INTO golden.t (k) VALUES (1)")
	if out, err := helenus(t, "backup", dir+"/backup", "--host", from.Admin(0)); err != nil {
		t.Fatal(err, out)
	}
	nodetool(t, from, 0, "snapshot", "-t", "old")
	nodetool(t, from, 0, "drain") // archives the log
	must(t, from.Kill(0))
	archiving("")
	must(t, from.Restart(0))
	harness.AwaitSuccess(t, there.Query("TRUNCATE golden.t").Exec)
	sstables := tableFolder(t, from) + "/snapshots/old"
	archiving("restore_directories=" + dir + "/log")

	for name, bring := range map[string]func(t *testing.T, to *start.Ring) (said string, err error){
		"nodetool import": func(t *testing.T, to *start.Ring) (string, error) {
			return helenus(t, "nodetool", "-h", to.Host(0), "import", "--copy-data", "golden", "t", sstables)
		},
		"nodetool refresh": func(t *testing.T, to *start.Ring) (string, error) {
			must(t, os.CopyFS(tableFolder(t, to), os.DirFS(sstables)))
			return helenus(t, "nodetool", "-h", to.Host(0), "refresh", "golden", "t")
		},
		"files at a start": func(t *testing.T, to *start.Ring) (string, error) {
			folder := tableFolder(t, to)
			must(t, errors.Join(to.Nodes[0].Stop(), os.CopyFS(folder, os.DirFS(sstables)), to.Restart(0), to.Nodes[0].Stop()))
			defer func() { must(t, to.Restart(0)) }()
			return to.Nodes[0].Log(), errors.New("a node starts without the files")
		},
		"restore": func(t *testing.T, to *start.Ring) (string, error) {
			return helenus(t, "restore", dir+"/backup", "--host", to.Admin(0))
		},
		"restore --merge": func(t *testing.T, to *start.Ring) (string, error) {
			return helenus(t, "restore", dir+"/backup", "--merge", "--host", to.Admin(0))
		},
		"migrate DIR": func(t *testing.T, to *start.Ring) (string, error) {
			return to.Migrate(0, cassandraFolder(t), "--skip-unsupported")
		},
		"import DIR": func(t *testing.T, to *start.Ring) (string, error) {
			must(t, to.Nodes[0].Stop())
			defer func() { must(t, to.Restart(0)) }()
			return helenus(t, "import", cassandraFolder(t), "--skip-unsupported", "--data-dir", to.Dir(0)+"/data")
		},
		"archived log": func(t *testing.T, to *start.Ring) (string, error) {
			must(t, to.Kill(0))
			err := to.Restart(0, config...)
			if err == nil {
				return "", nil
			}
			must(t, to.Restart(0))
			return err.Error(), err
		},
	} {
		t.Run(name, func(t *testing.T) {
			to := newRing(t, 1)
			migrate(t, to, "mirror", from.Host(0), "--accept-inexact", "--ignore-client", "all")
			if said, err := bring(t, to); err == nil || !strings.Contains(said, why) {
				t.Fatalf("not refused: %v\n%s", err, said)
			}
			for _, step := range []string{"copy", "verify"} {
				insist(t, to, step)
			}
			if status := migrate(t, to, "status", "--json"); !strings.Contains(status, `"mended":0`) {
				t.Errorf("the row has come in: %s", status)
			}
		})
	}
}

// cassandraFolder returns a data directory in which Cassandra has written the schema of the keyspace golden.
func cassandraFolder(t *testing.T) string {
	dir, sample := t.TempDir(), filepath.Join(start.Root(), "storage/testdata/sample/live-5.0.6/system_schema/nb")
	tables, err := os.ReadDir(sample)
	must(t, err)
	for _, table := range tables {
		must(t, os.CopyFS(filepath.Join(dir, "system_schema", table.Name()+"-"+strings.Repeat("0", 32)), os.DirFS(filepath.Join(sample, table.Name()))))
	}
	return dir
}

// tableFolder returns the folder of golden.t on the first node.
func tableFolder(t *testing.T, r *start.Ring) string {
	found, err := filepath.Glob(r.Dir(0) + "/data/golden/t-*")
	if err != nil || len(found) != 1 {
		t.Fatalf("the table has the folders %v: %v", found, err)
	}
	return found[0]
}
