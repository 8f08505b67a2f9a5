// Package embedded uses the module's API as its users do, with a driver.
package embedded

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus"
	"github.com/helenusdb/helenus/helenustest"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// connect returns a session with timeouts suited to tests.
func connect(t testing.TB, addresses ...string) *gocql.Session {
	t.Helper()
	// gocql identifies nodes by their IP address. If the nodes share one address, the loss of any node can make gocql give up on all of
	// them. So the session then talks to the first node alone, as docs/embedding.md advises.
	if len(addresses) > 1 && strings.HasPrefix(addresses[1], "127.0.0.1:") {
		return connectOnly(t, addresses[0])
	}
	return open(t, gocql.NewCluster(addresses...))
}

// connectOnly returns a session that sends all requests to one node.
func connectOnly(t testing.TB, address string) *gocql.Session {
	t.Helper()
	c := gocql.NewCluster(address)
	c.HostFilter, c.DisableInitialHostLookup = gocql.WhiteListHostFilter(strings.Split(address, ":")[0]), true
	c.Events.DisableNodeStatusEvents, c.Events.DisableTopologyEvents = true, true
	return open(t, c)
}

func open(t testing.TB, c *gocql.ClusterConfig) *gocql.Session {
	t.Helper()
	c.Timeout, c.ConnectTimeout, c.ReconnectInterval = 10*time.Second, 10*time.Second, 100*time.Millisecond
	c.Logger = gocql.NewLogger(gocql.LogLevelNone)
	s, err := c.CreateSession()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { start.CloseSession(s) })
	return s
}

// prepare creates a table with the given replication factor.
func prepare(t testing.TB, s *gocql.Session, copies int) {
	t.Helper()
	for _, text := range []string{
		fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", copies),
		"CREATE TABLE k.t (id int PRIMARY KEY, v text)",
	} {
		if err := s.Query(text).Exec(); err != nil {
			t.Fatal(err)
		}
	}
}

func write(s *gocql.Session, id int, level gocql.Consistency) error {
	return s.Query("INSERT INTO k.t (id, v) VALUES (?, ?)", id, fmt.Sprint("v", id)).Consistency(level).Exec()
}

func read(s *gocql.Session, id int, level gocql.Consistency) error {
	var v string
	err := s.Query("SELECT v FROM k.t WHERE id = ?", id).Consistency(level).Scan(&v)
	if err == nil && v != fmt.Sprint("v", id) {
		err = fmt.Errorf("row %d has %q", id, v)
	}
	return err
}

