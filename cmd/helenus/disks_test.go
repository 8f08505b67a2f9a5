package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestTwoDirectories adds a directory to a node, uses the tools on both, and takes it away again.
func TestTwoDirectories(t *testing.T) {
	harness.Tier2(t)
	one, two, store, file := t.TempDir(), t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "cassandra.yaml")
	os.WriteFile(file, fmt.Appendf(nil, "data_file_directories: [%q, %q]\nautocompaction_on_startup_enabled: false", one, two), 0o600)
	o := operate(t, one)
	o.query("CREATE TABLE ks.t (k int PRIMARY KEY, v int)")
	o.stop(t)
	o = operate(t, "", "--config", file)
	for k := range 4 {
		o.query(fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, 1)", k))
		o.tool("flush ks")
	}
	want, second := o.rows("SELECT * FROM ks.t"), operated{data: two}
	intact := func(when string) {
		t.Helper()
		if got := o.rows("SELECT * FROM ks.t"); !slices.Equal(got, want) || len(second.files("*Data.db")) == 0 {
			t.Fatalf("%s: %v, and %v in the second directory", when, got, second.files("*Data.db"))
		}
	}
	mustMatch(t, o.tool("datapaths ks")+o.tool("getsstables ks t 0")+o.tool("getsstables ks t 1"), "(?s)"+one+".*"+two+".*"+two+".*Data.db")
	if code, out, _ := call(t, "nodetool", "-p", o.port, "import", "ks", "t", second.files("")[0]); code == 0 {
		t.Error("the table's own folder is imported", out)
	}
	succeed(t, "backup", store, "--host", "127.0.0.1:"+o.port)
	o.query("TRUNCATE ks.t")
	succeed(t, "restore", store, "--host", "127.0.0.1:"+o.port)
	intact("restored")
	o.stop(t)
	succeed(t, "sstable", "scrub", "--data-dir", one, "ks", "t")
	mustMatch(t, succeed(t, "sstable", "util", "--data-dir", one, "ks", "t"), two)

	start := []string{"start", "--port", "0", "--admin-port", "0"}
	fails(t, "not among data_file_directories", append(start, "--data-dir", one)...)
	os.Rename(two, two+".away")
	fails(t, "empty or not mounted", append(start, "--config", file)...)
	t.Setenv("HELENUS_DISK_FAILURE_POLICY", "best_effort")
	if o = operate(t, "", "--config", file); len(o.rows("SELECT * FROM ks.t")) != 2 {
		t.Error("the rows of the first directory are not served")
	}
	o.stop(t)
	os.RemoveAll(two)
	os.Rename(two+".away", two)
	o = operate(t, "", "--config", file)
	intact("with the disk back")
	o.stop(t)

	os.CopyFS(filepath.Join(one, "ks"), os.DirFS(filepath.Join(two, "ks")))
	os.CopyFS(filepath.Join(one, "system"), os.DirFS(filepath.Join(two, "system")))
	os.Remove(filepath.Join(one, "data.directories"))
	o = operate(t, one)
	intact("moved to one directory")
}

// TestDamagePolicies reads a damaged SSTable.
func TestDamagePolicies(t *testing.T) {
	harness.Tier2(t)
	for policy, want := range map[string]string{"stop": "running\n", "stop_paranoid": "not running\n", "die": ""} {
		t.Setenv("HELENUS_DISK_FAILURE_POLICY", policy)
		o := operate(t, t.TempDir())
		o.query("CREATE TABLE ks.t (k int PRIMARY KEY)")
		o.query("INSERT INTO ks.t (k) VALUES (1)")
		o.tool("flush")
		flipBit(t, o.files("*Data.db")[0])
		c, err := client.Dial(t.Context(), o.addr, client.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Query("SELECT * FROM ks.t"); err == nil {
			t.Errorf("%s: the read succeeds", policy)
		}
		c.Close()
		harness.AwaitSuccess(t, func() error {
			if _, out, _ := call(t, "nodetool", "-p", o.port, "statusbinary"); out != want {
				return fmt.Errorf("%s: %q", policy, out)
			}
			return nil
		})
		if policy == "die" && (o.cmd.Wait() == nil || o.cmd.ProcessState.ExitCode() != 1) {
			t.Error(o.cmd.ProcessState)
		}
	}
}
