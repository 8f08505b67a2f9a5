package mover

import (
	"context"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// Clean removes the partitions for which this node is neither a replica nor a pending replica, unless it owes them. The parameter "jobs"
// is the number of concurrent compactions, or 0 for as many as are allowed.
func (d *Data) Clean(ctx context.Context, tables []*schema.Table, jobs int) error {
	if !d.Engine.HasFiles() {
		// The engine keeps its data only in memory. It therefore has no compaction, and a cleanup needs compaction.
		return nil
	}
	d.cleaning.Lock()
	defer d.cleaning.Unlock()
	for _, t := range sorted(tables) {
		if slices.Equal(d.kept(t), wholeRing) {
			continue
		}
		if err := d.Audit(ctx); err != nil {
			return err
		}
		if err := d.saveOwnerless(ctx, t); err != nil {
			return err
		}
		if err := d.keepOnly(ctx, t, func() []token.Range { return d.kept(t) }, jobs); err != nil {
			return err
		}
	}
	return nil
}

// keepOnly removes the partitions of a table that lie outside the ranges which the callback returns. The caller holds d.cleaning.
func (d *Data) keepOnly(ctx context.Context, t *schema.Table, keep func() []token.Range, jobs int) error {
	// The table has a damaged SSTable. A cleanup would stop the rescue of that SSTable's readable rows.
	if slices.ContainsFunc(d.Engine.Damaged(), func(x *schema.Table) bool { return x.ID == t.ID }) {
		return fmt.Errorf("%s.%s has a damaged SSTable, which the node replaces first", t.Keyspace, t.Name)
	}
	err := d.Engine.Flush(ctx, t.ID)
	if err == nil {
		err = d.Engine.Compactions().CleanupBy(ctx, t.ID, keep, jobs)
	}
	if _, dropped := d.Engine.Dir(t.ID); err != nil && dropped == nil {
		return fmt.Errorf("%s.%s: %w", t.Keyspace, t.Name, err)
	}
	return nil
}

// Foreign returns the ranges of a table that Clean would remove now.
func (d *Data) Foreign(t *schema.Table) token.Ranges {
	return token.Union(d.Partitioner, wholeRing...).Without(token.Union(d.Partitioner, d.kept(t)...))
}

// kept returns the ranges of a table that this node must keep now.
func (d *Data) kept(t *schema.Table) []token.Range {
	s, p := d.State(), d.Placement(t)
	for s != d.State() { // the debts and the placement must be those of one epoch
		s, p = d.State(), d.Placement(t)
	}
	// A removed node owns nothing and has no debts, but its folder may hold last copies.
	if p == nil || s.IsOut(d.Self) {
		return wholeRing
	}
	keep := p.Ranges(d.Partitioner, func(replicas []*ring.Node) bool {
		// A range without any replica is kept, because this node may have the last copy of its rows.
		return ring.Has(replicas, d.Self) || len(replicas) == 0
	})
	keep = token.Union(d.Partitioner, append(keep, s.Held(d.Self, t.Keyspace, metadata.Owed, metadata.Doubtful, metadata.Delivered)...)...)
	if len(token.Union(d.Partitioner, wholeRing...).Without(keep)) == 0 {
		return wholeRing
	}
	return d.withLowestToken(keep)
}

// withLowestToken completes the ranges that a cleanup keeps.
func (d *Data) withLowestToken(keep token.Ranges) []token.Range {
	if least := d.Partitioner.Min(); len(keep) == 0 || keep[0].Start == least {
		// The lowest token belongs to the empty key. No ordinary range holds that token, because a range excludes its start. So add a
		// range that holds only the lowest token.
		keep = append(keep, token.Range{Start: d.Partitioner.Max(), End: least})
	}
	return keep
}
