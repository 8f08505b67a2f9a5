package internode

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
)

// Peers is the network of a node that is not standalone.
type Peers struct {
	*messaging.Messenger
	Gossip *gossip.Service
	// This array holds the message handlers that can be set only after the storage engine has opened. It is indexed by verb, and the list
	// DataVerbs names these verbs.
	late [256]atomic.Pointer[messaging.Handler]
}

// DataVerbs lists the message verbs that a node can answer only when its storage engine is open.
var DataVerbs = [...]messaging.Verb{
	messaging.Inspect,
	messaging.ReadParts, messaging.PaxosRead, messaging.KeepsMarks,
	messaging.Write, messaging.Read, messaging.ReadRange, messaging.ReadRepair, messaging.PaxosPrepare, messaging.PaxosPropose, messaging.PaxosCommit,
	messaging.CounterLead, messaging.Truncate, messaging.BatchStore, messaging.BatchRemove, messaging.Compare, messaging.RepairNote,
	messaging.TruncateStep, messaging.SiftedHint, messaging.Relay, messaging.Relayed, messaging.Survey, messaging.Migration,
	messaging.TransactionPrepare, messaging.TransactionAccept, messaging.TransactionCommit, messaging.TransactionFinish, messaging.TransactionOrder,
	messaging.TransactionNewest, messaging.FeedFetch, messaging.FeedSync, messaging.FeedBeat, messaging.FeedPull,
	messaging.ViewCheck,
}

// ErrStarting is what a node answers before its storage engine is open.
var ErrStarting = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "the node is starting"}

// Alive implements coordinator.Network.
func (p *Peers) Alive(n *ring.Node) bool { return p.Gossip.Alive(n.Internode) }

// LateHandler returns the handler of one of the DataVerbs, or nil while the node starts.
func (p *Peers) LateHandler(v messaging.Verb) *messaging.Handler { return p.late[v].Load() }

// Late returns a network that accepts the handlers of the DataVerbs after the start.
func (p *Peers) Late() Network { return lateNetwork{p} }

// lateNetwork accepts handlers after the network has started.
type lateNetwork struct{ *Peers }

// Handle sets the handler of one of the DataVerbs.
func (l lateNetwork) Handle(v messaging.Verb, f messaging.Handler) {
	if !slices.Contains(DataVerbs[:], v) {
		panic(fmt.Sprintf("%v is missing in DataVerbs: nobody would answer it", v))
	}
	l.late[v].Store(&f)
}

// Received returns how many requests for data have come from other nodes, and how many of them are not answered yet.
func (p *Peers) Received() (all, open int64) {
	for _, s := range p.Peers() {
		for _, lane := range []messaging.Lane{messaging.Small, messaging.Large} {
			all += s.Inbound[lane].Received.Count
			open += s.Inbound[lane].Scheduled.Count
		}
	}
	return all, open
}
