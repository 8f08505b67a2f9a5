package tableio

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	// batchBytes keeps a batch of large rows far below Cassandra's batch_size_fail_threshold.
	batchBytes = 4 << 10
	// maxRequests is the number of stream ids of a connection.
	maxRequests = 1 << 15
	// maxShift limits the rounds with a failure in one call of Send, each of which may take another timestamp.
	maxShift = 1000
)

// Statement is a statement that writes to one row.
type Statement struct {
	Text string
	// Counts says that the statement increments counters.
	Counts bool
	// setsList says that the statement sets a list that is not frozen, and setsStatic that it sets a static column.
	setsList, setsStatic bool
}

// Sets tells the statement of a column that it writes.
func (s *Statement) Sets(c remote.Column) {
	s.Counts = s.Counts || c.Type == "counter"
	s.setsList = s.setsList || strings.HasPrefix(c.Type, "list<")
	s.setsStatic = s.setsStatic || c.Kind == remote.Static
}

// SpareTimestamps returns how many timestamps the retries of the statement may use beyond those of the rows that are sent together.
func (s *Statement) SpareTimestamps() int {
	if s.setsList {
		return maxShift
	}
	return 0
}

// Write is a statement with its values.
type Write struct {
	*Statement
	// Index is the position of the write's row among the rows that are sent together.
	Index  int
	Values []wire.Value
	// Partition is a hash of the row's partition key, and Key is a hash of its whole primary key.
	Partition, Key uint64
}

// Outcome is called with writes that have succeeded, or that were given up after a number of attempts.
type Outcome func(writes []Write, err error, attempts int)

// Writer sends many writes at once.
type Writer struct {
	Link
	// BatchRows limits the writes in a batch.
	BatchRows int
	// Accepted, unless nil, counts the writes that the server has accepted from a group of writers. These then adapt to a server that
	// throttles them: they send fewer requests at once, and count only the attempts during which the server has accepted nothing.
	Accepted *atomic.Int64
	// window limits the requests that are sent at once. It is 0 until a request fails.
	window int

	// These buffers are reused by each call of Send.
	bodies   []byte
	batch    wire.Batch
	batches  [][]Write
	requests []client.Request
}

// DropBuffers frees the buffers, which are as large as the largest row so far.
func (w *Writer) DropBuffers() {
	*w = Writer{Link: w.Link, BatchRows: w.BatchRows, Accepted: w.Accepted, window: w.window}
}

// Send sends writes, and reports the outcome of each unless ctx ends. A write gets the given timestamp plus its Index, so that the later
// of two rows with one key wins.
func (w *Writer) Send(ctx context.Context, writes []Write, timestamp int64, done Outcome) {
	for part := range slices.Chunk(writes, maxRequests) {
		w.sendAll(ctx, w.group(part), timestamp, done)
	}
}

// round is one attempt to write some batches.
type round struct {
	// first is the timestamp of the row with the index 0, and shift is the number of earlier rounds in which a request has failed.
	first, shift int64
	attempt      int
	done         Outcome
}

// sendAll sends batches in rounds, until each is written or given up.
func (w *Writer) sendAll(ctx context.Context, batches [][]Write, timestamp int64, done Outcome) {
	r, accepted := round{first: timestamp, attempt: 1, done: done}, w.accepted()
	for len(batches) > 0 {
		n := min(cmp.Or(w.window, maxRequests), len(batches))
		if r.attempt >= w.Attempts { // no batch gets a series of attempts of its own
			n = len(batches)
		}
		again := batches[:n]
		var err error
		for i := 0; i < n && err == nil; i++ {
			err = w.prepareOnce(ctx, batches[i][0].Text)
		}
		if err == nil {
			again = w.send(again, r)
		} else if w.Close(); r.attempt >= w.Attempts || !client.Transient(err) {
			done(slices.Concat(batches...), err, r.attempt)
			return
		}
		if len(again) == 0 {
			if batches = batches[n:]; n == w.window {
				w.window += n/8 + 1
			}
			continue
		}
		if batches = slices.Concat(again, batches[n:]); w.Accepted != nil {
			w.window = max(n-len(again), n/4, 1)
		}
		if now := w.accepted(); now > accepted && r.shift < maxShift-int64(w.Attempts) {
			r.attempt, accepted = 1, now
		}
		if !backOff(ctx, r.attempt) {
			return
		}
		r.attempt, r.shift = r.attempt+1, r.shift+1
	}
}

