package coordinator

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Read returns the rows of rd at level cl, deletions included. The caller may reuse rd after closing the iterator.
func (c *Coordinator) Read(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency) (row.Iterator, error) {
	local, err := c.judge(p, rd, cl)
	if err != nil {
		return nil, err
	}
	if local && c.current(p.Epoch) == nil {
		it, err := c.local.Read(ctx, rd)
		if err != nil {
			return nil, c.ReadError(err, cl)
		}
		if rd.Narrow() {
			return it, nil
		}
		rows := row.New[localRows](rd.Scratch)
		*rows = localRows{it, c, cl}
		return rows, nil
	}
	scratch := rd.Scratch
	// The read is cloned, because requests to replicas and read repairs may outlive the iterator.
	if rd, err = rd.Clone(); err != nil {
		return nil, err
	}
	if len(rd.Filter) > 0 || rd.Index != nil || rd.Nearest != nil {
		if cl.IsSerial() && rd.Keys != nil {
			if err := c.finishRounds(ctx, p, rd, cl); err != nil {
				return nil, err
			}
			cl = ring.QuorumOf(cl)
		}
		return c.readMatching(ctx, p, rd, cl)
	}
	s := c.newScan(ctx, p, rd, cl)
	if cl.IsSerial() && rd.Keys != nil {
		s.start, s.size.most = c.startSerial, 1
	}
	return request.Resuming(merge.RowsIn(ctx, scratch, c.layoutOf(rd.Table), s), rd), nil
}

// Stored returns the merged partitions of a read without filters, with all their tombstones. rd must not change afterwards.
func (c *Coordinator) Stored(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency) (row.Source, error) {
	if _, err := c.judge(p, rd, cl); err != nil {
		return nil, err
	}
	return c.newScan(ctx, p, rd, cl), nil
}

// layoutOf returns the row layout of a table. It keeps recent layouts in a small cache.
func (c *Coordinator) layoutOf(t *schema.Table) *row.Layout {
	kept := &c.layouts[t.ID[2]^t.ID[3]]
	l := kept.Load()
	if l == nil || l.Table != t {
		l = row.NewLayout(t)
		kept.Store(l)
	}
	return l
}

// IsLocal reports whether the local replica alone can answer rd.
func (c *Coordinator) IsLocal(p *ring.Placement, rd *request.Read, cl cql.Consistency) bool {
	local, err := c.judge(p, rd, cl)
	return local && err == nil
}

// Route describes how a read would be executed. units is the number of partitions or token ranges in rd. asked is the number of replicas
// that are asked for each unit, and replicas is the largest number of replicas that a unit has. local reports whether the local replica
// alone can answer.
func (c *Coordinator) Route(p *ring.Placement, rd *request.Read, cl cql.Consistency) (units, asked, replicas int, local bool) {
	for _, group := range c.asked(p, rd) {
		replicas = max(replicas, len(group))
	}
	if units, local = len(rd.Keys), c.IsLocal(p, rd, cl); rd.Keys == nil && local {
		units = 1
	} else if rd.Keys == nil {
		units = len(spansIn(p, rd.Range))
	}
	return units, p.BlockFor(cl, c.self.DC), replicas, local
}

// judge checks that enough replicas are up for rd, and reports whether the local replica alone can answer.
func (c *Coordinator) judge(p *ring.Placement, rd *request.Read, cl cql.Consistency) (local bool, err error) {
	serial := cl.IsSerial() && rd.Keys != nil
	// A serial read needs a Paxos round even with one replica, which may have accepted a proposal and not applied it yet.
	local = p.BlockFor(cl, c.self.DC) == 1 && (!serial || isAlone(p))
	for _, replicas := range c.asked(p, rd) {
		if serial {
			err = c.canAgree(replicas, cl)
		} else if short := p.Sufficient(cl, c.self.DC, replicas, c.alive); short != nil {
			err = short
		}
		if err != nil {
			return false, err
		}
		local = local && c.holds(replicas)
	}
	return local && !c.lacks(rd), nil
}

// asked returns the replica sets that rd touches.
func (c *Coordinator) asked(p *ring.Placement, rd *request.Read) (groups [][]*ring.Node) {
	if len(p.Sets()) == 1 || rd.Keys == nil && rd.Range.Start.Open && rd.Range.End.Open {
		return p.Sets()
	}
	for _, key := range rd.Keys {
		groups = append(groups, p.Replicas(c.token(key)))
	}
	if rd.Keys == nil {
		for _, x := range spansIn(p, rd.Range) {
			groups = append(groups, x.Replicas)
		}
	}
	return groups
}

// holds reports whether this node is among replicas.
func (c *Coordinator) holds(replicas []*ring.Node) bool {
	return slices.ContainsFunc(replicas, c.isSelf)
}

// ReadError converts a read error of the local replica to a ReadFailure. Client-facing errors pass through.
func (c *Coordinator) ReadError(err error, cl cql.Consistency) error {
	if answer := answerOf(err); answer != nil {
		return answer
	}
	a := Acks{Consistency: cl, Need: 1}
	a.Fail(c.self, failure(c.self, err))
	return a.ReadFailure(false)
}

// localRows wraps the local replica's iterator, so that its failures reach clients in the same form as a remote replica's failures.
type localRows struct {
	row.Iterator
	c  *Coordinator
	cl cql.Consistency
}

// Err implements row.Iterator.
func (l *localRows) Err() error {
	err := l.Iterator.Err()
	if err != nil && messaging.FailureOf(err).Reason != cql.ReasonUnknown {
		return l.c.ReadError(err, l.cl)
	}
	return err
}
