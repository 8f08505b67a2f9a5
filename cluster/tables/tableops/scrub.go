package tableops

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
)

// Scrub implements admin.Scrubber.
func (ops *Service) Scrub(ctx context.Context, a operations.ScrubArguments, tables []*schema.Table) (all []operations.GivenUp, err error) {
	m, err := ops.opts.Store.Compactions()
	if err != nil {
		return nil, err
	}
	indexes := sliceutil.Filter(tables, isIndex)
	tables = slices.DeleteFunc(slices.Clone(tables), isIndex)
	known := sliceutil.Map(tables, ops.opts.Gaps.Of)
	if !a.DryRun && len(tables) > 0 {
		if err := ops.refuseHarm(ctx, m, a, tables); err != nil {
			return nil, err
		}
		if err := ops.beginScrub(ctx, a, tables); err != nil {
			return nil, err
		}
	}
	for i, t := range tables {
		var found []compaction.Damage
		if a.DryRun {
			found, err = m.Examine(ctx, t.ID)
		} else {
			found, err = ops.scrubTable(ctx, m, t, a.Jobs)
		}
		if err = ops.opts.Store.UnlessGone(t, err); err != nil {
			return nil, err
		}
		if g := ops.givenUp(t, known[i], found); len(g.Partitions)+len(g.Ranges) > 0 {
			if a.DryRun {
				g.Harm = ops.harm(t, found)
			}
			all = append(all, g)
		}
	}
	for i := 0; i < len(indexes) && !a.DryRun && err == nil; i++ {
		err = ops.opts.Store.UnlessGone(indexes[i], ops.scrubIndex(ctx, m, indexes[i], a.Jobs))
	}
	return all, err
}

// isIndex reports whether t is the hidden table of a classic index, whose name is table.index.
func isIndex(t *schema.Table) bool { return strings.Contains(t.Name, ".") }

// scrubIndex scrubs the hidden table of a classic index. A damaged index is filled again first, so that no query misses a row.
func (ops *Service) scrubIndex(ctx context.Context, m *compaction.Manager, entries *schema.Table, jobs int) error {
	table, name, _ := strings.Cut(entries.Name, ".")
	t := ops.opts.Cluster.Schema().Table(entries.Keyspace, table)
	if t == nil {
		return nil // it was dropped meanwhile
	}
	defer ops.opts.Salvager.LeaveAlone(t)()
	found, err := m.Examine(ctx, entries.ID)
	if err == nil && len(found) > 0 {
		err = ops.RebuildIndex(ctx, t, name)
	}
	if err != nil {
		return err
	}
	lost, err := m.Scrub(ctx, entries.ID, jobs)
	if len(lost) > 0 { // the damage has appeared since the first look
		err = errors.Join(err, ops.RebuildIndex(ctx, t, name))
	}
	return err
}

// refuseHarm refuses a scrub that would drop the only copy of counters or of deletions, unless the operator has allowed that. The counts
// would go on from zero, and the deleted rows would come back. What has other replicas is fetched again.
func (ops *Service) refuseHarm(ctx context.Context, m *compaction.Manager, a operations.ScrubArguments, tables []*schema.Table) error {
	for _, t := range tables {
		if a.SkipCorrupted || t.View != nil || len(ops.opts.Salvager.Alone(t)) == 0 {
			continue
		}
		examine := m.ExamineDeletions
		if t.Counter {
			examine = m.Examine
		}
		found, err := examine(ctx, t.ID)
		if err = ops.opts.Store.UnlessGone(t, err); err != nil {
			return err
		}
		if harm := ops.harm(t, found); harm != "" {
			return operations.Failed("Nothing was scrubbed, because %s", harm)
		}
	}
	return nil
}

// harm says why the examined damage of a table is given up only with --skip-corrupted, and what to do. It returns "" if no flag is needed.
func (ops *Service) harm(t *schema.Table, found []compaction.Damage) string {
	for _, d := range found {
		switch {
		case len(ops.givenUp(t, nil, []compaction.Damage{d}).Ranges) == 0:
		case t.Counter:
			return fmt.Sprintf("the SSTable %s of %s.%s has damaged partitions of counters, whose counts would be lost. "+
				"To give them up, run nodetool scrub --skip-corrupted", d.ID, t.Keyspace, t.Name)
		case d.Revives && len(t.Views) > 0: // a restore reads the table to update its views
			return fmt.Sprintf("the damaged SSTable %s of %s.%s holds deletions or TTLs, so deleted rows could come back "+
				"from older SSTables. Give the damage up with nodetool scrub --skip-corrupted. Then at once restore the table from a backup "+
				"with --merge, if you have one", d.ID, t.Keyspace, t.Name)
		case d.Revives && t.View == nil:
			return fmt.Sprintf("the damaged SSTable %s of %s.%s holds deletions or TTLs, so deleted rows could come back "+
				"from older SSTables. Restore the table from a backup with --merge, if you have one. Then give the damage up with "+
				"nodetool scrub --skip-corrupted", d.ID, t.Keyspace, t.Name)
		}
	}
	return ""
}

// beginScrub does what need not wait for the rewrite, which can take hours. It gives up the rows that are already known to be lost and that
// no other node has, so that reads of their token ranges work again at once.
func (ops *Service) beginScrub(ctx context.Context, a operations.ScrubArguments, tables []*schema.Table) (err error) {
	if !a.NoSnapshot {
		if err := ops.Snapshot(ctx, fmt.Sprintf("pre-scrub-%d", ops.opts.Engine.Snapshots().Stamp(time.Now())), false, 0, tables); err != nil {
			return err
		}
	}
	if a.KeepDoubtful {
		err = ops.opts.Gaps.Spare(localdata.IDs(tables)...)
	}
	for _, t := range tables {
		err = errors.Join(err, ops.opts.Salvager.GiveUp(t))
	}
	return err
}

func (ops *Service) scrubTable(ctx context.Context, m *compaction.Manager, t *schema.Table, jobs int) ([]compaction.Damage, error) {
	defer ops.opts.Salvager.LeaveAlone(t)()
	defer ops.beginChange(ctx, t)()
	found, err := m.Scrub(ctx, t.ID, jobs)
	for _, d := range found {
		ops.opts.Log.Warn("A scrub has left out damaged partitions", slog.String("keyspace", t.Keyspace), slog.String("table", t.Name),
			slog.Any("id", d.ID), slog.Any("lost", d.Lost))
	}
	if err == nil {
		err = ops.opts.Salvager.GiveUp(t)
	}
	why := scrubbed
	if len(found) > 0 {
		why = damageLeftOut
	}
	_, failure := ops.follow(ctx, why, t)
	return found, errors.Join(err, failure)
}

// givenUp describes the damage that a scrub has found in a table, and the gaps that the table had before.
func (ops *Service) givenUp(t *schema.Table, gaps token.Ranges, found []compaction.Damage) operations.GivenUp {
	by, g := ops.opts.Partitioner, operations.GivenUp{Keyspace: t.Keyspace, Table: t.Name, Partitions: map[string]int{}}
	for _, d := range found {
		g.Partitions[d.ID], gaps = d.Lost, token.Union(by, slices.Concat(d.Ranges, gaps)...)
	}
	for _, r := range gaps.Within(ops.opts.Salvager.Alone(t)) {
		g.Ranges = append(g.Ranges, fmt.Sprintf("(%s,%s]", by.Format(r.Start), by.Format(r.End)))
	}
	return g
}
