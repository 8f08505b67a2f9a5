package missed

import (
	"context"
	"errors"
	"math"
	"net/netip"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/request"
)

// A coordinator can crash between its answer to the client and its report, and an older version never reports. So silence does not prove
// that the other replicas have a write. A replica watches each lone write until the coordinator has confirmed that it is reported.

const (
	// confirmEvery is how long a replica collects the lone writes of a coordinator before it asks for their confirmation.
	confirmEvery = time.Second
	// patience is how long a replica repeats that question, and lastPatience is how long it does so while it stops.
	patience     = 20 * time.Second
	lastPatience = 300 * time.Millisecond
	// A saved span reaches this many microseconds beyond a write's timestamps, so that the next writes need no save.
	reachBack, reachAhead = 10_000, 2_000_000
)

// ErrNeverConfirms means that writes have no coordinator, or that it runs a version that confirms no writes.
var ErrNeverConfirms = errors.New("the coordinator does not confirm writes")

// WatchOptions connect a Watch to its node. All must be set.
type WatchOptions struct {
	// Save stores the timestamps of a coordinator's unconfirmed writes. They must become durable no later than the node's next write.
	Save func(coordinator netip.AddrPort, unconfirmed Spans) error
	// Ask calls Reporter.Confirm on a coordinator.
	Ask func(coordinator netip.AddrPort, round uint64) (Confirmation, error)
	// Store records a report on this replica.
	Store func(Report) error
	// Refusing reports whether the replica refuses all writes, as it does on a full disk.
	Refusing func() bool
}

// Watch is the replica's side. It is safe for concurrent use.
type Watch struct {
	opts   WatchOptions
	life   context.Context
	end    context.CancelFunc
	askers sync.WaitGroup

	mu longlock.Disk // guards the windows, and the end of life
	// byCoordinator has a goroutine for each entry, so that a sick coordinator delays no other one.
	byCoordinator map[netip.AddrPort]*windows
}

// windows holds the unconfirmed writes of one coordinator. New writes go to "open" while the replica asks about "closed". Both may be nil.
type windows struct{ open, closed *window }

// window holds the lone writes that have arrived within about a second.
type window struct {
	opened time.Time
	tables map[schema.UUID]Span
	// saved covers the timestamps of all tables, and saves counts how often it has grown.
	saved Span
	saves int
}

// NewWatch returns a Watch, which must be closed.
func NewWatch(o WatchOptions) *Watch {
	w := &Watch{opts: o, byCoordinator: map[netip.AddrPort]*windows{}}
	w.life, w.end = context.WithCancel(context.Background())
	return w
}

// Add must be called before the replica applies a lone write. It may block as that write would. The zero address stands for no
// coordinator. Such a write is watched in a view too, because it comes without the write to the base table.
func (w *Watch) Add(coordinator netip.AddrPort, ms []request.Mutation) {
	for i := range ms {
		if m := &ms[i]; bringsRows(m) && (m.Table.View == nil || !coordinator.IsValid()) && !schema.IsSystem(m.Table.Keyspace) {
			w.add(coordinator, m.Table.ID, Span{From: m.Stats.MinTimestamp, To: m.Stats.MaxTimestamp})
		}
	}
}

func (w *Watch) add(coordinator netip.AddrPort, table schema.UUID, s Span) {
	w.mu.Lock()
	defer w.mu.Unlock()
	ws := w.byCoordinator[coordinator]
	if ws == nil {
		ws = w.begin(coordinator)
	}
	if ws.open == nil {
		ws.open = &window{opened: time.Now(), tables: map[schema.UUID]Span{}, saved: Span{From: math.MaxInt64, To: math.MinInt64}}
	}
	x := ws.open
	if known, ok := x.tables[table]; ok {
		s.From, s.To = min(s.From, known.From), max(s.To, known.To)
	}
	x.tables[table] = s
	// An error needs no report, because the write goes to the same commit log and fails too. The next write tries again.
	if before := x.saved; x.cover(s) && w.save(coordinator, ws.open, ws.closed) != nil {
		x.saved = before
	}
}

// begin starts to watch a coordinator. The caller holds w.mu.
func (w *Watch) begin(coordinator netip.AddrPort) *windows {
	ws := new(windows)
	if w.byCoordinator[coordinator] = ws; w.life.Err() == nil {
		w.askers.Go(func() { w.follow(coordinator, ws) })
	}
	return ws
}

// cover extends the saved span if it lacks s. The reach doubles each time, so that timestamps of any unit cause few saves.
func (x *window) cover(s Span) (grown bool) {
	doublings := min(x.saves, 40)
	if reach := int64(reachBack) << doublings; s.From < x.saved.From {
		x.saved.From, grown = max(s.From, math.MinInt64+reach)-reach, true
	}
	if reach := int64(reachAhead) << doublings; s.To > x.saved.To {
		x.saved.To, grown = min(s.To, math.MaxInt64-reach)+reach, true
	}
	if grown {
		x.saves++
	}
	return grown
}

func (w *Watch) save(coordinator netip.AddrPort, list ...*window) error {
	var spans Spans
	for _, x := range list {
		if x != nil {
			spans = append(spans, x.saved)
		}
	}
	return w.opts.Save(coordinator, spans)
}

// follow settles the windows of a coordinator until none are left.
func (w *Watch) follow(coordinator netip.AddrPort, ws *windows) {
	for last := false; !last; {
		// Refused writes stay in one window, because the records of new windows would use up the last room on the disk.
		refusing := w.opts.Refusing()
		if last = backoff.Sleep(w.life, confirmEvery) != nil; refusing && !last {
			continue
		}
		w.mu.Lock()
		if ws.closed == nil {
			ws.open, ws.closed = nil, ws.open
		}
		x := ws.closed
		w.mu.Unlock()
		var err error
		for _, r := range w.reports(coordinator, x) {
			err = errors.Join(err, w.opts.Store(r))
		}
		if err == nil && w.forgetClosed(coordinator, ws) {
			return
		}
	}
}

// forgetClosed reports whether the coordinator has no window left. Its goroutine must then end.
func (w *Watch) forgetClosed(coordinator netip.AddrPort, ws *windows) (idle bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.save(coordinator, ws.open) != nil {
		return false
	}
	if ws.closed = nil; ws.open == nil {
		delete(w.byCoordinator, coordinator)
	}
	return ws.open == nil
}

// reports returns what must be stored before a window may be forgotten. Without a confirmation, that is all of its writes.
func (w *Watch) reports(coordinator netip.AddrPort, x *window) (list []Report) {
	pause := backoff.Pause{First: 20 * time.Millisecond, Most: time.Second}
	for begun, round := time.Now(), uint64(0); ; <-time.After(pause.Next()) {
		c, err := w.opts.Ask(coordinator, round)
		restarted := err == nil && c.Uptime < time.Since(x.opened)
		if err == nil && !restarted {
			if round = c.Round; c.Ended {
				return c.Due
			}
		}
		if waited := time.Since(begun); restarted || errors.Is(err, ErrNeverConfirms) || waited > patience || waited > lastPatience && w.life.Err() != nil {
			break
		}
	}
	for table, s := range x.tables {
		list = append(list, Report{table, Spans{s}})
	}
	return list
}

// Close asks once more for confirmations. Later writes stay unconfirmed. It may be called several times.
func (w *Watch) Close() {
	w.mu.Lock()
	w.end()
	w.mu.Unlock()
	w.askers.Wait()
}
