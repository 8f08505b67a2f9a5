package node

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

const year = 365 * 24 * time.Hour

// timeless is a timestamp for which no tombstone waits.
var timeless = time.UnixMicro(1 << 60)

// skewed is a ring of machines whose wall clocks can be set.
type skewed struct {
	*diverging
	offsets sync.Map      // by internode address: *atomic.Int64
	next    time.Duration // the offset of the next new machine
}

// newSkewed starts a node for each offset, with a table that has so many copies.
func newSkewed(t *testing.T, adjust func(*Options), copies int, offsets ...time.Duration) *skewed {
	s := &skewed{diverging: &diverging{growing: newGrowing(t, nil), t: t}}
	s.adjust = func(o *Options) {
		offset := s.offset(o.Internode)
		o.Wall, o.Peers.NoSchedule = func() time.Time { return time.Now().Add(time.Duration(offset.Load())).Round(0) }, true
		if adjust != nil {
			adjust(o)
		}
	}
	for _, s.next = range offsets {
		s.add()
	}
	s.awaitUp()
	s.table = testKeyspace(t, s.nodes[0], copies)
	return s
}

func (s *skewed) offset(machine netip.AddrPort) *atomic.Int64 {
	fresh := new(atomic.Int64)
	fresh.Store(int64(s.next))
	offset, _ := s.offsets.LoadOrStore(machine, fresh)
	return offset.(*atomic.Int64)
}

// set steps the clocks of some nodes to an offset from the true time.
func (s *skewed) set(offset time.Duration, nodes ...*Node) {
	for _, n := range nodes {
		s.offset(n.self.Internode).Store(int64(offset))
	}
}

// eachClock runs a test for a node, and for all nodes, whose clocks are far off from the start.
func eachClock(t *testing.T, f func(t *testing.T, offsets []time.Duration)) {
	t.Parallel()
	for name, offsets := range map[string][]time.Duration{
		"first fast": {year, 0, 0}, "last slow": {0, 0, -year}, "all fast": {year, year, year}, "all differ": {time.Hour, -year, -time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) { f(t, offsets) })
		})
	}
}

func (s *skewed) write(n *Node, k int, cl cql.Consistency) {
	s.t.Helper()
	s.must(n.Proxy.Write(s.t.Context(), s.cell(k, 1, n.clock.Timestamp()), cql.WriteSimple, cl))
}

func (s *skewed) expectRows(n *Node, cl cql.Consistency, want int) {
	s.t.Helper()
	if rows := s.count(n, allKeys, cl); rows != want {
		s.t.Errorf("%d rows at %v, want %d", rows, cl, want)
	}
}

func (s *skewed) compact(nodes ...*Node) {
	for _, n := range nodes {
		s.must(n.engine.Flush(s.t.Context(), s.table.ID), n.engine.Compactions().Major(s.t.Context(), s.table.ID, false))
	}
}

// TestDropOutlastsFastClocks restarts a ring a year ahead, which it cannot know. Paxos state of a dropped table must stay void.
func TestDropOutlastsFastClocks(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, withoutHints, 3, 0, 0, 0)
		s.insertWithout()
		s.recreate()
		for range 2 { // at the first start a node still trusts its past
			for i := range s.nodes {
				n := s.nodes[i]
				disk := s.stop(n)
				s.set(year, n)
				s.resume(n, disk)
				s.awaitUp()
			}
		}
		for _, n := range s.nodes {
			if n.events.Records().EmptiedAt(s.table.ID) == 0 {
				t.Errorf("%v has forgotten the drop", n.self.Internode)
			}
		}
		s.expectEmpty()
	})
}

