package paxos_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage"
)

// TestSyncedVotes cuts the power of one node or of all nodes, again and again, while only Paxos votes sync the commit log. No lock may be
// won twice, and the history of a register that changes all the time must be linearizable.
func TestSyncedVotes(t *testing.T) {
	simring.Many(t, 15, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = syncedVotes(t, seed) }) // the timers of the commit log must not depend on the machine's speed
		return got
	})
}

func syncedVotes(t *testing.T, seed uint64) (got simring.Tally) {
	r := simring.Empty(t, seed, simring.NewTable(1, types.TInt)).WithSickness(seed)
	r.SyncVotes, r.Hintless = true, seed%2 == 0
	r.Configure = func(_ *simring.Node, o *storage.Options) { o.Sync = storage.SyncPeriodic }
	defer r.WithNodes(3+int(seed%3), 4, 3).Close()
	w, random := r.World, r.World.Rand()
	w.Faults.Drop = random.Float64() * 0.1
	var winners []int // by the number of the lock
	for at := time.Duration(0); at < simring.Competing; at += time.Duration(random.IntN(2000)) * time.Millisecond {
		lock := len(winners)
		winners = append(winners, 0)
		// Two clients try just before the power cut, and two after it.
		for client, within := range []time.Duration{-30 * time.Millisecond, -30 * time.Millisecond, 30 * time.Millisecond, 5 * time.Second} {
			w.After(at+time.Duration(random.Float64()*float64(within)), func() {
				take := linearizable.Step{Key: string(simring.IntBytes(1 + lock)), To: 1 + client}
				r.Nodes[random.IntN(len(r.Nodes))].Step(take, func(out linearizable.Result, err error) {
					if w.Note("lock %d, client %d: %+v, %v", lock, client, out, err); err == nil && out.Applied {
						winners[lock]++
					}
				})
			})
		}
		w.After(at, func() {
			if random.IntN(2) == 0 {
				r.CutPower()
				return
			}
			r.Nodes[random.IntN(len(r.Nodes))].Reboot()
		})
	}
	history := r.Compete([][]byte{simring.IntBytes(0)}, &got)
	r.Sicken(simring.Competing)
	r.Run(simring.Competing + 20*time.Second)
	won := 0
	for lock, count := range winners {
		if won += count; count > 1 {
			t.Errorf("lock %d was won %d times", lock, count)
		}
	}
	if won == 0 {
		t.Error("no lock was won")
	}
	if err := history.Check(30 * time.Second); err != nil {
		t.Error(err)
	}
	got.Trace = w.Trace()
	return got
}
