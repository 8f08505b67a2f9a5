package replica_test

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
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestViews writes to a table with a materialized view while nodes crash, pause and lose messages. Soon after the last
// fault, when the replicas of the table agree again, the view must match the table.
func TestViews(t *testing.T) {
	simring.Many(t, 15, func(t *testing.T, seed uint64) (got simring.Tally) {
		r := simring.NewSick(t, seed, 3+int(seed%4), 1+int(seed/4%3))
		defer r.Close()
		w := r.World
		random := w.Rand()
		w.Faults.Drop, w.Faults.Duplicate = random.Float64()*0.05, random.Float64()*0.05
		const keys, rows, values, length = 6, 2, 4, 20 * time.Second
		clock := int64(0)
		for at := time.Duration(0); at < length; at += time.Duration(random.IntN(60)) * time.Millisecond {
			w.After(at, func() {
				n := r.Nodes[random.IntN(len(r.Nodes))]
				if !n.Host.Up() {
					return
				}
				clock++
				var b request.Builder
				key := simring.IntBytes(random.IntN(keys))
				b.Reset(r.Viewed, key, token.Murmur3{}.Token(key))
				deleted := row.Deletion{Timestamp: clock, Local: w.Now().Unix()}
				switch kind := random.IntN(12); kind {
				case 0:
					b.DeletePartition(deleted)
				case 1, 2:
					b.Row([][]byte{simring.IntBytes(random.IntN(rows))})
					b.DeleteRow(deleted)
				case 3:
					b.Row([][]byte{simring.IntBytes(random.IntN(rows))})
					b.Cell(row.Cell{Column: 3, Timestamp: clock, Local: deleted.Local})
				default:
					b.Row([][]byte{simring.IntBytes(random.IntN(rows))})
					b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(random.IntN(values)), Timestamp: clock, Local: row.NoLocal})
				}
				n.Coord.StartWrite(r.Placement, []request.Mutation{b.Mutation()}, cql.One, cql.WriteSimple, func(err error) {
					if err != nil {
						got.Failed++
						return
					}
					got.Writes++
				})
			})
		}
		r.Trouble(length)
		w.Run(length)
		r.Recover()
		read := func(t *schema.Table, keys int) (out []string) {
			for key := range keys {
				rd := &request.Read{Table: t, Keys: [][]byte{simring.IntBytes(key)}, Now: w.Now().Unix()}
				r.Nodes[0].Coord.StartRead(context.Background(), r.Placement, rd, cql.All, func(a *answer.Answer, err error) {
					if err != nil {
						r.T.Error(err)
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
		read(r.Viewed, keys) // read repair fixes the base replicas, and so the view
		w.Run(time.Minute)
		want, is := read(r.Viewed, keys), read(r.Viewed.Views[0], values)
		if !slices.Equal(is, want) {
			t.Errorf("the view has\n%s\nand the table\n%s", is, want)
		}
		got.Reads = len(want)
		got.Trace = w.Trace()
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
		r := simring.New(t, seed, 6, 3)
		key := simring.IntBytes(int(seed))
		replicas := r.Placement.Replicas(token.Murmur3{}.Token(key))
		on := func(i int) *simring.Node { return r.Nodes[replicas[i].ID[0]-1] }
		write := func(v int, nodes ...*simring.Node) {
			var b request.Builder
			b.Reset(r.Viewed, key, token.Murmur3{}.Token(key))
			b.Row([][]byte{simring.IntBytes(0)})
			b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(v), Timestamp: int64(v), Local: row.NoLocal})
			for _, n := range nodes {
				if err := unsynced.Wait(n.Replica.Apply([]request.Mutation{b.Mutation()})); err != nil {
					t.Fatal(err)
				}
			}
			r.World.Run(time.Second)
		}
		view := &request.Read{Table: r.Viewed.Views[0], Keys: [][]byte{simring.IntBytes(1)}, Now: r.World.Now().Unix()}
		showing := func() (nodes int) {
			for _, n := range r.Nodes {
				if !n.Host.Up() {
					continue
				}
				it, err := n.Engine.Read(t.Context(), view)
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
		on(0).Coord.StartRead(t.Context(), r.Placement, view, cql.All, func(*answer.Answer, error) {})
		if r.World.Run(time.Second); showing() != 3 {
			t.Fatalf("seed %d: the read repair has brought the row to %d view replicas", seed, showing())
		}
		if crash {
			on(1).Crash()
		} else {
			write(2, on(1))
		}
		r.World.Run(3 * time.Second)
		if cutOff > 0 {
			r.World.Faults.Drop = 1
			r.World.Run(cutOff)
			write(2, on(0))
			r.Recover()
		}
		if write(2, on(0), on(2)); showing() > 1 {
			t.Errorf("seed %d: a quorum of the view still has the old row", seed)
		}
		r.Close()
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
