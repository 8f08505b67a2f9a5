// Package feed keeps a sink, such as a Kafka topic, in step with tables. Replicas note which keys have changed (storage/notice). One node,
// the feed's runner, reads those rows from a majority and sends their present state. DESIGN.md has the promises, and why they hold.
//
// A Service is a state machine that the simulator can drive. Unless a method says otherwise, it must be called on the machine's goroutine.
package feed

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
)

// Env is the clock and the network of a Service. It runs all callbacks on the machine's goroutine.
type Env interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func()) (stop func())
	Rand() *rand.Rand
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
}

// Options connect a Service to its node.
type Options struct {
	Self schema.UUID
	// State returns the metadata, and Placement the replicas of a table at an epoch that is at least as new, or nil for a table
	// that has been dropped. Any goroutine may call State.
	State     func() *metadata.State
	Placement func(*schema.Table) *ring.Placement
	// Table returns the definition of a table, or nil.
	Table func(schema.UUID) *schema.Table
	Token func(key []byte) ring.Token
	Alive func(*ring.Node) bool
	// Serving reports whether this node may run feeds.
	Serving func() bool
	// Trusted returns the wall time that the node trusts.
	Trusted func() time.Time
	// Propose offers a change to the metadata log, and calls "done" on the machine's goroutine.
	Propose func(c *metadata.FeedChange, done func(metadata.Outcome, error))
	// Level is coordinator.Coordinator.StartLevelling. It may call "done" on any goroutine.
	Level func(ctx context.Context, epoch uint64, rd *request.Read, nodes []*ring.Node, done func(*answer.Answer, error))
	// Sink returns the sink of a feed that has one, or nil if this node's settings lack it.
	Sink func(*metadata.Feed) Sink
	// Batch is the size in bytes of the batches of all runners on this node together. 0 means 1 MiB.
	Batch int
	// Memory is the memory that the node has for requests, in bytes. It decides the size of the largest row, and the number of timers for TTLs.
	Memory int
	// Post runs a function on the machine's goroutine, and Spawn runs one that may block. Any goroutine may call them.
	Post, Spawn func(func())

	// These fields serve the requests of runners. Await and Fence are those of replica.Peers.
	Notices *notice.Log
	SyncLog func() error
	Await   func(epoch uint64, deadline time.Time, then func())
	Fence   func() uint64
	Log     *slog.Logger
}

// Service is one node's part in all change feeds. It answers the runners, watches them, and runs some feeds itself.
type Service struct {
	env  Env
	opts Options
	// life tells this run of the node from all others.
	life    uint64
	watches []*watch
	ticking bool
}

// watch is what a node knows of a feed besides its record.
type watch struct {
	name string
	id   schema.UUID
	// runner is nil unless this node runs the feed.
	runner *runner
	// heard is when the runner of the term "term" last gave a sign of life, and report is what it said.
	heard  time.Time
	term   uint64
	report operations.FeedProgress
	// progress describes the progress in the feed's record, and progressed is when that last changed.
	progress   string
	progressed time.Time
	proposing  bool
	pace       pace
}

// A runner gives a sign of life every tickEvery. Another node takes over after a silence of takeOverAfter, plus tickEvery for each node that
// is before it in the order of their ids.
const (
	tickEvery     = time.Second
	takeOverAfter = 4 * time.Second
	// A feed fails only if this node has itself seen it stand still for so long, or for its max_lag. A clock that jumps does not fail a feed.
	stillFor = 10 * time.Minute
)

// New returns a Service. The caller must pass it the requests of its Verbs, and call Look whenever the metadata have changed.
func New(env Env, o Options) *Service {
	return &Service{env: env, opts: o, life: env.Rand().Uint64() | 1}
}

// Queues returns the feeds for which a node takes notices.
func Queues(s *metadata.State, self *ring.Node) (out []notice.Feed) {
	for _, f := range s.Feeds {
		if f.Home == self.DC && f.State != metadata.FeedFailed {
			out = append(out, notice.Feed{ID: f.ID, Tables: f.Noticed(), Revision: f.Revision, Epoch: f.Epoch, Expected: !slices.Contains(f.Absent, self.ID)})
		}
	}
	return out
}

// Look starts and stops runners as the metadata require.
func (s *Service) Look() {
	state := s.opts.State()
	s.watches = slices.DeleteFunc(s.watches, func(w *watch) bool {
		f := state.Feed(w.name)
		if f == nil || f.ID != w.id || f.State != metadata.FeedRunning || !s.opts.Serving() || w.runner != nil && f.Term > w.runner.encoder.Term {
			w.stop()
		}
		return f == nil || f.ID != w.id
	})
	for _, f := range state.Feeds {
		w := s.watchOf(f.Name)
		if w == nil {
			w = &watch{name: f.Name, id: f.ID, heard: s.env.Now(), term: f.Term}
			s.watches = append(s.watches, w)
		}
		if w.term != f.Term {
			w.term, w.heard = f.Term, s.env.Now()
		}
		if progress := fmt.Sprint(f.Resolved, sliceutil.Map(f.Scans, scanText)); progress != w.progress {
			w.progress, w.progressed = progress, s.env.Now()
		}
		s.heedAlterations(w, f)
		s.failIfLate(w, f)
		s.takeOverIfFree(w, f, state)
	}
	if len(s.watches) > 0 && !s.ticking {
		s.ticking = true
		s.env.AfterFunc(tickEvery, s.tick)
	}
}

