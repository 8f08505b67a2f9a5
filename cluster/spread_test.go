package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// replicate changes the replication factor of the test keyspace.
func replicate(t *testing.T, n *Node, copies int) error {
	t.Helper()
	_, err := n.ApplySchema(t.Context(), func(*schema.Snapshot, *schema.Env) (schema.Result, error) {
		return schema.Result{Change: &schema.PutKeyspace{
			Name: "k", DurableWrites: true, Replication: map[string]string{"class": "SimpleStrategy", "replication_factor": fmt.Sprint(copies)},
		}}, nil
	})
	return err
}

// TestSpread raises a replication factor under load. No read may miss an acknowledged write, and no operation may fail.
// In the end each replica must hold all rows.
func TestSpread(t *testing.T) {
	g := &growing{t: t}
	for range 4 {
		g.add()
	}
	m, end := g.begin(1)
	ctx, cancel := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	for range 2 {
		readers.Go(func() {
			for ctx.Err() == nil {
				k := rand.IntN(movingKeys)
				want := m.last[k].Load()
				if got := valueAt(t, g.any(), m.table, keyOf(k), cql.Quorum); got < want {
					t.Errorf("key %d was read as %d, %d was acknowledged before", k, got, want)
				}
				time.Sleep(time.Millisecond)
			}
		})
	}
	for _, copies := range []int{2, 3} {
		time.Sleep(500 * time.Millisecond)
		if err := replicate(t, g.any(), copies); err != nil {
			t.Fatal(err)
		}
		if g.nodes[0].meta.State().Move == nil {
			t.Errorf("no rows are copied for %d copies", copies)
		}
	}
	await(t, "the rows are copied", func() bool { return g.nodes[0].meta.State().Move == nil })
	cancel()
	readers.Wait()
	end()
	m.check()
	if m.failed.Load() > 0 {
		t.Errorf("%d writes failed", m.failed.Load())
	}
	missing := 0
	for k := range movingKeys {
		want := m.last[k].Load()
		for _, r := range g.nodes[0].state.Load().placements["k"].Replicas(token.Murmur3{}.Token(keyOf(k))) {
			for _, n := range g.nodes {
				if n.self.ID == r.ID && localValue(t, n, m.table, keyOf(k)) < want {
					missing++
				}
			}
		}
	}
	if missing > 0 {
		t.Errorf("%d rows are not on all replicas", missing)
	}
}

// TestSpreadWithoutNode raises a replication factor while a node is down, and kills a node that is receiving rows.
// Writes must continue.
func TestSpreadWithoutNode(t *testing.T) {
	g := &growing{t: t}
	for range 3 {
		g.add()
	}
	await(t, "the nodes see each other", func() bool { return all(g.nodes, func(x *Node) bool { return len(x.livePeers()) == 2 }) })
	n, victim := g.nodes[0], g.nodes[2]
	table := testKeyspace(t, n, 1)
	if err := replicate(t, n, 2); err != nil {
		t.Fatal(err)
	}
	g.kill(victim)
	writes := func() bool {
		for k := range 50 {
			if err := write(t.Context(), n, table, keyOf(k), []byte{1}, cql.One); err != nil && !strings.Contains(err.Error(), "Cannot achieve") {
				t.Log(err)
				return false
			} else if err != nil {
				return false
			}
		}
		return true
	}
	await(t, "the ring gives up waiting for the node", func() bool { return n.meta.State().Move == nil })
	await(t, "the node is seen as down", func() bool { return len(n.livePeers()) == 1 })
	if err := replicate(t, n, 3); err != nil {
		t.Fatal(err)
	}
	if move := n.meta.State().Move; move != nil {
		t.Errorf("rows are to go to a node that is down: %+v", move)
	}
	await(t, "writes go on", writes)
}
