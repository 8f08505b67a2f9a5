package simring

import (
	"context"
	"encoding/binary"
	"errors"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Register is a cell that one client writes with ever greater values, and others read.
type Register struct {
	Key     []byte
	Next    int // the value of the next write
	Acked   int // the greatest value that was acknowledged
	seen    int // the greatest value that a finished read returned
	Writing bool
}

// WriteRegister writes the next value of a register. Its timestamp is the value, so that a later write wins.
func (n *Node) WriteRegister(x *Register, got *Tally) {
	v := x.Next
	x.Next++
	x.Writing = true
	var b request.Builder
	b.Reset(n.Ring.Table, x.Key, token.Murmur3{}.Token(x.Key))
	b.Row([][]byte{IntBytes(1)})
	b.Cell(row.Cell{Column: 3, Value: IntBytes(v), Timestamp: int64(v), Local: row.NoLocal})
	n.Coord.StartWrite(n.KnownPlacement(), []request.Mutation{b.Mutation()}, cql.Quorum, cql.WriteSimple, func(err error) {
		x.Writing = false
		n.Ring.World.Note("write %x=%d: %v", x.Key, v, err)
		if err != nil {
			got.Failed++
			return
		}
		got.Writes++
		x.Acked = max(x.Acked, v)
	})
}

// ReadRegister reads a register at QUORUM, checks the value against its writes, and counts the result.
func (n *Node) ReadRegister(x *Register, got *Tally) {
	least, written := max(x.Acked, x.seen), x.Next
	rd := &request.Read{Table: n.Ring.Table, Keys: [][]byte{x.Key}, Now: n.Host.Now().Unix()}
	n.Coord.StartRead(context.Background(), n.KnownPlacement(), rd, cql.Quorum, func(a *answer.Answer, err error) {
		n.Ring.World.Note("read %x: %v", x.Key, err)
		if err != nil {
			if _, ok := errors.AsType[*cql.Error](err); !ok {
				n.Ring.T.Errorf("read: %v", err)
			}
			got.Failed++
			return
		}
		got.Reads++
		v := 0
		if len(a.Partitions) > 0 && len(a.Partitions[0].Items) > 0 {
			c := a.Partitions[0].Items[0].Row.Cells[0]
			v = int(binary.BigEndian.Uint32(c.Value))
		}
		if v < least || v >= x.Next {
			n.Ring.T.Errorf("%v read %d of register %x, which had %d when the read began and was written up to %d", n.Host.Addr(), v, x.Key, least, written)
		}
		x.seen = max(x.seen, v)
	})
}

// Total reads a counter.
func (n *Node) Total(key []byte, cl cql.Consistency, done func(int64, error)) {
	rd := &request.Read{Table: n.Ring.Counters, Keys: [][]byte{key}, Now: n.Host.Now().Unix()}
	n.Coord.StartRead(n.Life, n.KnownPlacement(), rd, cl, func(a *answer.Answer, err error) {
		v := int64(0)
		if err == nil && len(a.Partitions) > 0 && len(a.Partitions[0].Items) > 0 {
			v = row.CounterTotal(a.Partitions[0].Items[0].Row.Cells[0].Value)
		}
		done(v, err)
	})
}

// Put returns a mutation that sets a register to v, with v as its timestamp.
func (r *Ring) Put(key, v int) request.Mutation {
	var b request.Builder
	b.Reset(r.Table, IntBytes(key), token.Murmur3{}.Token(IntBytes(key)))
	b.Row([][]byte{IntBytes(1)})
	b.Cell(row.Cell{Column: 3, Value: IntBytes(v), Timestamp: int64(v), Local: row.NoLocal})
	return b.Mutation()
}
