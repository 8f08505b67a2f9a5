// Package clockpart compares a node's clock with the clocks of its peers, and warns when a clock is wrong.
package clockpart

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options name what a Service needs.
type Options struct {
	Self    *ring.Node
	Cluster *ringview.View
	Net     internode.Network
	Clock   *clock.Clock

	// LowerRepairs corrects the records of repairs whose time lies in the future.
	LowerRepairs func()
	// Accepted is called after the operator has accepted the clock.
	Accepted func()

	// These values come from node.Options, which describes them.
	Dir string
	FS  vfs.FS
	Log *slog.Logger
}

// New returns a Service that compares no clocks until WatchClocks is called.
func New(o Options) *Service {
	return &Service{opts: needs.All(o)}
}

// Service compares this node's clock with the clocks of its peers, and warns when a clock is wrong.
type Service struct {
	opts  Options
	watch atomic.Pointer[clockWatch] // nil until the node is in its cluster
	// This list holds the topics of the clock warnings that have already been logged. A topic is removed when its warning no longer
	// applies. Only the goroutine that compares the clocks uses this field.
	logged []string
}

// clockWatch is a clock.Watch and the goroutine that it runs on.
type clockWatch struct {
	clock.Watch
	loop *loop.Loop
}

// WatchClocks starts to compare clocks with the peers. It returns when the first peers have reported their time, so that the node knows
// whether to trust its own clock.
func (cs *Service) WatchClocks(ctx context.Context) {
	l := loop.New(cs.opts.Net, nil)
	w, heard := &clockWatch{clock.Watch{Clock: cs.opts.Clock, Env: l, Peers: cs.clockPeers, Looked: cs.looked}, l}, make(chan struct{})
	cs.watch.Store(w)
	go l.Run()
	l.Post(func() { w.Start(func() { close(heard) }) })
	select {
	case <-heard:
	case <-ctx.Done():
	}
}

func (cs *Service) clockPeers() (all []clock.Peer) {
	for _, x := range cs.opts.Cluster.Nodes() {
		if x.ID != cs.opts.Self.ID {
			all = append(all, clock.Peer{ID: x.ID, Address: x.Internode, Up: cs.opts.Cluster.Alive(x)})
		}
	}
	return all
}

// AskClock asks a peer for its time. It is called when the peer has come up, because its clock may have changed.
func (cs *Service) AskClock(at netip.AddrPort) {
	if w := cs.watch.Load(); w != nil {
		w.loop.Post(func() {
			w.Ask(slices.DeleteFunc(cs.clockPeers(), func(p clock.Peer) bool { return p.Address != at })...)
		})
	}
}

// This method runs after each comparison of clocks. It logs each clock warning that has newly appeared. It also corrects repair records
// whose time lies in the future.
func (cs *Service) looked() {
	var topics []string
	for _, w := range cs.opts.Clock.Warnings(cs.clockPeers()) {
		if topics = append(topics, w.Topic); !slices.Contains(cs.logged, w.Topic) {
			cs.opts.Log.Warn(w.Text)
		}
	}
	if len(topics) == 0 && len(cs.logged) > 0 {
		cs.opts.Log.Info("The clocks are right again, as far as this node can tell")
	}
	if !slices.Equal(topics, cs.logged) {
		cs.noteEvents(topics)
	}
	cs.logged = topics
	cs.opts.LowerRepairs()
}

// noteEvents tells the history which clocks are wrong, given the topics of the warnings. A node whose own clock is wrong blames no peer.
func (cs *Service) noteEvents(topics []string) {
	own := event.Event{Kind: event.Well, Subject: event.Clock, Text: "The clock is right again"}
	if w := cs.opts.Clock.OwnWarning(); w.Text != "" {
		own.Kind, own.Text, own.Cause = event.Sick, "The clock is wrong", w.Text
	}
	own.Note(cs.opts.Log)
	for _, p := range cs.clockPeers() {
		at := p.Address.Addr()
		e := event.Event{Kind: event.Well, Subject: event.Clock, Peer: at, Text: fmt.Sprintf("The clock of node %v is no longer suspected", at)}
		if own.Kind == event.Well && slices.Contains(topics, p.ID.String()) {
			offset, _ := cs.opts.Clock.Offset(p.ID)
			e.Kind, e.Text, e.Cause = event.Sick, fmt.Sprintf("The clock of node %v differs", at), fmt.Sprint("its offset is ", offset.Round(time.Second))
		}
		e.Note(cs.opts.Log)
	}
}

// ClockWarnings returns the warnings about wrong clocks that nodetool status prints.
func (cs *Service) ClockWarnings() (texts []string) {
	return sliceutil.Append(nil, cs.opts.Clock.Warnings(cs.clockPeers()), func(w clock.Warning) string { return w.Text })
}

// AcceptClock implements admin.Timekeeper.
func (cs *Service) AcceptClock() {
	cs.opts.Clock.Accept()
	cs.opts.Accepted()
}

// StopClockWatch ends the comparison of clocks.
func (cs *Service) StopClockWatch() {
	if w := cs.watch.Load(); w != nil {
		w.loop.Close()
	}
}

// SaveClock saves the clock's state for the next start. If saving fails, the only effect is that the next start assumes a crash.
func (cs *Service) SaveClock() {
	if cs.opts.Dir != "" {
		_ = cs.opts.Clock.Close(cs.opts.FS, cs.opts.Dir)
	}
}
