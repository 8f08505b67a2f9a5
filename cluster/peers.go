package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/hint"
	"github.com/helenusdb/helenus/cluster/internal/gossip"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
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
	// Batchlog is the value of the setting batchlog_endpoint_strategy.
	Batchlog string
	// RepairWindow limits the bytes of rows that one repair, rebuild or move has in flight. 0 means 32 MiB.
	RepairWindow int64
	// FullRepairInterval is the setting auto_repair_full_interval. 0 means 30 days. If it is negative, every scheduled repair compares all
	// data.
	FullRepairInterval time.Duration
	// NoSchedule stands for the setting auto_repair: false. Repairs then run only on request.
	NoSchedule bool
	// ServeWhenSick stands for the setting refuse_clients_when_sick: false.
	ServeWhenSick bool
	Limits        messaging.Limits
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

// alone is the network of a cluster of one node.
type alone struct{}

func (alone) Call(_ netip.AddrPort, _ messaging.Message, done func([]byte, error)) {
	if done != nil {
		go done(nil, messaging.ErrUnreachable)
	}
}

func (alone) Alive(*ring.Node) bool { return false }

func (alone) Handle(messaging.Verb, messaging.Handler) {}

// peers is the network of a node that is not standalone.
type peers struct {
	*messaging.Messenger
	gossip *gossip.Service
	// This array holds the message handlers that can be set only after the storage engine has opened. It is indexed by verb, and the list
	// dataVerbs names these verbs.
	late [256]atomic.Pointer[messaging.Handler]
	meta *metadata.Service // nil before start
	// This WaitGroup lets Close wait for the goroutine that runs followSeeds. That goroutine ends when the node's background context
	// (core.life) is cancelled.
	resolving sync.WaitGroup
}

// dataVerbs lists the message verbs that a node can answer only when its storage engine is open.
var dataVerbs = [...]messaging.Verb{
	messaging.Inspect,
	messaging.ReadParts, messaging.PaxosRead, messaging.KeepsMarks,
	messaging.Write, messaging.Read, messaging.ReadRange, messaging.ReadRepair, messaging.PaxosPrepare, messaging.PaxosPropose, messaging.PaxosCommit,
	messaging.CounterLead, messaging.Truncate, messaging.BatchStore, messaging.BatchRemove, messaging.Hint, messaging.Compare, messaging.RepairNote,
	messaging.TruncateStep, messaging.SiftedHint, messaging.Relay, messaging.Relayed, messaging.Survey, messaging.Migration,
	messaging.TransactionPrepare, messaging.TransactionAccept, messaging.TransactionCommit, messaging.TransactionFinish, messaging.TransactionOrder,
	messaging.TransactionNewest, messaging.FeedFetch, messaging.FeedSync, messaging.FeedBeat, messaging.FeedPull,
}

// errStarting is what a node answers before its storage engine is open.
var errStarting = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "the node is starting"}

// Alive implements coordinator.Network.
func (p *peers) Alive(n *ring.Node) bool { return p.gossip.Alive(n.Internode) }

// lateNetwork accepts handlers after the network has started.
type lateNetwork struct{ *peers }

// Handle sets the handler of one of the dataVerbs.
func (l lateNetwork) Handle(v messaging.Verb, f messaging.Handler) {
	if !slices.Contains(dataVerbs[:], v) {
		panic(fmt.Sprintf("%v is missing in dataVerbs: nobody would answer it", v))
	}
	l.late[v].Store(&f)
}

// start listens, joins the cluster and starts gossip.
func (p *peers) start(ctx context.Context, n *core) error {
	host := n.meta.HostID()
	if p.meta = n.meta; n.opts.Peers.SeedSource != nil {
		p.meta.SetSeeds(n.opts.Peers.SeedSource.Resolve(ctx))
		p.resolving.Go(func() { p.followSeeds(n) })
	}
	p.Start(host, n.opts.Peers.Listener)
	if err := n.meta.Join(ctx); err != nil {
		return err
	}
	if err := n.noteOldCopy(); err != nil {
		return err
	}
	return p.gossip.Start(host, n.meta.State().Cluster.ID)
}

// followSeeds looks up the seeds again and again, while the node has not found its cluster or cannot reach some member. It also does
// so while a node of another cluster is reported, because a seed's address may merely be out of date.
func (p *peers) followSeeds(n *core) {
	for pulse.Sleep(n.life, resolveEvery) == nil {
		if source, nodes := n.opts.Peers.SeedSource, n.nodes(); len(nodes) == 0 {
			p.meta.SetSeeds(source.Resolve(n.life))
		} else if slices.ContainsFunc(nodes, func(x *ring.Node) bool { return !p.Alive(x) }) || len(p.meta.Namesakes()) > 0 {
			p.meta.SetSeeds(source.Refresh(n.life, p.gossip.Alive))
		}
	}
}

// Close announces the shutdown and closes the network. The caller must already have cancelled the node's background context, core.life.
func (p *peers) Close() error {
	if p.resolving.Wait(); p.meta != nil {
		p.meta.Farewell()
	}
	return errors.Join(p.gossip.Close(), p.Messenger.Close())
}

// This method returns how many requests for data have come from other nodes, and how many of them are not answered yet.
func (p *peers) received() (all, open int64) {
	for _, s := range p.Peers() {
		for _, lane := range []messaging.Lane{messaging.Small, messaging.Large} {
			all += s.Inbound[lane].Received.Count
			open += s.Inbound[lane].Scheduled.Count
		}
	}
	return all, open
}

// callPeer sends a request to another node, and waits for the answer.
func callPeer(ctx context.Context, net network, x *ring.Node, m messaging.Message) ([]byte, error) {
	var answer []byte
	ended := make(chan error, 1)
	m.To = x.ID
	net.Call(x.Internode, m, func(b []byte, err error) {
		answer = bytes.Clone(b)
		ended <- err
	})
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case err := <-ended:
		return answer, err
	}
}
