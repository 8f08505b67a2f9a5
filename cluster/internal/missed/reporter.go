package missed

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/request"
)

// reportEvery is the pause between two reports about one table to one replica. The first report goes out at once.
const reportEvery = time.Second

// Report is the body of messaging.Missed, as JSON.
type Report struct {
	Table schema.UUID `json:"table"`
	Spans Spans       `json:"spans"`
}

// Options connect a Reporter to its node. All must be set.
type Options struct {
	// Table and Placement return nil for a dropped table.
	Table     func(schema.UUID) *schema.Table
	Placement func(*schema.Table) *ring.Placement

	// Send delivers a report to a node, which may be this one. After an error, the report is sent again.
	Send func(to schema.UUID, r Report) error
}

// Reporter is the coordinator's side. It implements coordinator.Misses, and is safe for concurrent use.
type Reporter struct {
	opts    Options
	life    context.Context
	end     context.CancelFunc
	senders sync.WaitGroup
	started time.Time

	mu sync.Mutex // guards the rest, and the end of life
	// due holds the spans that have yet to be sent. Each entry has a goroutine, so that a sick replica delays no other one.
	due map[topic]Spans
	// sending holds the spans that were sent last.
	sending map[topic]Spans
	// running counts the lone writes that have not ended, by the round in which they began.
	running map[uint64]int
	round   uint64
}

type topic struct{ node, table schema.UUID }

// NewReporter returns a Reporter, which must be closed.
func NewReporter(o Options) *Reporter {
	r := &Reporter{opts: o, started: time.Now(), due: map[topic]Spans{}, sending: map[topic]Spans{}, running: map[uint64]int{}, round: 1}
	r.life, r.end = context.WithCancel(context.Background())
	return r
}

// Write implements coordinator.Misses.
func (r *Reporter) Write(mutations []byte, absent []*ring.Node) {
	r.add(mutations, absent, func(replicas int) int { return max(replicas-len(absent), 1) })
}

// Commit implements coordinator.Misses.
func (r *Reporter) Commit(mutations []byte, absent *ring.Node) {
	r.add(mutations, []*ring.Node{absent}, func(replicas int) int { return replicas/2 + 1 })
}

// bringsRows is false for a mutation that has only deletions, or whose table was dropped.
func bringsRows(m *request.Mutation) bool { return m.Table != nil && m.Stats.MaxTTL != 0 }

func (r *Reporter) add(mutations []byte, absent []*ring.Node, copies func(replicas int) int) {
	ms, _ := request.DecodeMutations(mutations, r.opts.Table) // this node has just encoded them
	for i := range ms {
		m := &ms[i]
		if !bringsRows(m) {
			continue
		}
		p := r.opts.Placement(m.Table)
		if p == nil {
			continue
		}
		span := Span{From: m.Stats.MinTimestamp, To: m.Stats.MaxTimestamp, Copies: copies(len(p.Replicas(m.Token)))}

		writers := p.Writers(m.Token)
		for _, n := range writers {
			// If no replica has the write, a hint may still bring it to any one of them.
			if len(writers) > 1 && (len(absent) >= len(writers) || !ring.Has(absent, n.ID)) {
				r.queue(topic{n.ID, m.Table.ID}, span)
			}
		}
	}
}

func (r *Reporter) queue(to topic, spans ...Span) {
	r.mu.Lock()
	defer r.mu.Unlock()
	due, sending := r.due[to]
	if r.due[to] = due.With(spans...); !sending && r.life.Err() == nil {
		r.senders.Go(func() { r.send(to) })
	}
}

// send reports the spans of a topic until none are due.
func (r *Reporter) send(to topic) {
	for last := false; !last; _ = backoff.Sleep(r.life, reportEvery) {
		last = r.life.Err() != nil
		spans := r.take(to)
		if len(spans) == 0 {
			return
		}
		if r.opts.Table(to.table) != nil && r.opts.Send(to.node, Report{to.table, spans}) != nil {
			r.queue(to, spans...)
		}
	}
}

// take returns the spans that are due. If there are none, the topic's goroutine must end.
func (r *Reporter) take(to topic) Spans {
	r.mu.Lock()
	defer r.mu.Unlock()
	spans := r.due[to]
	if r.due[to], r.sending[to] = nil, slices.Clone(spans); len(spans) == 0 {
		delete(r.sending, to)
		delete(r.due, to)
	}
	return spans
}

// Close tries once more to send what is due. It may be called several times.
func (r *Reporter) Close() {
	r.mu.Lock()
	r.end()
	r.mu.Unlock()
	r.senders.Wait()
}
