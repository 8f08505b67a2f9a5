package replica

import (
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// routeViews implements storage.ViewRouter. Each base replica sends its view updates to one view replica, which is the node itself if
// possible. Updates for other nodes are stored as a batch, atomically with the base write, until they are acknowledged. If no
// acknowledgement comes, ReplayBatches sends the updates to all view replicas.
//
// Source: org.apache.cassandra.service.StorageProxy.mutateMV.
func (r *Replica) routeViews(base token.Token, changes []request.Mutation) (here []request.Mutation, then func()) {
	type parcel struct {
		to      *ring.Node
		changes []request.Mutation
	}
	var parcels []parcel
	send := func(to *ring.Node, m request.Mutation) {
		if to.ID == r.self.ID {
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
	spread, complete := r.spreadRemovals(base, changes)
	if !complete {
		here = append(here, r.batch(r.env.NewID(), request.EncodeMutations(nil, changes)))
	}
	if len(parcels) == 0 {
		return here, spread
	}
	ids, records := make([]schema.UUID, len(parcels)), make([][]byte, len(parcels))
	views := make([]schema.UUID, len(parcels))
	for i, p := range parcels {
		ids[i], views[i], records[i] = r.env.NewID(), p.changes[0].Table.ID, request.EncodeMutations(nil, p.changes)
		here = append(here, r.batch(ids[i], records[i]))
	}
	return here, func() {
		for i, p := range parcels {
			r.sendViewUpdates(p.to, views[i], records[i], func(err error) {
				if err == nil {
					_ = r.DropBatch(ids[i]) // on failure the batch is replayed, which is harmless
				}
			})
		}
		if spread != nil {
			spread()
		}
	}
}

// sendViewUpdates delivers view updates, encoded by request.EncodeMutations, to another replica. The id names one of the updated views.
// During a TRUNCATE it sends nothing, and the updates stay in the batch log. When the batch log is replayed later, the node can tell
// whether the updates are older than the truncation.
func (r *Replica) sendViewUpdates(to *ring.Node, view schema.UUID, record []byte, done func(error)) {
	flying := r.coord.Depart()
	end := func(_ []byte, err error) {
		if flying.Add(-1); err != nil {
			// The callback may store a batch, and the goroutine that reports timeouts must not wait for the disk.
			r.env.Go(func() { done(err) })
			return
		}
		done(nil)
	}
	if r.coord.Truncating(view) {
		end(nil, messaging.ErrUnreachable)
		return
	}
	m := messaging.Message{Verb: messaging.Write, To: to.ID, Body: record, Timeout: r.coord.Timeouts().Write}
	r.coord.Network().Call(to.Internode, m, end)
}

// spreadRemovals returns a function that also sends view updates to the other live view replicas of this data center. It returns nil if no
// update removes a row. The result "complete" is false if such a replica is down, so that the caller must store the updates as a batch.
//
// After a failed write, this node may be the only base replica that had the old base row. Even so, read repairs may have copied the
// matching view row to all view replicas. Only this node then knows that those copies must be removed. An extra update that is not
// acknowledged is stored as a batch. Storing each one in advance would make every change of a view's key dearer.
func (r *Replica) spreadRemovals(base token.Token, changes []request.Mutation) (spread func(), complete bool) {
	if complete = true; !slices.ContainsFunc(changes, removesRow) {
		return nil, complete
	}
	var nodes []*ring.Node
	var records [][]request.Mutation
	for _, m := range changes {
		p := r.cluster.Placement(m.Table)
		if p == nil || p.Other() != nil {
			continue
		}
		partners := r.partners(p, base, m.Token)
		for _, n := range r.near(p, m.Token) {
			if partners == nil || ring.Has(partners, n.ID) {
				continue
			}
			if !r.alive(n) {
				complete = false
				continue
			}
			if !slices.Contains(nodes, n) {
				nodes, records = append(nodes, n), append(records, nil)
			}
			i := slices.Index(nodes, n)
			records[i] = append(records[i], m)
		}
	}
	if nodes == nil {
		return nil, complete
	}
	// A batch gets the time of the write, so that a TRUNCATE during the wait for the answer makes it obsolete.
	made, at := time.UnixMicro(r.clock.Count()), r.clock.Trusted()
	return func() {
		for i, n := range nodes {
			record := request.EncodeMutations(nil, records[i])
			r.sendViewUpdates(n, records[i][0].Table.ID, record, func(err error) {
				if err != nil && complete {
					// If this fails too, a repair of the view removes the row.
					_, _ = r.apply([]request.Mutation{r.batchRow(coordinator.KeptBatch{ID: r.env.NewID(), Made: made, At: at, Record: record})})
				}
			})
		}
	}, complete
}

// removesRow reports whether a view update deletes its row or expires the row's liveness marker.
func removesRow(m request.Mutation) (removes bool) {
	if m.Stats.MinLocal == row.NoLocal {
		return false
	}
	var x row.Row
	// Decoding cannot fail, because this node has just built the mutation.
	_ = m.EachRow(&x, func([]byte) {
		removes = removes || x.Liveness.TTL == row.ExpiredTTL || !x.Deletion.IsLive() && x.Deletion.Deletes(x.Liveness.Timestamp)
	})
	return removes
}

// This method returns those replicas of a token that take part in the pairing of base replicas with view replicas. With
// NetworkTopologyStrategy, these are the replicas in this data center. With other strategies, all replicas take part.
func (r *Replica) near(p *ring.Placement, of token.Token) []*ring.Node {
	return sliceutil.Filter(p.Replicas(of), func(n *ring.Node) bool { return p.Strategy.Kind != ring.NetworkTopology || n.DC == r.self.DC })
}

// This method returns the view replicas to which this node sends a view update. While data move, nodes may disagree on how base replicas
// and view replicas are paired. During a move, each base replica that has the old rows therefore sends to all view replicas. So does a
// former base replica that still owes its rows, because no other node may have the old row.
func (r *Replica) targets(view *schema.Table, base, of token.Token) []*ring.Node {
	switch p := r.cluster.Placement(view); {
	case p == nil:
	case !ring.Has(p.Writers(base), r.self.ID) && r.cluster.Owes(view.Keyspace):
		return p.Writers(of)
	case p.Other() == nil:
		return r.partners(p, base, of)
	case ring.Has(p.Complete(base), r.self.ID):
		return p.Writers(of)
	}
	return nil
}

// This method returns the view replicas that this node updates, or nil if this node is not a base replica. Each base replica is paired
// with one view replica, its partner. A node that is both a base replica and a view replica is its own partner. The remaining replicas are
// paired by position. NetworkTopologyStrategy pairs within each data center. Source: org.apache.cassandra.db.view.ViewUtils.
//
// The result also has the live partners of base replicas that are down. The reason is that this node may be the only live base replica
// with the old row. If this node updated only its own partner, a read at QUORUM could still see the old view row.
func (r *Replica) partners(p *ring.Placement, base, of token.Token) (out []*ring.Node) {
	bases, views := r.near(p, base), r.near(p, of)
	if !ring.Has(bases, r.self.ID) {
		return nil
	}
	free := sliceutil.Filter(views, func(n *ring.Node) bool { return !ring.Has(bases, n.ID) })
	for _, n := range bases {
		partner := n
		if !ring.Has(views, n.ID) {
			if len(free) == 0 {
				continue
			}
			partner, free = free[0], free[1:]
		}
		if n.ID == r.self.ID || !r.alive(n) && r.alive(partner) {
			out = append(out, partner)
		}
	}
	return out
}
