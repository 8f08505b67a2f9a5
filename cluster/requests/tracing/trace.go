// Package tracing records requests in system_traces, with the events of the other nodes that take part.
package tracing

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Limits on the resources that tracing may use.
const (
	// maxTraceEvents limits the number of events in one trace, and maxTraceText limits the bytes of each text in it.
	maxTraceEvents = 1000
	maxTraceText   = 16 << 10
	// traceWait is how long a request waits for the events of other nodes. After that wait, events are still accepted for the duration
	// lateTrace.
	traceWait = 100 * time.Millisecond
	lateTrace = 10 * time.Second
)

// Tracer creates the traces of one node. All exported fields except TTL must be set. It is safe for concurrent use.
type Tracer struct {
	Self        netip.AddrPort
	Partitioner token.Partitioner
	TTL         time.Duration // 0 means a day
	NewID       func() schema.UUID
	Micros      func() int64
	Schema      func() *schema.Snapshot
	Write       func([]request.Mutation) error
	Send        func(netip.AddrPort, messaging.Message)
	Log         *slog.Logger

	// traces maps the ID of a trace to its *Trace, for as long as other nodes may still send events for it.
	traces sync.Map
}

// Trace records one request in system_traces, including the events of other nodes. It is safe for concurrent use.
type Trace struct {
	tracer     *Tracer
	id         schema.UUID
	started    time.Time
	client     string
	request    string
	parameters map[string]string

	mu     sync.Mutex // guards the rest
	events []traceEvent
	asked  int           // number of requests to peers whose events have not arrived
	heard  chan struct{} // capacity 1; signals that a peer's events are no longer pending
	ended  bool
}

// traceEvent is one step on one node. Its id contains the time.
type traceEvent struct {
	id      schema.UUID
	source  netip.AddrPort
	elapsed time.Duration // since the node began with the request
	// thread is the name of the thread pool that does this kind of work in Cassandra.
	thread   string
	activity string
}

// These are the thread names that events show for work on a client's request and for network traffic.
const (
	clientThread  = "Native-Transport-Requests"
	networkThread = "Messaging-EventLoop"
)

// Start starts a trace. The parameter "client" is the client's address. The entries of the map "parameters" appear in
// system_traces.sessions.
func (tr *Tracer) Start(client, request string, parameters map[string]string) *Trace {
	t := &Trace{
		tracer: tr, id: tr.secretID(), started: time.Now(), client: client, request: request, parameters: parameters, heard: make(chan struct{}, 1),
	}
	tr.traces.Store(t.id, t)
	return t
}

// secretID returns a time-based UUID whose last 62 bits are random. Any role may read a trace by its ID, so nobody must be able to guess it.
func (tr *Tracer) secretID() schema.UUID {
	id := tr.NewID()
	_, _ = rand.Read(id[8:])  // it never fails
	id[8] = id[8]&0x3f | 0x80 // the variant
	return id
}

// ID returns the trace's ID, which is sent to the client.
func (t *Trace) ID() [16]byte { return t.id }

// Event adds an event to the trace. Events beyond maxTraceEvents are dropped.
func (t *Trace) Event(activity string) { t.note(clientThread, activity) }

func (t *Trace) note(thread, activity string) {
	t.add(traceEvent{t.tracer.NewID(), t.tracer.Self, time.Since(t.started), thread, clip(activity)})
}

func (t *Trace) add(events ...traceEvent) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.events = append(t.events, events[:min(len(events), max(maxTraceEvents-len(t.events), 0))]...)
}

func clip(s string) string {
	if len(s) > maxTraceText {
		return strings.ToValidUTF8(s[:maxTraceText], "")
	}
	return s
}

