// Package stream copies SSTables from one node to another. The receiver leads a session through four phases:
//
//  1. Connect: the receiver opens a control connection and some data connections, and sends INIT on each.
//  2. Prepare: the receiver names the tables and ranges that it wants. The sender flushes, holds its SSTables and lists them. The
//     receiver checks that they fit on its disk.
//  3. Files: the receiver asks for many files ahead, writes each one and sends RECEIVED. After a wrong checksum it asks again. The
//     files of a table are synced, and become live together.
//  4. The session completes, or ends with FAILED and a reason that says whether another try makes sense.
//
// Each node limits how many sessions it receives at once, and how many it sends at once. In the phase Prepare, a session first waits
// for its turn on the receiver, and only then for a slot on the sender. So nodes cannot wait for each other in a circle.
//
// The sender only answers, and the caller supplies the connections, so the simulator can run a session. Source:
// org.apache.cassandra.streaming.
package stream

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/throttle"
	"github.com/helenusdb/helenus/storage"
)

// Throttle names one of the limits on sent bytes.
type Throttle int

// These are the throttles. Bytes for another data center must pass both the general throttle and the inter-DC throttle.
const (
	Outbound       Throttle = iota // stream_throughput_outbound
	InterDC                        // inter_dc_stream_throughput_outbound
	EntireOutbound                 // entire_sstable_stream_throughput_outbound
	EntireInterDC                  // entire_sstable_inter_dc_stream_throughput_outbound
	throttles
)

// Settings are what an operator can set. The zero value has no throttles.
type Settings struct {
	// Throughput holds the limit of each Throttle, in bytes per second. 0 means no limit.
	Throughput [throttles]int64
	// Connections is the number of data connections of a session; 0 means 1.
	Connections int
	// KeepAlive is the keep-alive period. A connection counts as dead after four periods of silence. 0 means 15 s.
	KeepAlive time.Duration
	// NoEntire makes the sender rewrite every SSTable, even one that could be sent unchanged as a whole.
	NoEntire bool
}

// Options configure a Service. Every field must be set, except Settings and the callback Whole.
type Options struct {
	Settings
	Engine *storage.Engine
	// Dial connects to the Service of another node. If the returned connection is a net.Conn, keep-alives and deadlines are used on it.
	Dial func(ctx context.Context, to netip.AddrPort, host schema.UUID) (io.ReadWriteCloser, error)
	// Admit returns an error unless the plan's move is still under way in the metadata log.
	Admit func(ctx context.Context, p Plan) error
	// Whole returns an error if this node has lost rows that a receiver wants.
	Whole func(Want) error
	// Remote reports whether a node is in another data center.
	Remote func(netip.AddrPort) bool
	Now    func() time.Time
	NewID  func() schema.UUID
	Log    *slog.Logger
}

// Plan identifies the data move that a session serves. That move is recorded in the metadata log.
type Plan struct {
	ID        uint64 `json:"id"`
	Operation string `json:"operation"`
	// Epoch is the lowest metadata epoch that the sender must have reached.
	Epoch uint64 `json:"epoch"`
}

// Want is the data of one table that a receiver asks for.
type Want struct {
	Table  schema.UUID  `json:"table"`
	Ranges token.Ranges `json:"ranges"`
	// Largest is transfer.Incoming.Largest. The session fills it in.
	Largest int64 `json:"largest,omitempty"`
}

// Failure is the reason why the other node ended a session.
type Failure struct {
	Reason string `json:"reason"`
	// Retry says that another try may succeed without an operator.
	Retry bool `json:"retry"`
}

func (f *Failure) Error() string { return f.Reason }

// Retryable reports whether another try after err may succeed without an operator.
func Retryable(err error) bool {
	f, ok := errors.AsType[*Failure](err)
	return !ok || f.Retry
}

// ErrNoFiles says that the sender or the receiver keeps its data only in memory and has no SSTables. Rows must then be copied instead of
// files.
var ErrNoFiles = errors.New("the node has no SSTables")

// Service sends and receives the streams of one node. It is safe for concurrent use.
type Service struct {
	opts   Options
	limits [throttles]*throttle.Limiter
	// These two channels are semaphores. The channel "turns" holds an element for each session that is receiving files. The channel
	// "slots" holds an element for each session that has reserved files to send.
	turns, slots chan struct{}

	mu      sync.Mutex // guards the rest
	sending map[schema.UUID]*sending
	history []*tracker
}

// New returns a Service without sessions.
func New(o Options) *Service {
	o.Connections, o.KeepAlive = max(o.Connections, 1), cmp.Or(o.KeepAlive, tuning.DefaultStreamKeepAlive)
	s := &Service{opts: o, turns: make(chan struct{}, maxReceiving), slots: make(chan struct{}, maxSending), sending: map[schema.UUID]*sending{}}
	for i, rate := range o.Throughput {
		s.limits[i] = throttle.New(rate)
	}
	return s
}

// Throughput returns a throttle's limit in bytes per second, or 0 if it has no limit.
func (s *Service) Throughput(t Throttle) int64 { return s.limits[t].Rate() }

// SetThroughput changes a limit, also for running sessions.
func (s *Service) SetThroughput(t Throttle, rate int64) { s.limits[t].SetRate(rate) }
