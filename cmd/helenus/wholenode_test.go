package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// putBack replaces the folder of each table by the SSTables that a folder of snapshots has, but for the tables whose names
// begin with except. It empties the commit log.
func (m *machine) putBack(saved, except string) {
	m.empty("log")
	folders, _ := filepath.Glob(saved + "/*/*/snapshots/s")
	for _, from := range folders {
		to := m.data + strings.TrimSuffix(from[len(saved):], "/snapshots/s")
		must(m.t, os.RemoveAll(to))
		if except != "" && strings.HasPrefix(filepath.Base(to), except) {
			continue
		}
		files, _ := filepath.Glob(from + "/nb-*")
		for _, name := range files {
			must(m.t, os.MkdirAll(to, 0o755))
			b, err := os.ReadFile(name)
			must(m.t, err)
			must(m.t, os.WriteFile(filepath.Join(to, filepath.Base(name)), b, 0o644))
		}
	}
}

// TestWholeNodeFromSnapshot restores a node as backup tools do: from the SSTables of a snapshot, and nothing else.
func TestWholeNodeFromSnapshot(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const identity = "SELECT host_id, tokens FROM system.local"
	m, saved := newMachine(t), t.TempDir()
	m.up(append(firstRow, "CREATE INDEX ON ks.t (v)", "CREATE TABLE ks.gone (k int PRIMARY KEY)", "INSERT INTO ks.gone (k) VALUES (4)",
		"CREATE TABLE ks.empty (k int PRIMARY KEY)")...)
	was := m.rows(identity)
	m.tool("-Dcom.sun.jndi.rmiURLParsing=legacy snapshot -t s")
	m.tool("drain")
	must(t, os.CopyFS(saved, os.DirFS(m.data)))
	m.stop(t)
	m.up("DELETE FROM ks.t WHERE k = 1", "DROP TABLE ks.gone", "INSERT INTO ks.empty (k) VALUES (1)")
	m.stop(t)
	used := m.files("*-Data.db")
	check := func(when string, same bool) {
		t.Helper()
		for range 2 {
			m.up()
			m.expect(when, "SELECT c FROM ks.t WHERE v = 1", 1)
			m.expect(when, "SELECT k FROM ks.gone", 4)
			m.expect(when, "SELECT k FROM ks.empty")
			if is := m.rows(identity); slices.Equal(is, was) != same {
				t.Errorf("%s: the node was %v and is %v", when, was, is)
			}
			if out := m.stop(t); strings.Contains(out, "ERROR") {
				t.Errorf("%s:\n%s", when, out)
			}
		}
	}
	m.putBack(saved, "")
	check("in place", true)

	m.empty("data")
	m.putBack(saved, "")
	parcel, _ := filepath.Glob(m.data + "/system/peers-*/*-Data.db")
	flipBit(t, parcel[0])
	before := tree(t, m.root)
	if code, _, errs := call(t, m.args()...); code == 0 || !strings.Contains(errs, "Put the files of the snapshot there again") || tree(t, m.root) != before {
		t.Errorf("a damaged snapshot: exit code %d\n%s", code, errs)
	}
	m.putBack(saved, "")
	check("on an empty disk", true)
	if now := m.files("*-Data.db"); len(now) != 1 || slices.Contains(used, now[0]) {
		t.Errorf("the SSTables are %v, and later backups have other ones as %v", now, used)
	}

	m.empty("data", "log")
	m.up()
	m.stop(t)
	m.putBack(saved, "")
	check("over a node that has started on the new disk", true)

	m.putBack(saved, "peers")
	check("as another node", false)
}

