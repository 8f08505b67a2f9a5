package node

import (
	"context"
	"io"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

const fewKeys = 30

// insertIf writes rows that must not exist.
func (d *diverging) insertIf(n *Node) {
	d.t.Helper()
	for k := range fewKeys {
		ok, err := n.Proxy.CAS(d.t.Context(), newRegisterStep(d.table, linearizable.Step{Key: string(keyOf(k)), To: 7}), cql.Serial, cql.Quorum)
		if !ok || err != nil {
			d.t.Fatalf("key %d: applied %t, %v", k, ok, err)
		}
	}
}

// accept leaves a change of a further key accepted by all replicas, and not committed.
func (d *diverging) accept() {
	at := time.Now().UnixMicro()
	for _, n := range d.nodes {
		r, err := n.replica.Paxos(messaging.PaxosPropose, &paxos.Request{
			Table: d.table.ID, Key: keyOf(fewKeys), Ballot: paxos.Ballot{Time: at}, Change: request.EncodeMutations(nil, d.cell(fewKeys, 7, at)),
			Electorate: ring.Elect(n.view.Nodes(), cql.Serial, "").ID,
		})
		if err != nil || !r.Done {
			d.t.Fatal(r, err)
		}
	}
}

// count returns the number of rows.
func (d *diverging) count(n *Node, rd request.Read, cl cql.Consistency) (rows int) {
	d.t.Helper()
	rd.Table, rd.Now = d.table, time.Now().Unix()
	it, err := n.Proxy.Read(d.t.Context(), &rd, cl)
	d.must(err)
	defer it.Close()
	for it.NextPartition() {
		for it.NextRow() != nil {
			rows++
		}
	}
	d.must(it.Err())
	return rows
}

var allKeys = request.Read{Range: request.KeyRange{Start: request.KeyBound{Open: true}, End: request.KeyBound{Open: true}}}

// expectEmpty runs Paxos for each key through each node, and then looks at all replicas.
func (d *diverging) expectEmpty() {
	d.t.Helper()
	for _, n := range d.nodes {
		for k := range fewKeys + 1 {
			d.count(n, request.Read{Keys: [][]byte{keyOf(k)}}, cql.Serial)
		}
	}
	if rows := d.count(d.nodes[0], allKeys, cql.All); rows > 0 {
		d.t.Fatalf("%d rows are back", rows)
	}
}

func (d *diverging) change(c schema.Change) {
	_, err := d.nodes[0].Schemas.ApplySchema(d.t.Context(), func(*schema.Snapshot, *schema.Env) (schema.Result, error) { return schema.Result{Change: c}, nil })
	d.must(err)
}

// insertWithout makes conditional writes that the last node misses, and gets no hints of.
func (d *diverging) insertWithout() {
	last := d.nodes[2]
	disk := d.stop(last)
	d.awaitDown(last)
	d.insertIf(d.nodes[0])
	d.resume(last, disk)
	d.awaitUp()
}

func withoutHints(o *Options) { o.Peers.Hints.Disabled = true }

func TestPaxosAfterTruncate(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, withoutHints)
		d.insertWithout()
		d.accept()
		d.must(d.nodes[0].Truncator.Truncate(t.Context(), d.table))
		d.add()
		d.awaitUp()
		d.expectEmpty()
		d.insertIf(d.nodes[3])
	})
}

// recreate drops the table and makes it again with the same id, as a restore does.
func (d *diverging) recreate() {
	d.change(&schema.RemoveKeyspace{Name: "k"})
	d.table = testKeyspace(d.t, d.nodes[0], 3)
}

// slowOpen is a disk on which the engine opens late.
type slowOpen struct {
	vfs.FS
	until func()
}

func (s slowOpen) Lock(name string) (io.Closer, error) {
	if strings.HasSuffix(name, "engine.lock") {
		s.until()
	}
	return s.FS.Lock(name)
}

