package feed

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"time"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/row"
)

// runner runs one term of a feed. It repeats rounds, one at a time, until it is stopped.
type runner struct {
	*Service
	name    string
	id      schema.UUID
	encoder envelope.Encoder
	sink    Sink
	// topics is Target.Topics while the sink is open, and otherwise nil.
	topics []string
	// remarks is the field Topics.Remarks of the sink.
	remarks func() Remarks
	pace    *pace
	// ctx ends when the runner is stopped.
	ctx    context.Context //nolint:containedctx // for the reads of all rounds
	cancel context.CancelFunc

	peers map[schema.UUID]*peer
	// epoch is the epoch of the runner's last change of the feed's record. No round begins before the node has it.
	epoch         uint64
	sent          sentRows
	layouts       map[schema.UUID]*row.Layout
	scans         map[schema.UUID]scanPlace
	marks         marks
	expiries      expiries
	saving        bool
	saved, logged time.Time
	budget        budget
	idle, retry   backoff.Pause
	report        operations.FeedProgress
}

// peer is what a runner knows of a node's queue.
type peer struct {
	life uint64
	// delivered is the place up to which the sink has confirmed the notices. confirmed is the place that may be acknowledged: after its
	// delivery, a majority has said that the term is still the newest. A consumer may have dropped the messages of an older term.
	delivered, confirmed notice.Cursor
	// A node that has failed is left out until "benched". Its notices wait for it.
	benched time.Time
	failure error
}

// These are the waits of a runner.
const (
	// The pause between rounds begins at busyPause. It doubles up to idlePause while nothing changes.
	busyPause, idlePause  = 20 * time.Millisecond, 100 * time.Millisecond
	firstRetry, lastRetry = 50 * time.Millisecond, 2 * time.Second
	benchTime             = 3 * time.Second
	fetchTime, syncTime   = 2 * time.Second, 10 * time.Second
)

func startRunner(s *Service, f *metadata.Feed, sink Sink, p *pace) *runner {
	r := &runner{
		Service: s, name: f.Name, id: f.ID, sink: sink, pace: p, expiries: newExpiries(f.Expired), marks: marks{scanned: map[schema.UUID]time.Time{}},
		encoder: envelope.Encoder{
			Stem: f.TopicPrefix + f.Name, Cluster: string(types.AppendUUIDText(nil, s.opts.State().Cluster.ID[:])), Envelope: f.Envelope, Term: f.Term,
			Columns: f.Columns, ExactKeys: f.ExactKeys,
		},
		peers: map[schema.UUID]*peer{}, scans: map[schema.UUID]scanPlace{}, layouts: map[schema.UUID]*row.Layout{}, budget: newBudget(), saved: s.env.Now(),
		idle: backoff.Pause{First: busyPause, Most: idlePause}, retry: backoff.Pause{First: firstRetry, Most: lastRetry},
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	s.opts.Log.Info("This node runs a change feed", slog.String("feed", f.Name), slog.Uint64("term", f.Term))
	p.failing = time.Time{}
	r.after(0)
	return r
}

func (r *runner) stop() {
	r.cancel()
	r.sink.Close()
}

func (r *runner) stopped() bool { return r.ctx.Err() != nil }

// later calls a function after a pause, unless the runner has been stopped by then.
func (r *runner) later(pause time.Duration, f func()) {
	r.env.AfterFunc(pause, func() {
		if !r.stopped() {
			f()
		}
	})
}

// after begins the next round after a pause.
func (r *runner) after(pause time.Duration) {
	r.later(pause, func() {
		state := r.opts.State()
		if f := state.Feed(r.name); state.Epoch < r.epoch || !r.owns(f) || len(f.Memo.Altered) > 0 {
			r.after(busyPause)
		} else {
			r.newRound(state).begin()
		}
	})
}

// owns reports whether a record names this runner.
func (r *runner) owns(f *metadata.Feed) bool {
	return f != nil && f.ID == r.id && f.Term == r.encoder.Term && f.State == metadata.FeedRunning
}

const (
	waitsText  = "A change feed cannot go on for now, and tries again."
	pausedText = "A change feed has paused. nodetool feeds tells why"
)

// fail ends a round with an error.
func (r *runner) fail(err error) {
	if r.stopped() {
		return
	}
	if x, ok := errors.AsType[*coordinator.ReplicaError](err); ok && r.peers[x.Node.ID] != nil {
		r.bench(r.peers[x.Node.ID], err)
	}
	r.tell(err)
	r.restart()
}

// restart ends a round without a result. The next round fetches the same notices, and reads their rows anew.
func (r *runner) restart() {
	r.sent.clear()
	r.marks.abandon()
	r.after(r.retry.Next())
}

// tell shows an error to the operator. A sink that fails now and then gets one line of the log in a minute.
func (r *runner) tell(err error) {
	if r.report.Error == "" && r.env.Now().Sub(r.logged) > time.Minute && !errors.Is(err, coordinator.ErrTruncating) {
		r.logged = r.env.Now()
		r.opts.Log.WarnContext(redact.Quoting(waitsText+" nodetool feeds tells why"), waitsText, slog.String("feed", r.name), slog.Any("reason", err))
	}
	r.report.Error, r.report.LastError = err.Error(), err.Error()
}

func (r *runner) bench(p *peer, why error) { p.benched, p.failure = r.env.Now().Add(benchTime), why }

// pause pauses the feed. The function "edit", unless nil, makes a further change of its record.
func (r *runner) pause(reason string, edit func(*metadata.Feed)) {
	r.change(func(f *metadata.Feed) {
		if edit != nil {
			edit(f)
		}
		f.State, f.Reason = metadata.FeedPaused, reason
	}, func(err error) {
		if err != nil {
			r.fail(err)
			return
		}
		r.opts.Log.Error(pausedText, slog.String("feed", r.name))
		r.restart()
	})
}

// change edits the feed's record, unless the feed has another runner by then.
func (r *runner) change(edit func(*metadata.Feed), done func(error)) {
	f := r.opts.State().Feed(r.name)
	if !r.owns(f) {
		done(errStaleTerm)
		return
	}
	next := f.Clone()
	edit(next)
	r.opts.Propose(&metadata.FeedChange{Name: f.Name, Base: f.Version, Next: next}, func(o metadata.Outcome, err error) {
		switch {
		case err != nil:
			done(fmt.Errorf("the cluster's metadata cannot be changed: %w", err))
		case o.Stale:
			r.env.AfterFunc(busyPause, func() { r.change(edit, done) })
		case o.Refused != "":
			done(errors.New(o.Refused))
		default:
			r.epoch = max(r.epoch, o.Epoch)
			done(nil)
		}
	})
}

// saveEvery is how often a runner saves its progress in the feed's record.
const saveEvery = 30 * time.Second

// save saves the progress in the background, so that a feed goes on while the metadata log has no majority.
func (r *runner) save(f *metadata.Feed) {
	next := f.Clone()
	r.saveProgress(next)
	urgent := next.Settled != f.Settled || len(next.Cleared) != len(f.Cleared) || next.Memo.Claims != f.Memo.Claims || r.hasEndedScan(f)
	due := r.env.Now().Sub(r.saved) >= min(saveEvery, f.MaxLag/4) && !reflect.DeepEqual(next, f.Clone())
	if !r.saving && (urgent || due) {
		r.saving, r.saved = true, r.env.Now()
		r.change(r.saveProgress, func(error) { r.saving = false }) // a later round tries again
	}
}

func (r *runner) saveProgress(f *metadata.Feed) {
	r.saveScans(f)
	r.marks.save(f, r.opts.State())
	f.Expired = r.expiries.sent
}