// TestPurgeAfterFastBallots deletes rows whose ballots are in the future. Once the tombstones are purged, neither a replica
// nor one that joins may commit those rows again.
func TestPurgeAfterFastBallots(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, withoutHints, 3, 0, 0, 0)
		grace(t, s.nodes[0], s.table, 1)
		s.set(year, s.nodes[0])
		harness.Await(t, "the node has noticed its clock", func() bool { return time.Until(time.UnixMicro(s.nodes[0].clock.Timestamp())) > time.Hour })
		s.insertWithout()
		s.set(0, s.nodes[0])
		// Rounds go on among the first two nodes, and store their state again and again.
		ctx, stop := context.WithCancel(t.Context())
		var rounds sync.WaitGroup
		rounds.Go(func() {
			for ballot := time.Now().Add(year + time.Hour).UnixMicro(); backoff.Sleep(ctx, 100*time.Millisecond) == nil; ballot++ {
				for k := range 2 * fewKeys {
					n := s.nodes[k%2]
					_, _ = n.replica.Paxos(messaging.PaxosPrepare, &paxos.Request{
						Table: s.table.ID, Key: keyOf(k / 2), Ballot: paxos.Ballot{Time: ballot}, Electorate: ring.Elect(n.view.Nodes(), cql.Serial, "").ID,
					})
				}
			}
		})
		s.purgeAt(fewKeys, timeless)
		stop()
		rounds.Wait()
		s.expectEmpty()
		s.add()
		s.awaitUp()
		s.expectEmpty()
	})
}

// TestJoinAfterFastBallots has ballots that were a little ahead, and counters that are far ahead. So the commits look young to a
// node that joins, although their rows are deleted and purged.
func TestJoinAfterFastBallots(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		const ahead = 6 * time.Second
		s := newSkewed(t, withoutHints, 3, 0, 0, 0)
		grace(t, s.nodes[0], s.table, 1)
		for _, n := range s.nodes {
			n.clock.Pass(time.Now().Add(time.Hour).UnixMicro())
		}
		s.set(ahead, s.nodes[0])
		harness.Await(t, "the node has noticed its clock", func() bool { return time.Until(time.UnixMicro(s.nodes[0].clock.Timestamp())) > ahead/2 })
		s.insertIf(s.nodes[0])
		passed := time.Now().Add(ahead)
		s.set(0, s.nodes[0])
		s.purgeAt(fewKeys, timeless)
		time.Sleep(time.Until(passed))
		s.add()
		s.awaitUp()
		s.expectEmpty()
	})
}

// TestJoinerWithSlowClock puts back a copy of a node that has joined after a TRUNCATE and a DROP, and thinks that it was before.
func TestJoinerWithSlowClock(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 1, 0, 0)
		s.change(&schema.RemoveKeyspace{Name: "k"})
		s.table = testKeyspace(t, s.nodes[0], 1)
		s.must(s.nodes[0].Truncator.Truncate(t.Context(), s.table))
		s.next = -time.Hour
		n := s.add()
		s.awaitUp()
		for k := range fewKeys {
			s.write(n, k, cql.All)
		}
		disk := s.stop(n)
		s.lose(disk, "older copy")
		n = s.resume(n, disk)
		s.awaitUp()
		// The rows have no other replica, so the node refuses them until the operator accepts them.
		harness.Await(t, "the node asks for a scrub", func() bool { return strings.Contains(strings.Join(n.Refills.Filler.Waits(), ""), "nodetool scrub k,") })
		s.must(errorOf(n.Tables.Scrub(t.Context(), operations.ScrubArguments{}, []*schema.Table{s.table})))
		s.awaitWhole(n)
		s.expectRows(n, cql.All, fewKeys)
	})
}

// putBackAfter gives a node the folder that it had before a change, and returns it when it has its rows back.
func (s *skewed) putBackAfter(n *Node, change func()) *Node {
	s.t.Helper()
	s.must(n.engine.Sync())
	old := s.machines[n.self.Internode].fs.CrashClone(rand.New(rand.NewPCG(1, 1)))
	change()
	s.stop(n)
	s.lose(old, "older copy")
	n = s.resume(n, old)
	s.awaitUp()
	s.awaitWhole(n)
	return n
}

// TestCopyWithFastClockMissesTruncate puts back a copy of a node whose first start seems to be after the TRUNCATE that it lacks.
func TestCopyWithFastClockMissesTruncate(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 3, 0, 0, year)
		s.put(0, fewKeys, 1, s.nodes...)
		n := s.putBackAfter(s.nodes[2], func() { s.must(s.nodes[0].Truncator.Truncate(t.Context(), s.table)) })
		s.expectRows(n, cql.All, 0)
	})
}

