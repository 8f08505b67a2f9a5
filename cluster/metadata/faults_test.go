package metadata

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

// TestFaults creates keyspaces, tables and columns through all nodes while nodes crash, pause, get sick and are partitioned. Soon
// after the faults end, every node must have every acknowledged change, ids must be unique, and the number of voters
// must be right. At all times, nodes at the same epoch must have the same state. Every other seed uses small limits,
// large changes and a slow network.
func TestFaults(t *testing.T) {
	changes := 0
	for seed := range simulator.Seeds(t, 20) {
		trace, n := faults(t, seed)
		changes += n
		if seed%10 == 1 {
			if again, _ := faults(t, seed); again != trace {
				t.Fatalf("seed %d: trace %x, then %x", seed, trace, again)
			}
		}
	}
	t.Logf("%d acknowledged changes", changes)
}

// faults runs one seed and returns its trace and how many changes were acknowledged.
func faults(t *testing.T, seed uint64) (trace uint64, acknowledged int) {
	r := newRing(t, seed, 3+int(seed%5))
	w := r.world
	random := w.Rand()
	r.startAll()
	if !w.RunUntil(30*time.Second, r.agreed) {
		t.Errorf("seed %d: no cluster", seed)
		return 0, 0
	}
	w.Faults = simulator.Faults{
		Drop: random.Float64() * 0.1, Duplicate: random.Float64() * 0.1, MaxDelay: time.Duration(random.IntN(100)+1) * time.Millisecond,
	}
	comment := 0
	if r.limits != (Limits{}) {
		comment = 3 * r.limits.Rewrite / 2
		w.Faults.PerByte = time.Duration(random.IntN(10)) * time.Microsecond
	}
	var done []func(*schema.Snapshot) bool
	next := 0
	n := r.nodes[0]
	n.define(createKeyspace("ks"), func(bool) {
		n.define(createTable("t0", 0), func(bool) {})
	})
	w.Run(time.Second)
	for at := time.Duration(0); at < time.Minute; at += time.Duration(random.IntN(1000)) * time.Millisecond {
		w.After(at, func() {
			n := r.nodes[random.IntN(len(r.nodes))]
			if !n.host.Up() || n.machine.State() == nil || r.waiting() > 8 {
				return // the client is done
			}
			name := fmt.Sprint("x", next)
			next++
			d, there := createKeyspace(name), func(s *schema.Snapshot) bool { return s.Keyspaces.At(name) != nil }
			switch random.IntN(5) {
			case 0:
				d, there = createTable(name, random.IntN(comment+1)), func(s *schema.Snapshot) bool { return s.Table("ks", name) != nil }
			case 1, 2, 3:
				d, there = addColumn(name), func(s *schema.Snapshot) bool { return s.Table("ks", "t0").ByName[name] != nil }
			}
			n.define(d, func(made bool) {
				w.Note("%s: %t", name, made)
				if made {
					done = append(done, there)
				}
			})
		})
	}
	for at := time.Duration(0); at < time.Minute; at += time.Duration(random.IntN(4000)) * time.Millisecond {
		w.After(at, func() { r.fault(random.IntN(7), r.nodes[random.IntN(len(r.nodes))]) })
	}
	if simulator.SickSeed(seed) {
		w.SickenHosts(time.Minute)
	}
	if seed%3 == 0 {
		r.restless(time.Minute)
	}
	w.Run(time.Minute)
	w.Heal()
	w.Faults = simulator.Faults{MaxDelay: 10 * time.Millisecond}
	for i, n := range r.nodes {
		if !n.host.Up() {
			n.host.Restart()
			n.start(r.options(i))
		}
	}
	if !w.RunUntil(40*time.Second, func() bool { return r.agreed() && r.waiting() == 0 && r.governed() }) {
		t.Errorf("seed %d: no agreement after the faults", seed)
	}
	for _, n := range r.nodes {
		s := n.machine.State().Schema
		for i, there := range done {
			if !there(s) {
				t.Errorf("seed %d: %v has lost what was made as number %d", seed, n.host.Addr(), i)
			}
		}
		if t0 := s.Table("ks", "t0"); t0 != nil && len(t0.ByID) != len(t0.ByName) {
			t.Errorf("seed %d: %v has %d columns with %d ids", seed, n.host.Addr(), len(t0.ByName), len(t0.ByID))
		}
	}
	return w.Trace(), len(done)
}

