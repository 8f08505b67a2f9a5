package node

import (
	"context"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/handover"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// upgraded shows the metadata as an older version has left them, until the node has made its first report.
type upgraded struct {
	handover.Cluster
	reported bool
}

func (u *upgraded) State() (*metadata.State, <-chan struct{}) {
	s, changed := u.Cluster.State()
	if !u.reported {
		s = new(*s)
		s.HandOvers = metadata.HandOvers{}
	}
	return s, changed
}

func (u *upgraded) Report(ctx context.Context, r *metadata.DebtReport) error {
	u.reported = true
	return u.Cluster.Report(ctx, r)
}

func auditAsUpgraded(ctx context.Context, n *Node) error {
	return handover.New(handover.Options{
		Cluster: &upgraded{Cluster: n.Members.DebtCluster()}, Self: n.self, Partitioner: n.opts.Partitioner, Engine: n.engine, Now: time.Now,
	}).Audit(ctx)
}

// TestRegainedRangeHidesDoubtfulRows gives a node old rows that their owners lack, as if they had deleted them and purged the tombstones.
// The node then regains all ranges. It must not serve those rows, and must have its own rows and all that clients write meanwhile.
func TestRegainedRangeHidesDoubtfulRows(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const keys = 100
		d := newDiverging(t, nil)
		n := d.nodes[0]
		d.must(replicate(t, n, 1))
		time.Sleep(10 * time.Second)
		d.put(0, keys, 1, n)
		var want []int64
		for k := range keys {
			want = append(want, valueAt(t, n, d.table, keyOf(k), cql.One))
		}
		d.must(auditAsUpgraded(t.Context(), n), replicate(t, n, 3))
		for ; !n.view.Metadata().AtRest() && len(want) < 10*keys; want = append(want, 2) {
			d.must(write(t.Context(), n, d.table, keyOf(len(want)), []byte{7: 2}, cql.All))
			time.Sleep(50 * time.Millisecond)
		}
		for k, v := range want {
			d.expect(k, k+1, v, d.nodes...)
		}
		d.expectSnapshot(n, "owed-")
		if s := n.view.Metadata(); !s.AtRest() || len(s.Debts) > 0 {
			t.Errorf("the moves %v and the debts %v are left", s.Moves, s.Debts)
		}
	})
}

// TestUnrecordedHandOver gives a node rows that it does not own, as a hand-over under an older version does. Only rows that cannot have
// been deleted unnoticed may be delivered, and only rows that their owners have may be removed.
func TestUnrecordedHandOver(t *testing.T) {
	const keys, month = 100, 30 * 24 * time.Hour
	for name, c := range map[string]struct {
		age      time.Duration
		holders  int
		doubtful bool
	}{
		"young rows":                    {time.Hour, 1, false},
		"old rows":                      {month, 1, true},
		"rows from the future":          {-month, 1, true},
		"old rows that the owners have": {month, 3, false},
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				d := newDiverging(t, nil)
				n := d.nodes[0]
				d.must(replicate(t, n, 1))
				time.Sleep(10 * time.Second)
				for k := range keys {
					var b request.Builder
					b.Reset(d.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
					b.Row(nil)
					b.Cell(row.Cell{Column: 2, Value: []byte{7: 1}, Timestamp: time.Now().Add(-c.age).UnixMicro(), Local: row.NoLocal})
					ms := []request.Mutation{b.Mutation()}
					for _, x := range d.nodes[:c.holders] {
						d.must(unsynced.Wait(x.replica.Apply(ms)))
					}
				}
				d.must(auditAsUpgraded(t.Context(), n))
				cleanup := func(a operations.CleanupArguments, doubtful bool) {
					warning, err := n.Tables.Cleanup(t.Context(), a, []*schema.Table{d.table})
					d.must(err)
					var held, served int64
					for k := range keys {
						held, served = held+localValue(t, n, d.table, keyOf(k)), served+valueAt(t, n, d.table, keyOf(k), cql.One)
					}
					if strings.Contains(warning, "--deliver-owed") != doubtful || (held == keys) != doubtful || (served == keys) == doubtful {
						t.Fatalf("%+v: of %d rows, the node holds %d and the cluster serves %d: %s", a, keys, held, served, warning)
					}
				}
				cleanup(operations.CleanupArguments{}, c.doubtful)
				cleanup(operations.CleanupArguments{DeliverOwed: true}, false)
			})
		})
	}
}

