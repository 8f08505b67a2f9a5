package healthpart

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/ring"
)

// Suspects says which nodes are sick. It is apart from the Service because the coordinator needs it, and the Service needs the coordinator.
type Suspects struct{ opts SuspectsOptions }

// Suspect implements coordinator.Health.
func (h *Suspects) Suspect(x *ring.Node) bool {
	if x.ID == h.opts.Self.ID {
		return h.opts.Stalls.Status().Fault != ""
	}
	_, suspected := h.opts.Monitor.Verdict().Suspects[x.Internode]
	return suspected
}

// DiskDoubted implements coordinator.Health.
func (h *Suspects) DiskDoubted() bool {
	return h.opts.Stalls.Status().Doubted && h.opts.Cluster.HasPeers()
}

// IsSick reports whether the suspicion against a peer is confirmed.
func (h *Suspects) IsSick(peer netip.AddrPort) bool {
	return h.opts.Monitor.Verdict().Suspects[peer].Confirmed
}

// OwnFault says what is wrong with this node, or returns "".
func (h *Suspects) OwnFault() string {
	return cmp.Or(h.opts.Stalls.Status().Fault, h.opts.Monitor.Verdict().Fault)
}

// SickPeers lists the peers that this node has found to be sick.
func (h *Suspects) SickPeers() (sick []checkup.SickPeer) {
	suspects := h.opts.Monitor.Verdict().Suspects
	for _, x := range h.opts.Cluster.Nodes() {
		if s := suspects[x.Internode]; s.Confirmed {
			sick = append(sick, checkup.SickPeer{HostID: x.ID.String(), Cause: s.Cause})
		}
	}
	return sick
}

// Unready returns an error while the node is sick and other nodes serve clients better.
func (h *Suspects) Unready() error {
	if v := h.opts.Monitor.Verdict(); v.Unready {
		return errors.New("the node is sick: " + v.Fault)
	}
	return nil
}

// AddMetrics implements report.Metered.
func (h *Suspects) AddMetrics(m *metrics.Node) {
	m.Own("sick", "1 while this node's disk stalls, its links fail, or it falls behind the schema.", metrics.One(h.OwnFault() != ""))
	m.Own("disk_stalled", "1 while this node's disk takes far too long for reads, writes or syncs.", metrics.One(h.Suspect(h.opts.Self)))
	m.Own("sick_peers", "Other nodes that are up, but that requests avoid.", int64(len(h.SickPeers())))
}

// AddFacts implements report.Checked.
func (h *Suspects) AddFacts(_ context.Context, _ time.Time, f *checkup.Facts) error {
	f.Fault, f.SickPeers = h.OwnFault(), h.SickPeers()
	return nil
}
