// Package healthpart connects package health to a node. It feeds the monitor, and refuses the requests that a sick node cannot serve.
package healthpart

import (
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/health"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/stall"
)

// Options name what a Service needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Meta        *metadata.Service
	Peers       *internode.Peers `nil:"on a standalone node"`
	Coordinator *coordinator.Coordinator
	Settings    *tuning.Store
	Monitor     *health.Monitor `nil:"on a standalone node"`
	Stalls      *stall.Watch

	Suspects *Suspects
	// FollowRefusal is told at each tick whether the node refuses every request. It must not block.
	FollowRefusal func(refusing bool)

	Log *slog.Logger
}

// New returns a Service. Start runs its monitor.
func New(o Options) *Service {
	return &Service{opts: needs.All(o)}
}

// SuspectsOptions name what the Suspects need.
type SuspectsOptions struct {
	Self    *ring.Node
	Cluster *ringview.View
	Monitor *health.Monitor `nil:"on a standalone node"`
	Stalls  *stall.Watch
}

// NewSuspects returns a node's Suspects.
func NewSuspects(o SuspectsOptions) *Suspects {
	return &Suspects{opts: needs.All(o)}
}

// Service connects package health to the node. It feeds the monitor, acts on its verdicts, and tells operators of them.
type Service struct {
	opts Options
	// keepServing is true if the node must not refuse clients, however sick it is.
	keepServing atomic.Bool
	// failed and servable collect the fields of the same names for the next health.Observation.
	failed, servable atomic.Bool
	// off is set by TurnOff.
	off atomic.Bool
}

// Start runs the monitor until the node stops. Another goroutine logs the verdicts, because the log may be on a disk that hangs.
func (h *Service) Start() {
	changed := make(chan struct{}, 1)
	var paused atomic.Int64 // the length of a pause that is not noted yet
	h.opts.Life.Go(func() {
		d := diary{log: h.opts.Log, last: new(health.Verdict), avoided: map[netip.AddrPort]bool{}}
		for range changed {
			d.notePause(time.Duration(paused.Swap(0)))
			d.noteVerdict(h.opts.Monitor.Verdict(), h.Refusal(false) != nil, h.opts.Stalls.Status().Fault)
		}
	})
	h.opts.Life.Go(func() {
		defer close(changed)
		ticked := time.Now()
		for rested := h.awaitTick(); h.opts.Life.Err() == nil && !h.off.Load(); rested = h.awaitTick() {
			if delay := time.Since(ticked) - rested - health.Interval; delay >= longPause {
				paused.Store(int64(delay))
				wake.Up(changed)
			}
			ticked = time.Now()
			old, v := h.opts.Monitor.Verdict(), h.opts.Monitor.Tick(h.observe(rested))
			h.opts.FollowRefusal(h.Refusal(false) != nil)
			if len(v.Successors) > 0 {
				h.opts.Meta.GiveWay(v.Successors)
			}
			if v.Fault+old.Fault != "" || len(v.Suspects)+len(old.Suspects) > 0 {
				wake.Up(changed)
			}
		}
	})
}

// TurnOff ends the search for faults on a node that is well. Tests use it to learn how requests would fare without any protection.
func (h *Service) TurnOff() {
	h.off.Store(true)
	h.opts.Stalls.Close()
}

// awaitTick waits for the monitor's next tick, and returns the value for health.Observation.Rested. An idle node waits longer, until its
// first request.
func (h *Service) awaitTick() (rested time.Duration) {
	begun, ended := time.Now(), h.opts.Peers.Resting()
	if ended != nil && h.opts.Monitor.Calm() && !h.opts.Stalls.Status().Doubted {
		wait := pulse.Until(begun, pulse.Rest)
		select {
		case <-time.After(wait):
			return wait - health.Interval
		case <-ended:
			rested = min(time.Since(begun), wait).Truncate(health.Interval)
		case <-h.opts.Life.Done():
		}
	}
	_ = backoff.Sleep(h.opts.Life, time.Until(begun.Add(rested+health.Interval))) // the caller checks the context
	return rested
}

func (h *Service) observe(rested time.Duration) *health.Observation {
	o := &health.Observation{Disk: h.opts.Stalls.Status(), Rested: rested, Failed: h.failed.Swap(false), Servable: h.servable.Swap(false)}
	o.Timeout = min(h.opts.Coordinator.Timeouts().Read, h.opts.Coordinator.Timeouts().Write)
	o.HearsLeader, o.Successors = h.opts.Meta.Leadership()
	// The list begins behind this node, so that the nodes of a large cluster do not all choose the same witnesses.
	nodes := h.opts.Cluster.Nodes()
	at := slices.IndexFunc(nodes, func(x *ring.Node) bool { return x.ID == h.opts.Self.ID })
	for i := 1; i < len(nodes) && at >= 0; i++ {
		x := nodes[(at+i)%len(nodes)]
		o.Peers = append(o.Peers, health.Peer{Address: x.Internode, Up: h.opts.Cluster.Alive(x), SameDC: x.DC == h.opts.Self.DC, Progress: h.opts.Peers.Progress(x.Internode)})
	}
	return o
}
