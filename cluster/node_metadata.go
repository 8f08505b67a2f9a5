package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
)

// This method brings the node up to date with a new metadata state. The metadata log calls it for each state, in order.
func (n *Node) applied(before, next *metadata.State, events []schema.Event) {
	n.following.Lock()
	defer n.following.Unlock()
	if n.engine == nil {
		n.earlyDrops = append(n.earlyDrops, dropsBetween(before, next)...)
		return // the node is starting and reads the state itself
	}
	// A different state with the same epoch is still applied, because a node's address may have changed.
	if now := n.metadata(); next.Precedes(now) || next == now {
		return
	}
	drops := dropsBetween(before, next)
	gone := make([]schema.UUID, len(drops))
	for i, d := range drops {
		gone[i] = d.Table
	}
	defer n.disks.lendReserve(gone...)()
	n.Truncator.noteDrops(drops)
	old := n.state.Load().snapshot
	// State changes of nodes are logged only when this function returns. Whoever sees such a log line can then rely on nodetool status
	// showing the same state.
	defer logStates(n.opts.Log, n.opts.Partitioner, n.metadata(), next)
	if old != next.Schema {
		if remade := remadeSince(next, old.Epoch, old.ByID.Has); len(remade) > 0 && next.Generation == n.metadata().Generation {
			n.engine.SetSchema(without(old, remade, old.Epoch))
		}
		n.Views.forgetViews(n.engine, next, old.Epoch)
		n.engine.SetGeneration(next.Generation)
		// The engine gets the new schema before the schema is published, because any request that sees the new schema must find its tables
		// in the engine.
		n.engine.SetSchema(next.Schema)
		n.Repairs.followGrace(old, next.Schema)
	}
	for _, d := range drops {
		if next.Schema.ByID.At(d.Table) == nil || next.Generation == n.metadata().Generation {
			continue
		}
		if err := n.engine.Truncate(d.Table, nil); err != nil {
			n.opts.Log.Error("The rows of a dropped table may come back in its successor: truncate that", slog.Any("reason", err))
		}
	}
	n.Feeds.follow(next)
	n.Refills.closeRegained(next)
	if err := n.publish(next); err != nil {
		n.opts.Log.Error("The cluster's metadata cannot be followed: " + err.Error())
		return
	}
	n.Truncator.noteGone(drops)
	n.transactions.follow(old)
	if n.loaded.Load() {
		n.Feeds.look()
	}
	n.Schemas.buildIndexes(old, next.Schema)
	n.Views.buildViews(next.Schema)
	n.Gossiper.gossipSchema()
	n.forgetTables(gone, next.Schema)
	n.Clients.checkNodeEvents()
	if m := n.Members.moves.Load(); m != nil {
		m.loop.Post(m.Look)
	}
	if x := n.Repairs.schedule.Load(); x != nil && old != next.Schema && next.AtRest() {
		x.loop.Post(x.lookSoon)
	} else if x != nil {
		x.loop.Post(x.Look)
	}
	for _, e := range events {
		for _, f := range n.listeners {
			f(e)
		}
	}
}

// forgetTables releases what the node's parts keep about dropped tables. Each part that has state by table id must be named here, or a
// node that creates and drops tables grows forever. The engine releases its own state when it gets the new schema.
func (n *Node) forgetTables(dropped []schema.UUID, s *schema.Snapshot) {
	for _, id := range dropped {
		if s.ByID.Has(id) { // a new table has taken over the id
			continue
		}
		n.Proxy.times.tables.Delete(id)
		n.coord.ForgetTable(id)
		n.Views.forgetDropped(id)
		n.Repairs.pins.Forget(id)
		n.events.Forget(id)
	}
	if len(dropped) > 0 {
		n.Repairs.ledger.Forget(s.ByID.Has)
	}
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
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	asked := n.others()
	if len(asked) > 0 && len(n.livePeers()) == 0 { // all members that this node knows may have been replaced, like the node itself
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