func scanText(x metadata.Scan) string {
	if x.From == nil {
		return ""
	}
	return fmt.Sprint(*x.From)
}

func (s *Service) watchOf(name string) *watch {
	return sliceutil.Find(s.watches, func(w *watch) bool { return w.name == name })
}

func (w *watch) stop() {
	if w.runner != nil {
		w.runner.stop()
		w.report, w.runner = w.runner.report, nil
	}
}

// Close stops the runners.
func (s *Service) Close() {
	for _, w := range s.watches {
		w.stop()
	}
}

func (s *Service) tick() {
	s.ticking = false
	s.Look()
	for _, w := range s.watches {
		if w.runner != nil {
			w.report = w.runner.report
			s.beat(w)
		}
	}
}

// failIfLate fails a feed that has exceeded its max_lag, so that its notices and tombstones do not fill the disks.
func (s *Service) failIfLate(w *watch, f *metadata.Feed) {
	late := s.opts.Trusted().Sub(time.Unix(f.Resolved, 0)) > f.MaxLag && s.env.Now().Sub(w.progressed) > min(f.MaxLag, stillFor)
	if !late || f.State == metadata.FeedFailed || w.proposing {
		return
	}
	next := f.Clone()
	next.State, next.Scans = metadata.FeedFailed, nil
	next.Reason = fmt.Sprintf("it has been behind for longer than its max_lag of %v. %s", f.MaxLag, resumeAdvice(f))
	s.offer(w, f, next, func() {
		s.opts.Log.ErrorContext(redact.Quoting("A change feed has failed: nodetool feeds tells why"), "A change feed has failed: "+next.Reason, slog.String("feed", f.Name))
	})
}

// takeOverIfFree makes this node the runner of a feed that has none, or whose runner is silent.
func (s *Service) takeOverIfFree(w *watch, f *metadata.Feed, state *metadata.State) {
	if f.State != metadata.FeedRunning || w.runner != nil || w.proposing || !s.opts.Serving() {
		return
	}
	rank := slices.IndexFunc(sliceutil.Filter(state.HomeOf(f), s.opts.Alive), func(n *ring.Node) bool { return n.ID == s.opts.Self })
	patience := takeOverAfter + time.Duration(min(rank, maxRank))*tickEvery
	if rank < 0 || f.Runner != s.opts.Self && s.env.Now().Sub(w.heard) < patience {
		return
	}
	var sink Sink = &mailbox{}
	if f.Sink != "" {
		if sink = s.opts.Sink(f); sink == nil {
			w.report.Error = fmt.Sprintf("no node runs the feed, and this node has no sink %q in feed_sinks", f.Sink)
			return
		}
	}
	next := f.Clone()
	// The term follows the clock, so that it grows even when a restore or a new feed of the same name has set the record back.
	next.Runner, next.Term = s.opts.Self, max(f.Term+1, uint64(max(s.opts.Trusted().Unix(), 0))) //nolint:gosec // it is not negative
	s.offer(w, f, next, func() {
		if s.watchOf(w.name) == w {
			w.runner = startRunner(s, next, sink, &w.pace)
			s.Look()
		}
	})
}

// maxRank limits how long a node waits for others to take over, which may lack the sink.
const maxRank = 5

// offer proposes a change of a feed once, and calls "then" if it is made.
func (s *Service) offer(w *watch, f, next *metadata.Feed, then func()) {
	w.proposing = true
	s.opts.Propose(&metadata.FeedChange{Name: f.Name, Base: f.Version, Next: next}, func(o metadata.Outcome, err error) {
		if w.proposing = false; err == nil && o.Refused == "" {
			then()
		}
	})
}

// Statuses returns the state of each feed, as this node knows it.
func (s *Service) Statuses() []operations.FeedStatus {
	state, out := s.opts.State(), []operations.FeedStatus{}
	for _, f := range state.Feeds {
		x := operations.FeedStatus{Name: f.Name, Sink: f.Sink, State: string(f.State), Reason: f.Reason, Term: f.Term, Tables: tableNames(state, f)}
		silent := true
		if w := s.watchOf(f.Name); w != nil {
			if x.FeedProgress, silent = w.report, s.env.Now().Sub(w.heard) > takeOverAfter; w.runner != nil {
				x.FeedProgress, silent = w.runner.report, false
			}
		}
		if n := state.Node(f.Runner); n != nil && f.State == metadata.FeedRunning && !silent {
			x.Runner = n.Internode.Addr().String()
		}
		x.LagMS = max(s.opts.Trusted().UnixMilli()-max(x.Resolved, f.Resolved*1000), 0)
		x.Warning = sentences(warning(f), x.Warning)
		if x.Scans = len(f.Scans); f.State != metadata.FeedRunning {
			x.Error = ""
		}
		out = append(out, x)
	}
	return out
}

// errStaleTerm says that another runner has taken over.
var errStaleTerm = errors.New("the feed has another runner by now")
