package repair

import (
	"errors"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// markRepaired marks all data of some replicas as repaired.
func (r *sweptRing) markRepaired(replicas []*sweptReplica) {
	for _, x := range replicas {
		ctx, all := r.t.Context(), token.Union(token.Murmur3{}, token.Range{})
		if err := errors.Join(x.engine.Flush(ctx), x.engine.MarkRepaired(ctx, r.table.ID, all, time.Now())); err != nil {
			r.t.Fatal(err)
		}
	}
}

// TestIncrementInWidePartition lets replicas miss changes of a repaired partition of 1 MB. An incremental repair must bring each kind of
// change, and must not read the whole partition for single rows.
func TestIncrementInWidePartition(t *testing.T) {
	const rows, size = 3500, 300
	now := func() int64 { return time.Now().UnixMicro() }
	gone := func() row.Deletion { return row.Deletion{Timestamp: now(), Local: time.Now().Unix()} }
	scattered := func(r *sweptRing, to func() []*sweptReplica) {
		for c := 5; c < 4000; c += 400 {
			r.put(to(), 0, c, 1, size, now())
		}
	}
	for _, c := range []struct {
		name   string
		cheap  bool
		change func(r *sweptRing, to func() []*sweptReplica)
	}{
		{"scattered rows", true, scattered},
		{"a deleted row", true, func(r *sweptRing, to func() []*sweptReplica) {
			r.change(to(), 0, func(b *request.Builder) { b.Row([][]byte{int4(7)}); b.DeleteRow(gone()) })
		}},
		{"a static row", true, func(r *sweptRing, to func() []*sweptReplica) {
			r.change(to(), 0, func(b *request.Builder) {
				b.Static()
				b.Cell(row.Cell{Column: 4, Value: []byte{1}, Timestamp: now(), Local: row.NoLocal})
			})
		}},
		{"rows that one replica has as repaired", true, func(r *sweptRing, to func() []*sweptReplica) {
			scattered(r, to)
			r.markRepaired(r.replicas[:1])
			r.sweep(Sweep{})
		}},
		{"rows that fill an answer each", false, func(r *sweptRing, to func() []*sweptReplica) {
			for c := range 3 {
				r.put(to(), 0, 600*c, 1, 1<<20, now())
			}
		}},
		{"rows among many new ones", false, func(r *sweptRing, to func() []*sweptReplica) {
			r.put(append(to()[1:], r.replicas...), 0, 0, rows, 2*size, now()-1)
			scattered(r, to)
		}},
		{"a deleted range", false, func(r *sweptRing, to func() []*sweptReplica) {
			r.change(to(), 0, func(b *request.Builder) {
				b.DeleteRange(row.Slice{Start: row.Bound{Values: [][]byte{int4(3)}}, End: row.Bound{Values: [][]byte{int4(900)}}}, gone())
			})
		}},
		{"a deleted partition", false, func(r *sweptRing, to func() []*sweptReplica) {
			r.change(to(), 0, func(b *request.Builder) { b.DeletePartition(gone()) })
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, model, random := newSweptRingIn(t, 3, "/d"), newSweptRing(t, 1).replicas[0], rand.New(rand.NewPCG(1, 2))
			r.put(append(r.replicas[:3:3], model), 0, 0, rows, size, now()-10)
			r.markRepaired(r.replicas)
			c.change(r, func() []*sweptReplica { return []*sweptReplica{r.replicas[random.IntN(3)], model} })
			r.replicas[0].answered = 0
			r.sweep(Sweep{Only: request.Unrepaired})
			if read := r.replicas[0].answered; c.cheap && read > rows*size/10 {
				t.Errorf("%s: a replica has read %d bytes", c.name, read)
			}
			r.expect(r.replicas, model, 1)
		})
	}
}
