package coordinator

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Read carries out a read at the given consistency level, and returns the rows, including deletions. The caller may reuse the request
// after closing the iterator.
func (c *Coordinator) Read(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency) (row.Iterator, error) {
	local, err := c.judge(p, rd, cl)
	if err != nil {
		return nil, err
	}
	if rd.Task != nil && !cl.IsSerial() { // a Paxos round must not wait for turns, because it holds up writers
		paced := row.New[fair.Paced](rd.Scratch)
		*paced = fair.Paced{Context: ctx, Task: rd.Task}
		ctx = paced
	}
	if local && c.current(p.Epoch) == nil {
		it, err := c.local.Read(ctx, rd)
		if err != nil {
			return nil, c.ReadError(err, cl)
		}
		if cl.IsSerial() {
			it = &syncedRows{Iterator: it, c: c, table: rd.Table, level: cl}
		}
		if rd.Narrow() {
			return it, nil
		}
		return c.LocalRows(it, rd, cl), nil
	}
	if rd.Nearest != nil {
		return c.readRanked(ctx, p, rd, cl)
	}
	scratch, pause := rd.Scratch, rd.Pause
	// The read is cloned, because requests to replicas and read repairs may outlive the iterator.
	if rd, err = rd.Clone(); err != nil {
		return nil, err
	}
	if rd.InShares = !rd.ByName(); pause != nil {
		pause.Share = c.store.TombstoneShare()
	}
	if len(rd.Filter) > 0 || rd.Index != nil {
		if cl.IsSerial() && rd.Keys != nil {
			if err := c.finishRounds(ctx, p, rd, cl); err != nil {
				return nil, err
			}
			cl = ring.QuorumOf(cl)
		}
		return c.readMatching(ctx, p, rd, cl, pause)
	}
	s := c.newScan(ctx, p, rd, cl)
	if s.pause = pause; cl.IsSerial() && rd.Keys != nil {
		s.start, s.size.most = c.startSerial, 1
	}
	if rd.AtOnce {
		s.ask(false)
	}
	return request.Resuming(merge.RowsIn(ctx, scratch, c.layoutOf(rd.Table), c.countedScan(s)), rd), nil
}

// Stored carries out a read that has no filters, and returns the merged partitions with all their tombstones. The caller must not change
// the request afterwards.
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

// IsLocal reports whether the local replica alone can answer the read.
func (c *Coordinator) IsLocal(p *ring.Placement, rd *request.Read, cl cql.Consistency) bool {
	local, err := c.judge(p, rd, cl)
	return local && err == nil
}

// Route describes how a read would be executed. The result "units" is the number of partitions or token ranges in the read. The result
// "asked" is the number of replicas that are asked for each of them. The result "replicas" is the largest number of replicas that any of
// them has. The result "local" is true if the local replica alone can answer.
func (c *Coordinator) Route(p *ring.Placement, rd *request.Read, cl cql.Consistency) (units, asked, replicas int, local bool) {
	for _, group := range c.ReplicaSets(p, rd) {
		replicas = max(replicas, len(group))
	}
	if units, local = len(rd.Keys), c.IsLocal(p, rd, cl); rd.Keys == nil && local {
		units = 1
	} else if rd.Keys == nil {
		units = len(spansIn(p, rd.Range))
	}
	return units, p.BlockFor(cl, c.self.DC), replicas, local
}

// This method checks that enough replicas are up for a read, and reports whether the local replica alone can answer.
func (c *Coordinator) judge(p *ring.Placement, rd *request.Read, cl cql.Consistency) (local bool, err error) {
	serial := cl.IsSerial() && rd.Keys != nil
	// A serial read needs a Paxos round even if there is only one replica. That replica may have accepted a proposal, and not have applied
	// it yet.
	local = p.AsksOne(cl, c.self.DC) && (!serial || isAlone(p))
	for _, replicas := range c.ReplicaSets(p, rd) {
		if serial {
			err = c.canAgree(replicas, cl)
		} else if short := p.Sufficient(cl, c.self.DC, replicas, c.alive); short != nil {
			err = short
		}
		if err != nil {
			return false, err
		}
		local = local && c.holds(replicas) && (len(replicas) == 1 || c.inline(c.self))
	}
	return local && !c.store.Lacks(rd), nil
}

// ReplicaSets returns the replica sets of the partitions or token ranges that a read covers.
func (c *Coordinator) ReplicaSets(p *ring.Placement, rd *request.Read) (groups [][]*ring.Node) {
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

// This method reports whether this node is one of the given replicas.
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

// LocalRows wraps the local replica's iterator for the read rd, so that its failures reach clients in the same form as a remote replica's
// failures.
func (c *Coordinator) LocalRows(it row.Iterator, rd *request.Read, cl cql.Consistency) row.Iterator {
	rows := row.New[localRows](rd.Scratch)
	*rows = localRows{it, c, cl}
	return rows
}

// localRows implements LocalRows.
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
