package coordinator_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// roundTrip is the time of a request and its reply between any two nodes of a farRing.
const roundTrip = 80 * time.Millisecond

// The columns of farTable after k, c and v, and its rows. Each value of the first two is in 20 rows.
const (
	attachedColumn schema.ColumnID = 4 + iota
	classicColumn
	vectorColumn
	farRows, farValues = 2000, 100
)

// farTable is a table of registers with an index of each kind.
func farTable() *schema.Table {
	t := simring.NewTable(1, types.TInt)
	for i, typ := range []*types.Type{types.TInt, types.TInt, types.VectorOf(types.TFloat, 1)} {
		c := *t.ByName["v"]
		c.Name, c.ID, c.Type = fmt.Sprint("v", i), attachedColumn+schema.ColumnID(i), typ
		t.ByID[c.ID], t.ByName[c.Name], t.Regular = &c, &c, append(t.Regular, &c)
		x := &schema.Index{Name: c.Name, Kind: "CUSTOM", Column: &c, Target: schema.TargetSimple, Attached: &schema.Attached{Similarity: "euclidean"}}
		if c.ID == classicColumn {
			x.Kind, x.Attached = "COMPOSITES", nil
		}
		t.Indexes = append(t.Indexes, x)
	}
	return t
}

func vectorOf(x int) []byte { return binary.BigEndian.AppendUint32(nil, math.Float32bits(float32(x))) }

// farRing is a ring with three replicas and a fixed delay, whose first node coordinates.
type farRing struct {
	*simring.Ring
	first *simring.Node
}

func newFarRing(t *testing.T, nodes, tokens int) farRing {
	r := simring.Empty(t, 1, farTable()).WithLists(time.Hour).WithNodes(nodes, tokens, 3)
	r.World.Faults = simulator.Faults{MinDelay: roundTrip / 2}
	f := farRing{r, r.Nodes[0]}
	for _, n := range r.Nodes {
		if err := n.Engine.BuildIndex(t.Context(), r.Table.ID, "v1"); err != nil {
			t.Fatal(err)
		}
	}
	for k := range farRows {
		f.put(f.rowOf(r.Table, k, k%farValues, 1), 3)
	}
	for k := range 7 {
		f.put(f.rowOf(r.Deletions, k, k, 1), 3)
	}
	return f
}

func (f farRing) rowOf(t *schema.Table, k, value int, at int64) request.Mutation {
	var b request.Builder
	b.Reset(t, simring.IntBytes(k), token.Murmur3{}.Token(simring.IntBytes(k)))
	b.Row([][]byte{simring.IntBytes(1)})
	for _, c := range t.Regular {
		cell := row.Cell{Column: c.ID, Value: simring.IntBytes(value), Timestamp: at, Local: row.NoLocal}
		if c.ID == vectorColumn {
			cell.Value = vectorOf(k)
		}
		b.Cell(cell)
	}
	return b.Mutation()
}

// put stores a mutation on its first replicas.
func (f farRing) put(m request.Mutation, replicas int) {
	for _, x := range f.Placement.Replicas(m.Token)[:replicas] {
		if err := unsynced.Wait(f.Nodes[x.ID[0]-1].Replica.Apply([]request.Mutation{m})); err != nil {
			f.T.Fatal(err)
		}
	}
}

// cost is what a statement takes until its answer. requests is the most that one node gets.
type cost struct{ trips, requests, nodes int }

// measure runs a statement, and then lets the ring come to rest.
func (f farRing) measure(run func()) (c cost) {
	got, begun, ended := map[netip.AddrPort]int{}, f.World.Now(), false
	f.Sent = func(to netip.AddrPort, m messaging.Message) {
		if m.Verb == messaging.TransactionOrder { // of a timer, not of the statement
			return
		}
		got[to]++
		c.requests, c.nodes = max(c.requests, got[to]), len(got)
	}
	go func() {
		run()
		c.trips, f.Sent, ended = int((f.World.Now().Sub(begun)+roundTrip-1)/roundTrip), nil, true
	}()
	if synctest.Wait(); !f.World.RunUntil(time.Minute, func() bool { synctest.Wait(); return ended }) {
		f.T.Fatal("the statement does not end")
	}
	f.Run(5 * roundTrip)
	return c
}

