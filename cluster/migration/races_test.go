package migration

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// racers are clients that aim at moments which random requests seldom meet. They mostly increment counters, because an increment
// goes to the origin alone while that decides. No other client writes their rows, so a later write cannot cover up a mistake.
type racers struct {
	*move
	// visits is their table. Its row 0 is read and incremented around each change of sides, and acknowledged counts those increments.
	visits       *schema.Table
	acknowledged atomic.Int64
	// backOnce starts the writes that follow the first step back.
	backOnce sync.Once
	// looks counts how often the origin was read for each row of the burst.
	looks [burstRows + 1]atomic.Int32
}

// burstRows is more than the open keys that a host with little room can hold.
const burstRows = 20

// deletedRow is the key of a row that the origin has deleted before the migration. A copy by CQL lacks its tombstone.
const deletedRow = 100

// fill deletes that row at the origin.
func (r *racers) fill() {
	at := r.now().UnixMicro()
	r.there.apply(&exec.Statement{Table: r.rows, Verb: planner.Delete, Key: key(deletedRow)}, at)
}

// replay sends an insertion from before the deletion, as an application does that replays old events.
func (r *racers) replay(l *life) {
	r.write(l, exec.Statement{
		Table: r.rows, Verb: planner.Insert, Key: key(deletedRow), Timestamp: r.now().Add(-time.Hour).UnixMicro(),
		Assignments: set(r.rows, "v", planner.OpSet, key(1)),
	})
}

func (r *racers) increment(l *life, k int32) bool {
	return r.write(l, exec.Statement{
		Table: r.visits, Verb: planner.Update, Key: key(k), Timestamp: r.now().UnixMicro(),
		Assignments: set(r.visits, "n", planner.OpIncrement, types.AppendInt64(nil, 1)),
	})
}

// raceChange starts clients at the moment when the log changes the side that answers, which the hosts learn at different times.
func (r *racers) raceChange(back bool) {
	for _, h := range r.hosts {
		l := h.life.Load()
		if l == nil {
			continue
		}
		r.tasks.Go(func() {
			if r.increment(l, 0) {
				r.acknowledged.Add(1)
			}
		})
		r.tasks.Go(func() {
			for i := 0; i < 5 && backoff.Sleep(l.ctx, 30*time.Millisecond) == nil; i++ {
				r.checkFresh(l)
			}
		})
		if back {
			r.backOnce.Do(func() { r.raceBack(l) })
		}
	}
}

// checkFresh checks that a read shows each increment that was acknowledged before it began.
func (r *racers) checkFresh(l *life) {
	least, seen := r.acknowledged.Load(), int64(0)
	it, err := l.service.Read(l.ctx, scope{table: r.visits, key: key(0)}.read(r.now().Unix()), cql.Quorum)
	if err != nil {
		return
	}
	defer it.Close()
	if c := openCursor(r.visits, it); c.row != nil && len(c.row.Cells) > 0 {
		seen = row.CounterTotal(c.row.Cells[0].Value)
	}
	if seen < least {
		r.Errorf("a client reads a counter as %d after %d increments were acknowledged", seen, least)
	}
}

// raceBack writes while the origin decides and the pass has ended, so that only open keys can bring the sides together. It replays an
// old event, and in some seeds it opens many keys at one host with a burst of increments.
func (r *racers) raceBack(l *life) {
	r.tasks.Go(func() { r.replay(l) })
	for k := int32(1); k <= burstRows && r.seed%5 < 2; k++ {
		r.tasks.Go(func() { r.increment(l, k) })
	}
}

// raceComparison increments a row of the burst while the origin's answer for that row is on its way. It picks the second look,
// which finds the sides equal after the first has mended them.
func (r *racers) raceComparison(l *life, rd *request.Read) {
	if rd.Table != r.visits || len(rd.Keys) != 1 || r.record().Held {
		return
	}
	if k := types.Int32(rd.Keys[0]); k > 0 && r.looks[k].Add(1) == 2 && k%4 == 0 {
		r.increment(l, k)
	}
}
