package simring

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/linearizable"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// valueOf returns the register's value in a partition, 0 for none.
func valueOf(it row.Iterator) int {
	if it.NextPartition() {
		if r := it.NextRow(); r != nil {
			return int(binary.BigEndian.Uint32(r.Cells[0].Value))
		}
	}
	return 0
}

// Competing is how long Compete runs its clients.
const Competing = 20 * time.Second

// Compete lets clients of all nodes change and read some registers, and returns what they see.
func (r *Ring) Compete(registers [][]byte, got *Tally) *linearizable.History {
	return r.CompeteBy(registers, got, (*Node).Step)
}

// CompeteBy is Compete with another way to run an operation.
func (r *Ring) CompeteBy(registers [][]byte, got *Tally, step func(*Node, linearizable.Step, func(linearizable.Result, error))) *linearizable.History {
	w := r.World
	random := w.Rand()
	history := new(linearizable.History)
	last := map[string]int{} // a value that is likely to be there
	next := 0
	for at := time.Duration(0); at < Competing; at += time.Duration(random.IntN(100)) * time.Millisecond {
		w.After(at, func() {
			n := r.Nodes[random.IntN(len(r.Nodes))]
			if !n.Host.Up() || n.Away {
				return
			}
			next++
			in := linearizable.Step{Key: string(registers[random.IntN(len(registers))]), Read: random.IntN(3) == 0, To: next}
			in.From = last[in.Key]
			end := history.Begin(in, w.Now().UnixNano())
			step(n, in, func(out linearizable.Result, err error) {
				w.Note("%+v: %+v, %v", in, out, err)
				if err != nil {
					got.Failed++
					end(linearizable.Failed, w.Now().UnixNano())
					return
				}
				end(out, w.Now().UnixNano())
				if last[in.Key] = out.Value; out.Applied {
					last[in.Key] = in.To
				}
				if in.Read {
					got.Reads++
				} else if out.Applied {
					got.Writes++
				}
			})
		})
	}
	return history
}

// Step carries out an operation on a register.
func (n *Node) Step(in linearizable.Step, done func(linearizable.Result, error)) {
	n.OrderedStep(in, 0, done)
}

// OrderedStep is step for a client that may send timestamps.
func (n *Node) OrderedStep(in linearizable.Step, sent int64, done func(linearizable.Result, error)) {
	key := []byte(in.Key)
	rd := &request.Read{Table: n.Ring.Table, Keys: [][]byte{key}, Now: n.Host.Now().Unix()}
	if in.Read {
		n.Coord.StartRead(context.Background(), n.KnownPlacement(), rd, cql.Serial, func(a *answer.Answer, err error) {
			out := linearizable.Result{}
			if err == nil && len(a.Partitions) > 0 && len(a.Partitions[0].Items) > 0 {
				out.Value = int(binary.BigEndian.Uint32(a.Partitions[0].Items[0].Row.Cells[0].Value))
			}
			done(out, err)
		})
		return
	}
	found := 0
	w := coordinator.Conditional{Placement: n.KnownPlacement(), Read: rd, Serial: cql.Serial, Commit: cql.Quorum, Sent: sent}
	w.Decide = func(it row.Iterator, ballot int64) ([]request.Mutation, bool, error) {
		if found = valueOf(row.LiveFilter(it, rd.Table, rd.Now)); found != in.From {
			return nil, false, nil
		}
		var b request.Builder
		b.Reset(n.Ring.Table, key, token.Murmur3{}.Token(key))
		b.Row([][]byte{IntBytes(1)})
		b.Cell(row.Cell{Column: 3, Value: IntBytes(in.To), Timestamp: ballot, Local: row.NoLocal})
		return []request.Mutation{b.Mutation()}, true, nil
	}
	n.Coord.StartCAS(context.Background(), w, func(applied bool, err error) { done(linearizable.Result{Applied: applied, Value: found}, err) })
}
