package node

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// rounds is three replicas whose scheduled repairs the test runs itself.
type rounds struct {
	*diverging
	reads atomic.Int64 // of the data files of the keyspace k, on all nodes
}

func newRounds(t *testing.T, fullInterval time.Duration) *rounds {
	r := new(rounds)
	r.diverging = newDiverging(t, func(o *Options) {
		o.NumTokens, o.Peers.NoSchedule, o.Storage.Compaction.Paused = 1, true, true
		o.Tuning = o.Tuning.With(tuning.FullRepairInterval, int64(fullInterval))
		o.FS = &vfs.Faulty{FS: o.FS, Hook: func(op vfs.Op, name string) error {
			if op == vfs.OpRead && strings.Contains(name, "/k/") && strings.HasSuffix(name, "Data.db") {
				r.reads.Add(1)
			}
			return nil
		}}
	})
	return r
}

// round repairs each range once, and returns the reads of data files.
func (r *rounds) round() int64 {
	r.t.Helper()
	for _, n := range r.nodes {
		n.engine.Cache().Clear()
		harness.Await(r.t, "the ring is at rest", func() bool { return len(n.Repairs.OwnedRepairRanges()) > 0 })
	}
	before := r.reads.Load()
	for _, n := range r.nodes {
		for p := range n.Repairs.OwnedRepairRanges() {
			if p.Keyspace == "k" {
				r.must(n.Repairs.RepairPart(r.t.Context(), p, true))
			}
		}
	}
	return r.reads.Load() - before
}

func (r *rounds) flush(nodes ...*Node) {
	for _, n := range nodes {
		r.must(n.engine.Flush(r.t.Context(), r.table.ID))
	}
}

// TestRoundsReadOnlyChanges follows the reads of the scheduled repair through what can happen to a replica.
func TestRoundsReadOnlyChanges(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := newRounds(t, time.Duration(tuning.FullRepairInterval.Default))
		a, b, c := r.nodes[0], r.nodes[1], r.nodes[2]
		r.put(0, 3000, 5, a, b, c)
		r.flush(a, b, c)
		full := r.round()
		reads := func(after string, least, most int64) {
			t.Helper()
			if n := r.round(); n < least || n > most || full == 0 {
				t.Fatalf("%s: %d reads, want %d to %d; a full round takes %d", after, n, least, most, full)
			}
		}
		reads("nothing has changed", 0, 0)

		r.must(a.engine.Compactions().Major(t.Context(), r.table.ID, false))
		reads("a compaction", 0, 0)

		r.put(0, 10, 6, a)
		reads("new rows in a memtable", 0, 0)
		r.expect(0, 10, 6, b, c)

		r.put(5000, 5001, 1, b)
		r.flush(b)
		r.must(b.engine.Compactions().Major(t.Context(), r.table.ID, false))
		reads("an old row that a compaction has hidden among the others", 1, 10*full)
		r.expect(5000, 5001, 1, a, c)
		r.flush(a, b, c)
		r.round()
		reads("the old row is everywhere", 0, 0)

		c, err := r.start(t.Context(), c.self.Internode, r.shutDown(c))
		r.must(err)
		r.awaitUp()
		reads("a restart", 0, 0)

		nothing := func() []token.Range { return []token.Range{{Start: token.FromInt64(1), End: token.FromInt64(2)}} }
		r.must(c.engine.Compactions().CleanupBy(t.Context(), r.table.ID, nothing, 0))
		reads("a replica has lost its rows", 1, 10*full)
		r.expect(10, 3000, 5, c)
		r.flush(c)
		r.round()
		reads("the rows are back", 0, 0)

		// An earlier version takes the first note of a round for the end of a failed repair.
		b.net.Handle(messaging.RepairNote, func(q *messaging.Request, reply func([]byte, error)) {
			note := new(repairpart.Note)
			r.must(json.Unmarshal(q.Body, note))
			go func() { reply(nil, b.Repairs.TakeRepairNote(b.life, note)) }()
		})
		reads("a replica has an earlier version", 1, 10*full)
		b.net.Handle(messaging.RepairNote, b.Repairs.ServeRepairNote)
		reads("that replica has missed a round", 1, 10*full)
		reads("it has taken part again", 0, 0)
	})
}

// TestFullRoundFindsColdDamage checks that the round after auto_repair_full_interval reads what has not changed.
func TestFullRoundFindsColdDamage(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := newRounds(t, time.Millisecond)
		r.put(0, 100, 5, r.nodes...)
		r.flush(r.nodes...)
		r.round()
		n := r.nodes[1]
		r.must(n.store.EachLive(r.table, func(f *table.File) {
			name := f.Dir() + "/" + f.Descriptor().File("Data.db")
			file, err := r.machines[n.self.Internode].fs.Open(name)
			r.must(err)
			_, err = file.WriteAt([]byte("damage"), 20)
			r.must(err, file.Close())
		}))
		r.round()
		r.expect(0, 100, 5, n)
	})
}

