package replica

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
)

// TestDays simulates a day in which only scheduled repairs synchronize the replicas. Clients write and delete at ONE,
// there are no hints, nodes crash, and tombstones are purged after two hours. Each range must be repaired every hour,
// and deleted rows must never return.
func TestDays(t *testing.T) {
	harness.Tier2(t)
	many(t, 2, func(t *testing.T, seed uint64) (got tally) {
		synctest.Test(t, func(t *testing.T) { got = aDay(t, seed) })
		return got
	})
}

// dayGrace is the table's gc_grace_seconds, and longestCrash is how long a node is down at most.
const dayGrace, longestCrash = 7200, 10 * time.Minute

// day records the repairs of a run.
type day struct {
	*testRing
	last map[token.Range]time.Time
	busy map[token.Range]*node
	kept map[*node]map[autorepair.Part]time.Time // on disk
	// repairs counts successful repairs and rows the rows that they sent. worst is the longest time between two repairs
	// of a range.
	repairs, rows int
	worst         time.Duration
	crashes       []time.Time
}

func aDay(t *testing.T, seed uint64) (got tally) {
	table := testTable(1, types.TInt)
	table.Options.GCGraceSeconds = dayGrace
	r := &day{testRing: newRingOf(t, seed, 3, 3, table), last: map[token.Range]time.Time{}, busy: map[token.Range]*node{}, kept: map[*node]map[autorepair.Part]time.Time{}}
	r.hintless = true
	w, random := r.world, r.world.Rand()
	w.Faults.Drop = random.Float64() * 0.05 // at 0.1 a range with differences can fail ten repairs in a row, by chance
	for _, x := range r.placement.Topology.Ranges() {
		r.last[x.Range] = w.Now()
	}
	for _, n := range r.nodes {
		r.kept[n] = map[autorepair.Part]time.Time{}
		n.rest()
		r.keep(n)
	}
	parts := make([]*partition, partitionsAll)
	for i := range parts {
		parts[i] = &partition{key: intBytes(i)}
	}
	const length = 24 * time.Hour
	for at := time.Duration(0); at < length; at += time.Duration(random.Int64N(int64(time.Minute))) {
		w.After(at, func() {
			if n := r.nodes[random.IntN(len(r.nodes))]; n.host.Up() {
				n.change(parts[random.IntN(len(parts))], cql.One, &got)
			}
		})
	}
	for at := 10 * time.Minute; at < length; at += time.Duration(random.Int64N(int64(90 * time.Minute))) {
		w.After(at, func() { r.trouble(r.nodes[random.IntN(len(r.nodes))]) })
	}
	r.run(length)
	for x := range r.last {
		r.cameRound(x, w.Now())
	}
	w.Faults.Drop = 0
	r.run(2 * time.Hour) // let the last writes reach all replicas
	for _, p := range parts {
		rd := &request.Read{Table: table, Keys: [][]byte{p.key}, Now: w.Now().Unix()}
		for _, n := range r.nodes {
			r.holds(n.engine, rd, p)
		}
	}
	t.Logf("seed %d: %d repairs brought %d rows and deletions, a range was left alone for %v at the most", seed, r.repairs, r.rows, r.worst)
	got.reads = r.repairs
	r.close()
	synctest.Wait()
	got.trace = w.Trace()
	return got
}

// trouble crashes a node for some minutes, cuts it off, or has it purge old deletions.
func (r *day) trouble(n *node) {
	random := r.world.Rand()
	for _, x := range r.nodes {
		if !x.host.Up() {
			return
		}
	}
	switch random.IntN(3) {
	case 0:
		n.end()
		synctest.Wait() // its repair ends
		n.crash()
		r.crashes = append(r.crashes, r.world.Now())
		for x, by := range r.busy {
			if by == n {
				delete(r.busy, x)
			}
		}
		r.world.After(time.Duration(random.Int64N(int64(longestCrash))), func() {
			n.host.Restart()
			n.start()
			n.rest()
			r.keep(n)
		})
	case 1:
		r.world.Partition(n.host)
		r.world.After(time.Duration(random.Int64N(int64(5*time.Minute))), r.world.Heal)
	case 2:
		if err := n.engine.Flush(context.Background(), r.table.ID); err != nil {
			r.t.Error(err)
		}
		if err := n.engine.Compactions().Major(context.Background(), r.table.ID, false); err != nil {
			r.t.Error(err)
		}
	}
}