// TestTwoRestoresFromOneArchive checks that an assembled node passes its truncations, its restores and the positions of its snapshots on
// to a later restore.
func TestTwoRestoresFromOneArchive(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	m, archive := newMachine(t), t.TempDir()
	configure := func(text string) {
		must(t, os.WriteFile(m.path("commitlog_archiving.properties"), []byte("archive_command=/bin/cp %path "+archive+"/%name\n"+text), 0o600))
	}
	snapshot := func() string {
		saved := t.TempDir()
		m.tool("snapshot -t s")
		m.stop(t)
		must(t, os.CopyFS(saved, os.DirFS(m.data)))
		m.up()
		return saved
	}
	restore := func(saved, settings string, want ...int) {
		t.Helper()
		m.stop(t)
		m.putBack(saved, "")
		configure(settings)
		m.up()
		m.expect(settings, "SELECT c FROM ks.t", want...)
		if out := m.servedNode.out.String(); strings.Index(out, "the restore empties it") > strings.Index(out, "Restoring archived segments") {
			t.Errorf("the node has built views and answered its peers with truncated rows:\n%s", out)
		}
	}
	now := func() string {
		return "restore_directories=" + archive + "\nrestore_point_in_time=" + time.Now().UTC().Format("2006:01:02 15:04:05.000000")
	}
	configure("")
	m.up(append(firstRow, "CREATE TABLE ks.gone (k int PRIMARY KEY)", "INSERT INTO ks.gone (k) VALUES (4)")...)
	first := snapshot()
	m.run("DROP TABLE ks.gone", "TRUNCATE ks.t", "INSERT INTO ks.t (k, c) VALUES (1, 2)")
	beforeMistake := now()
	m.run("DELETE FROM ks.t WHERE k = 1")
	restore(first, beforeMistake, 2)
	m.expect("after the DROP", "SELECT k FROM ks.gone")
	restore(first, beforeMistake, 2)
	m.run("INSERT INTO ks.t (k, c) VALUES (1, 3)")
	restore(first, now(), 2, 3)
	restore(first, "", 1) // the archive cannot know of this restore, but the next snapshot does
	second := snapshot()
	m.run("INSERT INTO ks.t (k, c) VALUES (1, 4)")
	restore(second, now(), 1, 4)
	m.stop(t)
}

// TestLastWritesAreArchived restores a lost disk from a snapshot and from the archive of a log that never filled a segment.
func TestLastWritesAreArchived(t *testing.T) {
	harness.Tier2(t)
	m, saved, archive := newMachine(t), t.TempDir(), t.TempDir()
	configure := func(text string) {
		must(t, os.WriteFile(m.path("commitlog_archiving.properties"), []byte(text), 0o600))
	}
	configure("archive_command=/bin/cp %path " + archive + "/%name\n")
	m.up(firstRow...)
	m.tool("snapshot -t s")
	m.run("INSERT INTO ks.t (k, c) VALUES (1, 2)")
	m.stop(t)
	if segments, _ := os.ReadDir(archive); len(segments) == 0 {
		t.Fatal("nothing was archived")
	}
	must(t, os.CopyFS(saved, os.DirFS(m.data)))
	m.empty("data")
	m.putBack(saved, "")
	configure("restore_directories=" + archive + "\n")
	m.up()
	m.expect("from the archive", "SELECT c FROM ks.t", 1, 2)
	m.stop(t)
}

// TestRestoresAroundTruncate restores a table with a view from the archive, to times before and after a TRUNCATE.
func TestRestoresAroundTruncate(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	m, archive, saved := newMachine(t), t.TempDir(), t.TempDir()
	settings, err := os.ReadFile(m.path("cassandra.yaml"))
	must(t, err)
	must(t, os.WriteFile(m.path("cassandra.yaml"), append(settings, "\nmaterialized_views_enabled: true\n"...), 0o600))
	configure := func(text string) {
		must(t, os.WriteFile(m.path("commitlog_archiving.properties"), []byte("archive_command=/bin/cp %path "+archive+"/%name\n"+text), 0o600))
	}
	now := func() string {
		time.Sleep(time.Second) // the updates of a view tell their time only in seconds
		return "restore_directories=" + archive + "\nrestore_point_in_time=" + time.Now().UTC().Format("2006:01:02 15:04:05.000000")
	}
	restore := func(when, point string, want int) {
		configure(point)
		m.up()
		m.expect(when, "SELECT c FROM ks.t", want)
		harness.Await(t, "the view is built", func() bool { return len(m.rows("SELECT view_name FROM system.built_views")) > 0 })
		m.expect(when, "SELECT c FROM ks.m", want)
		m.stop(t)
	}
	configure("")
	m.up(append(firstRow, "CREATE MATERIALIZED VIEW ks.m AS SELECT * FROM ks.t WHERE k IS NOT NULL AND c IS NOT NULL PRIMARY KEY (c, k)")...)
	m.tool("snapshot -t s")
	before := now()
	m.run("TRUNCATE ks.t", "INSERT INTO ks.t (k, c) VALUES (1, 2)")
	after := now()
	m.stop(t)
	must(t, os.CopyFS(saved, os.DirFS(m.data)))

	table, err := filepath.Glob(m.data + "/ks/t-*")
	must(t, err)
	for _, name := range m.files("nb-*") {
		must(t, os.Remove(name))
	}
	files, err := filepath.Glob(table[0] + "/snapshots/s/nb-*")
	must(t, err)
	for _, name := range files {
		must(t, os.Link(name, filepath.Join(table[0], filepath.Base(name))))
	}
	restore("the snapshot of the table", after, 2)
	m.putBack(saved, "")
	restore("the whole node, before the TRUNCATE", before, 1)
	m.putBack(saved, "")
	restore("the whole node, after the TRUNCATE", after, 2)
}