// selects returns a read that must give some number of rows.
func (f farRing) selects(rd request.Read, cl cql.Consistency, least, most int) func() {
	return func() {
		if rd.Now = f.World.Now().Unix(); rd.Keys == nil {
			rd.Range.Start.Open, rd.Range.End.Open = true, true
		}
		it, err := f.first.Coord.Read(context.Background(), f.Placement, &rd, cl)
		if err != nil {
			f.T.Error(err)
			return
		}
		defer it.Close()
		it, rows := row.LiveFilter(it, rd.Table, rd.Now), 0
		wants := func() bool { return rd.RowLimit == 0 || rows < rd.RowLimit }
		for wants() && it.NextPartition() {
			for wants() && it.NextRow() != nil {
				rows++
			}
		}
		if it.Err() != nil || rows < least || rows > most {
			f.T.Errorf("%d rows, want %d to %d: %v", rows, least, most, it.Err())
		}
	}
}

func (f farRing) succeeds(run func() error) func() {
	return func() {
		if err := run(); err != nil {
			f.T.Error(err)
		}
	}
}

// sets returns a conditional write of a register.
func (f farRing) sets(k int, holds bool, commit cql.Consistency) func() {
	return f.succeeds(func() error {
		w := coordinator.Conditional{Placement: f.Placement, Read: &request.Read{Table: f.Table, Keys: keysOf(k)}, Serial: cql.Serial, Commit: commit}
		w.Decide = func(_ row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
			return []request.Mutation{f.rowOf(f.Table, k, k%farValues, ballot)}, holds, nil
		}
		_, err := f.first.Coord.CAS(context.Background(), w)
		return err
	})
}

// transacts returns a transaction that reads some lists and appends to some.
func (f farRing) transacts(reads, appends []int) func() {
	return f.succeeds(func() error {
		t, _ := (&simring.ListLoad{Ring: f.Ring}).Transaction(reads, appends, nil)
		return f.first.Runner.Run(context.Background(), f.first.Coord, t, cql.Quorum)
	})
}

func keysOf(list ...int) (keys [][]byte) {
	for _, k := range list {
		keys = append(keys, simring.IntBytes(k))
	}
	return keys
}

// statement is a kind of statement with the most that it may cost. A goal of 0 nodes means any number.
type statement struct {
	name, plan string
	goal       cost
	run        func()
}

