package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// errorOf drops the warning of a verb.
func errorOf[T any](_ T, err error) error { return err }

// moving is a load on a ring that changes.
type moving struct {
	*growing
	table        *schema.Table
	last         [movingKeys]atomic.Int64 // the greatest value that was acknowledged
	failed, done atomic.Int64
}

const movingKeys = 3000

func keyOf(k int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(k)) }

// begin starts clients and returns a function that stops them.
func (g *growing) begin(copies int) (m *moving, end func()) {
	harness.Await(g.t, "the first nodes see each other", func() bool {
		return all(g.nodes, func(n *Node) bool { return len(n.view.LivePeers()) == len(g.nodes)-1 })
	})
	m = &moving{growing: g, table: testKeyspace(g.t, g.nodes[0], copies)}
	ctx, cancel := context.WithCancel(g.t.Context())
	var clients sync.WaitGroup
	for c := range 4 {
		clients.Go(func() {
			for v := int64(1); ctx.Err() == nil; v++ {
				time.Sleep(4 * time.Millisecond)
				k := g.random.IntN(movingKeys/4)*4 + c
				if err := write(g.t.Context(), g.any(), m.table, keyOf(k), binary.BigEndian.AppendUint64(nil, uint64(v)), cql.Quorum); err != nil {
					if m.failed.Add(1) < 5 && ctx.Err() == nil {
						g.t.Log(err)
					}
					continue
				}
				m.last[k].Store(v)
				m.done.Add(1)
			}
		})
	}
	return m, func() {
		cancel()
		clients.Wait()
	}
}

// check checks that each acknowledged write is there, and that no node has rows that are not its own.
func (m *moving) check() {
	t := m.t
	t.Helper()
	harness.Await(t, "all nodes have removed what is not theirs", func() bool {
		s := m.nodes[0].meta.State()
		return s.AtRest() && len(s.Unclean) == 0
	})
	wrong := 0
	for k := range movingKeys {
		want := m.last[k].Load()
		got := valueAt(t, m.any(), m.table, keyOf(k), cql.Quorum)
		replicas := m.nodes[0].view.State().Placements.Of("k").Replicas(token.Murmur3{}.Token(keyOf(k)))
		var strange []string
		for _, n := range m.nodes {
			if !slices.ContainsFunc(replicas, func(r *ring.Node) bool { return r.ID == n.self.ID }) && localValue(t, n, m.table, keyOf(k)) != 0 {
				strange = append(strange, n.self.Internode.String())
			}
		}
		if got < want || len(strange) > 0 {
			if wrong++; wrong < 10 {
				t.Errorf("key %d is %d, %d was acknowledged; on nodes that do not own it: %v", k, got, want, strange)
			}
		}
	}
	t.Logf("%d writes, %d without an answer, %d keys wrong", m.done.Load(), m.failed.Load(), wrong)
}

// TestGrow adds nodes to a ring under load, with one to three copies, and then lets them leave again. Every acknowledged write is there afterwards,
// and no operation fails.
func TestGrow(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for copies := 1; copies <= 3; copies++ {
		t.Run(fmt.Sprintf("%d copies", copies), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				g := newGrowing(t, nil)
				for range copies {
					g.add()
				}
				m, end := g.begin(copies)
				for range 2 {
					time.Sleep(200 * time.Millisecond)
					g.add()
				}
				for range 2 {
					n := g.any()
					if _, err := n.Members.Decommission(t.Context(), false); err != nil {
						t.Error(err)
					}
					g.remove(n)
				}
				end()
				m.check()
				if m.failed.Load() > 0 {
					t.Errorf("%d writes failed", m.failed.Load())
				}
			})
		})
	}
}

// TestMoveThroughCrashes kills the joining node or one of its sources, and restarts it. The move must finish and keep
// all acknowledged writes. HELENUS_MOVES sets the number of rounds.
func TestMoveThroughCrashes(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for seed := range harness.Seeds(t, harness.Count(t, "HELENUS_MOVES", harness.ByTier(1, 3, 20))) {
		harness.Bubble(t, func(t *testing.T) {
			g := newGrowing(t, nil)
			g.random = harness.Rand(seed)
			for range 3 {
				g.add()
			}
			m, end := g.begin(3)
			time.Sleep(300 * time.Millisecond)
			ctx, cancel := context.WithCancel(t.Context())
			joined := make(chan error, 1)
			disk := vfs.NewMem()
			at := netip.MustParseAddrPort("127.0.0.1:7000")
			go func() {
				_, err := g.start(ctx, at, disk)
				joined <- err
			}()
			time.Sleep(time.Duration(g.random.IntN(4000)) * time.Millisecond)
			if g.random.IntN(2) == 0 {
				cancel() // in the middle of its start
				if <-joined != nil {
					go func() {
						_, err := g.start(t.Context(), at, disk.CrashClone(rand.New(rand.NewPCG(1, 2))))
						joined <- err
					}()
				} else {
					joined <- nil
				}
			} else {
				victim := g.nodes[1+g.random.IntN(2)]
				disk := g.kill(victim)
				time.Sleep(time.Duration(g.random.IntN(1000)) * time.Millisecond)
				if _, err := g.start(t.Context(), victim.self.Internode, disk); err != nil {
					t.Fatal(err)
				}
			}
			if err := <-joined; err != nil {
				t.Fatal(err)
			}
			cancel()
			end()
			m.check()
		})
	}
}