// TestCopyWithRowsOfFastClock puts back a copy whose rows have timestamps in the future, and were deleted and repaired since.
// Those rows must go, and a write that only the copy has must stay.
func TestCopyWithRowsOfFastClock(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, func(o *Options) { withoutHints(o); o.Timeouts.Write = time.Second }, 3, 0, 0, 0)
		grace(t, s.nodes[0], s.table, 1)
		for k := range fewKeys {
			s.must(s.nodes[0].Proxy.Write(t.Context(), s.cell(k, 1, time.Now().Add(year).UnixMicro()), cql.WriteSimple, cql.All))
		}
		_, err := s.nodes[2].engine.Apply(s.cell(fewKeys, 1, time.Now().Add(time.Hour).UnixMicro()))
		s.must(err)
		n := s.putBackAfter(s.nodes[2], func() {
			s.must(s.nodes[2].engine.Truncate(s.table.ID, nil)) // so that no repair spreads that write
			s.deleteAt(fewKeys, time.Now().Add(2*year))
			deleted := time.Now().Unix()
			harness.Await(t, "the tombstones are old enough", func() bool {
				time.Sleep(200 * time.Millisecond)
				s.repair(operations.RepairOptions{Full: true}, "successfully")
				from := s.nodes[0].retention.PurgeLimit(s.nodes[0].Schema().ByID.At(s.table.ID)).Earliest()
				return from > deleted+1
			})
			s.compact(s.nodes...)
		})
		s.expectRows(n, cql.All, 1)
	})
}

// TestCopyWithTimelessRows puts back a copy whose rows are deleted and purged since, and have timestamps that are no times.
func TestCopyWithTimelessRows(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, func(o *Options) { withoutHints(o); o.Timeouts.Write = time.Second }, 3, 0, 0, 0)
		grace(t, s.nodes[0], s.table, 1)
		for k := range fewKeys {
			s.must(s.nodes[0].Proxy.Write(t.Context(), s.cell(k, 1, timeless.UnixMicro()), cql.WriteSimple, cql.All))
		}
		n := s.putBackAfter(s.nodes[2], func() { s.purgeAt(fewKeys, timeless) })
		s.expectRows(n, cql.All, 0)
		for k := range fewKeys { // what has removed the rows must not hide later ones
			s.must(s.nodes[0].Proxy.Write(t.Context(), s.cell(k, 2, time.Now().UnixMicro()), cql.WriteSimple, cql.All))
		}
		s.expect(0, fewKeys, 2, n)
	})
}

// TestFutureTombstonesGoWithoutGrace is the manual's way to get rid of the tombstones of a fast clock.
func TestFutureTombstonesGoWithoutGrace(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, withoutHints, 3, 0, 0, 0)
		grace(t, s.nodes[0], s.table, 0)
		s.purgeAt(fewKeys, time.Now().Add(year))
	})
}

// TestBareJoinerGetsBallots has conditional writes of a fast clock, and two nodes that join without data. After a repair these
// must refuse a ballot below the rows' timestamps, because they may be the majority.
func TestBareJoinerGetsBallots(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, withoutHints, 3, 0, 0, 0)
		s.set(year, s.nodes[0])
		harness.Await(t, "the node has noticed its clock", func() bool { return time.Until(time.UnixMicro(s.nodes[0].clock.Timestamp())) > time.Hour })
		s.insertIf(s.nodes[0])
		s.set(0, s.nodes[0])
		s.repair(operations.RepairOptions{Full: true}, "successfully")
		usual := s.adjust
		s.adjust = func(o *Options) { usual(o); o.Peers.JoinWithoutData = true }
		s.add()
		s.add()
		s.awaitUp()
		for _, n := range s.nodes[3:] {
			if text, err := repaired(t, n, operations.RepairOptions{Names: operations.Names{Keyspace: "k"}, Full: true}); !strings.Contains(text, "successfully") {
				t.Fatal(text, err)
			}
			for k := range fewKeys {
				if replicas := n.view.PlacementOf(s.table).Replicas(token.Murmur3{}.Token(keyOf(k))); ring.Has(replicas, n.self.ID) {
					r, err := n.replica.Paxos(messaging.PaxosPrepare, &paxos.Request{
						Table: s.table.ID, Key: keyOf(k), Ballot: paxos.Ballot{Time: time.Now().Add(time.Hour).UnixMicro()}, Electorate: ring.Elect(replicas, cql.Serial, "").ID,
					})
					if err != nil || r.Done {
						t.Errorf("key %d: a ballot below the row's timestamp got %+v, %v", k, r, err)
					}
				}
			}
		}
	})
}

