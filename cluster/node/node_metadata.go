package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tables/truncation"
	"github.com/helenusdb/helenus/cluster/topology/membership"
	"github.com/helenusdb/helenus/cql/schema"
)

// This method brings the node up to date with a new metadata state. The metadata log calls it for each state, in order.
func (n *Node) applied(before, next *metadata.State, events []schema.Event) {
	n.following.Lock()
	defer n.following.Unlock()
	if !n.stage.reached(stageAssembled) {
		n.earlyDrops = append(n.earlyDrops, truncation.DropsBetween(before, next)...)
		return // the node is starting and reads the state itself
	}
	// A different state with the same epoch is still applied, because a node's address may have changed.
	if now := n.view.Metadata(); next.Precedes(now) || next == now {
		return
	}
	drops := truncation.DropsBetween(before, next)
	gone := make([]schema.UUID, len(drops))
	for i, d := range drops {
		gone[i] = d.Table
	}
	defer n.disks.lendReserve(gone...)()
	if len(gone) > 0 {
		if millis, ok := next.ProposedAfter(before); ok {
			defer n.engine.Snapshots().Agree(gone, millis)()
		}
	}
	n.Truncator.NoteDrops(drops)
	old := n.view.State().Snapshot
	// State changes of nodes are logged only when this function returns. Whoever sees such a log line can then rely on nodetool status
	// showing the same state.
	defer membership.LogStates(n.opts.Log, n.opts.Partitioner, n.self.ID, n.view.Metadata(), next)
	if old != next.Schema {
		if remade := truncation.RemadeSince(next, old.Epoch, old.ByID.Has); len(remade) > 0 && next.Generation == n.view.Metadata().Generation {
			n.engine.SetSchema(truncation.Without(old, remade, old.Epoch))
		}
		n.Views.ForgetViews(next, old.Epoch)
		n.engine.SetGeneration(next.Generation)
		// The engine gets the new schema before the schema is published, because any request that sees the new schema must find its tables
		// in the engine.
		n.engine.SetSchema(next.Schema)
		n.retention.FollowGrace(old, next.Schema)
		n.Tables.SetParcelsAside()
	}
	for _, d := range drops {
		if next.Schema.ByID.At(d.Table) == nil || next.Generation == n.view.Metadata().Generation {
			continue
		}
		if err := n.engine.Truncate(d.Table, nil); err != nil {
			n.opts.Log.Error("The rows of a dropped table may come back in its successor: truncate that", slog.Any("reason", err))
		}
	}
	n.Feeds.Follow(next)
	n.Refills.CloseRegained(next)
	if err := n.view.Publish(next); err != nil {
		n.opts.Log.Error("The cluster's metadata cannot be followed: " + err.Error())
		return
	}
	n.Truncator.NoteGone(drops)
	if n.stage.reached(stageLoaded) {
		n.transactions.Follow(old)
		n.Feeds.Look()
	}
	n.Schemas.BuildIndexes(old, next.Schema)
	n.Views.BuildViews(next.Schema)
	// A node that leaves takes with it the checks that it has asked for, and after a removal its rows.
	if n.stage.reached(stageLoaded) && hasLostMember(before, next) {
		n.ViewChecks.SuspectAll()
	}
	n.ViewChecks.Look()
	n.Gossiper.GossipSchema()
	n.forgetTables(gone, next.Schema)
	n.Clients.CheckNodeEvents()
	n.Members.Look()
	n.Repairs.Look(old != next.Schema || !next.AtRest())
	for _, e := range events {
		for _, f := range n.listeners {
			f(e)
		}
	}
}

// hasLostMember reports whether a node that had rows has left the ring. The earlier state may be nil.
func hasLostMember(before, next *metadata.State) bool {
	hasLeft := func(x *ring.Node) bool {
		now := next.Node(x.ID)
		return len(x.Tokens) > 0 && (now == nil || len(now.Tokens) == 0)
	}
	return before != nil && slices.ContainsFunc(before.Topology.Nodes(), hasLeft)
}

// forgetTables releases what the node's parts keep about dropped tables. Each part that has state by table id must be named here, or a
// node that creates and drops tables grows forever. The engine releases its own state when it gets the new schema.
func (n *Node) forgetTables(dropped []schema.UUID, s *schema.Snapshot) {
	for _, id := range dropped {
		if s.ByID.Has(id) { // a new table has taken over the id
			continue
		}
		n.Proxy.Times.Forget(id)
		n.coord.ForgetTable(id)
		n.viewRecords.ForgetDropped(id)
		n.ViewChecks.Forget(id)
		n.events.Forget(id)
	}
	n.retention.Forget(dropped, s)
}

// OnSchemaEvent registers a listener for schema events. The listener runs before the statement is answered and must not
// block. Register it before the node serves requests.
func (n *Node) OnSchemaEvent(f func(schema.Event)) {
	n.following.Lock()
	defer n.following.Unlock()
	n.listeners = append(n.listeners, f)
}

// catchUp waits for the metadata changes that were made while this node was down. It runs after the peers see the node as up, and before
// the node serves clients. Once the node counts as up, new schema changes are not acknowledged until this node has them. So a client finds
// every acknowledged change on this node.
func (n *Node) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ringview.CatchUpTimeout)
	defer cancel()
	asked := n.view.Others()
	if len(asked) > 0 && len(n.view.LivePeers()) == 0 { // all members that this node knows may have been replaced, like the node itself
		asked = n.meta.Addresses()
	}
	err := n.meta.CatchUp(ctx, asked)
	if errors.Is(err, metadata.ErrRemoved) {
		return fmt.Errorf("%w, and can join again only with a new, empty folder and another member among its seeds. %s", err, metadata.SetAsideAdvice(n.opts.Dir))
	}
	if err != nil {
		n.opts.Log.Warn("The schema may be older than that of other nodes: no majority brings this one up to date. "+metadata.RecoverAdvice,
			slog.Any("reason", err))
	}
	return nil
}

// SchemaAfterChange implements admin.Changer. It waits until any schema change that is being applied has finished, and then returns the
// schema. Without the wait, the schema could still list a table that the engine has already dropped.
func (n *Node) SchemaAfterChange() *schema.Snapshot {
	n.following.Lock()
	defer n.following.Unlock()
	return n.Schema()
}
