package coordinator_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// plainRing is a farRing without rows, whose nodes have low limits on tombstones.
func plainRing(t *testing.T, table *schema.Table, nodes int) farRing {
	r := simring.Empty(t, 1, table)
	r.Tombstones = reading.TombstoneLimits{Warn: 5, Fail: 200}
	r.WithNodes(nodes, 16, 3)
	r.World.Faults = simulator.Faults{MinDelay: roundTrip / 2}
	return farRing{r, r.Nodes[0]}
}

func (f farRing) count(rd request.Read, cl cql.Consistency) (rows int, err error) {
	f.measure(func() {
		if rd.Now = f.World.Now().Unix(); rd.Keys == nil {
			rd.Range.Start.Open, rd.Range.End.Open = true, true
		}
		var it row.Iterator
		if it, err = f.first.Coord.Read(context.Background(), f.Placement, &rd, cl); err != nil {
			return
		}
		defer it.Close()
		it = row.LiveFilter(it, rd.Table, rd.Now)
		for it.NextPartition() {
			for it.NextRow() != nil {
				rows++
			}
		}
		err = it.Err()
	})
	return rows, err
}

func (f farRing) on(m request.Mutation, nodes ...int) {
	for _, i := range nodes {
		if err := unsynced.Wait(f.Nodes[i].Replica.Apply([]request.Mutation{m})); err != nil {
			f.T.Fatal(err)
		}
	}
}

// TestTombstonesCountBySpan scans more tombstones than the limit allows, but not so many in one span. The spans have different replicas, so
// Cassandra would count them apart too.
func TestTombstonesCountBySpan(t *testing.T) {
	for _, have := range []int{3, 1} {
		synctest.Test(t, func(t *testing.T) {
			f := plainRing(t, simring.NewTable(1, types.TInt), 4)
			defer f.Close()
			for k := range 600 {
				b := simring.BuilderOf(f.Table, k)
				b.Row([][]byte{simring.IntBytes(1)})
				b.DeleteRow(row.Deletion{Timestamp: 5, Local: f.World.Now().Unix()})
				f.put(b.Mutation(), have)
			}
			f.put(f.rowOf(f.Table, 1000, 1, 1), 3)
			if n, err := f.count(request.Read{Table: f.Table, RowLimit: 5000}, cql.Quorum); n != 1 || err != nil {
				t.Errorf("tombstones on %d replicas: %d rows, %v", have, n, err)
			}
		})
	}
}

// TestSearchOfDeletedCounters lets one replica miss the deletion of a partition. Its old rows come after a block on which all agree.
func TestSearchOfDeletedCounters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := plainRing(t, simring.NewTable(1, types.TInt), 3)
		defer f.Close()
		tb := f.Counters
		tb.Options.ReadRepair = "NONE"
		inc := func(c int, at int64) {
			b := simring.BuilderOf(tb, 1)
			b.Row([][]byte{simring.IntBytes(c)})
			b.CounterDelta(3, 1, at)
			led, _, err := f.Nodes[1].Replica.Lead([]request.Mutation{b.Mutation()})
			if err != nil {
				t.Fatal(err)
			}
			f.on(led[0], 0, 2)
		}
		for c := 100; c < 103; c++ {
			inc(c, 1)
		}
		b := simring.BuilderOf(tb, 1)
		b.DeletePartition(row.Deletion{Timestamp: 5, Local: f.World.Now().Unix()})
		f.on(b.Mutation(), 0, 1)
		for c := range 4 {
			inc(c, 10)
		}
		filter := []request.Filter{{Column: tb.ByName["c"], Op: request.OpGE, Value: simring.IntBytes(0)}}
		for _, limit := range []int{0, 2} {
			if n, err := f.count(request.Read{Table: tb, Filter: filter, RowLimit: limit}, cql.All); n != 4 || err != nil {
				t.Errorf("blocks of %d: %d rows, %v", limit, n, err)
			}
		}
	})
}

// TestSearchWithoutMemory refuses the memory for one large static row, which hides an older value. The search may fail, and must
// not miss the partition.
func TestSearchWithoutMemory(t *testing.T) {
	for big := range 8 {
		searchWithoutMemory(t, big)
	}
}

func searchWithoutMemory(t *testing.T, big int) {
	synctest.Test(t, func(t *testing.T) {
		tb := simring.NewTable(1, types.TInt)
		for i, typ := range []*types.Type{types.TInt, types.SetOf(types.TInt, false)} {
			c := *tb.ByName["v"]
			c.Name, c.ID, c.Type, c.Kind = []string{"s", "t"}[i], schema.ColumnID(4+i), typ, schema.Static
			tb.ByID[c.ID], tb.ByName[c.Name], tb.Static = &c, &c, append(tb.Static, &c)
		}
		f := plainRing(t, tb, 6)
		defer f.Close()
		var keys []int
		for k := range 20 {
			keys = append(keys, k)
			b := simring.BuilderOf(tb, k)
			b.Static()
			b.Cell(row.Cell{Column: 4, Value: simring.IntBytes(0), Timestamp: 1, Local: row.NoLocal})
			f.put(b.Mutation(), 3)
			f.put(f.rowOf(tb, k, 1, 1), 3)
		}
		if err := f.first.Engine.Flush(t.Context(), tb.ID); err != nil {
			t.Fatal(err)
		}
		for k := range 20 {
			b := simring.BuilderOf(tb, k)
			b.Static()
			b.Cell(row.Cell{Column: 4, Value: simring.IntBytes(1), Timestamp: 2, Local: row.NoLocal})
			for i := 0; i < 1000 && k == big; i++ {
				b.Cell(row.Cell{Column: 5, Path: simring.IntBytes(i), Value: []byte{}, Timestamp: 2, Local: row.NoLocal})
			}
			f.put(b.Mutation(), 3)
		}
		pool := ram.NewPool(64 << 20)
		pool.Add(64 << 20)
		account := new(ram.Ledger).Open(pool)
		filter := []request.Filter{{Column: tb.ByName["s"], Op: request.OpEQ, Value: simring.IntBytes(1)}}
		n, err := f.count(request.Read{Table: tb, Keys: keysOf(keys...), Filter: filter, Columns: []schema.ColumnID{3, 4}, Memory: account}, cql.One)
		if n != len(keys) && err == nil && account.Err() == nil {
			t.Errorf("key %d is large: %d rows and no error", big, n)
		}
	})
}

// TestWarningComesOnce reads at SERIAL from replicas that differ, so that the local one reads three times.
func TestWarningComesOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := plainRing(t, simring.NewTable(1, types.TInt), 3)
		defer f.Close()
		for c := range 10 {
			b := simring.BuilderOf(f.Table, 1)
			b.Row([][]byte{simring.IntBytes(c)})
			b.DeleteRow(row.Deletion{Timestamp: 5, Local: f.World.Now().Unix()})
			f.on(b.Mutation(), 0)
		}
		notes := new(request.Notes).Open()
		_, err := f.count(request.Read{Table: f.Table, Keys: keysOf(1), Notes: notes}, cql.Serial)
		if warnings := notes.Take(); len(warnings) != 1 || err != nil {
			t.Errorf("%q, %v", warnings, err)
		}
	})
}