// TestCounterOutlivesItsFile keeps writes by a counter that leads, and loses the counter's file, as a restore does. A later
// TRUNCATE must still count as later.
func TestCounterOutlivesItsFile(t *testing.T) {
	t.Parallel()
	for name, keep := range map[string]func(s *skewed, keeper *Node){
		"hint": func(s *skewed, keeper *Node) {
			keeper.Hints.OnHints(func(h *hint.Keeper) {
				h.Keep(s.nodes[2].self.ID, request.EncodeMutations(nil, s.cell(0, 1, 1)))
				h.Flush()
			})
		},
		"batch": func(s *skewed, keeper *Node) {
			s.must(keeper.replica.KeepBatch(keeper.uuids.Next(), request.EncodeMutations(nil, s.cell(0, 1, 1))))
		},
		"paxos": func(s *skewed, _ *Node) { s.accept() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				s := newSkewed(t, nil, 3, 0, 0, 0)
				keeper := s.nodes[0]
				s.must(keeper.Hints.PauseHints(true))
				lead := time.Now().Add(time.Hour).UnixMicro()
				keeper.clock.Pass(lead)
				keep(s, keeper)
				s.must(keeper.engine.Sync())
				disk := s.stop(keeper)
				s.must(disk.Remove("data/" + smallfile.Clock.Name))
				if count := s.resume(keeper, disk).clock.Count(); count < lead {
					t.Errorf("the counter has gone back by %v", time.Duration(lead-count)*time.Microsecond)
				}
			})
		})
	}
}

// TestKeptWritesAroundTruncate keeps a hint and a batch before a TRUNCATE and after it. The clocks are corrected in between.
func TestKeptWritesAroundTruncate(t *testing.T) {
	harness.Tier2(t)
	eachClock(t, func(t *testing.T, offsets []time.Duration) {
		s := newSkewed(t, func(o *Options) { o.Timeouts.Write = time.Second }, 3, offsets...)
		keeper, target := s.nodes[0], s.nodes[2]
		s.must(keeper.Hints.PauseHints(true))
		keep := func(k int) {
			ms := request.EncodeMutations(nil, s.cell(k, 1, 1))
			keeper.Hints.OnHints(func(h *hint.Keeper) { h.Keep(target.self.ID, ms); h.Flush() })
			s.must(keeper.replica.KeepBatch(target.uuids.Next(), request.EncodeMutations(nil, s.cell(k+1, 1, 1))))
		}
		keep(0)
		s.must(s.nodes[1].Truncator.Truncate(t.Context(), s.table))
		s.set(0, s.nodes...)
		keep(2)
		s.must(keeper.Hints.PauseHints(false))
		harness.Await(t, "the hints and batches are delivered", func() bool {
			left := len(keeper.Hints.PendingHints())
			s.must(keeper.coord.ReplayBatches(), keeper.replica.Batches(0, func(coordinator.KeptBatch) { left++ }))
			return left == 0
		})
		s.expect(0, 2, 0, target)
		s.expect(2, 4, 1, target)
	})
}

// TestRepairAfterTruncate checks that a TRUNCATE under a wrong clock stops neither read repair nor repair.
func TestRepairAfterTruncate(t *testing.T) {
	harness.Tier2(t)
	eachClock(t, func(t *testing.T, offsets []time.Duration) {
		s := newSkewed(t, nil, 3, offsets...)
		s.must(s.nodes[0].Truncator.Truncate(t.Context(), s.table))
		s.set(0, s.nodes...)
		s.put(0, 2, 1, s.nodes[1])
		harness.Await(t, "a read repairs", func() bool {
			_, err := s.read(s.nodes[0], 0, cql.All)
			return err == nil && localValue(t, s.nodes[2], s.table, keyOf(0)) == 1
		})
		s.repair(operations.RepairOptions{Full: true}, "successfully")
		s.expect(0, 2, 1, s.nodes...)
	})
}