func (w *Writer) accepted() int64 {
	if w.Accepted == nil {
		return 0
	}
	return w.Accepted.Load()
}

// send makes one attempt to write the batches, and returns the batches that should be retried.
func (w *Writer) send(batches [][]Write, r round) (again [][]Write) {
	w.bodies, w.requests = w.bodies[:0], w.requests[:0]
	for _, rows := range batches {
		timestamp := r.first + int64(rows[0].Index)
		// If the statement sets a list, each retry gets a later timestamp. Otherwise the elements that an earlier attempt wrote would stay
		// in the list.
		if rows[0].setsList {
			timestamp += r.shift
		}
		w.requests = append(w.requests, w.request(rows, timestamp))
	}
	results, answered := make([]error, len(batches)), make([]bool, len(batches))
	lost := w.conn.SendAll(w.requests, func(i int, refusal error) { results[i], answered[i] = refusal, true })
	var singles [][]Write
	var accepted int64
	for i, rows := range batches {
		err := results[i]
		if !answered[i] {
			err = lost
		}
		switch {
		// The later timestamp of a retry would beat the next rows of its partition, unless those are repeated with it.
		case err == nil && rows[0].setsList && slices.ContainsFunc(again, func(o []Write) bool { return o[0].Partition == rows[0].Partition }):
			again = append(again, rows)
		case err == nil:
			r.done(rows, nil, r.attempt)
			accepted++
		case r.attempt < w.Attempts && (client.NotApplied(err) || client.Transient(err) && !rows[0].Counts):
			again = append(again, rows)
		// A single row may have made the batch invalid, so the rows are sent again one by one.
		case remote.Refused(err, cql.CodeInvalid) && len(rows) > 1 && lost == nil:
			singles = slices.AppendSeq(singles, slices.Chunk(rows, 1))
		default:
			r.done(rows, err, r.attempt)
		}
	}
	if w.Accepted != nil {
		w.Accepted.Add(accepted)
	}
	if len(singles) > 0 {
		again = append(again, w.send(singles, r)...)
	}
	if lost != nil || len(again) > 0 { // a new connection prepares the statements again
		w.Close()
	}
	return again
}

func (w *Writer) request(rows []Write, timestamp int64) client.Request {
	b, from, prepared := &w.batch, len(w.bodies), w.prepared[rows[0].Text]
	if len(rows) == 1 {
		w.bodies = w.appendExecute(w.bodies, prepared, wire.QueryParams{Values: rows[0].Values, Timestamp: timestamp})
		return client.Request{Op: wire.OpExecute, Body: w.bodies[from:]}
	}
	b.Type, b.Items, b.Consistency, b.Timestamp = wire.BatchUnlogged, b.Items[:0], w.Level, timestamp
	if rows[0].Counts {
		b.Type = wire.BatchCounter
	}
	b.Items = sliceutil.Append(b.Items, rows, func(r Write) wire.BatchItem { return wire.BatchItem{Prepared: true, ID: prepared.ID, Values: r.Values} })
	w.bodies = b.Append(w.bodies, w.conn.Version())
	return client.Request{Op: wire.OpBatch, Body: w.bodies[from:]}
}

// group splits rows into batches. Each batch stays within one partition, because a batch across partitions costs the server more than
// single writes do. All rows of a batch share one timestamp, so a batch never writes the same row or a static column twice.
func (w *Writer) group(rows []Write) [][]Write {
	w.batches = w.batches[:0]
	from, size := 0, 0
	for i, r := range rows {
		own := sliceutil.Sum(r.Values, func(v wire.Value) int { return len(v.Bytes) })
		size += own
		apart := i-from == w.BatchRows || size > batchBytes || r.setsStatic || r.Statement != rows[from].Statement || r.Partition != rows[from].Partition
		if i > from && (apart || slices.ContainsFunc(rows[from:i], func(o Write) bool { return o.Key == r.Key })) {
			w.batches, from, size = append(w.batches, rows[from:i]), i, own
		}
	}
	w.batches = append(w.batches, rows[from:])
	return w.batches
}
