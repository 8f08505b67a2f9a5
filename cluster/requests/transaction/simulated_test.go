package transaction_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/serializable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage"
)

func newListLoad(t *testing.T, seed uint64, nodes, rf int, keep time.Duration) *simring.ListLoad {
	return &simring.ListLoad{Ring: simring.Empty(t, seed, simring.NewTable(1, types.TInt)).WithLists(keep).WithNodes(nodes, 4, rf), LeaseEvery: 3}
}

// skewClocks sets the clocks of some nodes off, by milliseconds, seconds or a day.
func skewClocks(r *simring.Ring) {
	skewClocksBy(r, []time.Duration{10 * time.Millisecond, 3 * time.Second, 24 * time.Hour}[r.World.Rand().IntN(3)])
}

func skewClocksBy(r *simring.Ring, most time.Duration) {
	random := r.World.Rand()
	for _, n := range r.Nodes {
		n.Host.Skew(time.Duration(random.Int64N(int64(2*most))) - most)
	}
}

// TestTransactions runs transactions through all nodes, with TTLs and wrong clocks. Nodes lose power, pause and are cut off,
// messages are lost and doubled, and old states are purged. Each history must be strictly serializable.
func TestTransactions(t *testing.T) {
	simring.Many(t, 15, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = transactions(t, seed) }) // a purge wakes goroutines of the engine
		return got
	})
}

func transactions(t *testing.T, seed uint64) simring.Tally {
	const length = 10 * time.Second
	l := newListLoad(t, seed, 3+int(seed%4), []int{3, 3, 2, 3, 1}[seed%5], []time.Duration{100 * time.Millisecond, 2 * time.Second}[seed/4%2])
	defer l.Close()
	w, random := l.World, l.World.Rand()
	skewClocks(l.Ring)
	w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.04*float64(random.IntN(2)), random.Float64()*0.03
	w.Faults.MaxDelay = time.Duration(2+random.IntN(2)*20) * time.Millisecond
	l.Hintless = random.IntN(2) == 0
	count := 2 + random.IntN(9)
	l.Spread(length, 60*time.Millisecond, count)
	l.GetsSick = simulator.SickSeed(seed)
	l.Trouble(length)
	for range 3 {
		w.After(time.Duration(random.Int64N(int64(length))), l.Nodes[random.IntN(len(l.Nodes))].PurgeVotes)
	}
	if seed%3 == 0 {
		w.After(time.Duration(random.Int64N(int64(length))), l.CutPower)
	}
	l.Run(length)
	calm(l)
	l.Check(l.Nodes[0], count)
	return l.Got
}

// calm ends all faults, and waits for as long as the nodes may take to settle what was left.
func calm(l *simring.ListLoad) {
	l.World.Heal()
	l.World.Faults.Drop, l.Stops = 0, nil
	l.Fault(2, nil)
	l.World.Run(10 * time.Second)
}

// TestTransactionsCutOff cuts coordinators off in the middle of their steps, so that marks stay behind on single replicas.
func TestTransactionsCutOff(t *testing.T) {
	simring.Many(t, 10, func(t *testing.T, seed uint64) simring.Tally {
		l := newListLoad(t, seed, 3+int(seed%3), 3, time.Minute)
		defer l.Close()
		w, random := l.World, l.World.Rand()
		l.Hintless, w.Faults = true, simulator.Faults{MinDelay: time.Millisecond, MaxDelay: time.Duration(4+seed%2*60) * time.Millisecond}
		skewClocks(l.Ring)
		const count = 4
		for at := time.Duration(0); at < 30*time.Second; at += time.Duration(random.IntN(400)) * time.Millisecond {
			w.After(at, func() {
				n := l.Nodes[random.IntN(len(l.Nodes))]
				if random.IntN(3) == 0 {
					w.After(time.Duration(random.Int64N(int64(4*w.Faults.MaxDelay))), func() { w.Cut(n.Host, l.Nodes[random.IntN(len(l.Nodes))].Host) })
					w.After(time.Duration(random.Int64N(int64(4*w.Faults.MaxDelay))), func() { w.Partition(n.Host) })
					w.After(time.Duration(100+random.IntN(900))*time.Millisecond, w.Heal)
				}
				l.StartAny(n, count, nil)
			})
		}
		w.Run(31 * time.Second)
		calm(l)
		l.Check(l.Nodes[0], count)
		return l.Got
	})
}