// TestPaxosWithWrongClocks runs conditional writes through each node, before a TRUNCATE and after it and a correction.
func TestPaxosWithWrongClocks(t *testing.T) {
	harness.Tier2(t)
	eachClock(t, func(t *testing.T, offsets []time.Duration) {
		s := newSkewed(t, withoutHints, 3, offsets...)
		count := func() {
			for i, n := range s.nodes {
				step := linearizable.Step{Key: string(keyOf(fewKeys)), From: i, To: i + 1}
				if ok, err := n.Proxy.CAS(t.Context(), newRegisterStep(s.table, step), cql.Serial, cql.All); !ok || err != nil {
					t.Fatalf("through node %d: applied %t, %v", i, ok, err)
				}
			}
		}
		s.insertWithout()
		count()
		s.must(s.nodes[1].Truncator.Truncate(t.Context(), s.table))
		s.set(0, s.nodes...)
		s.next = 0
		s.add()
		s.awaitUp()
		s.expectEmpty()
		count()
	})
}

// TestConditionalWritesAloneAcrossJump checks that a conditional write shows after one that a fast clock has stamped.
func TestConditionalWritesAloneAcrossJump(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 1, 0)
		n := s.nodes[0]
		for i, offset := range []time.Duration{0, year, 0, -year, 0} {
			s.set(offset, n)
			step := linearizable.Step{Key: string(keyOf(0)), From: i, To: i + 1}
			if ok, err := n.Proxy.CAS(t.Context(), newRegisterStep(s.table, step), cql.Serial, cql.One); !ok || err != nil {
				t.Fatalf("step %d: applied %t, %v", i, ok, err)
			}
		}
	})
}

// TestRepairUnderFastClock deletes rows after a repair under fast clocks, while a replica misses that.
func TestRepairUnderFastClock(t *testing.T) {
	harness.Tier2(t)
	eachClock(t, func(t *testing.T, offsets []time.Duration) {
		s := newSkewed(t, withoutHints, 3, offsets...)
		grace(t, s.nodes[0], s.table, 1)
		s.put(0, 1, 1, s.nodes...)
		s.repair(operations.RepairOptions{Full: true}, "successfully")
		s.set(0, s.nodes...)
		for _, n := range s.nodes {
			n.Clocks.AcceptClock()
		}
		harness.Await(t, "the nodes agree on the time", func() bool { return all(s.nodes, func(n *Node) bool { return len(n.Clocks.ClockWarnings()) == 0 }) })
		n := s.nodes[0]
		var b request.Builder
		b.Reset(s.table, keyOf(0), token.Murmur3{}.Token(keyOf(0)))
		b.DeletePartition(row.Deletion{Timestamp: 2, Local: time.Now().Unix() + 1})
		s.must(unsynced.Wait(n.replica.Apply([]request.Mutation{b.Mutation()})))
		time.Sleep(3100 * time.Millisecond) // the tombstone's second, and gc_grace_seconds
		s.compact(n)
		n = s.resume(n, s.stop(n))
		s.awaitUp()
		s.compact(n)
		s.expectRows(n, cql.All, 0)
	})
}

