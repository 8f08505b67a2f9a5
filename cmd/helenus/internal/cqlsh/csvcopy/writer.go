package csvcopy

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// batchBytes keeps a batch of large rows far below Cassandra's batch_size_fail_threshold.
const batchBytes = 4 << 10

// writer converts chunks and sends them over its own connection.
type writer struct {
	*plan
	*statement
	conn     *client.Conn // nil if there is none
	unwatch  func() bool
	prepared wire.Prepared
	hash     maphash.Hash

	// These buffers belong to the chunk that is being written, and are reused for the next chunk.
	rows          []row
	values        []wire.Value
	bytes, bodies []byte
	batch         wire.Batch
}

// row is a CSV record that has been converted to the bound values of the statement.
type row struct {
	// index is the row's position in its chunk.
	index  int
	values []wire.Value
	size   int
	// The field "partition" is a hash of the row's partition key. The field "key" is a hash of the row's whole primary key.
	partition, key uint64
}

func (w *writer) connect(ctx context.Context) error {
	if w.conn != nil {
		return nil
	}
	conn, err := w.Session.Target.Dial(ctx)
	if err != nil {
		return err
	}
	w.conn, w.unwatch, conn.Timeout = conn, context.AfterFunc(ctx, conn.Close), w.writeWait
	prepare := wire.Prepare{Text: []byte(w.text)}
	res, err := conn.Do(wire.OpPrepare, prepare.Append(nil, conn.Version()))
	if v := res.Statement.Variables; err == nil && (v == nil || len(v.Columns) != len(w.markers)) {
		err = errors.New("the prepared statement has other markers than columns")
	}
	if err != nil {
		w.close()
		return err
	}
	w.prepared = res.Statement
	return nil
}

func (w *writer) close() {
	if w.conn != nil {
		w.unwatch()
		w.conn.Close()
		w.conn = nil
	}
}

// dropBuffers frees the buffers after a large row. Otherwise each writer would come to hold such a row.
func (w *writer) dropBuffers() {
	w.rows, w.values, w.bytes, w.bodies, w.batch = nil, nil, nil, nil, wire.Batch{}
}

// write sends the rows of the chunk c, and records in c which rows were written and which were rejected.
func (w *writer) write(ctx context.Context, c *chunk) {
	var batches [][]row
	converted := false
	for attempt := 1; ; attempt++ {
		err := w.connect(ctx)
		if err == nil && !converted {
			batches, converted = w.group(w.convert(c)), true
		}
		last := attempt >= w.attempts
		if err == nil {
			batches = w.send(c, batches, attempt, last)
		} else if last || !client.Transient(err) {
			if !converted {
				for i := range c.records {
					batches = append(batches, []row{{index: i}})
				}
			}
			c.reject(slices.Concat(batches...), err, attempt)
			return
		}
		if converted && len(batches) == 0 || !backOff(ctx, attempt) {
			return
		}
	}
}

func (c *chunk) reject(rows []row, err error, attempts int) {
	c.bad = sliceutil.Append(c.bad, rows, func(r row) badRow { return badRow{&c.records[r.index], err, attempts} })
}

// send makes one attempt to write the batches, and returns the batches that should be retried.
func (w *writer) send(c *chunk, batches [][]row, attempt int, last bool) (again [][]row) {
	requests := make([]client.Request, len(batches))
	w.bodies = w.bodies[:0]
	for i, rows := range batches {
		timestamp := c.timestamp + int64(rows[0].index)
		// If the statement sets a list, each retry gets a later timestamp. Otherwise the elements that an earlier attempt wrote would stay
		// in the list.
		if w.appends {
			timestamp += int64(attempt - 1)
		}
		requests[i] = w.request(rows, timestamp)
	}
	results, answered := make([]error, len(batches)), make([]bool, len(batches))
	lost := w.conn.SendAll(requests, func(i int, refusal error) { results[i], answered[i] = refusal, true })
	var singles [][]row
	for i, rows := range batches {
		err := results[i]
		if !answered[i] {
			err = lost
		}
		switch e, _ := errors.AsType[*cql.Error](err); {
		case err == nil:
			c.written += len(rows)
		case !last && (client.NotApplied(err) || client.Transient(err) && !w.counts):
			again = append(again, rows)
		// A single row may have made the batch invalid, so the rows are sent again one by one.
		case e != nil && e.Code == cql.CodeInvalid && len(rows) > 1 && lost == nil:
			singles = slices.AppendSeq(singles, slices.Chunk(rows, 1))
		default:
			c.reject(rows, err, attempt)
		}
	}
	if len(singles) > 0 {
		again = append(again, w.send(c, singles, attempt, last)...)
	}
	if lost != nil || len(again) > 0 { // a new connection prepares the statement again
		w.close()
	}
	return again
}

