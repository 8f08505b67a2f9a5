package replica

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// viewedTable returns a test table with a materialized view that is keyed by the value column.
func viewedTable() *schema.Table {
	base, view := testTable(3, types.TInt), testTable(4, types.TInt)
	k, c, v := *base.ByName["k"], *base.ByName["c"], *base.ByName["v"]
	v.Kind, v.Position = schema.PartitionKey, 0
	k.Kind, c.Position = schema.Clustering, 1
	view.PartitionKey, view.Clustering, view.Regular = []*schema.Column{&v}, []*schema.Column{&k, &c}, nil
	view.ByName, view.ByID = map[string]*schema.Column{}, map[schema.ColumnID]*schema.Column{}
	for _, x := range []*schema.Column{&k, &c, &v} {
		x.Table = view.Name
		view.ByName[x.Name], view.ByID[x.ID] = x, x
	}
	view.View = &schema.View{Base: base.ID, BaseName: base.Name, All: true, Strict: true}
	base.NextColumn, view.NextColumn = 4, 4
	base.Views = []*schema.Table{view}
	return base
}

// TestViews writes to a table with a materialized view while nodes crash, pause and lose messages. Soon after the last
// fault, when the replicas of the table agree again, the view must match the table.
func TestViews(t *testing.T) {
	many(t, 15, func(t *testing.T, seed uint64) (got tally) {
		r := newSickRing(t, seed, 3+int(seed%4), 1+int(seed/4%3))
		defer r.close()
		w := r.world
		random := w.Rand()
		w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.05, random.Float64()*0.05
		const keys, rows, values, length = 6, 2, 4, 20 * time.Second
		clock := int64(0)
		for at := time.Duration(0); at < length; at += time.Duration(random.IntN(60)) * time.Millisecond {
			w.After(at, func() {
				n := r.nodes[random.IntN(len(r.nodes))]
				if !n.host.Up() {
					return
				}
				clock++
				var b request.Builder
				key := intBytes(random.IntN(keys))
				b.Reset(r.viewed, key, token.Murmur3{}.Token(key))
				deleted := row.Deletion{Timestamp: clock, Local: w.Now().Unix()}
				switch kind := random.IntN(12); kind {
				case 0:
					b.DeletePartition(deleted)
				case 1, 2:
					b.Row([][]byte{intBytes(random.IntN(rows))})
					b.DeleteRow(deleted)
				case 3:
					b.Row([][]byte{intBytes(random.IntN(rows))})
					b.Cell(row.Cell{Column: 3, Timestamp: clock, Local: deleted.Local})
				default:
					b.Row([][]byte{intBytes(random.IntN(rows))})
					b.Cell(row.Cell{Column: 3, Value: intBytes(random.IntN(values)), Timestamp: clock, Local: row.NoLocal})
				}
				n.coord.StartWrite(r.placement, []request.Mutation{b.Mutation()}, cql.One, cql.WriteSimple, func(err error) {
					if err != nil {
						got.failed++
						return
					}
					got.writes++
				})
			})
		}
		r.trouble(length)
		w.Run(length)
		r.recover()
		read := func(t *schema.Table, keys int) (out []string) {
			for key := range keys {
				rd := &request.Read{Table: t, Keys: [][]byte{intBytes(key)}, Now: w.Now().Unix()}
				r.nodes[0].coord.StartRead(context.Background(), r.placement, rd, cql.All, func(a *answer.Answer, err error) {
					if err != nil {
						r.t.Error(err)
						return
					}
					for _, p := range a.Partitions {
						out = append(out, shown(t, &p, rd.Now)...)
					}
				})
				w.Run(time.Second)
			}
			slices.Sort(out)
			return out
		}
		read(r.viewed, keys) // read repair fixes the base replicas, and so the view
		w.Run(time.Minute)
		want, is := read(r.viewed, keys), read(r.viewed.Views[0], values)
		if !slices.Equal(is, want) {
			t.Errorf("the view has\n%s\nand the table\n%s", is, want)
		}
		got.reads = len(want)
		got.trace = w.Trace()
		return got
	})
}

