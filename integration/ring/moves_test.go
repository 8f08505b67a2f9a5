package ring

import (
	"errors"
	"fmt"
	osexec "os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// mixed is a load of several kinds on a keyspace, by clients that each have rows of their own.
type mixed struct {
	s        *gocql.Session
	keyspace string
	stop     atomic.Bool
	wg       sync.WaitGroup

	mu      sync.Mutex
	rows    map[int]int // acknowledged, by key
	applied int         // conditional writes
	raised  int         // acknowledged increments; unknown counts those that failed
	unknown int
	failed  []error
}

const mixedClients = 3

// begin makes a keyspace with some copies and puts it under load.
func begin(t *testing.T, s *gocql.Session, copies int) *mixed {
	m := &mixed{s: s, keyspace: fmt.Sprintf("moves%d", copies), rows: map[int]int{}}
	ks := m.keyspace
	exec(t, s, fmt.Sprintf("CREATE KEYSPACE %s WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': %d}", ks, copies),
		"CREATE TABLE "+ks+".t (k int PRIMARY KEY, v int, w int)", "CREATE INDEX ON "+ks+".t (w)",
		"CREATE TABLE "+ks+".registers (k int PRIMARY KEY, v int)", "CREATE TABLE "+ks+".counters (k int PRIMARY KEY, v counter)",
		"INSERT INTO "+ks+".registers (k, v) VALUES (1, 0)")
	for c := range mixedClients {
		m.wg.Go(func() {
			for i := 0; !m.stop.Load(); i++ {
				m.write(i*mixedClients+c, i)
			}
		})
	}
	m.wg.Go(m.raise)
	return m
}

func (m *mixed) note(err error) bool {
	if err != nil {
		m.failed = append(m.failed, err)
	}
	return err == nil
}

func (m *mixed) write(k, v int) {
	err := m.s.Query("INSERT INTO "+m.keyspace+".t (k, v, w) VALUES (?, ?, ?)", k, v, k%7).Idempotent(true).Exec()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.note(err) {
		m.rows[k] = v
	}
}

// raise raises a register by conditions, and a counter.
func (m *mixed) raise() {
	for v := 0; !m.stop.Load(); {
		var found int
		applied, err := m.s.Query("UPDATE "+m.keyspace+".registers SET v = ? WHERE k = 1 IF v = ?", v+1, v).ScanCAS(&found)
		counted := m.s.Query("UPDATE " + m.keyspace + ".counters SET v = v + 1 WHERE k = 1").Exec()
		m.mu.Lock()
		switch {
		case !m.note(err): // it may have been written: look
		case applied:
			v++
			m.applied = v
		default:
			v = found
		}
		if m.note(counted) {
			m.raised++
		} else {
			m.unknown++
		}
		m.mu.Unlock()
	}
}

// check compares what is there with what was acknowledged.
func (m *mixed) check(t *testing.T) {
	t.Helper()
	m.stop.Store(true)
	m.wg.Wait()
	got, byIndex := map[int]int{}, 0
	it := m.s.Query("SELECT k, v FROM " + m.keyspace + ".t").PageSize(97).Iter()
	for k, v := 0, 0; it.Scan(&k, &v); {
		if _, twice := got[k]; twice {
			t.Errorf("%s: row %d comes twice", m.keyspace, k)
		}
		got[k] = v
	}
	if err := it.Close(); err != nil {
		t.Fatal(err)
	}
	for w := range 7 {
		it := m.s.Query("SELECT k FROM "+m.keyspace+".t WHERE w = ?", w).PageSize(61).Iter()
		for k := 0; it.Scan(&k); {
			byIndex++
		}
		if err := it.Close(); err != nil {
			t.Fatal(err)
		}
	}
	lost := 0
	for k, v := range m.rows {
		if there, ok := got[k]; !ok || there != v {
			lost++
		}
	}
	var register, counter int
	if err := errors.Join(m.s.Query("SELECT v FROM "+m.keyspace+".registers WHERE k = 1").Consistency(gocql.Serial).Scan(&register),
		m.s.Query("SELECT v FROM "+m.keyspace+".counters WHERE k = 1").Scan(&counter)); err != nil {
		t.Fatal(err)
	}
	if lost > 0 || byIndex != len(got) || register < m.applied || counter < m.raised || counter > m.raised+m.unknown {
		t.Errorf("%s: %d of %d rows lost; %d found by the index, %d by a scan; the register is %d after %d; the counter %d after %d, %d unknown",
			m.keyspace, lost, len(m.rows), byIndex, len(got), register, m.applied, counter, m.raised, m.unknown)
	}
	t.Logf("%s: %d rows, register %d, counter %d; %d operations failed: %v", m.keyspace, len(m.rows), register, counter, len(m.failed), m.failed[:min(len(m.failed), 3)])
}

// nodetool runs a verb at a node.
func nodetool(t *testing.T, r *start.Ring, i int, args ...string) string {
	t.Helper()
	bin, err := start.Binary()
	if err != nil {
		t.Fatal(err)
	}
	out, err := osexec.Command(bin, append([]string{"nodetool", "-h", r.Host(i)}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("nodetool %v: %v, %s", args, err, out)
	}
	return string(out)
}

// TestMoves adds nodes to a ring under load, kills one for good and has another take its place, and lets two leave: with one to three copies, an
// index, conditional writes and counters. Nothing that was acknowledged is lost.
func TestMoves(t *testing.T) {
	r := newRing(t)
	s := connect(t, r)
	defer s.Close()
	var loads []*mixed
	for copies := 1; copies <= 3; copies++ {
		loads = append(loads, begin(t, s, copies))
	}
	for range 2 {
		begun := time.Now()
		if err := r.Add(); err != nil {
			t.Fatal(err)
		}
		t.Logf("node %d is in the ring after %.1f s", len(r.Nodes), time.Since(begun).Seconds())
	}
	if status := nodetool(t, r, 0, "status"); strings.Count(status, "UN") != 5 {
		t.Errorf("five nodes are up:\n%s", status)
	}
	nodetool(t, r, 1, "decommission")
	loads[0].check(t) // its only copies would go with a node that is killed
	if err := r.Kill(4); err != nil {
		t.Fatal(err)
	}
	if err := r.Add("HELENUS_REPLACE_ADDRESS_FIRST_BOOT=" + r.Host(4)); err != nil {
		t.Fatal(err)
	}
	nodetool(t, r, 3, "decommission")
	for _, m := range loads[1:] {
		m.check(t)
	}
	if status := nodetool(t, r, 0, "status"); strings.Count(status, "UN") != 3 || strings.Count(status, "DN") != 0 {
		t.Errorf("three nodes are left:\n%s", status)
	}
}
