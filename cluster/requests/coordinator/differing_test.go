package coordinator_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

const staticColumn = 4

// TestReplicasThatDiffer lets each write miss one of three replicas. A random read goes through a transaction or through the
// coordinator, and must give what a table gives that has all writes. Half of the seeds have no read repair.
func TestReplicasThatDiffer(t *testing.T) {
	simring.Many(t, 10, func(t *testing.T, seed uint64) (got simring.Tally) {
		synctest.Test(t, func(t *testing.T) { got = differingReplicas(t, seed) })
		return got
	})
}

func differingReplicas(t *testing.T, seed uint64) (got simring.Tally) {
	r := simring.Empty(t, seed, simring.NewTable(1, types.TInt)).WithLists(time.Minute)
	patchy, whole := simring.NewTable(8, types.TInt), simring.NewTable(9, types.TInt)
	for _, table := range []*schema.Table{patchy, whole} {
		simring.AddColumn(table, "s", schema.Static, types.TInt)
	}
	patchy.Options.Transactions.Mode, patchy.Options.ReadRepair = schema.FullTransactions, []string{"BLOCKING", "NONE"}[seed%2]
	r.More = []*schema.Table{patchy, whole}
	defer r.WithNodes(3, 4, 3).Close()
	random := r.World.Rand()
	for got.Writes < 600 {
		key, missed := random.IntN(3), random.IntN(3)
		for range 1 + random.IntN(4) {
			got.Writes++
			change := randomChange(random, int64(got.Writes), r.World.Now().Unix())
			for i, n := range r.Nodes {
				for _, table := range []*schema.Table{patchy, whole} {
					b := simring.BuilderOf(table, key)
					if change(b); (table == whole || i != missed) && unsynced.Wait(n.Replica.Apply([]request.Mutation{b.Mutation()})) != nil {
						t.Fatal("a write has failed")
					}
				}
			}
		}
		n, rd := r.Nodes[random.IntN(3)], randomRead(random, whole, r.World.Now().Unix())
		it, err := n.Replica.Read(n.Life, &rd)
		if err != nil {
			t.Fatal(err)
		}
		want, have := rowsAsText(row.LiveFilter(it, whole, rd.Now), &rd), ""
		rd.Table = patchy
		transacts := random.IntN(3) > 0
		err = r.Await(func(done func(error)) {
			if transacts {
				x, rows := transaction.Reading(&rd)
				n.Runner.Start(n.Life, n.Coord, x, cql.Quorum, func(err error) { have = rowsAsText(rows, &rd); done(err) })
				return
			}
			go func() {
				it, err := n.Coord.Read(n.Life, r.Placement, &rd, cql.Quorum)
				if err == nil {
					have = rowsAsText(row.LiveFilter(it, patchy, rd.Now), &rd)
				}
				done(err)
			}()
			synctest.Wait()
		})
		if got.Reads++; err != nil || have != want {
			t.Fatalf("in a transaction: %v, %+v:\n got %s, %v\nwant %s", transacts, rd, have, err, want)
		}
	}
	return got
}

// randomChange returns what writes or deletes a static cell, a row, some rows or a partition.
func randomChange(random *rand.Rand, timestamp, now int64) func(*request.Builder) {
	kind, at, gone := random.IntN(16), random.IntN(6), row.Deletion{Timestamp: timestamp, Local: now}
	cell := row.Cell{Column: 3, Value: simring.IntBytes(random.IntN(3)), Timestamp: timestamp, Local: row.NoLocal}
	if kind%2 == 0 {
		cell.Value, cell.Local = nil, now
	}
	return func(b *request.Builder) {
		switch {
		case kind == 0:
			b.DeletePartition(gone)
		case kind == 2:
			b.DeleteRange(sliceOf(at, at+2), gone)
		case kind == 4:
			b.Row([][]byte{simring.IntBytes(at)})
			b.DeleteRow(gone)
		case kind >= 10:
			static := cell
			static.Column = staticColumn
			b.Static()
			b.Cell(static)
		default:
			b.Row([][]byte{simring.IntBytes(at)})
			b.Cell(cell)
		}
	}
}

func sliceOf(first, last int) row.Slice {
	return row.Slice{Start: row.Bound{Values: [][]byte{simring.IntBytes(first)}, Inclusive: true}, End: row.Bound{Values: [][]byte{simring.IntBytes(last)}, Inclusive: true}}
}

// randomRead returns a read of one partition or of two, as a SELECT would make it.
func randomRead(random *rand.Rand, t *schema.Table, now int64) request.Read {
	key := random.IntN(3)
	rd := request.Read{Table: t, Keys: [][]byte{simring.IntBytes(key), simring.IntBytes((key + 1) % 3)}[:1+random.IntN(2)], Now: now, RowLimit: random.IntN(4)}
	if rd.Distinct = random.IntN(3) == 0; rd.Distinct {
		return rd
	}
	rd.Reversed, rd.PartitionLimit = random.IntN(2) == 0, random.IntN(3)
	switch at := random.IntN(6); random.IntN(5) {
	case 0:
		rd.Slices = []row.Slice{sliceOf(at, at+random.IntN(4))}
	case 1:
		rd.After, rd.PartitionLimit = &request.Position{Key: rd.Keys[0], Clustering: [][]byte{simring.IntBytes(at)}}, 0
	case 2:
		rd.Filter = []request.Filter{{Column: t.ByName["v"], Op: request.OpEQ, Value: simring.IntBytes(at % 3)}}
	}
	return rd
}

// rowsAsText returns the live rows that a client would get, within the limits of a read. It closes the iterator.
func rowsAsText(it row.Iterator, rd *request.Read) (text string) {
	defer it.Close()
	more := func(count, limit int) bool { return limit == 0 || count < limit }
	for count := 0; more(count, rd.RowLimit) && it.NextPartition(); {
		var rows []string
		for !rd.Distinct && more(count+len(rows), rd.RowLimit) && more(len(rows), rd.PartitionLimit) {
			r := it.NextRow()
			if r == nil {
				break
			}
			rows = append(rows, fmt.Sprintf("%x=%x", r.Clustering[0], r.Cells[0].Value))
		}
		if rows == nil && (rd.Slices != nil || rd.After != nil && string(rd.After.Key) == string(it.Key())) { // a static row alone is no row here
			continue
		}
		if count, text = count+max(len(rows), 1), text+fmt.Sprintf(" %x: %v", it.Key(), rows); it.Static() != nil {
			text += fmt.Sprintf(" static %x", it.Static().Cells[0].Value)
		}
	}
	if it.Err() != nil {
		text += it.Err().Error()
	}
	return text
}
