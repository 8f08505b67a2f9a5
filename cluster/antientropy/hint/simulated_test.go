package hint_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/simring"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TestHints writes through one node while the others crash and restart. Hints alone, without reads, must make all
// replicas equal.
func TestHints(t *testing.T) {
	for seed := range simulator.Seeds(t, 10) {
		r := simring.NewSick(t, seed, 3, 3)
		w := r.World
		random := w.Rand()
		const length = time.Minute
		written := 0
		for at := time.Duration(0); at < length; at += time.Duration(random.IntN(60)) * time.Millisecond {
			w.After(at, func() {
				key := simring.IntBytes(random.IntN(50))
				var b request.Builder
				b.Reset(r.Table, key, token.Murmur3{}.Token(key))
				if ts := w.Now().UnixMicro(); random.IntN(10) == 0 {
					b.DeletePartition(row.Deletion{Timestamp: ts, Local: w.Now().Unix()})
				} else {
					b.Row([][]byte{simring.IntBytes(random.IntN(5))})
					b.Cell(row.Cell{Column: 3, Value: simring.IntBytes(random.IntN(1000)), Timestamp: ts, Local: row.NoLocal})
				}
				r.Nodes[0].Coord.StartWrite(r.Placement, []request.Mutation{b.Mutation()}, cql.Any, cql.WriteSimple, func(err error) {
					if err != nil {
						t.Errorf("a write at ANY: %v", err)
					}
					written++
				})
			})
		}
		for at := time.Duration(0); at < length; at += time.Duration(random.IntN(8000)) * time.Millisecond {
			w.After(at, func() { r.Fault(random.IntN(6), r.Nodes[1+random.IntN(2)]) })
		}
		r.Sicken(length)
		w.Run(length)
		w.Heal()
		r.Fault(2, nil) // restart the nodes that are down
		w.Run(time.Minute)
		open := request.KeyBound{Open: true}
		rd := &request.Read{Table: r.Table, Range: request.KeyRange{Start: open, End: open}, Now: w.Now().Unix()}
		var whole []byte
		for i, n := range r.Nodes {
			got, err := n.Engine.Answer(context.Background(), nil, rd)
			if err != nil {
				t.Fatal(err)
			}
			if i > 0 && !bytes.Equal(got, whole) {
				t.Errorf("seed %d: node %d has not what node 1 has, %d writes", seed, i+1, written)
			}
			whole = got
		}
		r.Close()
	}
}