// TestDropWhileDown lets a node hear of a DROP and the new CREATE before its data are open.
func TestDropWhileDown(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		d.insertIf(d.nodes[0])
		d.count(d.nodes[0], allKeys, cql.All)
		n := d.nodes[2]
		disk := d.stop(n)
		d.awaitDown(n)
		d.recreate()
		leader := d.nodes[0]
		d.adjust = func(o *Options) {
			o.FS = slowOpen{o.FS, func() {
				harness.Await(t, "the node has the new schema", func() bool {
					return len(leader.meta.Await(leader.view.Metadata().Epoch, []netip.AddrPort{n.self.Internode}, time.Second, func(netip.AddrPort) bool { return true })) == 0
				})
			}}
		}
		d.resume(n, disk)
		d.awaitUp()
		d.expectEmpty()
	})
}

// TestDropInSnapshot lets a node miss so many changes that it gets the metadata as one snapshot.
func TestDropInSnapshot(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		d.put(0, fewKeys, 1, d.nodes...)
		n := d.nodes[2]
		disk := d.stop(n)
		d.awaitDown(n)
		d.recreate()
		for _, letter := range "abc" {
			large := *d.table
			large.Options.Comment = strings.Repeat(string(letter), 600<<10)
			d.change(&schema.PutTable{Table: &large})
		}
		d.resume(n, disk)
		d.awaitUp()
		d.expectEmpty()
	})
}

// TestTruncateBesideWrites checks that each write is on all replicas or on none.
func TestTruncateBesideWrites(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		var key atomic.Int64
		for i := range 15 {
			var writers sync.WaitGroup
			var stop atomic.Bool
			for _, n := range d.nodes {
				writers.Go(func() {
					for !stop.Load() {
						_ = write(t.Context(), n, d.table, keyOf(int(key.Add(1))), []byte{7: 1}, cql.All)
					}
				})
			}
			err := d.nodes[i%3].Truncator.Truncate(t.Context(), d.table)
			stop.Store(true)
			writers.Wait()
			d.must(err)
			harness.Await(t, "the replicas have the same rows", func() bool {
				first := d.count(d.nodes[0], allKeys, cql.One)
				return all(d.nodes, func(n *Node) bool { return d.count(n, allKeys, cql.One) == first })
			})
		}
	})
}

// TestExpiryHidesOlderValue overwrites a value that never expires by one that does, on two replicas of three.
func TestExpiryHidesOlderValue(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, func(o *Options) { o.Peers.NoSchedule = true })
		const ttl = 60
		expiring := *d.table
		expiring.Options.DefaultTTL, expiring.Options.GCGraceSeconds = ttl, 1
		d.change(&schema.PutTable{Table: &expiring})
		long := time.Now().Add(-time.Hour)
		for i, n := range slices.Clone(d.nodes) {
			d.must(unsynced.Wait(n.replica.Apply(d.cell(1, 7, long.UnixMicro()))))
			if i == 2 {
				break
			}
			var b request.Builder
			b.Reset(d.table, keyOf(1), token.Murmur3{}.Token(keyOf(1)))
			b.Row(nil)
			b.Liveness(row.Liveness{Timestamp: long.UnixMicro() + 1, TTL: ttl, Expiry: long.Unix() + ttl})
			b.Cell(row.Cell{Column: 2, Value: []byte{7: 8}, Timestamp: long.UnixMicro() + 1, TTL: ttl, Local: long.Unix() + ttl})
			d.must(unsynced.Wait(n.replica.Apply([]request.Mutation{b.Mutation()})), n.engine.Flush(t.Context(), d.table.ID))
			n = d.resume(n, d.stop(n))
			d.must(n.engine.Compactions().Major(t.Context(), d.table.ID, false))
		}
		d.awaitUp()
		if d.count(d.nodes[0], allKeys, cql.All) > 0 {
			t.Error("the overwritten value is back")
		}
	})
}

