package repair_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestRepairOfBusyPartition checks that a repair brings an old deletion to a replica, although the part that holds it
// changes between all steps of the comparison. After the repair the tombstone may be purged.
func TestRepairOfBusyPartition(t *testing.T) {
	for seed := range uint64(4) {
		synctest.Test(t, func(t *testing.T) {
			r := simring.New(t, seed, 2, 2)
			key, now := simring.IntBytes(0), r.World.Now().Unix()
			write := func(to *simring.Node, key []byte, change func(*request.Builder)) {
				var b request.Builder
				b.Reset(r.Table, key, token.Murmur3{}.Token(key))
				change(&b)
				if _, err := to.Engine.Apply([]request.Mutation{b.Mutation()}); err != nil {
					t.Fatal(err)
				}
			}
			for i := range int(seed/2) * 2000 { // so many are compared by sums first
				write(r.Nodes[i%2], simring.IntBytes(1+i/2), func(b *request.Builder) { b.DeletePartition(row.Deletion{Timestamp: 1, Local: now}) })
			}
			write(r.Nodes[0], key, func(b *request.Builder) { b.DeletePartition(row.Deletion{Timestamp: 5, Local: now}) })
			x := startRepair(r.Nodes[seed%2], 0, 0)
			var hot func()
			at := int64(10)
			hot = func() {
				at++
				for _, n := range r.Nodes {
					write(n, key, func(b *request.Builder) {
						b.DeleteRange(row.Slice{Start: row.Bound{Values: [][]byte{simring.IntBytes(1)}}, End: row.Bound{Values: [][]byte{simring.IntBytes(9)}}},
							row.Deletion{Timestamp: at, Local: now})
					})
				}
				if !x.ended {
					r.World.After(100*time.Microsecond, hot)
				}
			}
			r.World.After(0, hot)
			r.Run(10 * time.Second)
			b, err := r.Nodes[1].Engine.Answer(t.Context(), nil, &request.Read{Table: r.Table, Keys: [][]byte{key}, Now: now})
			if err != nil {
				t.Fatal(err)
			}
			if a, err := answer.Decode(b, r.Table); err != nil || !x.ended || x.err != nil || a.Partitions[0].Deletion.Timestamp != 5 {
				t.Errorf("seed %d: the deletion has not arrived: %v; the repair has ended: %t, %v", seed, err, x.ended, x.err)
			}
			r.Close()
			synctest.Wait()
		})
	}
}
