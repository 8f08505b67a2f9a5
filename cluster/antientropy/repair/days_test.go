package repair_test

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
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
)

// TestDays simulates a day in which only scheduled repairs synchronize the replicas. Clients write and delete at ONE,
// there are no hints, nodes crash, and tombstones are purged after two hours. Each range must be repaired every hour,
// and deleted rows must never return.
func TestDays(t *testing.T) {
	harness.Tier2(t)
	simring.Many(t, 2, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = aDay(t, seed) })
		return got
	})
}

// dayGrace is the table's gc_grace_seconds, and longestCrash is how long a node is down at most.
const dayGrace, longestCrash = 7200, 10 * time.Minute

// day records the repairs of a run.
type day struct {
	*simring.Ring
	last map[token.Range]time.Time
	busy map[token.Range]*simring.Node
	kept map[*simring.Node]map[autorepair.Part]time.Time // on disk
	// repairs counts successful repairs and rows the rows that they sent. worst is the longest time between two repairs
	// of a range.
	repairs, rows int
	worst         time.Duration
	crashes       []time.Time
}

func aDay(t *testing.T, seed uint64) (got simring.Tally) {
	table := simring.NewTable(1, types.TInt)
	table.Options.GCGraceSeconds = dayGrace
	r := &day{Ring: simring.NewOf(t, seed, 3, 3, table), last: map[token.Range]time.Time{}, busy: map[token.Range]*simring.Node{}, kept: map[*simring.Node]map[autorepair.Part]time.Time{}}
	r.Hintless = true
	w, random := r.World, r.World.Rand()
	w.Faults.Drop = random.Float64() * 0.05 // at 0.1 a range with differences can fail ten repairs in a row, by chance
	for _, x := range r.Placement.Topology.Ranges() {
		r.last[x.Range] = w.Now()
	}
	for _, n := range r.Nodes {
		r.kept[n] = map[autorepair.Part]time.Time{}
		restNode(n)
		r.keep(n)
	}
	parts := make([]*simring.Partition, simring.PartitionsAll)
	for i := range parts {
		parts[i] = &simring.Partition{Key: simring.IntBytes(i)}
	}
	const length = 24 * time.Hour
	for at := time.Duration(0); at < length; at += time.Duration(random.Int64N(int64(time.Minute))) {
		w.After(at, func() {
			if n := r.Nodes[random.IntN(len(r.Nodes))]; n.Host.Up() {
				n.Change(parts[random.IntN(len(parts))], cql.One, &got)
			}
		})
	}
	for at := 10 * time.Minute; at < length; at += time.Duration(random.Int64N(int64(90 * time.Minute))) {
		w.After(at, func() { r.trouble(r.Nodes[random.IntN(len(r.Nodes))]) })
	}
	r.Run(length)
	for x := range r.last {
		r.cameRound(x, w.Now())
	}
	w.Faults.Drop = 0
	r.Run(2 * time.Hour) // let the last writes reach all replicas
	for _, p := range parts {
		rd := &request.Read{Table: table, Keys: [][]byte{p.Key}, Now: w.Now().Unix()}
		for _, n := range r.Nodes {
			holds(r.Ring, n.Engine, rd, p)
		}
	}
	t.Logf("seed %d: %d repairs brought %d rows and deletions, a range was left alone for %v at the most", seed, r.repairs, r.rows, r.worst)
	got.Reads = r.repairs
	r.Close()
	synctest.Wait()
	got.Trace = w.Trace()
	return got
}

// trouble crashes a node for some minutes, cuts it off, or has it purge old deletions.
func (r *day) trouble(n *simring.Node) {
	random := r.World.Rand()
	for _, x := range r.Nodes {
		if !x.Host.Up() {
			return
		}
	}
	switch random.IntN(3) {
	case 0:
		n.End()
		synctest.Wait() // its repair ends
		n.Crash()
		r.crashes = append(r.crashes, r.World.Now())
		for x, by := range r.busy {
			if by == n {
				delete(r.busy, x)
			}
		}
		r.World.After(time.Duration(random.Int64N(int64(longestCrash))), func() {
			n.Host.Restart()
			n.Start()
			restNode(n)
			r.keep(n)
		})
	case 1:
		r.World.Partition(n.Host)
		r.World.After(time.Duration(random.Int64N(int64(5*time.Minute))), r.World.Heal)
	case 2:
		if err := n.Engine.Flush(context.Background(), r.Table.ID); err != nil {
			r.T.Error(err)
		}
		if err := n.Engine.Compactions().Major(context.Background(), r.Table.ID, false); err != nil {
			r.T.Error(err)
		}
	}
}

// cameRound checks that a range was repaired in time. The schedule leaves room for one crash in an interval. No range can be repaired while a
// node is down, so each further crash may delay the repair.
func (r *day) cameRound(x token.Range, now time.Time) {
	alone := now.Sub(r.last[x])
	further := max(sliceutil.Count(r.crashes, r.last[x].Before)-1, 0)
	if r.worst = max(r.worst, alone); alone > dayGrace/2*time.Second+time.Duration(further)*longestCrash {
		r.T.Errorf("%v was left alone for %v", x, alone)
	}
}

// keep starts a node's repair schedule, which runs until the node crashes.
func (r *day) keep(n *simring.Node) {
	coord, life := n.Coord, n.Life
	autorepair.New(n.Host, autorepair.Options{
		Log: slog.New(slog.DiscardHandler),
		Parts: func() map[autorepair.Part]time.Duration {
			out := map[autorepair.Part]time.Duration{}
			for _, x := range r.Placement.Topology.Ranges() {
				if r.Placement.Replicas(x.End)[0].ID == n.Self.ID {
					out[autorepair.Part{Keyspace: "ks", Range: x.Range}] = dayGrace / 2 * time.Second
				}
			}
			return out
		},
		Ready: func(autorepair.Part) bool {
			for _, x := range r.Nodes {
				if !n.Alive(x.Self) {
					return false
				}
			}
			return true
		},
		Repair: func(ctx context.Context, p autorepair.Part, _ bool, done func(error)) {
			if by := r.busy[p.Range]; by != nil {
				r.T.Errorf("%v and %v repair %v", by.Host.Addr(), n.Host.Addr(), p.Range)
			}
			r.busy[p.Range] = n
			begun := n.Host.Now()
			tally := &repair.Tally{}
			var err error
			ended := false
			ctx, stop := context.WithCancel(ctx)
			context.AfterFunc(life, stop) // a dead node hears no answer
			go func() {
				defer stop()
				for _, part := range keyRanges(p.Range) {
					what := &repair.Repair{Table: r.Table, Range: part, Tally: tally, Rest: func(took time.Duration) time.Duration { return 3 * took }}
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
					n.Host.AfterFunc(time.Second, look)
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
			n.Host.AfterFunc(time.Second, look)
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