// TestTransactionsContend lets clients of all nodes work on a few lists as fast as they can. Without faults none may fail.
func TestTransactionsContend(t *testing.T) {
	simring.Many(t, 10, func(t *testing.T, seed uint64) simring.Tally {
		l := newListLoad(t, seed, 3+int(seed%2)*3, 3, time.Minute)
		defer l.Close()
		if seed%3 == 0 {
			skewClocks(l.Ring)
		}
		count, left := 2+int(seed/2%3)*3, 150
		for i := range 12 {
			var again func(*serializable.Transaction)
			again = func(*serializable.Transaction) {
				if left--; left > 0 {
					l.World.After(0, func() { l.StartAny(l.Nodes[i%len(l.Nodes)], count, again) })
				}
			}
			again(nil)
		}
		l.World.Run(30 * time.Second)
		if l.Check(l.Nodes[0], count); l.Got.Failed > 0 {
			t.Errorf("%d transactions have failed, and %d of them are unknown", l.Got.Failed, l.Unknown)
		}
		return l.Got
	})
}

// leaveHalfDone starts transactions on two lists each, of which many commits are lost. Until refuses is reset, nobody can settle them.
// It returns the number of lists.
func leaveHalfDone(l *simring.ListLoad, transactions int) int {
	random, end := l.World.Rand(), l.World.Now().Add(50*time.Millisecond)
	l.Hintless, l.Refuses = true, func(verb messaging.Verb) bool {
		if l.World.Now().After(end) {
			return slices.Contains([]messaging.Verb{simring.Prepares, simring.Accepts, simring.Commits, simring.Finishes}, verb)
		}
		return verb == simring.Accepts && random.IntN(4) == 0 || verb == simring.Commits && random.IntN(4) > 0
	}
	for i := range transactions {
		l.Start(l.Nodes[i%len(l.Nodes)], nil, []int{i, transactions + i}, nil, nil)
	}
	return 2 * transactions
}

// TestTransactionsInMoves is TestMoves with transactions for a load. With even seeds the moves find transactions half done.
func TestTransactionsInMoves(t *testing.T) {
	harness.Tier2(t)
	simring.Many(t, 6, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) {
			c := simring.NewMovingRing(simring.Empty(t, seed, simring.NewTable(1, types.TInt)).WithLists(time.Second).WithSickness(seed), seed, map[string]int{})
			defer c.Close()
			c.Returned = func(*simring.Member) {}
			l, random := &simring.ListLoad{Ring: c.Ring, LeaseEvery: 3}, c.World.Rand()
			skewClocksBy(c.Ring, time.Duration(1+seed/2%2*2000)*time.Millisecond)
			count := 12
			if seed%2 == 0 {
				count = leaveHalfDone(l, 20)
			} else {
				l.Spread(simring.Competing, 100*time.Millisecond, count)
			}
			for range 4 {
				c.World.After(time.Duration(random.Int64N(int64(simring.Competing))), func() { c.Nodes[random.IntN(len(c.Nodes))].PurgeVotes() })
			}
			if c.Change() {
				c.Refuses = nil
				c.Run(10 * time.Second)
				l.Check(c.Members[slices.IndexFunc(c.Members, func(m *simring.Member) bool { return m.Host.Up() && !m.Away && !m.Left })].Node, count)
				got = l.Got
			}
		})
		return got
	})
}

// TestAloneAfterPowerCut cuts the power of a single node after its transactions. Each of them is there wholly or not at all, and
// with commitlog_sync: batch none is lost.
func TestAloneAfterPowerCut(t *testing.T) {
	const count = 20
	for seed := range uint64(10) {
		r, batch := simring.Empty(t, seed, simring.NewTable(1, types.TInt)).WithLists(time.Minute), seed%2 == 0
		if batch {
			r.Configure = func(_ *simring.Node, o *storage.Options) { o.Sync = storage.SyncBatch }
		}
		l := &simring.ListLoad{Ring: r.WithNodes(1, 1, 1)}
		for range count {
			l.Do(l.Nodes[0], nil, []int{0, 1})
		}
		l.CutPower()
		if found := l.Do(l.Nodes[0], []int{0, 1}, nil).Reads; !slices.Equal(found[0].List, found[1].List) || batch && len(found[0].List) != count {
			t.Errorf("seed %d: the lists are %v", seed, found)
		}
		l.Close()
	}
}