// cameRound checks that a range was repaired in time. The schedule leaves room for one crash in an interval. No range can be repaired while a
// node is down, so each further crash may delay the repair.
func (r *day) cameRound(x token.Range, now time.Time) {
	alone := now.Sub(r.last[x])
	further := max(sliceutil.Count(r.crashes, r.last[x].Before)-1, 0)
	if r.worst = max(r.worst, alone); alone > dayGrace/2*time.Second+time.Duration(further)*longestCrash {
		r.t.Errorf("%v was left alone for %v", x, alone)
	}
}

// keep starts a node's repair schedule, which runs until the node crashes.
func (r *day) keep(n *node) {
	coord, life := n.coord, n.life
	autorepair.New(n.host, autorepair.Options{
		Log: slog.New(slog.DiscardHandler),
		Parts: func() map[autorepair.Part]time.Duration {
			out := map[autorepair.Part]time.Duration{}
			for _, x := range r.placement.Topology.Ranges() {
				if r.placement.Replicas(x.End)[0].ID == n.self.ID {
					out[autorepair.Part{Keyspace: "ks", Range: x.Range}] = dayGrace / 2 * time.Second
				}
			}
			return out
		},
		Ready: func(autorepair.Part) bool {
			for _, x := range r.nodes {
				if !n.Alive(x.self) {
					return false
				}
			}
			return true
		},
		Repair: func(ctx context.Context, p autorepair.Part, _ bool, done func(error)) {
			if by := r.busy[p.Range]; by != nil {
				r.t.Errorf("%v and %v repair %v", by.host.Addr(), n.host.Addr(), p.Range)
			}
			r.busy[p.Range] = n
			begun := n.host.Now()
			tally := &repair.Tally{}
			var err error
			ended := false
			ctx, stop := context.WithCancel(ctx)
			context.AfterFunc(life, stop) // a dead node hears no answer
			go func() {
				defer stop()
				for _, part := range keyRanges(p.Range) {
					what := &repair.Repair{Table: r.table, Range: part, Tally: tally, Rest: func(took time.Duration) time.Duration { return 3 * took }}
					err = what.Run(ctx, coord)
					if err != nil {
						break
					}
				}
				ended = true
			}()
			synctest.Wait() // the world is for one goroutine at a time
			var look func()
			look = func() { // report to the scheduler from a timer callback
				if !ended {
					n.host.AfterFunc(time.Second, look)
					return
				}
				if life.Err() != nil {
					return
				}
				delete(r.busy, p.Range)
				if err == nil {
					r.cameRound(p.Range, begun)
					r.last[p.Range], r.kept[n][p] = begun, begun
					r.repairs, r.rows = r.repairs+1, r.rows+int(tally.Elements.Load())
				}
				done(err)
			}
			n.host.AfterFunc(time.Second, look)
		},
		Last: func(p autorepair.Part) time.Time { return r.kept[n][p] },
	}, false).Start()
}

// keyRanges returns a range as ranges of keys, which do not wrap around.
func keyRanges(r token.Range) []request.KeyRange {
	start, end, open := request.KeyBound{Token: r.Start}, request.KeyBound{Token: r.End, Inclusive: true}, request.KeyBound{Open: true}
	if r.Start.Less(r.End) {
		return []request.KeyRange{{Start: start, End: end}}
	}
	return []request.KeyRange{{Start: start, End: open}, {Start: open, End: end}}
}