func (w *writer) request(rows []row, timestamp int64) client.Request {
	b, from := &w.batch, len(w.bodies)
	if len(rows) == 1 {
		e := wire.Execute{ID: w.prepared.ID, ResultMetadataID: w.prepared.ResultMetadataID[:]}
		e.Consistency, e.Timestamp, e.Values = w.Level, timestamp, rows[0].values
		w.bodies = e.Append(w.bodies, w.conn.Version())
		return client.Request{Op: wire.OpExecute, Body: w.bodies[from:]}
	}
	b.Type, b.Items, b.Consistency, b.Timestamp = wire.BatchUnlogged, b.Items[:0], w.Level, timestamp
	if w.counts {
		b.Type = wire.BatchCounter
	}
	b.Items = sliceutil.Append(b.Items, rows, func(r row) wire.BatchItem { return wire.BatchItem{Prepared: true, ID: w.prepared.ID, Values: r.values} })
	w.bodies = b.Append(w.bodies, w.conn.Version())
	return client.Request{Op: wire.OpBatch, Body: w.bodies[from:]}
}

// group splits rows into batches. Each batch stays within one partition, because a batch across partitions costs the server more than
// single writes do. All rows of a batch share one timestamp, so a batch never contains the same primary key twice.
func (w *writer) group(rows []row) (batches [][]row) {
	from, size := 0, 0
	for i, r := range rows {
		size += r.size
		full := i-from == w.batchSize || size > batchBytes
		if i > from && (full || r.partition != rows[from].partition || slices.ContainsFunc(rows[from:i], func(o row) bool { return o.key == r.key })) {
			batches, from, size = append(batches, rows[from:i]), i, r.size
		}
	}
	if from < len(rows) {
		batches = append(batches, rows[from:])
	}
	return batches
}

// convert returns the rows of a chunk that can be read, and rejects the others.
func (w *writer) convert(c *chunk) []row {
	fieldOf := sliceutil.Map(w.markers, func(m remote.Column) int { return slices.Index(c.source.order, m.Name) })
	w.rows, w.values, w.bytes = w.rows[:0], w.values[:0], slices.Grow(w.bytes[:0], 1)
	for i := range c.records {
		rec, values, bytes := &c.records[i], len(w.values), len(w.bytes)
		err := rec.problem
		w.hash.Reset()
		var partition uint64
		for m := 0; m < len(fieldOf) && err == nil; m++ {
			if err = w.addValue(m, rec.fields[fieldOf[m]]); w.markers[m].Kind == remote.PartitionKey {
				partition = w.hash.Sum64()
			}
		}
		if err != nil {
			c.bad = append(c.bad, badRow{record: rec, err: err})
			continue
		}
		w.rows = append(w.rows, row{i, w.values[values:], len(w.bytes) - bytes, partition, w.hash.Sum64()})
	}
	return w.rows
}

// addValue converts a CSV field to the value for the bind marker with the given index, and appends the value to w.values.
func (w *writer) addValue(marker int, field string) error {
	column, t, from := &w.markers[marker], w.prepared.Variables.Columns[marker].Type, len(w.bytes)
	if field == w.format.Null || !t.IsString() && strings.TrimSpace(field) == "" {
		switch {
		case column.IsKey() && w.format.Null == "":
			return fmt.Errorf("Cannot insert null value for primary key column '%s'. If you want to insert empty strings, "+
				"consider using the WITH NULL=<marker> option for COPY.", column.Name)
		case column.IsKey():
			return fmt.Errorf("Cannot insert null value for primary key column '%s'.", column.Name)
		case t.Kind != types.Counter:
			w.values = append(w.values, wire.Value{})
			return nil
		}
		field = "0"
	}
	bytes, err := converter{Format: &w.format}.append(w.bytes, t, field)
	if err != nil {
		shown := display.Default()
		return errors.New(shown.Text("", fmt.Sprintf("Failed to parse %.100s : %.300v, in column %s", field, err, column.Name)))
	}
	w.bytes, w.values = bytes, append(w.values, wire.Value{Bytes: bytes[from:]})
	if column.IsKey() {
		w.hash.Write(bytes[from:])
	}
	return nil
}
