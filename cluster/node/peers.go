package node

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/pulse"
)

// PeerOptions configure how a node communicates with other nodes.
type PeerOptions struct {
	// Listener accepts the connections of peers. It listens at Options.Internode, or at the local address to which Options.Internode is
	// mapped. The node closes the listener.
	Listener net.Listener
	// Dial connects to peers. Nil means the default dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Seeds are the addresses at which a node looks for its cluster. Only a seed creates a new cluster, and only if no member of an
	// existing cluster contacts the seed first. The field Listen says how long the seed waits for such a contact.
	Seeds  []netip.AddrPort
	Listen time.Duration
	// SeedSource, if set, replaces Seeds. It is resolved at the start, and again while some members cannot be reached.
	SeedSource SeedSource
	// SeedsByName says that the seeds were configured with a host name.
	SeedsByName bool
	// NamedSeeds, unless nil, returns the addresses to which those names lead now. It must not block.
	NamedSeeds func() []netip.AddrPort
	// Rejoins says that a cluster has just removed this node, which now starts with a new folder. It joins the cluster that calls it.
	Rejoins bool
	// JoinWithoutData stands for the setting auto_bootstrap: false.
	JoinWithoutData bool
	// StayOutside stands for the setting join_ring: false. A new node then takes no tokens until nodetool join.
	StayOutside bool
	// EnterLater lets Open return before a new node has its data. The caller then calls EnterRing.
	EnterLater bool
	// Replace is the address of the dead node that this one replaces at its first start, or the zero value.
	Replace netip.AddrPort
	// StableName, unless empty, is a name that stays the same when a node is replaced. Only one node has the name at a time. A new node
	// replaces the dead node of the same name.
	StableName string
	// StayInDefaultRack applies only to a new node with a StableName. If all nodes of the data center are in rack1, the new node joins
	// that rack too.
	StayInDefaultRack bool
	// JoinerPatience is how long a joining node may be down before its join is cancelled. 0 means a minute.
	JoinerPatience time.Duration
	// Hints configures hinted handoff. The node fills in FS, Dir, Find and Log.
	Hints hint.Options
	// NoHintsFor lists the data centers that get no hints.
	NoHintsFor          []string
	PhiConvictThreshold float64
	// RepairWindow limits the bytes of rows that one repair, rebuild or move has in flight. 0 means 32 MiB.
	RepairWindow int64
	// NoSchedule stands for the setting auto_repair: false. Repairs then run only on request.
	NoSchedule bool
	Limits     messaging.Limits
	// Compression and Encryption select the peers whose connections are compressed and encrypted. Encryption may be
	// nil.
	Compression messaging.Scope
	Encryption  *messaging.Encryption
}

// SeedSource looks up the addresses of seeds that are given as host names.
type SeedSource interface {
	// Resolve returns the current addresses of the seeds, in order. A name that has no address gives a zero value.
	Resolve(ctx context.Context) []netip.AddrPort
	// Refresh returns the addresses of all seeds, as Resolve does, but looks up only a few names. It prefers names whose last addresses
	// are not reachable.
	Refresh(ctx context.Context, reachable func(netip.AddrPort) bool) []netip.AddrPort
}

// resolveEvery is how often a node looks up its seeds again while it cannot reach some members.
const resolveEvery = time.Second

// startPeers listens, joins the cluster and starts gossip.
func (n *Node) startPeers(ctx context.Context) error {
	host := n.meta.HostID()
	if source := n.opts.Peers.SeedSource; source != nil {
		n.meta.SetSeeds(source.Resolve(ctx))
		n.resolving.Go(n.followSeeds)
	}
	n.peers.Start(host, n.opts.Peers.Listener)
	if err := n.meta.Join(ctx); err != nil {
		return err
	}
	if err := n.noteOldCopy(); err != nil {
		return err
	}
	return n.peers.Gossip.Start(host, n.meta.State().Cluster.ID)
}

// followSeeds looks up the seeds again and again, while the node has not found its cluster or cannot reach some member. It also does
// so while a node of another cluster is reported, because a seed's address may merely be out of date.
func (n *Node) followSeeds() {
	p := n.peers
	for pulse.Sleep(n.life, resolveEvery) == nil {
		if source, nodes := n.opts.Peers.SeedSource, n.roster.nodes(); len(nodes) == 0 {
			n.meta.SetSeeds(source.Resolve(n.life))
		} else if slices.ContainsFunc(nodes, func(x *ring.Node) bool { return !p.Alive(x) }) || len(n.meta.Namesakes()) > 0 {
			n.meta.SetSeeds(source.Refresh(n.life, p.Gossip.Alive))
		}
	}
}

// closePeers announces the shutdown and closes the network. The caller must already have ended the node's lifetime.
func (n *Node) closePeers() error {
	if n.resolving.Wait(); n.meta != nil {
		n.meta.Farewell()
	}
	return errors.Join(n.peers.Gossip.Close(), n.peers.Close())
}

// sweepWindow returns how many bytes of rows a repair, rebuild or move of this node may have in flight (see repair.Sweep.Window).
func (o *Options) sweepWindow() int64 {
	if o.Peers == nil {
		return 0
	}
	return cmp.Or(o.Peers.RepairWindow, 32<<20)
}

// peers returns the options for the peers, which are all zero on a standalone node.
func (o *Options) peers() *PeerOptions { return cmp.Or(o.Peers, new(PeerOptions)) }