// TestCloseUnderLoad closes a database under writes, and checks that the folder has each row that was acknowledged.
func TestCloseUnderLoad(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data")
	db, err := helenus.Open(t.Context(), helenus.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	s := connect(t, db.Address())
	prepare(t, s, 1)
	const writers = 16
	var done [writers]int // rows that each has written
	var total atomic.Int64
	var wg sync.WaitGroup
	for i := range writers {
		wg.Go(func() {
			for write(s, done[i]*writers+i, gocql.One) == nil {
				done[i]++
				total.Add(1)
			}
		})
	}
	for total.Load() < 2000 {
		time.Sleep(time.Millisecond)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	wg.Wait()
	start.CloseSession(s)
	if db, err = helenus.Open(t.Context(), helenus.Options{Dir: dir}); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	}()
	s = connect(t, db.Address())
	found, id, v := map[int]string{}, 0, ""
	rows := s.Query("SELECT id, v FROM k.t").Iter()
	for rows.Scan(&id, &v) {
		found[id] = v
	}
	if err := rows.Close(); err != nil {
		t.Fatal(err)
	}
	for i, n := range done {
		for k := range n {
			if id := k*writers + i; found[id] != fmt.Sprint("v", id) {
				t.Errorf("row %d was acknowledged and has %q", id, found[id])
			}
		}
	}
}

// TestRing kills one of three nodes and continues at QUORUM. After its return the node must have its old data and the
// writes that it missed.
func TestRing(t *testing.T) {
	t.Parallel()
	ring := helenustest.Start(t, helenustest.Nodes(3))
	// gocql does not retry, and may send a request to a killed node before it notices the closed connection.
	s := connectOnly(t, ring.Address())
	prepare(t, s, 3)
	const rows = 100
	for i := range rows {
		if err := write(s, i, gocql.All); err != nil {
			t.Fatal(err)
		}
	}
	node := ring.Node(2)
	node.Kill()
	node.Kill() // again, which changes nothing
	for i := range rows {
		if err := read(s, i, gocql.Quorum); err != nil {
			t.Fatalf("with two nodes of three: %v", err)
		}
		if err := write(s, rows+i, gocql.Quorum); err != nil {
			t.Fatalf("with two nodes of three: %v", err)
		}
	}
	if err := write(s, 0, gocql.All); err == nil {
		t.Error("a write at ALL succeeds without one of the nodes")
	}
	node.Revive()
	node.Revive()
	alone := connectOnly(t, node.Address())
	for i := range 2 * rows {
		harness.AwaitSuccess(t, func() error { return read(alone, i, gocql.All) })
	}
}

// TestAllKilled kills all nodes, and checks that the ring is whole when they are back.
func TestAllKilled(t *testing.T) {
	t.Parallel()
	ring := helenustest.Start(t, helenustest.Nodes(3))
	s := connect(t, ring.Addresses()...)
	prepare(t, s, 3)
	if err := write(s, 1, gocql.All); err != nil {
		t.Fatal(err)
	}
	start.CloseSession(s)
	for i := range 3 {
		ring.Node(i).Kill()
	}
	for i := range 3 {
		ring.Node(i).Revive()
	}
	s = connect(t, ring.Addresses()...)
	harness.AwaitSuccess(t, func() error { return read(s, 1, gocql.All) })
	if err := s.Query("CREATE TABLE k.u (id int PRIMARY KEY)").Exec(); err != nil {
		t.Error(err)
	}
}

// TestCommand checks that a program and helenus start can take turns on a folder.
func TestCommand(t *testing.T) {
	dir := t.TempDir()
	embed := func(use func(*gocql.Session)) {
		db, err := helenus.Open(t.Context(), helenus.Options{Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		s := connect(t, db.Address())
		use(s)
		start.CloseSession(s)
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
	}
	embed(func(s *gocql.Session) {
		prepare(t, s, 1)
		if err := write(s, 1, gocql.One); err != nil {
			t.Fatal(err)
		}
	})
	n, err := start.In(dir, "HELENUS_ADMIN_PORT=0")
	if err != nil {
		t.Fatal(err)
	}
	s := connect(t, n.Address)
	if err := errors.Join(read(s, 1, gocql.One), write(s, 2, gocql.One)); err != nil {
		t.Error(err)
	}
	start.CloseSession(s)
	if err := n.Stop(); err != nil {
		t.Fatal(err)
	}
	embed(func(s *gocql.Session) {
		if err := errors.Join(read(s, 1, gocql.One), read(s, 2, gocql.One)); err != nil {
			t.Error(err)
		}
	})
}

// TestReviveAlone checks that a single node in memory keeps its data and its address when it is killed, and that a session lives through it.
func TestReviveAlone(t *testing.T) {
	t.Parallel()
	db := helenustest.Start(t)
	s := connect(t, db.Address())
	prepare(t, s, 1)
	for i := range 20 {
		if err := write(s, i, gocql.One); err != nil {
			t.Fatal(err)
		}
	}
	db.Node(0).Kill()
	if err := read(s, 0, gocql.One); err == nil {
		t.Error("a dead node answers")
	}
	db.Node(0).Revive()
	harness.AwaitSuccess(t, func() error { return read(s, 0, gocql.One) })
	for i := range 20 {
		if err := read(s, i, gocql.One); err != nil {
			t.Error(err)
		}
	}
}

// TestCutOff checks that a cut-off node serves only requests that need no other node, until it is healed.
func TestCutOff(t *testing.T) {
	t.Parallel()
	ring := helenustest.Start(t, helenustest.Nodes(3), helenustest.Setting("write_request_timeout", "500ms"))
	s := connectOnly(t, ring.Address())
	prepare(t, s, 3)
	ring.Node(0).CutOff()
	if err := write(s, 1, gocql.Quorum); err == nil {
		t.Error("a node that is cut off writes at QUORUM")
	}
	if err := write(s, 2, gocql.One); err != nil {
		t.Errorf("a node that is cut off does not serve its clients: %v", err)
	}
	ring.Node(0).Heal()
	harness.AwaitSuccess(t, func() error { return write(s, 3, gocql.All) })
}

// TestSlow checks that a slow node is slow for clients, until it is healed.
func TestSlow(t *testing.T) {
	t.Parallel()
	db := helenustest.Start(t)
	s := connect(t, db.Address())
	prepare(t, s, 1)
	const delay = 200 * time.Millisecond
	db.Node(0).Slow(delay)
	began := time.Now()
	if err := write(s, 1, gocql.One); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); took < delay {
		t.Errorf("a request to a node that is slow by %s takes %s", delay, took)
	}
	db.Node(0).Slow(time.Hour)
	late := make(chan error)
	go func() { late <- write(s, 2, gocql.One) }()
	select {
	case err := <-late:
		t.Errorf("a request to a node that is slow by an hour is answered: %v", err)
	case <-time.After(delay):
	}
	db.Node(0).Heal()
	if err := <-late; err != nil {
		t.Error(err)
	}
}

// TestMany checks that tests can each have a node at the same time.
func TestMany(t *testing.T) {
	for range 20 {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			s := connect(t, helenustest.Start(t).Address())
			prepare(t, s, 1)
			for i := range 20 {
				if err := write(s, i, gocql.One); err != nil {
					t.Fatal(err)
				}
				if err := read(s, i, gocql.One); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// TestLogin checks that settings take effect, using authentication.
func TestLogin(t *testing.T) {
	t.Parallel()
	db := helenustest.Start(t, helenustest.Setting("authenticator", "PasswordAuthenticator"))
	c := gocql.NewCluster(db.Address())
	c.Logger = gocql.NewLogger(gocql.LogLevelNone)
	if s, err := c.CreateSession(); err == nil {
		start.CloseSession(s)
		t.Error("a client without a login is let in")
	}
	c.Authenticator = gocql.PasswordAuthenticator{Username: "cassandra", Password: "cassandra"}
	s, err := c.CreateSession()
	if err != nil {
		t.Fatal(err)
	}
	start.CloseSession(s)
}
