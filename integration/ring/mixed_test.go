package ring

import (
	"errors"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/internal/harness"
)

// mixed is a load on one keyspace: writes and deletions in a table with an index and a view, paged and filtered reads,
// conditional writes and a counter.
type mixed struct {
	t        *testing.T
	s        *gocql.Session
	keyspace string
	copies   int
	stop     atomic.Bool
	wg       sync.WaitGroup

	mu sync.Mutex
	// rows says of each key whether it exists. A key is left out while its last write is not acknowledged.
	rows                     map[int]bool
	applied, raised, unknown int
	took                     []time.Duration
	failed                   []error
}

const (
	mixedClients = 6
	// mixedGroups is the number of values in the indexed column.
	mixedGroups = 50
)

// begin creates a keyspace and starts some writes a second on it.
func begin(t *testing.T, s *gocql.Session, copies, perSecond int) *mixed {
	m := &mixed{t: t, s: s, keyspace: fmt.Sprint("moves", copies), copies: copies, rows: map[int]bool{}}
	ks := m.keyspace
	m.replicate("CREATE", copies, 0)
	exec(t, s, "CREATE TABLE "+ks+".t (k int PRIMARY KEY, v int, w int)", "CREATE INDEX ON "+ks+".t (w)",
		"CREATE MATERIALIZED VIEW "+ks+".by_w AS SELECT * FROM "+ks+".t WHERE w IS NOT NULL AND k IS NOT NULL PRIMARY KEY (w, k)",
		"CREATE TABLE "+ks+".registers (k int PRIMARY KEY, v int)", "CREATE TABLE "+ks+".counters (k int PRIMARY KEY, v counter)",
		"INSERT INTO "+ks+".registers (k, v) VALUES (1, 0)")
	every := func(d time.Duration, f func(i int)) {
		m.wg.Go(func() {
			for i, tick := 0, time.Tick(d); !m.stop.Load(); i++ {
				<-tick
				f(i)
			}
		})
	}
	for c := range mixedClients {
		every(mixedClients*time.Second/time.Duration(perSecond), func(i int) {
			if i%10 == 9 {
				m.write(i/2*mixedClients+c, false)
			} else {
				m.write(i*mixedClients+c, true)
			}
		})
	}
	every(50*time.Millisecond, func(int) { m.raise() })
	every(time.Second, func(i int) { m.note(m.read("t WHERE w = %d AND v >= 0 ALLOW FILTERING", i%mixedGroups)) })
	t.Cleanup(m.end)
	return m
}

func (m *mixed) replicate(verb string, first, second int) {
	dcs := fmt.Sprint("'datacenter1': ", first)
	if second > 0 {
		dcs += fmt.Sprint(", 'dc2': ", second)
	}
	exec(m.t, m.s, verb+" KEYSPACE "+m.keyspace+" WITH replication = {'class': 'NetworkTopologyStrategy', "+dcs+"}")
}

func (m *mixed) locked(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func (m *mixed) note(err error) bool {
	if err != nil {
		m.locked(func() { m.failed = append(m.failed, err) })
	}
	return err == nil
}

func (m *mixed) write(k int, exists bool) {
	q := m.s.Query("DELETE FROM "+m.keyspace+".t WHERE k = ?", k)
	if exists {
		q = m.s.Query("INSERT INTO "+m.keyspace+".t (k, v, w) VALUES (?, ?, ?)", k, k, k%mixedGroups)
	}
	m.locked(func() { delete(m.rows, k) })
	if begun := time.Now(); m.note(q.Idempotent(true).Exec()) {
		took := time.Since(begun)
		m.locked(func() { m.rows[k], m.took = exists, append(m.took, took) })
	}
}

// raise raises a register by a conditional write, and a counter.
func (m *mixed) raise() {
	found := m.applied + 1
	if _, err := m.s.Query("UPDATE "+m.keyspace+".registers SET v = ? WHERE k = 1 IF v = ?", m.applied+1, m.applied).ScanCAS(&found); m.note(err) {
		if found <= m.applied {
			m.t.Errorf("%s: the register went back from %d to %d", m.keyspace, m.applied, found)
		}
		m.applied = found
	}
	if m.note(m.s.Query("UPDATE " + m.keyspace + ".counters SET v = v + 1 WHERE k = 1").Exec()) {
		m.raised++
	} else {
		m.unknown++
	}
}

// read reads the keys of a group in pages, or all keys if group is negative, and reports wrong rows to the test.
func (m *mixed) read(from string, group int) error {
	wrong, err := m.compare(from, group, gocql.Quorum)
	if err == nil && len(wrong) > 0 {
		m.t.Errorf("%s.%s: %d keys are lost, back or doubled: %d", m.keyspace, from, len(wrong), wrong[:min(len(wrong), 10)])
	}
	return err
}

func (m *mixed) compare(from string, group int, cl gocql.Consistency) (wrong []int, err error) {
	var before map[int]bool
	m.locked(func() { before = maps.Clone(m.rows) })
	if group >= 0 {
		from = fmt.Sprintf(from, group)
	}
	got := map[int]int{}
	it := m.s.Query("SELECT k FROM " + m.keyspace + "." + from).PageSize(97).Consistency(cl).Idempotent(true).Iter()
	for k := 0; it.Scan(&k); {
		got[k]++
	}
	m.locked(func() {
		for k, exists := range before {
			if (group < 0 || k%mixedGroups == group) && (exists && m.rows[k] && got[k] != 1 || !exists && got[k] > 0) {
				wrong = append(wrong, k)
			}
		}
	})
	return wrong, it.Close()
}

func (m *mixed) end() {
	m.stop.Store(true)
	m.wg.Wait()
}

// check ends the load and compares the data with what was acknowledged.
func (m *mixed) check() {
	m.end()
	var register, counter int
	harness.AwaitSuccess(m.t, func() error {
		err := m.read("t", -1)
		for w := range mixedGroups {
			err = errors.Join(err, m.read("t WHERE w = %d", w))
		}
		return errors.Join(err, m.s.Query("SELECT v FROM "+m.keyspace+".registers WHERE k = 1").Consistency(gocql.Serial).Scan(&register),
			m.s.Query("SELECT v FROM "+m.keyspace+".counters WHERE k = 1").Scan(&counter))
	})
	if register < m.applied || counter < m.raised || counter > m.raised+m.unknown {
		m.t.Errorf("%s: the register is %d after %d; the counter %d after %d, %d unknown", m.keyspace, register, m.applied, counter, m.raised, m.unknown)
	}
	harness.AwaitSuccess(m.t, func() error {
		wrong, err := m.compare("by_w", -1, gocql.Quorum)
		if err == nil && len(wrong) > 0 {
			err = fmt.Errorf("%s: the view is wrong about %d keys", m.keyspace, len(wrong))
		}
		return err
	})
	m.t.Logf("%s: %d keys, register %d, counter %d; %d operations failed: %v", m.keyspace, len(m.rows), register, counter, len(m.failed),
		m.failed[:min(len(m.failed), 3)])
}