// TestRoundsMissNothing writes all kinds of data with old and new timestamps to some replicas, and flushes and compacts each
// on its own. After each round all replicas must hold the same.
func TestRoundsMissNothing(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for seed := range harness.Seeds(t, 1) {
		harness.Bubble(t, func(t *testing.T) {
			r := newRounds(t, time.Duration(tuning.FullRepairInterval.Default))
			tb := &schema.Table{Keyspace: "k", Name: "wide", ID: schema.UUID{2}, Options: schema.DefaultOptions(), NextColumn: 6}
			column := func(name string, id schema.ColumnID, kind schema.ColumnKind, position int, typ *types.Type) *schema.Column {
				return &schema.Column{Keyspace: "k", Table: "wide", Name: name, ID: id, Kind: kind, Position: position, Type: typ, DroppedAt: -1 << 63}
			}
			tb.PartitionKey = []*schema.Column{column("k", 1, schema.PartitionKey, 0, types.TInt)}
			tb.Clustering = []*schema.Column{column("c", 2, schema.Clustering, 0, types.TInt)}
			tb.Static = []*schema.Column{column("s", 3, schema.Static, -1, types.TInt)}
			tb.Regular = []*schema.Column{
				column("a", 4, schema.Regular, -1, types.TInt),
				column("m", 5, schema.Regular, -1, &types.Type{Kind: types.Map, Elems: []*types.Type{types.TInt, types.TInt}}),
			}
			tb.Finish()
			_, err := r.nodes[0].Schemas.ApplySchema(t.Context(), func(*schema.Snapshot, *schema.Env) (schema.Result, error) {
				return schema.Result{Change: &schema.PutTable{Table: tb}}, nil
			})
			r.must(err)
			r.table = r.nodes[0].Schema().Table("k", "wide")
			random, clock := rand.New(rand.NewPCG(seed, 1)), int64(1000)
			change := func(k, c int, ts int64, kind int) []request.Mutation {
				var b request.Builder
				b.Reset(r.table, keyOf(k), token.Murmur3{}.Token(keyOf(k)))
				gone, at := row.Deletion{Timestamp: ts, Local: time.Now().Unix()}, [][]byte{keyOf(c)}
				cell := row.Cell{Column: 4, Value: keyOf(random.IntN(99)), Timestamp: ts, Local: row.NoLocal}
				switch kind {
				case 0:
					b.DeletePartition(gone)
				case 1:
					b.DeleteRange(row.Slice{Start: row.Bound{Values: at, Inclusive: true}, End: row.Bound{Values: [][]byte{keyOf(c + 1 + random.IntN(9))}}}, gone)
				case 2:
					b.Static()
					cell.Column = 3
					b.Cell(cell)
				case 3:
					b.Row(at)
					b.DeleteRow(gone)
				case 4:
					b.Row(at)
					b.DeleteComplex(5, gone)
				case 5:
					b.Row(at)
					cell.Column, cell.Path = 5, keyOf(random.IntN(3))
					b.Cell(cell)
				case 6:
					b.Row(at)
					b.Liveness(row.Liveness{Timestamp: ts, Expiry: row.NoLocal})
				case 7:
					cell.Value, cell.Local = nil, gone.Local
					fallthrough
				default:
					b.Row(at)
					b.Cell(cell)
				}
				return []request.Mutation{b.Mutation()}
			}
			for i := range 1500 { // the partition 0 takes a repair several steps
				ms := change(max(i-700, 0), i%700, clock, 8)
				for _, n := range r.nodes {
					r.must(unsynced.Wait(n.replica.Apply(ms)))
				}
			}
			held := func(n *Node) []answer.Element {
				open := request.KeyBound{Open: true}
				b, err := n.engine.Answer(t.Context(), nil, &request.Read{Table: r.table, Range: request.KeyRange{Start: open, End: open}, ForRepair: true})
				r.must(err)
				a, err := answer.Decode(b, r.table)
				if r.must(err); a.More {
					t.Fatal("the table does not fit into one answer")
				}
				return a.Elements()
			}
			for round := range 25 {
				for range random.IntN(30) {
					clock++
					k, ts, kind := random.IntN(2)*random.IntN(20), clock, random.IntN(10)
					if random.IntN(40) == 0 {
						ts -= random.Int64N(200)
					}
					if kind == 0 {
						k++
					}
					ms := change(k, random.IntN(2)*random.IntN(700)+random.IntN(5), ts, kind)
					for _, n := range r.nodes {
						if random.IntN(2) == 0 {
							r.must(unsynced.Wait(n.replica.Apply(ms)))
						}
					}
				}
				for _, n := range r.nodes {
					if random.IntN(4) > 0 {
						r.flush(n)
					}
					if random.IntN(4) == 0 {
						r.must(n.engine.Compactions().Major(t.Context(), r.table.ID, false))
					}
				}
				r.round()
				for i, n := range r.nodes[1:] {
					if !slices.Equal(held(n), held(r.nodes[0])) {
						t.Fatalf("seed %d, round %d: node %d differs", seed, round, i+1)
					}
				}
			}
		})
	}
}