// TestRemoveDead removes one dead node, whose data the others must re-replicate, and replaces a second.
func TestRemoveDead(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		g := newGrowing(t, nil)
		for range 5 {
			g.add()
		}
		m, end := g.begin(3)
		time.Sleep(500 * time.Millisecond)
		end()
		failed := m.failed.Load()
		dead := g.any()
		g.kill(dead)
		harness.Await(t, "the others miss it", func() bool {
			return all(g.nodes, func(n *Node) bool { return len(n.view.LivePeers()) == len(g.nodes)-1 })
		})
		if _, err := g.any().Members.RemoveNode(t.Context(), dead.self.ID.String(), false); err != nil {
			t.Fatal(err)
		}
		m.check()
		for k := range movingKeys { // three copies again, so that any one is enough
			for _, x := range g.nodes[0].view.State().Placements.Of("k").Replicas(token.Murmur3{}.Token(keyOf(k))) {
				i := slices.IndexFunc(g.nodes, func(n *Node) bool { return n.self.ID == x.ID })
				if i < 0 {
					t.Fatalf("%v has partitions and is no node", x.Internode)
				}
				if got := localValue(t, g.nodes[i], m.table, keyOf(k)); got < m.last[k].Load() {
					t.Fatalf("key %d is %d on a node, %d was acknowledged", k, got, m.last[k].Load())
				}
			}
		}
		if failed > 0 {
			t.Errorf("%d writes failed", failed)
		}

		second := g.any()
		disk := g.kill(second)
		g.replace = second.self.Internode
		if _, err := g.start(t.Context(), netip.AddrPortFrom(netip.MustParseAddr("127.0.0.9"), second.self.Internode.Port()), vfs.NewMem()); err != nil {
			t.Fatal(err)
		}
		m.check()
		if back, err := g.start(t.Context(), second.self.Internode, disk); err == nil || !errors.Is(err, metadata.ErrRemoved) {
			t.Errorf("a node that was replaced comes back: %v, %v", back, err)
		}
	})
}

func valueAt(t testing.TB, n *Node, tb *schema.Table, key []byte, cl cql.Consistency) int64 {
	t.Helper()
	it, err := n.Proxy.Read(t.Context(), &request.Read{Table: tb, Keys: [][]byte{key}, Now: time.Now().Unix()}, cl)
	if err != nil {
		t.Fatal(err)
	}
	return firstValue(t, it)
}

// localValue returns the value in a node's own replica, or 0.
func localValue(t testing.TB, n *Node, tb *schema.Table, key []byte) int64 {
	t.Helper()
	it, err := n.engine.Read(t.Context(), &request.Read{Table: tb, Keys: [][]byte{key}, Now: time.Now().Unix()})
	if err != nil {
		t.Fatal(err)
	}
	return firstValue(t, it)
}

func firstValue(t testing.TB, it row.Iterator) (v int64) {
	t.Helper()
	defer it.Close()
	if it.NextPartition() {
		if r := it.NextRow(); r != nil {
			v = int64(binary.BigEndian.Uint64(r.Cells[0].Value))
		}
	}
	if err := it.Err(); err != nil {
		t.Fatal(err)
	}
	return v
}

// TestRemovedUnawares removes a node that is only cut off. When it is connected again, it must stop answering.
func TestRemovedUnawares(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		n := d.nodes[2]
		d.remove(n)
		d.machines[n.self.Internode].faultnet.Pull()
		d.awaitUp()
		d.must(errorOf(d.nodes[0].Members.RemoveNode(t.Context(), n.self.ID.String(), false)))
		time.Sleep(3 * time.Second) // the leader stops sending it the log
		d.machines[n.self.Internode].faultnet.Plug()
		harness.Await(t, "it has noticed", func() bool { return n.Members.Mode() == "DECOMMISSIONED" })
		if _ = write(t.Context(), n, d.table, keyOf(1), []byte{7: 1}, cql.One); localValue(t, n, d.table, keyOf(1)) != 0 {
			t.Error("it still takes writes")
		}
	})
}