// TestDeliverySurvivesPowerCut cuts the owner's power as soon as the holders may remove their rows.
func TestDeliverySurvivesPowerCut(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		d := newDiverging(t, nil)
		n, owner := d.nodes[0], d.nodes[2]
		time.Sleep(5 * time.Second)
		disk := d.stop(owner)
		d.awaitDown(owner)
		d.put(0, manyKeys, 1, d.nodes...)
		d.must(replicate(t, n, 1))
		owner = d.resume(owner, disk)
		d.must(n.view.AwaitMetadata(t.Context(), func(s *metadata.State) bool { return !s.Debts.Any("k", metadata.Owed) }))
		d.resume(owner, d.kill(owner))
		d.awaitUp()
		for k := range manyKeys {
			if valueAt(t, n, d.table, keyOf(k), cql.One) != 1 {
				t.Fatalf("key %d is lost", k)
			}
		}
	})
}

// TestHintsOutliveTheirNode removes the only replica of writes at ANY, which then exist only as hints.
func TestHintsOutliveTheirNode(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const keys = 100
		d := newDiverging(t, nil)
		n, dead := d.nodes[0], d.nodes[2]
		d.must(replicate(t, n, 1))
		time.Sleep(10 * time.Second)
		d.kill(dead)
		d.awaitDown(dead)
		for k := range keys {
			d.must(write(t.Context(), n, d.table, keyOf(k), []byte{7: 1}, cql.Any))
		}
		d.must(errorOf(n.Members.RemoveNode(t.Context(), dead.self.ID.String(), true)))
		harness.Await(t, "the hints are gone", func() bool { return len(n.Hints.PendingByHost()) == 0 })
		for k := range keys {
			if valueAt(t, n, d.table, keyOf(k), cql.One) != 1 {
				t.Fatalf("key %d is lost", k)
			}
		}
	})
}

// TestExpiredHintsAreSetAside lets hints outlive the grace and a restart. They may be deleted only if replicas have their writes.
func TestExpiredHintsAreSetAside(t *testing.T) {
	t.Parallel()
	for copies := 1; copies <= 2; copies++ {
		harness.Bubble(t, func(t *testing.T) {
			s := newSkewed(t, nil, copies, 0, 0)
			n, other := s.nodes[0], s.nodes[1]
			grace(t, n, s.table, 5)
			disk := s.stop(other)
			s.awaitDown(other)
			for k := range fewKeys {
				s.must(write(t.Context(), n, s.table, keyOf(k), []byte{7: 1}, cql.Any))
			}
			time.Sleep(15 * time.Second)
			n = s.resume(n, s.stop(n))
			s.resume(other, disk)
			s.awaitUp()
			harness.Await(t, "the hints are gone", func() bool { return len(n.Hints.PendingByHost()) == 0 })
			var served, aside int64
			for k := range fewKeys {
				served += valueAt(t, n, s.table, keyOf(k), cql.All)
			}
			s.must(hint.ReadAll(n.opts.FS, "data/hints", func(hint.Body) error {
				aside++
				return nil
			}))
			if served+aside != fewKeys || (aside > 0) != (copies == 1) {
				t.Errorf("with %d replicas, %d rows are served and %d set aside", copies, served, aside)
			}
		})
	}
}

