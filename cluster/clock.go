package cluster

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/feature"
	"github.com/helenusdb/helenus/cluster/internal/loop"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/crypt"
)

// timers implements coordinator.Clock with the real monotonic clock.
type timers struct{}

func (timers) Now() time.Time { return time.Now() }

func (timers) AfterFunc(d time.Duration, f func()) (stop func()) {
	t := time.AfterFunc(d, f)
	return func() { t.Stop() }
}

// clockService compares this node's clock with the clocks of its peers, and warns when a clock is wrong.
type clockService struct {
	*core
	repairs *repairService
	watch   atomic.Pointer[clockWatch] // nil until the node is in its cluster
	// This list holds the topics of the clock warnings that have already been logged. A topic is removed when its warning no longer
	// applies. Only the goroutine that compares the clocks uses this field.
	logged []string
}

// clockWatch is a clock.Watch and the goroutine that it runs on.
type clockWatch struct {
	clock.Watch
	loop *loop.Loop
}

// openClock creates the node's clock, using the clock state that the previous run has saved in the data folder. It returns the time at
// which the node last ran.
func (n *core) openClock() (lastRan time.Time) {
	o := clock.Options{Wall: n.opts.Wall, Member: n.opts.Peers != nil}
	if n.opts.Dir != "" {
		var err error
		if o.Past, err = clock.ReadPast(n.opts.FS, n.opts.Dir); err != nil && !crypt.IsKeyError(err) { // a missing key ends the start
			n.opts.Log.Warn("The time of the last run is lost, so a clock that is behind it goes unnoticed", slog.Any("reason", err))
		}
	}
	n.clock = clock.New(o)
	return time.UnixMicro(o.Past.Own)
}

// Clock returns the node's clock.
func (n *core) Clock() *clock.Clock { return n.clock }

// watchClocks starts to compare clocks with the peers. It returns when the first peers have reported their time, so that the node knows
// whether to trust its own clock.
func (cs *clockService) watchClocks(ctx context.Context) {
	l := loop.New(cs.net, nil)
	w, heard := &clockWatch{clock.Watch{Clock: cs.clock, Env: l, Peers: cs.clockPeers, Looked: cs.looked}, l}, make(chan struct{})
	cs.watch.Store(w)
	go l.Run()
	l.Post(func() { w.Start(func() { close(heard) }) })
	select {
	case <-heard:
	case <-ctx.Done():
	}
}

func (cs *clockService) clockPeers() (all []clock.Peer) {
	for _, x := range cs.nodes() {
		if x.ID != cs.self.ID {
			all = append(all, clock.Peer{ID: x.ID, Address: x.Internode, Up: cs.alive(x)})
		}
	}
	return all
}

// askClock asks a peer for its time. It is called when the peer has come up, because its clock may have changed.
func (cs *clockService) askClock(at netip.AddrPort) {
	if w := cs.watch.Load(); w != nil {
		w.loop.Post(func() {
			w.Ask(slices.DeleteFunc(cs.clockPeers(), func(p clock.Peer) bool { return p.Address != at })...)
		})
	}
}

// This method runs after each comparison of clocks. It logs each clock warning that has newly appeared. It also corrects repair records
// whose time lies in the future.
func (cs *clockService) looked() {
	var topics []string
	for _, w := range cs.clock.Warnings(cs.clockPeers()) {
		if topics = append(topics, w.Topic); !slices.Contains(cs.logged, w.Topic) {
			cs.opts.Log.Warn(w.Text)
		}
	}
	if len(topics) == 0 && len(cs.logged) > 0 {
		cs.opts.Log.Info("The clocks are right again, as far as this node can tell")
	}
	cs.logged = topics
	cs.repairs.lowerRepairs()
}

// clockWarnings returns the warnings about wrong clocks that nodetool status prints.
func (cs *clockService) clockWarnings() (texts []string) {
	return sliceutil.Append(nil, cs.clock.Warnings(cs.clockPeers()), func(w clock.Warning) string { return w.Text })
}

// AcceptClock implements admin.Timekeeper.
func (cs *clockService) AcceptClock() { cs.clock.Accept() }

func (cs *clockService) stopClockWatch() {
	if w := cs.watch.Load(); w != nil {
		w.loop.Close()
	}
}

// saveClock saves the clock's state for the next start. If saving fails, the only effect is that the next start assumes a crash.
func (cs *clockService) saveClock() {
	if cs.opts.Dir != "" {
		_ = cs.clock.Close(cs.opts.FS, cs.opts.Dir)
	}
}

// countOn implements replica.Cluster.CountOn.
func (n *core) countOn(ctx context.Context, x *ring.Node) (int64, error) {
	if x.ID == n.self.ID {
		return n.clock.Count(), nil
	}
	answer, err := callPeer(ctx, n.net, x, messaging.Message{Verb: messaging.ReadClock, Timeout: n.coord.Timeouts().Misc})
	if err != nil && !messaging.Lacks(err, feature.ClockReports) {
		return 0, cmp.Or[error](ctx.Err(), &coordinator.ReplicaError{Node: x, Err: err})
	}
	count, _ := clock.CountIn(answer)
	return count, nil
}