// restless crashes and restarts nodes right after they vote. Messages are slow, so a second candidate often asks for
// the same vote. It checks that no term has two leaders.
func (r *testRing) restless(length time.Duration) {
	w := r.world
	w.Faults.MaxDelay = 400 * time.Millisecond
	leaders := map[uint64]*node{}
	fell := map[*node]uint64{} // the term of each node's last crash
	for at := time.Duration(0); at < length; at += 10 * time.Millisecond {
		w.After(at, func() {
			for i, n := range r.nodes {
				if !n.host.Up() || n.machine.node == nil {
					continue
				}
				is := n.machine.node.BasicStatus()
				term := is.GetTerm()
				switch {
				case is.RaftState == raft.StateLeader:
					if first := leaders[term]; first != nil && first != n {
						r.t.Fatalf("%v and %v both lead term %d", first.host.Addr(), n.host.Addr(), term)
					}
					leaders[term] = n
				case is.GetVote() != is.ID && is.GetVote() != 0 && is.Lead == 0 && fell[n] != term:
					fell[n] = term
					n.host.Crash()
					n.host.Restart()
					n.start(r.options(i))
				}
			}
		})
	}
}

// definition is a schema statement.
type definition func(*schema.Snapshot, *schema.Env) (schema.Result, error)

func createKeyspace(name string) definition {
	return func(*schema.Snapshot, *schema.Env) (schema.Result, error) {
		return schema.Result{Change: &schema.PutKeyspace{
			Name: name, DurableWrites: true, Replication: map[string]string{"class": "SimpleStrategy", "replication_factor": "3"},
		}}, nil
	}
}

func column(name string) schema.ColumnDef {
	return schema.ColumnDef{Name: name, Type: &schema.TypeRef{Name: "int"}}
}

// createTable creates a table with a comment of the given length.
func createTable(name string, comment int) definition {
	return func(s *schema.Snapshot, env *schema.Env) (schema.Result, error) {
		return schema.CreateTable(s, env, schema.TableDef{
			Keyspace: "ks", Name: name, Columns: []schema.ColumnDef{column("k"), column("v")}, Keys: []schema.KeyDef{{Partition: []string{"k"}}},
			With: []schema.Property{{Name: "comment", Value: strings.Repeat("x", comment)}},
		})
	}
}

func addColumn(name string) definition {
	return func(s *schema.Snapshot, env *schema.Env) (schema.Result, error) {
		return schema.AlterTable(s, env, schema.TableAlter{Keyspace: "ks", Name: "t0", Kind: schema.AlterAdd, Add: []schema.ColumnDef{column(name)}})
	}
}

// define runs a schema statement and retries it when another change wins the race. made is false if it is rejected.
func (n *node) define(d definition, done func(made bool)) {
	old := n.machine.State().Schema
	env := &schema.Env{NewID: func() schema.UUID { return randomUUID(n.host.Rand()) }, Now: n.host.Now().UnixMicro()}
	res, err := d(old, env)
	if err != nil {
		n.ring.world.Note("%v", err)
		done(false)
		return
	}
	c := &Command{ID: randomUUID(n.host.Rand()), Schema: &SchemaChange{
		Base: old.Epoch, Change: schema.AppendChange(nil, res.Change), Events: res.Events,
	}}
	n.machine.Propose(c, func(o Outcome) {
		if o.Stale {
			n.define(d, done)
			return
		}
		done(o.Epoch > 0)
	})
}

// fault injects a fault into a node.
func (r *testRing) fault(kind int, n *node) {
	w := r.world
	switch kind {
	case 0:
		if n.host.Up() {
			n.host.Crash()
		}
	case 1, 2:
		for i, n := range r.nodes {
			if !n.host.Up() {
				n.host.Restart()
				n.start(r.options(i))
			}
		}
	case 3:
		if n.host.Up() {
			n.host.Pause(time.Duration(w.Rand().IntN(5000)) * time.Millisecond)
		}
	case 4:
		w.Partition(n.host, r.nodes[w.Rand().IntN(len(r.nodes))].host)
	case 5:
		w.Heal()
	case 6:
		if l := r.leader(); l != nil {
			l.machine.node.TransferLeader(n.machine.id)
			l.machine.ready()
		}
	}
}

// waiting returns the number of pending commands on all running nodes.
func (r *testRing) waiting() (n int) {
	for _, x := range r.up() {
		n += len(x.machine.waiting)
	}
	return n
}