func TestPaxosAfterDrop(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, withoutHints)
		d.insertWithout()
		d.accept()
		d.recreate()
		d.expectEmpty()

		d.insertIf(d.nodes[0])
		d.change(&schema.RemoveKeyspace{Name: "k"})
		n := d.nodes[1]
		d.table = n.Schema().Table("system", "paxos")
		harness.Await(t, "compaction drops the state of a dropped table", func() bool {
			d.must(n.engine.Flush(t.Context()), n.engine.Compactions().Major(t.Context(), d.table.ID, false))
			return !n.engine.Holds(d.table.ID)
		})
	})
}

// purge deletes the rows and waits until no node has their tombstones.
func (d *diverging) purge(keys int) { d.purgeAt(keys, time.Now()) }

func (d *diverging) deleteAt(keys int, timestamp time.Time) {
	for k := range keys {
		var b request.Builder
		b.Reset(d.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
		b.DeletePartition(row.Deletion{Timestamp: timestamp.UnixMicro(), Local: time.Now().Unix()})
		d.must(d.nodes[0].Proxy.Write(d.t.Context(), []request.Mutation{b.Mutation()}, cql.WriteSimple, cql.All))
	}
}

func (d *diverging) purgeAt(keys int, timestamp time.Time) {
	d.deleteAt(keys, timestamp)
	harness.Await(d.t, "the tombstones are purged", func() bool {
		time.Sleep(200 * time.Millisecond)
		d.repair(operations.RepairOptions{Full: true}, "successfully")
		return all(d.nodes, func(n *Node) bool {
			d.must(n.engine.Flush(d.t.Context(), d.table.ID), n.engine.Compactions().Major(d.t.Context(), d.table.ID, false))
			return !n.engine.Holds(d.table.ID)
		})
	})
}

func TestPaxosAfterPurge(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, func(o *Options) { o.Peers.Hints.Disabled, o.Peers.NoSchedule = true, true })
		grace(t, d.nodes[0], d.table, 1)
		d.insertWithout()
		d.purge(fewKeys)
		d.add()
		d.awaitUp()
		d.expectEmpty()
	})
}

// TestBatchAfterPurge leaves a batch that was carried out on a keeper, as a lost message does.
func TestBatchAfterPurge(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, func(o *Options) { o.Peers.NoSchedule = true })
		n := d.nodes[0]
		grace(t, n, d.table, 1)
		d.must(n.replica.KeepBatch(n.uuids.Next(), request.EncodeMutations(nil, d.cell(1, 7, time.Now().UnixMicro()))))
		d.purge(2)
		harness.Await(t, "the batch is replayed", func() bool {
			left := 0
			d.must(n.Tables.ReplayBatches(), n.replica.Batches(0, func(coordinator.KeptBatch) { left++ }))
			return left == 0
		})
		d.expectEmpty()
	})
}

// TestTruncateBesideReads truncates while read repairs carry rows from the replicas that still have them.
func TestTruncateBesideReads(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		ctx, cancel := context.WithCancel(t.Context())
		var readers sync.WaitGroup
		defer readers.Wait()
		defer cancel()
		for _, n := range d.nodes {
			readers.Go(func() {
				for ctx.Err() == nil {
					_, _ = d.read(n, d.random.IntN(fewKeys), cql.All)
				}
			})
		}
		for i := range 40 {
			for k := range fewKeys {
				d.must(write(ctx, d.nodes[1], d.table, keyOf(k), []byte{7: 1}, cql.One))
			}
			d.must(d.nodes[i%3].Truncator.Truncate(ctx, d.table))
			if rows := d.count(d.nodes[0], allKeys, cql.All); rows > 0 {
				t.Fatalf("%d rows are back after TRUNCATE %d", rows, i)
			}
		}
	})
}