// TestForcedMoveHidesDoubtfulRows lets a node regain the ranges of its doubtful rows by a removal that copies nothing. At first, its disk
// does not take the list of gaps.
func TestForcedMoveHidesDoubtfulRows(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		const keys = 100
		var full atomic.Bool
		s := newSkewed(t, func(o *Options) {
			o.FS = &vfs.Faulty{FS: o.FS, Hook: func(op vfs.Op, name string) error {
				if op == vfs.OpCreate && full.Load() && strings.Contains(name, smallfile.LostRows.Name) {
					return syscall.ENOSPC
				}
				return nil
			}}
		}, 2, 0, 0, 0)
		n, dead := s.nodes[0], s.nodes[2]
		s.put(0, keys, 1, n)
		var want []int64
		for k := range keys {
			want = append(want, valueAt(t, n, s.table, keyOf(k), cql.All))
		}
		s.must(n.Refills.TakeOver(), auditAsUpgraded(t.Context(), n))
		full.Store(true)
		s.kill(dead)
		s.awaitDown(dead)
		s.must(errorOf(n.Members.Assassinate(t.Context(), dead.self.Internode.String())))
		for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(time.Second) {
			for k, v := range want {
				if got, _ := s.read(n, k, cql.One); got > v {
					t.Fatalf("the deleted key %d is back", k)
				}
			}
		}
		full.Store(false)
		time.Sleep(20 * time.Second)
		for k, v := range want {
			s.expect(k, k+1, v, s.nodes...)
		}
		if s.expectSnapshot(n, "refilled-"); len(n.view.Metadata().Debts) > 0 || n.gaps.Any() {
			t.Errorf("the debts %v or gaps are left", n.view.Metadata().Debts)
		}
	})
}

// TestDamagedHolderDeliversNothing lets a node lose the last copy of a tombstone while it owes the deleted row.
func TestDamagedHolderDeliversNothing(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := newMonths(t, 1)
		holder, owner, k := m.nodes[2], m.nodes[1], 0
		one, err := ring.ParseStrategy(map[string]string{"class": "SimpleStrategy", "replication_factor": "1"})
		m.must(err)
		for p := ring.NewPlacement(holder.view.Metadata().Topology, one, holder.self); !ring.Has(p.Replicas(token.Murmur3{}.Token(keyOf(k))), owner.self.ID); {
			k++
		}
		tombstone := m.lastTombstone(k)
		time.Sleep(5 * time.Second)
		down := m.stop(owner)
		m.awaitDown(owner)
		m.must(replicate(t, holder, 1))
		m.spoil(holder.opts.FS, tombstone+sstable.CompData)
		holder.engine.Cache().Clear()
		m.verify(holder)
		owner = m.resume(owner, down)
		time.Sleep(time.Minute)
		if m.expect(k, k+1, 0, owner); len(owner.view.Metadata().Held(holder.self.ID, "k", metadata.Doubtful)) == 0 {
			t.Errorf("no debt is doubtful: %v", owner.view.Metadata().Debts)
		}
	})
}

// TestRemovalIsNoDecommission removes a node while it leaves. An operator would delete the folder after a decommission that succeeds.
func TestRemovalIsNoDecommission(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 1, 0, 0, 0)
		n, leaver, ended := s.nodes[0], s.nodes[2], make(chan error, 1)
		go func() { ended <- errorOf(leaver.Members.Decommission(t.Context(), true)) }()
		s.must(n.view.AwaitMetadata(t.Context(), func(m *metadata.State) bool { return m.MoveOf(leaver.self.ID) != nil }))
		s.must(errorOf(n.Members.RemoveDead(t.Context(), leaver.self.ID, true)))
		if err := <-ended; err == nil || !strings.Contains(err.Error(), "do not delete it") || leaver.Reporter.View().StreamedOut {
			t.Errorf("the decommission ends with the error %v", err)
		}
	})
}

