package replica

import (
	"cmp"
	"context"
	"errors"

	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// Inherit copies another node's Paxos state for some ranges of a keyspace to this node. Without that state, the new replicas of a range
// could miss a change that the old replicas have decided but not committed.
func (r *Replica) Inherit(ctx context.Context, c *coordinator.Coordinator, from *ring.Node, keyspace string, ranges token.Ranges) error {
	return r.inherit(ctx, c, from, keyspace, ranges, coordinator.AskData)
}

// InheritAsIs copies another node's Paxos state as Inherit does, but also accepts a node that has lost some of that state.
func (r *Replica) InheritAsIs(ctx context.Context, c *coordinator.Coordinator, from *ring.Node, keyspace string, ranges token.Ranges) error {
	return r.inherit(ctx, c, from, keyspace, ranges, coordinator.AskAsIs)
}

func (r *Replica) inherit(ctx context.Context, c *coordinator.Coordinator, from *ring.Node, keyspace string, ranges token.Ranges, kind byte) error {
	if err := r.inheritVotes(ctx, c, from, keyspace, ranges, kind); err != nil {
		return err
	}
	truncated := c.TruncationGuard()
	return r.paxosOf(ctx, c, from, ranges, kind, func(t *schema.Table, key []byte, s *paxos.State) error {
		if t.Keyspace != keyspace {
			return nil
		}
		return r.unlessTruncated(truncated, t, func() error { return r.acceptor.merge(t, key, s) })
	})
}

// unlessTruncated runs the callback "store", which saves Paxos state that was read from another node. If the table was truncated since
// that read, unlessTruncated returns errTruncated instead.
func (r *Replica) unlessTruncated(truncated func(schema.UUID) bool, t *schema.Table, store func() error) error {
	r.replaying.RLock()
	defer r.replaying.RUnlock()
	if truncated(t.ID) {
		return errTruncated
	}
	return store()
}

// InheritBallots makes this node refuse the same old ballots as another node does, in some ranges of a keyspace. It copies no accepted or
// committed changes, so it adds no rows to the tables.
func (r *Replica) InheritBallots(ctx context.Context, c *coordinator.Coordinator, from *ring.Node, keyspace string, ranges token.Ranges) error {
	return r.paxosOf(ctx, c, from, ranges, coordinator.AskAsIs, func(t *schema.Table, key []byte, s *paxos.State) error {
		if t.Keyspace != keyspace {
			return nil
		}
		r.replaying.RLock()
		defer r.replaying.RUnlock()
		return r.acceptor.merge(t, key, &paxos.State{Promised: paxos.Ballot{Time: max(s.Promised.Time, s.Committed.Time)}})
	})
}

// truncatedOn fetches the times at which another node has last truncated its tables, in milliseconds of that node's counter.
func (r *Replica) truncatedOn(ctx context.Context, n *ring.Node) (func(table schema.UUID) int64, error) {
	theirs, err := r.events.Fetch(ctx, r.coord, n)
	return theirs.EmptiedAt, err
}

var errTruncated = errors.New("a table was truncated while its Paxos state was copied")

// FinishRounds commits or discards the changes of a table that a node has accepted and not committed.
func (r *Replica) FinishRounds(ctx context.Context, c *coordinator.Coordinator, of *ring.Node, table *schema.Table, rg token.Range) error {
	return r.paxosOf(ctx, c, of, token.Ranges{rg}, coordinator.AskData, func(t *schema.Table, key []byte, s *paxos.State) error {
		if t.ID != table.ID || len(s.Proposal) == 0 {
			return nil
		}
		return c.FinishRound(ctx, t, key)
	})
}

// paxosOf reads the Paxos state that node n has in the given ranges, and calls "take" with the state of each partition.
func (r *Replica) paxosOf(ctx context.Context, c *coordinator.Coordinator, n *ring.Node, ranges token.Ranges, kind byte,
	take func(*schema.Table, []byte, *paxos.State) error) error {
	// This function returns the truncation times of node n. The times are fetched from that node when they are first needed.
	var truncatedAt func(schema.UUID) int64
	// The variable "counter" is the monotonic counter of node n. The variable "now" is the real time, as far as this node knows it. Both
	// are read at the same moment, so that times can be converted between the nodes.
	var counter, now int64
	keys := sliceutil.Map(ranges, request.Between)
	return c.ScanNode(ctx, n, r.acceptor.table, keys, kind, func(p *answer.Partition) (err error) {
		for _, item := range p.Items {
			if item.Row == nil || len(item.Row.Clustering[0]) != len(schema.UUID{}) {
				continue
			}
			if t := r.cluster.Table(schema.UUID(item.Row.Clustering[0])); t != nil {
				if truncatedAt == nil {
					if truncatedAt, err = r.truncatedOn(ctx, n); err != nil {
						return err
					}
					if counter, err = r.cluster.CountOn(ctx, n); err != nil {
						return err
					}
					now = r.clock.Trusted().UnixMicro()
				}
				s, version := r.acceptor.stateOf(item.Row)
				dropTruncated(s, version, truncatedAt(t.ID))
				storedAt := r.clock.Trusted().UnixMicro()
				if version >= leastCount {
					storedAt = min(storedAt, timeOf(r.acceptor.committedAt(item.Row, s, version), cmp.Or(counter, now), now))
				}
				// The ballot of the committed change came from a clock that was ahead, so the change would look younger than it is. The
				// change is therefore left out of the copied Paxos state. Nothing is lost, because the change also arrives with the
				// table's data.
				if s.Committed.Time > storedAt+clockSlack.Microseconds() {
					s.Update = nil
				}
				if err := take(t, p.Key, s); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// merge adds another acceptor's Paxos state of a partition to the local state. It does not wait for the commit log. The caller holds
// Replica.replaying.
func (a *acceptor) merge(t *schema.Table, key []byte, other *paxos.State) error {
	a.asked.Store(true)
	defer a.r.engine.LockPartition(a.table, key)()
	s, version, err := a.load(t.ID, key)
	if err != nil {
		return err
	}
	var ms []request.Mutation
	// An old committed change arrives with the table's data. If it were applied again here, it could bring back a row that was truncated
	// or purged.
	a.limitsOf(t, key).expire(other)
	if other.Committed.Time > s.Committed.Time && len(other.Update) > 0 {
		if ms, err = a.r.decode(other.Update); err != nil {
			return err
		}
	}
	committed := other.Committed.Time > s.Committed.Time
	s.Merge(other)
	_, err = a.r.applyDecided(stuck.Conditional, append(ms, a.save(t.ID, key, s, version+1, committed)))
	return err
}