// TestOldCopyStaysDeleted puts a folder back whose rows were removed since.
func TestOldCopyStaysDeleted(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for name, remove := range map[string]func(*diverging){
		"truncate": func(d *diverging) { d.must(d.nodes[0].Truncator.Truncate(d.t.Context(), d.table)) },
		"drop":     func(d *diverging) { d.recreate() },
		"purge":    func(d *diverging) { d.purge(fewKeys) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				d := newDiverging(t, func(o *Options) { o.Peers.NoSchedule = true })
				grace(t, d.nodes[0], d.table, 1)
				d.insertIf(d.nodes[0])
				d.count(d.nodes[0], allKeys, cql.All)
				n := d.nodes[2]
				disk := d.stop(n)
				old := disk.CrashClone(rand.New(rand.NewPCG(1, 1)))
				n = d.resume(n, disk)
				d.awaitUp()
				remove(d)
				d.put(100, 110, 1, d.nodes[0], n)
				d.stop(n)
				d.lose(old, "older copy")
				n = d.resume(n, old)
				d.awaitUp()
				d.awaitWhole(n)
				if rows := d.count(n, allKeys, cql.One); rows != 10 {
					t.Errorf("the node has %d rows, want 10", rows)
				}
			})
		})
	}
}

// TestCopyFromTimeAlone puts back a copy that knows no other node. On a slow network its data are open before it has the ring. The node
// is also slow to apply the ring, and must not take itself for the only replica meanwhile.
func TestCopyFromTimeAlone(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := &diverging{growing: newGrowing(t, nil), t: t}
		n := d.add()
		d.table = testKeyspace(t, n, 3)
		old := d.machines[n.self.Internode].fs.CrashClone(rand.New(rand.NewPCG(1, 1)))
		d.add()
		d.add()
		d.awaitUp()
		d.put(0, fewKeys, 1, d.nodes...)
		d.stop(n)
		d.adjust = func(o *Options) {
			d.machines[o.Internode].faultnet.Slow(20 * time.Millisecond)
			o.Peers.Seeds = []netip.AddrPort{o.Internode}
		}
		n = d.resume(n, old)
		harness.Await(t, "the node knows that its folder is old", func() bool { return n.gaps.Any() || len(n.view.Nodes()) > 1 })
		n.following.Lock()
		d.machines[n.self.Internode].faultnet.Slow(0)
		harness.Await(t, "the node has the metadata log", func() bool { return !n.meta.Relearning() })
		time.Sleep(1200 * time.Millisecond) // longer than the pause between two attempts to fetch lost rows
		if len(n.view.Nodes()) == 1 && !n.gaps.Outdated() {
			t.Error("the node looks for its lost rows before it knows the other replicas")
		}
		n.following.Unlock()
		d.awaitUp()
		d.awaitWhole(n)
		d.expect(0, fewKeys, 1, n)
	})
}

// TestOldCopyOfOnlyReplica checks that an older copy serves no deleted row or dropped role before the operator accepts its state.
func TestOldCopyOfOnlyReplica(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := &diverging{growing: newGrowing(t, func(o *Options) { o.ChecksLogins = true }), t: t}
		a, b := d.add(), d.add()
		d.awaitUp()
		d.table = testKeyspace(t, a, 1)
		for k := range fewKeys {
			d.must(write(t.Context(), a, d.table, keyOf(k), []byte{7: 1}, cql.One))
		}
		old := d.stop(b)
		d.lose(old, "older copy")
		refused := func() (count int) {
			d.awaitUp()
			for k := range fewKeys {
				if _, err := d.read(a, k, cql.One); err != nil {
					count++
				}
			}
			return count
		}
		// The second round shows that a restart does not end the refusal.
		for range 2 {
			b = d.resume(b, old)
			harness.Await(t, "the node names the commands", func() bool {
				waits := strings.Join(b.Refills.Filler.Waits(), "")
				return strings.Contains(waits, "nodetool scrub k,") && strings.Contains(waits, "nodetool scrub system_auth,")
			})
			if got := refused(); got == 0 || got == fewKeys {
				t.Errorf("%d of %d reads fail, want those of one node", got, fewKeys)
			}
			old = d.stop(b)
		}
		b = d.resume(b, old)
		d.must(errorOf(b.Tables.Scrub(t.Context(), operations.ScrubArguments{}, append(localdata.TablesOf(b.Schema(), "system_auth"), d.table))))
		d.awaitWhole(b)
		harness.Await(t, "all reads work", func() bool { return refused() == 0 })
	})
}