// TestFastClockDropsNothing lets clocks jump past the expiry of rows, does all that could remove them, and corrects the clocks.
func TestFastClockDropsNothing(t *testing.T) {
	t.Parallel()
	for name, jump := range map[string]func(*skewed){
		"one jumps": func(s *skewed) { s.set(year, s.nodes[0]) },
		"all jump":  func(s *skewed) { s.set(year, s.nodes...) },
		"one boots": func(s *skewed) {
			n := s.nodes[0]
			disk := s.stop(n)
			s.set(year, n)
			s.resume(n, disk)
			s.nodes[0], s.nodes[2] = s.nodes[2], s.nodes[0]
			s.awaitUp()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				s := newSkewed(t, nil, 3, 0, 0, 0)
				grace(t, s.nodes[0], s.table, 0)
				for k := range 2 { // only one replica has the rows, so that reads and repairs copy them
					var b request.Builder
					b.Reset(s.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
					b.Row(nil)
					b.Cell(row.Cell{Column: 2, Value: []byte{7: 1}, Timestamp: 1, TTL: 3600, Local: time.Now().Unix() + 3600})
					s.must(unsynced.Wait(s.nodes[0].replica.Apply([]request.Mutation{b.Mutation()})))
				}
				jump(s)
				fast := s.nodes[0]
				s.compact(fast)
				it, err := fast.Proxy.Read(t.Context(), &request.Read{Table: s.table, Keys: [][]byte{keyOf(0)}, Now: fast.clock.Wall().Unix()}, cql.All)
				s.must(err)
				if it.NextPartition() {
					t.Error("the row has not expired by the wall clock")
				}
				it.Close()
				s.repair(operations.RepairOptions{Full: true}, "successfully")
				s.compact(s.nodes...)
				s.set(0, s.nodes...)
				s.expect(0, 2, 1, s.nodes...)
			})
		})
	}
}

// TestLoneNodeBootsWithWrongDate checks that rows with TTLs outlast such a start, and go once the operator has accepted the date.
func TestLoneNodeBootsWithWrongDate(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 1, 0)
		var b request.Builder
		b.Reset(s.table, keyOf(0), token.Murmur3{}.Token(keyOf(0)))
		b.Row(nil)
		b.Cell(row.Cell{Column: 2, Value: []byte{7: 1}, Timestamp: 1, TTL: 86400, Local: time.Now().Unix() + 86400})
		s.must(unsynced.Wait(s.nodes[0].replica.Apply([]request.Mutation{b.Mutation()})))
		n := s.nodes[0]
		disk := s.stop(n)
		s.set(year, n)
		s.resume(n, disk)
		for _, want := range []int{1, 0} {
			s.compact(s.nodes[0])
			if stats, _ := s.nodes[0].engine.TableStats(s.table.ID); int(stats.LiveSSTableCount) != want {
				t.Errorf("%d SSTables, want %d", stats.LiveSSTableCount, want)
			}
			s.nodes[0].clock.Accept()
		}
	})
}

func TestWrongClockIsTold(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 3, 0, 0, 2*year)
		right, fast := s.nodes[0], s.nodes[2]
		says := func(n *Node, part string) bool {
			status, err := n.Reporter.Status("")
			return err == nil && strings.Contains(strings.Join(status.Clocks, " "), part)
		}
		fast.Gossiper.ServeClients(true)
		harness.Await(t, "the nodes tell of the clock, and hear each other's gossip", func() bool {
			return says(right, fast.self.Internode.String()+" is 730.0 days ahead") && says(fast, "ahead of the cluster's") &&
				right.Gossiper.GossipValue(fast.self.Internode, gossip.RPCReady) == "true"
		})
		var most time.Duration
		for _, e := range right.Reporter.Metrics().Endpoints {
			most = max(most, e.ClockOffset)
		}
		if (most - 2*year).Abs() > time.Second {
			t.Errorf("the metrics have an offset of %v", most)
		}
	})
}

// TestBootIn1970 overwrites a row on a machine that has lost its time.
func TestBootIn1970(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 1, 0)
		n := s.nodes[0]
		s.write(n, 0, cql.One)
		harness.Await(t, "the clock is saved", func() bool { return vfs.Exists(n.opts.FS, "data/node.clock") })
		for v := byte(2); v < 4; v++ {
			s.must(n.opts.FS.SyncDir("data"))
			disk := s.stop(n)
			s.set(time.Until(time.Unix(60, 0)), n)
			n = s.resume(n, disk)
			s.must(n.Proxy.Write(t.Context(), s.cell(0, 9-v, n.clock.TimestampAt(n.clock.Wall().UnixMicro())), cql.WriteSimple, cql.One))
			s.expect(0, 1, int64(9-v), n)
			n.Clocks.SaveClock()
		}
		if said := strings.Join(n.Clocks.ClockWarnings(), " "); !strings.Contains(said, "clock is wrong") {
			t.Errorf("the node says: %s", said)
		}
	})
}
