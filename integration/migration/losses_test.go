package migration

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// smallMove is a list and a counter that move from one node to another.
type smallMove struct {
	from, to    *start.Ring
	there, here *gocql.Session
}

func newSmallMove(t *testing.T) *smallMove {
	m := &smallMove{from: newRing(t, 1), to: newRing(t, 1)}
	m.there, m.here = connect(t, m.from, observing), connect(t, m.to)
	run(t, m.there, keyspace("golden", 1), "CREATE TABLE golden.t (k int PRIMARY KEY, l list<int>)", "CREATE TABLE golden.n (k int PRIMARY KEY, n counter)")
	add(t, m.there)
	return m
}

func (m *smallMove) mirror() []string {
	return []string{"mirror", m.from.Host(0), "--ignore-client", observer}
}

// switched returns a move after its switch.
func switched(t *testing.T) *smallMove {
	m := newSmallMove(t)
	for _, step := range [][]string{m.mirror(), {"copy"}, {"verify"}, {"switch"}} {
		migrate(t, m.to, step...)
	}
	return m
}

// add appends to the list and adds 1 to the counter.
func add(t *testing.T, s *gocql.Session) {
	t.Helper()
	run(t, s, "UPDATE golden.t SET l = l + [1] WHERE k = 1", "UPDATE golden.n SET n = n + 1 WHERE k = 1")
}

// expectAdded checks that the list and the counter show a number of calls of add.
func expectAdded(t *testing.T, where string, s *gocql.Session, want int) {
	t.Helper()
	var list []int
	var n int
	err := errors.Join(s.Query("SELECT l FROM golden.t").Scan(&list), s.Query("SELECT n FROM golden.n").Scan(&n))
	if err != nil || len(list) != want || n != want {
		t.Fatalf("%s: the list is %v and the counter %d after %d writes: %v", where, list, n, want, err)
	}
}

// goBack follows the advice of a finish that is refused because only the origin has some writes.
func (m *smallMove) goBack(t *testing.T, want int) {
	t.Helper()
	insist(t, m.to, "verify")
	awaitStatus(t, m.to, `"open_keys":[1-9]`, false)
	expectAdded(t, "at the origin", m.there, want)
	awaitStatus(t, m.to, "helenus migrate back", true)
	refused(t, m.to, "helenus migrate back", "finish")
	for _, step := range []string{"back", "verify", "switch", "finish"} {
		migrate(t, m.to, step)
	}
	expectAdded(t, "at the end", m.here, want)
}

// TestAfterSwitch lets the sides drift apart after the switch. The cases mostly wait for passes, so all run at once.
func TestAfterSwitch(t *testing.T) {
	t.Parallel()
	var wg sync.WaitGroup
	for name, test := range map[string]func(*testing.T){
		"foreign cell":     foreignCell,
		"late client":      lateClient,
		"restored node":    func(t *testing.T) { restoreFolders(t, "*") },
		"no manifest":      func(t *testing.T) { restoreFolders(t, "golden") },
		"truncated origin": truncatedOrigin,
	} {
		wg.Go(func() { t.Run(name, test) })
	}
	wg.Wait()
}

// foreignCell writes at the origin after the switch. Without lists and counters, a comparison brings that over.
func foreignCell(t *testing.T) {
	from, to := newRing(t, 1), newRing(t, 1)
	there := connect(t, from, observing)
	run(t, there, keyspace("shop", 1), "CREATE TABLE shop.t (k int PRIMARY KEY, v int)")
	for _, step := range [][]string{{"mirror", from.Host(0), "--ignore-client", observer}, {"copy"}, {"verify"}, {"switch"}} {
		migrate(t, to, step...)
	}
	run(t, there, "UPDATE shop.t SET v = 5 WHERE k = 1")
	refused(t, to, "other writes to shop.t", "finish")
	migrate(t, to, "verify")
	migrate(t, to, "finish")
	expectEqual(t, "at the end", there, connect(t, to), "SELECT * FROM shop.t")
}

// lateClient lets a listed client change a list and a counter at the origin after the switch.
func lateClient(t *testing.T) {
	m := switched(t)
	late := connect(t, m.from)
	add(t, late)
	awaitStatus(t, m.to, `"clients":.*127.0.0.1`, true)
	late.Close()
	m.goBack(t, 2)
}

// restoreFolders puts a snapshot in place of the files of some keyspaces. Only the origin has the writes since. Unless
// that is the whole node, the manifest goes too.
func restoreFolders(t *testing.T, folders string) {
	m := switched(t)
	nodetool(t, m.to, 0, "snapshot", "-t", "old")
	add(t, m.here)
	m.here.Close() // gocql's Close can hang while it reconnects
	nodetool(t, m.to, 0, "drain")
	must(t, m.to.Kill(0))
	data := m.to.Dir(0) + "/data"
	snapshots, err := filepath.Glob(data + "/" + folders + "/*/snapshots/old")
	must(t, errors.Join(err, os.RemoveAll(data+"/commitlog")))
	for _, snapshot := range snapshots {
		files, err := filepath.Glob(filepath.Dir(filepath.Dir(snapshot)) + "/*-big-*")
		for _, name := range files {
			err = errors.Join(err, os.Remove(name))
		}
		must(t, errors.Join(err, os.CopyFS(snapshot+"/../..", os.DirFS(snapshot))))
	}
	if folders != "*" {
		must(t, os.Remove(data+"/manifest.journal"))
	}
	must(t, m.to.Restart(0))
	m.here = connect(t, m.to)
	m.goBack(t, 2)
}

// truncatedOrigin empties the origin, first by an ignored client and then by a listed one. Going back must not
// lose the rows.
func truncatedOrigin(t *testing.T) {
	m := switched(t)
	run(t, m.there, "TRUNCATE golden.t")
	refused(t, m.to, "truncated", "back")
	late := connect(t, m.from)
	run(t, late, "TRUNCATE golden.n")
	awaitStatus(t, m.to, `"clients":.*127.0.0.1`, true)
	late.Close()
	insist(t, m.to, "verify")
	insist(t, m.to, "back")
	expectAdded(t, "after going back", m.here, 1)
}