// TestReplaceBesideDead replaces a node while a second one is down, which has the only other copy of some rows.
func TestReplaceBesideDead(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		d.add()
		d.add()
		d.awaitUp()
		harness.Await(t, "the cleanups end", func() bool { return len(d.nodes[0].view.Metadata().Unclean) == 0 })
		dead, down := d.nodes[3], d.nodes[4]
		var keys []int
		for k := range 200 {
			if replicas := dead.view.State().Placements.Of("k").Replicas(token.Murmur3{}.Token(keyOf(k))); ring.Has(replicas, dead.self.ID) && ring.Has(replicas, down.self.ID) {
				keys = append(keys, k)
				d.put(k, k+1, 1, dead, down)
			}
		}
		d.stop(dead)
		disk := d.stop(down)
		d.awaitDown(dead)
		d.awaitDown(down)
		d.replace = dead.self.Internode
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		n, err := d.start(ctx, netip.MustParseAddrPort("127.0.0.1:0"), vfs.NewMem())
		d.must(err)
		d.replace = netip.AddrPort{}
		if waits := strings.Join(n.Reporter.Waits(), " "); !strings.Contains(waits, "nodetool removenode "+down.self.ID.String()) {
			t.Errorf("the node says: %s", waits)
		}
		if slices.ContainsFunc(keys, func(k int) bool { _, err := d.read(n, k, cql.Quorum); return err == nil }) {
			t.Error("a quorum without the row has answered")
		}
		d.resume(down, disk)
		d.awaitWhole(n)
		for _, k := range keys {
			d.expect(k, k+1, 1, n)
		}
	})
}

// TestUnrecordedDrop lets a node see a DROP that it cannot record. The table is made again with its id, before or after the
// node's next start, and must get nothing of the old one.
func TestUnrecordedDrop(t *testing.T) {
	for _, scene := range []string{"start before CREATE", "start after CREATE"} {
		t.Run(scene, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				fault := &diskFault{hits: func(op vfs.Op, name string) bool { return op == vfs.OpSync && strings.Contains(name, "commitlog") }}
				d := newDiverging(t, func(o *Options) {
					withoutHints(o)
					fault.install(o)
				})
				d.insertWithout()
				n := d.nodes[1]
				d.must(n.engine.Flush(t.Context()))
				fault.node.Store(&n.self.Internode)
				d.must(unsynced.Wait(n.replica.Apply(d.mutation(1000, 1))))
				if n.engine.Sync() == nil {
					t.Fatal("the commit log has not failed")
				}
				d.change(&schema.RemoveKeyspace{Name: "k"})
				early := scene == "start after CREATE"
				if early {
					d.table = testKeyspace(t, d.nodes[0], 3)
				}
				epoch := d.nodes[0].Schema().Epoch
				harness.Await(t, "the node has the schema", func() bool { return n.Schema().Epoch == epoch })
				disk := d.kill(n)
				fault.node.Store(nil)
				d.resume(n, disk)
				if d.awaitUp(); !early {
					d.table = testKeyspace(t, d.nodes[0], 3)
				}
				d.stop(d.nodes[0]) // each majority now has the node
				for k := range fewKeys {
					if d.count(d.nodes[1], request.Read{Keys: [][]byte{keyOf(k)}}, cql.Serial) > 0 {
						t.Fatalf("key %d is back", k)
					}
				}
			})
		})
	}
}
