package clients

import (
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
)

// driverPatience is the longest time for which a driver waits for an answer by default. A request that is older has failed for the
// application, and the driver does not repeat it when its connection closes.
const driverPatience = 12 * time.Second

// FollowRefusal must be called several times a second while the node refuses every request, and once after that. Only one goroutine may
// call it. It does not block.
//
// No error code makes every driver try another node, but all of them leave a node that closes its connections. So the node closes them,
// and has itself announced as down, as long as another node of its data center serves clients. The CQL server keeps running, so the
// operator's choice of disablebinary or enablebinary is not touched.
func (cs *Service) FollowRefusal(refusing bool) {
	if !refusing {
		cs.refusingSince = time.Time{}
	} else if cs.refusingSince.IsZero() {
		cs.refusingSince = time.Now()
	}
	aside := refusing && slices.ContainsFunc(cs.opts.Cluster.Nodes(), cs.canTakeClients)
	if t := cs.native.Load(); aside && t != nil {
		(*t).Dismiss(time.Since(cs.refusingSince) >= driverPatience)
	}
	cs.opts.Gossiper.StepAside(aside)
}

// canTakeClients reports whether x is another node of this data center that serves clients.
func (cs *Service) canTakeClients(x *ring.Node) bool {
	return x.ID != cs.opts.Self.ID && x.DC == cs.opts.Self.DC && cs.opts.Cluster.Alive(x) &&
		cs.opts.Gossiper.GossipValue(x.Internode, gossip.RPCReady) == "true"
}
