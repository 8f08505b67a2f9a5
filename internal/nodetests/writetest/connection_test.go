package writetest

import (
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// steps is the number of writes to each row. Each sets a value and appends to a list.
const steps = 5

// pipeline returns the writes to some rows of a partition, as the given kinds of message in turn.
func (r *rig) pipeline(k, rows int, by *clock, kinds ...wire.Opcode) (all []client.Request) {
	const update = "UPDATE ks.t SET v = %v, l = l + %v WHERE k = %v AND c = %v"
	prepare := wire.Prepare{Text: fmt.Appendf(nil, update, "?", "?", k, "?")}
	prepared, err := r.conns[0].Do(wire.OpPrepare, prepare.Append(nil, cql.V4))
	r.must(err)
	number := func(n int) wire.Value { return wire.Value{Bytes: types.AppendInt32(nil, int32(n))} }
	for i := range rows * steps {
		c, step := i/steps, i%steps
		list := wire.Value{Bytes: wire.AppendBytes(wire.AppendInt(nil, 1), number(step).Bytes)}
		values := []wire.Value{number(step), list, number(c)}
		switch kind := kinds[i%len(kinds)]; kind {
		case wire.OpExecute:
			e := wire.Execute{ID: prepared.Prepared, QueryParams: by.params()}
			e.Values = values
			all = append(all, client.Request{Op: kind, Body: e.Append(nil, cql.V4)})
		case wire.OpBatch:
			b := wire.Batch{Items: []wire.BatchItem{{Prepared: true, ID: prepared.Prepared, Values: values}}, QueryParams: by.params()}
			all = append(all, client.Request{Op: kind, Body: b.Append(nil, cql.V4)})
		default:
			all = append(all, query(by, fmt.Sprintf(update, step, []int{step}, k, c)))
		}
	}
	return all
}

// inOrder returns the number of rows in a partition that have got all their writes in order.
func (r *rig) inOrder(k int) (rows int) {
	for _, cells := range r.do(0, nil, "SELECT JSON v, l FROM ks.t WHERE k = %d", k).Rows {
		if string(cells[0]) == `{"v": 4, "l": [0, 1, 2, 3, 4]}` {
			rows++
		}
	}
	return rows
}

// TestPipelinedWritesKeepTheirOrder sends writes without waiting. A long run of EXECUTE messages is shared between cores.
func TestPipelinedWritesKeepTheirOrder(t *testing.T) {
	onOneAndThree(t, func(r *rig) {
		const rows = 400
		k := 0
		for _, by := range []*clock{nil, {unit: time.Millisecond}} {
			for _, kinds := range [][]wire.Opcode{{wire.OpExecute}, {wire.OpQuery, wire.OpExecute, wire.OpBatch}} {
				k++
				r.must(r.conns[0].SendAll(r.pipeline(k, rows, by, kinds...), func(_ int, err error) { r.must(err) }))
				if got := r.inOrder(k); got != rows {
					r.T.Errorf("with %v and the clock %v, %d of %d rows are in order", kinds, by, got, rows)
				}
			}
		}
	})
}

// TestTwoNodesAppendAtOnce appends through all nodes in the same microsecond. No element may overwrite another.
func TestTwoNodesAppendAtOnce(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r, ended := start(t, 3, ""), make(chan error)
		time.Sleep(time.Second)
		for node := range r.conns {
			go func() {
				_, err := r.try(node, nil, "UPDATE ks.t SET l = l + [1, 2] WHERE k = 0 AND c = 0")
				ended <- err
			}()
		}
		for range r.conns {
			r.must(<-ended)
		}
		if got := r.rows("l", "k = 0"); got != `{"l": [1, 2, 1, 2, 1, 2]}` {
			t.Error(got)
		}
	})
}

// leaving is the socket of a client that exits after its next write, once "last" is set.
type leaving struct {
	net.Conn
	last bool
}

func (c *leaving) Write(b []byte) (int, error) {
	if c.last {
		defer c.Close()
	}
	return c.Conn.Write(b)
}

// TestWritesOutliveTheirClient closes a connection as soon as its requests are sent. Reads lie between the writes.
func TestWritesOutliveTheirClient(t *testing.T) {
	onOneAndThree(t, func(r *rig) {
		const rows = 100
		nc, err := harness.Dial(r.T, r.Nodes[0].Address().String())
		r.must(err)
		socket := &leaving{Conn: nc}
		c, err := client.Start(r.T.Context(), socket, client.Options{})
		r.must(err)
		var requests []client.Request
		for writes := range slices.Chunk(r.pipeline(0, rows, nil, wire.OpQuery, wire.OpExecute, wire.OpBatch), steps) {
			requests = append(append(requests, writes...), query(nil, "SELECT count(*) FROM ks.t"))
		}
		requests = append(requests, query(nil, "INSERT INTO ks.t (k, c) VALUES (1, 0) IF NOT EXISTS"))
		socket.last = true
		if err := c.SendAll(requests, func(int, error) {}); err == nil {
			r.T.Fatal("the client has got its answers")
		}
		time.Sleep(time.Second)
		if got, last := r.inOrder(0), r.rows("c", "k = 1"); got != rows || last == "" {
			r.T.Errorf("%d of %d rows have all their writes, and the conditional write has left %q", got, rows, last)
		}
	})
}
