package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/checkup"
	"github.com/helenusdb/helenus/cluster/internal/health"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage"
)

// healthService connects package health to the node. It feeds the monitor, acts on its verdicts, and tells operators of them.
type healthService struct {
	*core
	// monitor is nil on a standalone node.
	monitor *health.Monitor
	// keepServing is true if the node must not refuse clients, however sick it is.
	keepServing atomic.Bool
	// failed and servable collect the fields of the same names for the next health.Observation.
	failed, servable atomic.Bool
	changes          health.Changes
	// off is set by TurnOff.
	off atomic.Bool
}

// monitorHost gives the monitor the node's network and the real clock.
type monitorHost struct{ *peers }

func (monitorHost) Now() time.Time { return time.Now() }

// start runs the monitor until the node stops. Another goroutine logs the verdicts, because the log may be on a disk that hangs.
func (h *healthService) start() {
	changed := make(chan struct{}, 1)
	h.background.Go(func() {
		logged := new(health.Verdict)
		for range changed {
			next := h.monitor.Verdict()
			h.logChanges(logged, next)
			logged = next
		}
	})
	h.background.Go(func() {
		defer close(changed)
		for rested := h.awaitTick(); h.life.Err() == nil && !h.off.Load(); rested = h.awaitTick() {
			old, v := h.monitor.Verdict(), h.monitor.Tick(h.observe(rested))
			if len(v.Successors) > 0 {
				h.meta.GiveWay(v.Successors)
			}
			if v.Fault+old.Fault != "" || len(v.Suspects)+len(old.Suspects) > 0 {
				wake.Up(changed)
			}
		}
	})
}

// TurnOff ends the search for faults on a node that is well. Tests use it to learn how requests would fare without any protection.
func (h *healthService) TurnOff() {
	h.off.Store(true)
	h.disks.stalls.Close()
}

// awaitTick waits for the monitor's next tick, and returns the value for health.Observation.Rested. An idle node waits longer, until its
// first request.
func (h *healthService) awaitTick() (rested time.Duration) {
	begun, ended := time.Now(), h.peers.Resting()
	if ended != nil && h.monitor.Calm() && !h.disks.stalls.Status().Doubted {
		wait := pulse.Until(begun, pulse.Rest)
		select {
		case <-time.After(wait):
			return wait - health.Interval
		case <-ended:
			rested = min(time.Since(begun), wait).Truncate(health.Interval)
		case <-h.life.Done():
		}
	}
	_ = backoff.Sleep(h.life, time.Until(begun.Add(rested+health.Interval))) // the caller checks the context
	return rested
}

func (h *healthService) epochs() health.Epochs {
	if s := h.state.Load(); s != nil {
		return h.changes.Epochs(s.meta)
	}
	return health.Epochs{}
}

func (h *healthService) observe(rested time.Duration) *health.Observation {
	o := &health.Observation{Disk: h.disks.stalls.Status(), Rested: rested, Failed: h.failed.Swap(false), Servable: h.servable.Swap(false)}
	o.Timeout = min(h.coord.Timeouts().Read, h.coord.Timeouts().Write)
	// Only in periodic mode does every answer wait for the writes of the commit log.
	o.Disk.LogWriteStopped = o.Disk.LogWriteStopped && h.opts.Storage.Sync == storage.SyncPeriodic
	o.HearsLeader, o.Successors = h.meta.Leadership()
	// The list begins behind this node, so that the nodes of a large cluster do not all choose the same witnesses.
	nodes := h.nodes()
	at := slices.IndexFunc(nodes, func(x *ring.Node) bool { return x.ID == h.self.ID })
	for i := 1; i < len(nodes) && at >= 0; i++ {
		x := nodes[(at+i)%len(nodes)]
		o.Peers = append(o.Peers, health.Peer{Address: x.Internode, Up: h.alive(x), SameDC: x.DC == h.self.DC, Progress: h.peers.Progress(x.Internode)})
	}
	return o
}

func (h *healthService) logChanges(old, next *health.Verdict) {
	log := h.opts.Log
	switch {
	case next.Refusing && !old.Refusing && h.Refusal(false) != nil:
		log.WarnContext(event.Sick.Mark(), "This node sends its clients to other nodes, because it is sick: "+next.Fault)
	case next.Unready && !old.Unready:
		log.WarnContext(event.Sick.Mark(), "This node is not ready, because it is sick: "+next.Fault)
	case old.Unready && !next.Unready:
		log.InfoContext(event.Well.Mark(), "This node is ready again")
	}
	for at, s := range next.Suspects {
		if s.Confirmed && !old.Suspects[at].Confirmed {
			log.WarnContext(event.Sick.Mark(), fmt.Sprintf("Requests avoid node %v, because it is sick: %s", at, s.Cause))
		}
	}
	for at, s := range old.Suspects {
		if _, still := next.Suspects[at]; s.Confirmed && !still {
			log.InfoContext(event.Well.Mark(), fmt.Sprintf("Node %v is well again", at))
		}
	}
}

// Suspect implements coordinator.Health.
func (h *healthService) Suspect(x *ring.Node) bool {
	if x.ID == h.self.ID {
		return h.disks.stalls.Status().Fault != ""
	}
	_, suspected := h.monitor.Verdict().Suspects[x.Internode]
	return suspected
}

// DiskDoubted implements coordinator.Health.
func (h *healthService) DiskDoubted() bool { return h.disks.stalls.Status().Doubted && h.HasPeers() }

// isSick reports whether the suspicion against a peer is confirmed.
func (h *healthService) isSick(peer netip.AddrPort) bool {
	return h.monitor.Verdict().Suspects[peer].Confirmed
}

// ownFault says what is wrong with this node, or returns "".
func (h *healthService) ownFault() string {
	return cmp.Or(h.disks.stalls.Status().Fault, h.monitor.Verdict().Fault)
}

// sickPeers lists the peers that this node has found to be sick.
func (h *healthService) sickPeers() (sick []checkup.SickPeer) {
	suspects := h.monitor.Verdict().Suspects
	for _, x := range h.nodes() {
		if s := suspects[x.Internode]; s.Confirmed {
			sick = append(sick, checkup.SickPeer{HostID: uuidText(x.ID), Cause: s.Cause})
		}
	}
	return sick
}

// unready returns an error while the node is sick and other nodes serve clients better.
func (h *healthService) unready() error {
	if v := h.monitor.Verdict(); v.Unready {
		return errors.New("the node is sick: " + v.Fault)
	}
	return nil
}