// TestViewWithoutReplica changes a row at QUORUM while a replica is down. Of the other two, only one has the old row.
func TestViewWithoutReplica(t *testing.T) { changeRareRow(t, true, 0) }

// TestViewOfFailedWrite changes a row that only one replica has ever had, and that a read has spread in the view.
func TestViewOfFailedWrite(t *testing.T) { changeRareRow(t, false, 0) }

// TestViewOfCutOffReplica changes such a row while the replica's messages get lost, before and after it takes its peers for down.
func TestViewOfCutOffReplica(t *testing.T) {
	changeRareRow(t, false, time.Millisecond)
	changeRareRow(t, false, 20*time.Second)
}

func changeRareRow(t *testing.T, crash bool, cutOff time.Duration) {
	for seed := range uint64(12) {
		r := newRing(t, seed, 6, 3)
		key := intBytes(int(seed))
		replicas := r.placement.Replicas(token.Murmur3{}.Token(key))
		on := func(i int) *node { return r.nodes[replicas[i].ID[0]-1] }
		write := func(v int, nodes ...*node) {
			var b request.Builder
			b.Reset(r.viewed, key, token.Murmur3{}.Token(key))
			b.Row([][]byte{intBytes(0)})
			b.Cell(row.Cell{Column: 3, Value: intBytes(v), Timestamp: int64(v), Local: row.NoLocal})
			for _, n := range nodes {
				if err := unsynced.Wait(n.replica.Apply([]request.Mutation{b.Mutation()})); err != nil {
					t.Fatal(err)
				}
			}
			r.world.Run(time.Second)
		}
		view := &request.Read{Table: r.viewed.Views[0], Keys: [][]byte{intBytes(1)}, Now: r.world.Now().Unix()}
		showing := func() (nodes int) {
			for _, n := range r.nodes {
				if !n.host.Up() {
					continue
				}
				it, err := n.engine.Read(t.Context(), view)
				if err != nil {
					t.Fatal(err)
				}
				if it = row.LiveFilter(it, view.Table, view.Now); it.NextPartition() && it.NextRow() != nil {
					nodes++
				}
				it.Close()
			}
			return nodes
		}
		if write(1, on(0)); crash {
			write(1, on(1))
		}
		on(0).coord.StartRead(t.Context(), r.placement, view, cql.All, func(*answer.Answer, error) {})
		if r.world.Run(time.Second); showing() != 3 {
			t.Fatalf("seed %d: the read repair has brought the row to %d view replicas", seed, showing())
		}
		if crash {
			on(1).crash()
		} else {
			write(2, on(1))
		}
		r.world.Run(3 * time.Second)
		if cutOff > 0 {
			r.world.Faults.Drop = 1
			r.world.Run(cutOff)
			write(2, on(0))
			r.recover()
		}
		if write(2, on(0), on(2)); showing() > 1 {
			t.Errorf("seed %d: a quorum of the view still has the old row", seed)
		}
		r.close()
	}
}

// shown lists the rows of a partition that have a value, as "k c v".
func shown(t *schema.Table, p *answer.Partition, now int64) (out []string) {
	for _, u := range p.Items {
		r := u.Row
		switch {
		case r == nil:
		case t.View != nil && r.Liveness.IsLive(now):
			out = append(out, fmt.Sprint(types.Int32(r.Clustering[0]), types.Int32(r.Clustering[1]), types.Int32(p.Key)))
		case t.View == nil && r.Cell(3) != nil && r.Cell(3).IsLive(now):
			out = append(out, fmt.Sprint(types.Int32(p.Key), types.Int32(r.Clustering[0]), types.Int32(r.Cell(3).Value)))
		}
	}
	return out
}