// End waits up to traceWait for the events of other nodes, and then writes the trace. The row in system_traces.sessions and the events are
// written together, because clients consider a trace complete as soon as its duration is set. Events that arrive later are written
// separately.
func (t *Trace) End() {
	duration := time.Since(t.started)
	t.await()
	snap := t.tracer.Schema()
	sessions, events := snap.Table("system_traces", "sessions"), snap.Table("system_traces", "events")
	if sessions == nil || events == nil {
		return
	}
	t.mu.Lock()
	list := t.events
	t.events, t.ended = nil, true
	late := t.asked > 0
	t.mu.Unlock()
	t.tracer.write(append(t.eventRows(events, list), t.session(sessions, duration)))
	if late {
		time.AfterFunc(lateTrace, func() { t.tracer.traces.Delete(t.id) })
	} else {
		t.tracer.traces.Delete(t.id)
	}
}

// write writes rows of traces.
func (tr *Tracer) write(ms []request.Mutation) {
	if err := tr.Write(ms); err != nil {
		tr.Log.Warn("A trace was lost", slog.String("error", err.Error()))
	}
}

func (t *Trace) session(table *schema.Table, duration time.Duration) request.Mutation {
	w := t.writer(table)
	w.b.Row(nil)
	w.liveness()
	local := t.tracer.Self
	if a, err := netip.ParseAddr(t.client); err == nil {
		w.cell("client", a.AsSlice())
	}
	w.cell("command", []byte("QUERY"))
	w.cell("coordinator", local.Addr().AsSlice())
	w.cell("coordinator_port", int4(int32(local.Port())))
	w.cell("duration", int4(int32(duration.Microseconds())))
	w.cell("request", []byte(t.request))
	w.cell("started_at", binary.BigEndian.AppendUint64(nil, uint64(t.started.UnixMilli())))
	for _, k := range slices.Sorted(maps.Keys(t.parameters)) {
		w.element("parameters", []byte(k), []byte(clip(t.parameters[k])))
	}
	return w.b.Mutation()
}

// eventRows returns one mutation with a row of system_traces.events for each event, or no mutation if there are no events.
func (t *Trace) eventRows(table *schema.Table, events []traceEvent) []request.Mutation {
	if len(events) == 0 {
		return nil
	}
	slices.SortFunc(events, func(a, b traceEvent) int { return types.TTimeuuid.Compare(a.id[:], b.id[:]) })
	w := t.writer(table)
	for _, e := range events {
		w.b.Row([][]byte{e.id[:]})
		w.liveness()
		w.cell("activity", []byte(e.activity))
		w.cell("source", e.source.Addr().AsSlice())
		w.cell("source_elapsed", int4(max(int32(e.elapsed.Microseconds()), 1))) // cqlsh treats 0 as missing
		w.cell("source_port", int4(int32(e.source.Port())))
		w.cell("thread", []byte(e.thread))
	}
	return []request.Mutation{w.b.Mutation()}
}

// traceWriter builds rows that expire.
type traceWriter struct {
	ttl        int32
	b          request.Builder
	table      *schema.Table
	ts, expiry int64
}

func (t *Trace) writer(table *schema.Table) *traceWriter {
	ttl := int32(cmp.Or(t.tracer.TTL, tuning.DefaultTraceTTL).Seconds())
	w := &traceWriter{table: table, ttl: ttl, ts: t.tracer.Micros(), expiry: time.Now().Unix() + int64(ttl)}
	w.b.Reset(table, t.id[:], t.tracer.Partitioner.Token(t.id[:]))
	return w
}

func (w *traceWriter) liveness() {
	w.b.Liveness(row.Liveness{Timestamp: w.ts, TTL: w.ttl, Expiry: w.expiry})
}

func (w *traceWriter) cell(column string, value []byte) { w.element(column, nil, value) }

func (w *traceWriter) element(column string, path, value []byte) {
	w.b.Cell(row.Cell{Column: w.table.ByName[column].ID, Path: path, Value: value, Timestamp: w.ts, TTL: w.ttl, Local: w.expiry})
}

func int4(v int32) []byte { return types.AppendInt32(nil, v) }
