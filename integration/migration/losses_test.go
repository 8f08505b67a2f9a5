package migration

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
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
	return []string{"mirror", m.from.Host(0), "--accept-inexact", "--ignore-client", observer}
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

// disputed repeats a step until it is refused for a list or a counter that differs. It must not succeed.
func disputed(t *testing.T, r *start.Ring, step string) {
	t.Helper()
	awaitRefusal(t, r, "has another list or counter at the origin", step)
}

// goBack follows the advice of a finish that is refused because only the origin has some writes.
func (m *smallMove) goBack(t *testing.T, want int) {
	t.Helper()
	disputed(t, m.to, "finish")
	awaitStatus(t, m.to, "another list or counter", true)
	refused(t, m.to, "another list or counter", "verify")
	refused(t, m.to, "another list or counter", "back")
	expectAdded(t, "at the origin", m.there, want)
	insist(t, m.to, "back", "--keep", "origin")
	for _, step := range []string{"verify", "switch", "finish"} {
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
		"unlisted client":  unlistedClient,
		"power cut":        powerCut,
		"wrong choices":    wrongChoices,
		"reconnection":     finishInReconnection,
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
	for _, step := range [][]string{{"mirror", from.Host(0), "--accept-inexact", "--ignore-client", observer}, {"copy"}, {"verify"}, {"switch"}} {
		migrate(t, to, step...)
	}
	run(t, there, "UPDATE shop.t SET v = 5 WHERE k = 1")
	refused(t, to, "other writes to shop.t", "finish")
	migrate(t, to, "verify")
	migrate(t, to, "finish")
	expectEqual(t, "at the end", there, connect(t, to), "SELECT * FROM shop.t")
}

// lateClient lets a listed client change a list and a counter at the origin after the switch. That ends the operator's choice.
func lateClient(t *testing.T) {
	m := switched(t)
	migrate(t, m.to, "verify", "--keep", "helenus")
	late := connect(t, m.from)
	add(t, late)
	awaitStatus(t, m.to, `"clients":.*127.0.0.1`, true)
	start.CloseSession(late)
	m.goBack(t, 2)
}

// unlistedClient changes a list and a counter at the origin, where only the counts show it. A write here then opens the key of the
// list, and a restart loses the counts.
func unlistedClient(t *testing.T) {
	m := switched(t)
	add(t, m.there)
	add(t, m.here)
	awaitStatus(t, m.to, "another list or counter", true)
	m.restart(t, func() {})
	m.goBack(t, 3)
}

// restart kills the node here, and starts it again.
func (m *smallMove) restart(t *testing.T, meanwhile func()) {
	must(t, m.to.Kill(0))
	meanwhile()
	must(t, m.to.Restart(0))
	m.here = connect(t, m.to)
}

// powerCut takes the last writes out of the commit log, so that the start sees nothing wrong. The operator's choice must not outlast that.
func powerCut(t *testing.T) {
	m := switched(t)
	migrate(t, m.to, "verify", "--keep", "helenus")
	data, before := m.to.Dir(0)+"/data", t.TempDir()
	must(t, m.to.Pause(0))
	must(t, errors.Join(os.CopyFS(before, os.DirFS(data)), m.to.Resume(0)))
	add(t, m.here)
	m.restart(t, func() { must(t, errors.Join(os.RemoveAll(data), os.CopyFS(data, os.DirFS(before)))) })
	m.restart(t, func() {})
	m.goBack(t, 2)
}

// wrongChoices gives --keep where it would do nothing, or lose rows.
func wrongChoices(t *testing.T) {
	m := switched(t)
	refused(t, m.to, "must be helenus or origin", "back", "--keep", "both")
	refused(t, m.to, "only helenus migrate back", "finish", "--keep", "origin")
	migrate(t, m.to, "back")
	refused(t, m.to, "no use before the switch", "verify", "--keep", "helenus")
}

// finishInReconnection lets the origin go while gocql waits for it. The node must still end its part, and delete the login.
func finishInReconnection(t *testing.T) {
	m := switched(t)
	must(t, m.from.Kill(0))
	time.Sleep(5 * time.Second) // gocql's heartbeat notices, and then tries each second
	must(t, errors.Join(m.from.Restart(0), m.from.Pause(0)))
	time.Sleep(1500 * time.Millisecond)
	migrate(t, m.to, "finish", "--force")
	must(t, m.from.Resume(0))
	harness.AwaitSuccess(t, func() error {
		if _, err := os.Stat(m.to.Dir(0) + "/data/origin.login"); err == nil {
			return errors.New("the node still has the login")
		}
		return nil
	})
}

// restoreFolders puts a snapshot in place of the files of some keyspaces. Only the origin has the writes since. Unless
// that is the whole node, the manifest goes too.
func restoreFolders(t *testing.T, folders string) {
	m := switched(t)
	nodetool(t, m.to, 0, "snapshot", "-t", "old")
	add(t, m.here)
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
	refused(t, m.to, "truncated", "back", "--keep", "origin")
	refused(t, m.to, "would lose its rows", "back", "--keep", "origin")
	late := connect(t, m.from)
	run(t, late, "TRUNCATE golden.n")
	awaitStatus(t, m.to, `"clients":.*127.0.0.1`, true)
	start.CloseSession(late)
	disputed(t, m.to, "back")
	insist(t, m.to, "back", "--keep", "helenus")
	expectAdded(t, "after going back", m.here, 1)
}