// statements has the kinds of statements in the order in which they run.
func (f farRing) statements() []statement {
	const page = 5000
	t, c := f.Table, f.first.Coord
	where := func(column schema.ColumnID) []request.Filter {
		return []request.Filter{{Column: t.ByID[column], Op: request.OpEQ, Value: simring.IntBytes(3)}}
	}
	hundred := make([]int, 100)
	for i := range hundred {
		hundred[i] = i
	}
	one, two := []request.Mutation{f.rowOf(t, 1, 1, 1)}, []request.Mutation{f.rowOf(t, 1, 1, 1), f.rowOf(t, 2, 2, 1)}
	increment := []request.Mutation{incrementOf(f.Counters, 1)}
	attached := request.Read{Table: t, Filter: where(attachedColumn), RowLimit: page}
	const selects, modifies, transacts = "SelectPlan", "ModificationPlan", "TransactionPlan"
	looks := 2
	if len(f.Nodes) == 3 { // each replica reads all partitions in one moment
		looks = 1
	}
	return []statement{
		{"read", selects, cost{1, 1, 2}, f.selects(request.Read{Table: t, Keys: keysOf(1)}, cql.Quorum, 1, 1)},
		{"scan of 7 rows", selects, cost{1, 1, 0}, f.selects(request.Read{Table: f.Deletions, RowLimit: page}, cql.Quorum, 7, 7)},
		{"scan of 2,000 rows", selects, cost{1, 1, 0}, f.selects(request.Read{Table: t, RowLimit: page}, cql.Quorum, farRows, farRows)},
		{"count of 2,000 rows", selects, cost{1, 1, 0}, f.selects(request.Read{Table: t}, cql.Quorum, farRows, farRows)},
		{"first row of 2,000", selects, cost{1, 1, 36}, f.selects(request.Read{Table: t, RowLimit: 1}, cql.Quorum, 1, 1)},
		{"filter", selects, cost{1, 1, 0}, f.selects(request.Read{Table: t, Filter: where(3), RowLimit: page}, cql.Quorum, 20, 20)},
		{"SAI", selects, cost{1, 1, 0}, f.selects(attached, cql.Quorum, 20, 20)},
		{"SAI at ONE", selects, cost{1, 1, 0}, f.selects(attached, cql.One, 20, 20)},
		{"classic index", selects, cost{1, 1, 0}, f.selects(request.Read{Table: t, Index: t.Index("v1"), Term: simring.IntBytes(3), RowLimit: page}, cql.Quorum, 20, 20)},
		{"nearest ten", selects, cost{1, 1, 0},
			f.selects(request.Read{Table: t, Nearest: &request.Nearest{Column: t.ByID[vectorColumn], Query: vectorOf(500), Limit: 10}}, cql.One, 10, 11*len(f.Nodes))},
		{"IN of 100 keys", selects, cost{1, 1, 0}, f.selects(request.Read{Table: t, Keys: keysOf(hundred...), RowLimit: page}, cql.Quorum, 100, 100)},
		{"write", modifies, cost{1, 1, 3}, f.succeeds(func() error { return c.Write(f.Placement, one, cql.Quorum, cql.WriteSimple) })},
		{"counter", modifies, cost{2, 1, 3}, f.succeeds(func() error { return unsynced.Wait(c.WriteCounter(f.Placement, increment, cql.Quorum)) })},
		{"unlogged batch", "BatchPlan", cost{1, 2, 6}, f.succeeds(func() error { return c.Write(f.Placement, two, cql.Quorum, cql.WriteUnloggedBatch) })},
		{"logged batch", "BatchPlan", cost{2, 4, 8}, f.succeeds(func() error { return c.WriteLogged(two, cql.Quorum) })},
		{"condition holds", modifies, cost{3, 3, 3}, f.sets(1, true, cql.Quorum)},
		{"condition holds at ANY", modifies, cost{2, 3, 3}, f.sets(1, true, cql.Any)},
		{"condition fails", modifies, cost{1, 2, 3}, f.sets(1, false, cql.Quorum)},
		{"condition fails again", modifies, cost{1, 2, 3}, f.sets(1, false, cql.Quorum)},
		{"read at SERIAL", selects, cost{1, 1, 3}, f.selects(request.Read{Table: t, Keys: keysOf(1)}, cql.Serial, 1, 1)},
		{"transaction in one partition", transacts, cost{3, 4, 3}, f.transacts([]int{0}, []int{0})},
		{"transaction in two partitions", transacts, cost{3, 4, 6}, f.transacts([]int{0, 1}, []int{0, 1})},
		{"transaction that reads 10 partitions and writes 10 others", transacts, cost{3, 4, 0}, f.transacts(hundred[:10], hundred[10:20])},
		{"transaction that reads one partition", transacts, cost{1, 1, 3}, f.transacts([]int{0}, nil)},
		{"transaction that reads 20 partitions", transacts, cost{looks, looks, 0}, f.transacts(hundred[:20], nil)},
		{"SAI where replicas differ", selects, cost{2, 21, 0}, func() {
			t.Options.ReadRepair = "NONE"
			for k := 3; k < farRows; k += farValues {
				f.put(f.rowOf(t, k, 3, 2), 1)
			}
			f.selects(attached, cql.All, 20, 20)()
		}},
		{"scan that repairs replicas", selects, cost{3, 3, 0}, func() {
			t.Options.ReadRepair = "BLOCKING"
			f.selects(request.Read{Table: t, RowLimit: page}, cql.All, farRows, farRows)()
		}},
		{"SAI after that", selects, cost{1, 1, 0}, f.selects(attached, cql.All, 20, 20)},
	}
}