// TestCleanupOnRemovedNode runs a cleanup on a node that was removed without a copy, and still runs.
func TestCleanupOnRemovedNode(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 1, 0, 0)
		n, tables := s.nodes[0], []*schema.Table{s.table}
		s.put(0, fewKeys, 1, n)
		s.must(errorOf(s.nodes[1].Members.RemoveDead(t.Context(), n.self.ID, true)))
		s.must(n.view.AwaitMetadata(t.Context(), func(m *metadata.State) bool { return m.IsOut(n.self.ID) }))
		s.must(n.Members.Data.Clean(t.Context(), tables, 0))
		if removed := n.Members.Data.Foreign(s.table); len(removed) > 0 || n.engine.MaxTimestamp(s.table.ID) == row.NoTimestamp {
			t.Errorf("the cleanup removes the ranges %v", removed)
		}
	})
}

// TestCleanupBesideDownOwner checks that a cleanup takes a snapshot only if it removes rows whose replicas are all down.
func TestCleanupBesideDownOwner(t *testing.T) {
	t.Parallel()
	for copies, want := range map[int]int{1: 1, 2: 0} {
		harness.Bubble(t, func(t *testing.T) {
			s := newSkewed(t, nil, copies, 0, 0, 0)
			n, down := s.nodes[0], s.nodes[2]
			s.put(0, 100, 1, n)
			time.Sleep(5 * time.Second)
			s.kill(down)
			s.awaitDown(down)
			for range 2 {
				s.must(errorOf(n.Tables.Cleanup(t.Context(), operations.CleanupArguments{}, []*schema.Table{s.table})))
			}
			if list, err := n.Tables.ListSnapshots(); err != nil || len(list) != want {
				t.Errorf("with %d replicas, the snapshots are %v: %v", copies, list, err)
			}
		})
	}
}

// TestSnapshotOfFailingCleanup repeats a cleanup that fails after its snapshot. An operator then clears that snapshot to get room.
func TestSnapshotOfFailingCleanup(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		fault := &diskFault{hits: func(op vfs.Op, name string) bool {
			return op == vfs.OpCreate && strings.Contains(name, "/k/") && strings.Contains(name, "-Data.db")
		}}
		s := newSkewed(t, fault.install, 1, 0, 0, 0)
		n, down := s.nodes[0], s.nodes[2]
		s.put(0, 100, 1, n)
		s.must(n.engine.Flush(t.Context()))
		time.Sleep(5 * time.Second)
		s.kill(down)
		s.awaitDown(down)
		clean := func(fails bool) {
			t.Helper()
			_, failure := n.Tables.Cleanup(t.Context(), operations.CleanupArguments{}, []*schema.Table{s.table})
			if list, err := n.Tables.ListSnapshots(); err != nil || len(list) != 1 || (failure != nil) != fails {
				t.Errorf("the cleanup ends with %v, and the snapshots are %v: %v", failure, list, err)
			}
		}
		fault.node.Store(&n.self.Internode)
		clean(true)
		clean(true)
		fault.node.Store(nil)
		s.must(n.engine.Snapshots().Clear(func(*snapshot.Snapshot) bool { return true }))
		clean(false)
	})
}

// TestCleanupBesideDeadReplica cleans a node while one of two replicas is being removed. That replica alone may have had some writes.
func TestCleanupBesideDeadReplica(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := newSkewed(t, nil, 2, 0, 0, 0, 0)
		n, dead, removed := s.nodes[0], s.nodes[3], make(chan error, 1)
		s.put(0, 100, 1, n)
		time.Sleep(5 * time.Second)
		s.kill(dead)
		s.awaitDown(dead)
		go func() { removed <- errorOf(n.Members.RemoveNode(t.Context(), dead.self.ID.String(), false)) }()
		s.must(n.view.AwaitMetadata(t.Context(), func(m *metadata.State) bool { return m.IsLost(dead.self.ID) }))
		s.must(n.Members.Data.Clean(t.Context(), []*schema.Table{s.table}, 0), <-removed)
		if list, err := n.Tables.ListSnapshots(); err != nil || len(list) != 1 {
			t.Errorf("the snapshots are %v: %v", list, err)
		}
	})
}
