package replica

import (
	"context"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// Voter returns the transaction voter of this replica.
func (r *Replica) Voter() *transaction.Voter { return r.voter }

// newVoter returns the transaction voter of a replica.
func newVoter(r *Replica) *transaction.Voter {
	return transaction.NewVoter(transaction.Options{
		Self: r.self.ID, DC: r.self.DC, Engine: r.engine, Replica: r, Gaps: r.gaps, Stuck: r.stuck, Refusal: r.refusal,
		ApplyNew: func(ms []request.Mutation) (commit storage.Commit, err error) {
			if commit, err = r.apply(ms); r.awaited(commit, ms) == nil {
				return storage.Commit{}, err
			}
			return commit, err
		},
		Apply: func(ms []request.Mutation) (storage.Commit, error) { return r.applyDecided(stuck.Transaction, ms) },
		Clock: r.env, Spawn: r.env.Spawn, Land: r.env.Land, Keep: r.opts.KeepVotes,
		Micros: r.clock.Timestamp, Count: r.clock.Count, Now: r.clock.Trusted, Token: r.token, TruncatedAt: r.events.EmptiedAt,
		Table: r.cluster.Table, Placement: r.cluster.Placement, Nodes: r.cluster.Nodes, Epoch: r.cluster.Epoch, Fence: r.cluster.Fence,
	})
}

func (r *Replica) serveVotes(p Peers) {
	for _, v := range transaction.Verbs {
		p.Net.Handle(v, func(q *messaging.Request, reply func([]byte, error)) {
			p.Await(q.Epoch, q.Deadline, func() { r.voter.Serve(v, q, reply) })
		})
	}
}

// inheritVotes copies another node's transaction state for some ranges of a keyspace to this node.
func (r *Replica) inheritVotes(ctx context.Context, c *coordinator.Coordinator, from *ring.Node, keyspace string, ranges token.Ranges, kind byte) error {
	if !r.cluster.HasTransactions() {
		return nil
	}
	truncated := c.TruncationGuard()
	if err := r.voter.Meet(ctx, c, from); err != nil {
		return err
	}
	// This function returns the other node's truncation times. The times are fetched from that node when they are first needed.
	var truncatedAt func(schema.UUID) int64
	err := c.ScanNode(ctx, from, r.acceptor.table, sliceutil.Map(ranges, request.Between), kind, func(p *answer.Partition) (err error) {
		for _, item := range p.Items {
			t := r.voter.TableOf(item.Row)
			if t == nil || t.Keyspace != keyspace {
				continue
			}
			if truncatedAt == nil {
				if truncatedAt, err = r.truncatedOn(ctx, from); err != nil {
					return err
				}
			}
			if err := r.unlessTruncated(truncated, t, func() error { return r.voter.Inherit(t, p.Key, item.Row, truncatedAt(t.ID)) }); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.voter.Meet(ctx, c, from)
}