func incrementOf(t *schema.Table, k int) request.Mutation {
	var b request.Builder
	b.Reset(t, simring.IntBytes(k), token.Murmur3{}.Token(simring.IntBytes(k)))
	b.Row([][]byte{simring.IntBytes(1)})
	b.CounterDelta(3, 1, 1)
	return b.Mutation()
}

// TestRoundTrips counts the round trips and requests of each kind of statement. They must not grow with nodes or tokens.
func TestRoundTrips(t *testing.T) {
	harness.Tier2(t)
	for _, nodes := range []int{3, 9, 48} {
		for _, tokens := range []int{16, 256} {
			synctest.Test(t, func(t *testing.T) {
				f := newFarRing(t, nodes, tokens)
				defer f.Close()
				for _, s := range f.statements() {
					got := f.measure(s.run)
					t.Logf("%d nodes of %d tokens, %s: %+v", nodes, tokens, s.name, got)
					if got.trips > s.goal.trips || got.requests > s.goal.requests || s.goal.nodes > 0 && got.nodes > s.goal.nodes {
						t.Errorf("%d nodes of %d tokens, %s: %+v, want at most %+v", nodes, tokens, s.name, got, s.goal)
					}
				}
			})
		}
	}
}

// TestRoundTripsOfEachPlan fails for a new kind of plan, until it is measured or is known to need no replica.
func TestRoundTripsOfEachPlan(t *testing.T) {
	// These go through the metadata log, to all nodes in fixed steps, or to none. Roles are rows, read and written as any.
	known := []string{"SchemaPlan", "TruncatePlan", "UsePlan", "DescribePlan", "AccessPlan", "FeedPlan"}
	r := simring.Empty(t, 1, farTable())
	for _, s := range (farRing{r, &simring.Node{}}).statements() {
		known = append(known, s.plan)
	}
	files, _ := filepath.Glob("../../../planner/*.go")
	found := 0
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`(?m)^type (\w+Plan) struct`).FindAllSubmatch(text, -1) {
			if found++; !slices.Contains(known, string(m[1])) {
				t.Errorf("TestRoundTrips has no statement of planner.%s", m[1])
			}
		}
	}
	if found == 0 {
		t.Error("no plans were found")
	}
}

// TestSlowReplicaIsBypassed pauses one node after the other. No wide read may wait for it.
func TestSlowReplicaIsBypassed(t *testing.T) {
	for _, nodes := range []int{3, 6} {
		synctest.Test(t, func(t *testing.T) {
			f := newFarRing(t, nodes, 16)
			defer f.Close()
			f.Table.Options.SpeculativeRetry = "100ms"
			wide := slices.DeleteFunc(f.statements(), func(s statement) bool {
				return !slices.Contains([]string{"count of 2,000 rows", "SAI", "IN of 100 keys"}, s.name)
			})
			f.measure(wide[0].run)
			for _, n := range f.Nodes[1:] {
				for _, s := range wide {
					n.Host.Pause(time.Second)
					if got := f.measure(s.run); got.trips > 3 {
						t.Errorf("%d nodes, %s without %v: %+v", nodes, s.name, n.Host.Addr(), got)
					}
					f.Run(time.Second)
				}
			}
		})
	}
}
