package replica

import (
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
)

// routeViews implements storage.ViewRouter. Each base replica sends its view updates to one view replica, itself if
// possible. Updates for other nodes are stored as a batch, atomically with the base write, until they are acknowledged.
// If they are not, ReplayBatches sends them to all view replicas.
//
// Source: org.apache.cassandra.service.StorageProxy.mutateMV.
func (r *Replica) routeViews(base token.Token, changes []request.Mutation) (here []request.Mutation, then func()) {
	type parcel struct {
		to      *ring.Node
		changes []request.Mutation
	}
	var parcels []parcel
	send := func(to *ring.Node, m request.Mutation) {
		if to.ID == r.opts.Host {
			here = append(here, m)
			return
		}
		i := slices.IndexFunc(parcels, func(p parcel) bool { return p.to.ID == to.ID })
		if i < 0 {
			i, parcels = len(parcels), append(parcels, parcel{to: to})
		}
		parcels[i].changes = append(parcels[i].changes, m)
	}
	for _, m := range changes {
		for _, to := range r.targets(m.Table, base, m.Token) {
			send(to, m)
		}
	}
	if len(parcels) == 0 {
		return here, nil
	}
	ids, records := make([]schema.UUID, len(parcels)), make([][]byte, len(parcels))
	views := make([]schema.UUID, len(parcels))
	for i, p := range parcels {
		ids[i], views[i], records[i] = r.opts.NewID(), p.changes[0].Table.ID, request.EncodeMutations(nil, p.changes)
		here = append(here, r.batch(ids[i], records[i]))
	}
	return here, func() {
		for i, p := range parcels {
			r.opts.Send(p.to, views[i], records[i], func(err error) {
				if err == nil {
					_ = r.DropBatch(ids[i]) // on failure the batch is replayed, which is harmless
				}
			})
		}
	}
}

// targets returns the view replicas that this node sends an update to. While data move, nodes may disagree on their
// partners. So each base replica that has the old rows sends to all view replicas.
func (r *Replica) targets(view *schema.Table, base, of token.Token) []*ring.Node {
	switch p := r.opts.Placement(view); {
	case p == nil:
	case p.Other() == nil:
		return r.partners(p, base, of)
	case ring.Has(p.Complete(base), r.opts.Host):
		return p.Writers(of)
	}
	return nil
}

// partners returns the view replica that this base replica updates, or nil if this node is no base replica. A node that
// is in both lists is its own partner. The remaining base and view replicas are paired by position.
// NetworkTopologyStrategy pairs within each data center. Source: org.apache.cassandra.db.view.ViewUtils.
//
// The partners of base replicas that are down are added. This node may be the only other one that has the old row, and
// one view replica alone cannot take that row out of a read at QUORUM.
func (r *Replica) partners(p *ring.Placement, base, of token.Token) (out []*ring.Node) {
	near := func(list []*ring.Node) []*ring.Node {
		return lists.Filter(list, func(n *ring.Node) bool { return p.Strategy.Kind != ring.NetworkTopology || n.DC == r.opts.DC })
	}
	bases, views := near(p.Replicas(base)), near(p.Replicas(of))
	if !ring.Has(bases, r.opts.Host) {
		return nil
	}
	free := lists.Filter(views, func(n *ring.Node) bool { return !ring.Has(bases, n.ID) })
	for _, n := range bases {
		partner := n
		if !ring.Has(views, n.ID) {
			if len(free) == 0 {
				continue
			}
			partner, free = free[0], free[1:]
		}
		if n.ID == r.opts.Host || !r.opts.Alive(n) && r.opts.Alive(partner) {
			out = append(out, partner)
		}
	}
	return out
}
