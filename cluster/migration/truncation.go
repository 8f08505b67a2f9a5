package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A TRUNCATE at the origin leaves no tombstones there. An ordinary comparison would find the rows missing, and would delete them in this
// cluster with tombstones. Those tombstones would hide later writes that the origin accepts. So this cluster truncates the table too, and
// copies it again.

var errTruncated = errors.New("the origin has truncated a table")

// noteTruncations stores the origin's current truncation stamps in m. A table's stamp changes whenever the origin truncates the table. If
// a stamp has changed, noteTruncations changes m so that the table is copied or compared again, and returns errTruncated.
func (s *Service) noteTruncations(m *metadata.Migration, now map[schema.UUID]int64) error {
	tables := tablesOf(s.node.Schema(), m.Keyspaces)
	truncated := sliceutil.Filter(tables, func(t *schema.Table) bool { return m.Truncations != nil && m.Truncations[t.ID] != now[t.ID] })
	m.Truncations = truncationsOf(tables, now)
	if len(truncated) == 0 {
		return nil
	}
	next := "It is compared again: wait for helenus migrate verify, and repeat this step"
	switch {
	// After the switch, only this cluster still has the rows, so the table must not be truncated here.
	case m.Phase == metadata.Deciding:
		m.Emptied, m.Pass, m.Keep, m.Census = true, m.Pass+1, "", nil
	case m.Snapshots != nil:
		next = "It must be copied again: run helenus migrate copy --from-snapshots"
		fallthrough
	default:
		copyAgain(m, truncated)
	}
	return fmt.Errorf("%w: %s. %s", errTruncated, strings.Join(sliceutil.Map(truncated, nameOf), ", "), next)
}

// truncationsOf returns a copy of the map with only the entries of the given tables. The result is never nil.
func truncationsOf(tables []*schema.Table, all map[schema.UUID]int64) map[schema.UUID]int64 {
	out := map[schema.UUID]int64{}
	for _, t := range tables {
		if n := all[t.ID]; n != 0 {
			out[t.ID] = n
		}
	}
	return out
}

func nameOf(t *schema.Table) string { return t.Keyspace + "." + t.Name }

// copyAgain changes m so that the tables are emptied in this cluster and then copied again. A migration that uses snapshots needs new
// snapshots for that. Otherwise the next comparison pass copies the rows.
func copyAgain(m *metadata.Migration, tables []*schema.Table) {
	with := func(ids []schema.UUID) []schema.UUID {
		more := sliceutil.Filter(tables, func(t *schema.Table) bool { return !slices.Contains(ids, t.ID) })
		return sliceutil.Append(slices.Clone(ids), more, func(t *schema.Table) schema.UUID { return t.ID })
	}
	m.Emptying, m.Pass, m.Held, m.Census = with(m.Emptying), m.Pass+1, false, nil
	if c := m.Snapshots; c != nil {
		var unfinished []schema.UUID
		if !c.Complete() {
			unfinished = c.Tables
		}
		m.Phase, m.Snapshots = metadata.Copying, &metadata.SnapshotCopy{Tables: with(unfinished)}
	}
}

// checkTruncations runs while clients' writes are paused, and returns an error if the origin has truncated a table. It may change m.
func (r *run) checkTruncations(ctx context.Context, m *metadata.Migration) error {
	now, err := r.origin.Truncations(ctx)
	if err != nil {
		return err
	}
	return r.noteTruncations(m, now)
}

// followTruncations checks whether the origin has truncated a table. If so, it records that in the metadata log and returns errTruncated.
func (r *run) followTruncations(ctx context.Context) error {
	was := r.record()
	now, err := r.origin.Truncations(ctx)
	if err != nil || was.Truncations != nil && maps.Equal(was.Truncations, truncationsOf(tablesOf(r.node.Schema(), was.Keyspaces), now)) {
		return err
	}
	var found error
	_, err = r.update(ctx, was.ID, func(m *metadata.Migration) error {
		// Another node may have updated the record's truncations meanwhile, from a newer answer of the origin. This node's answer must not
		// overwrite that.
		if !maps.Equal(m.Truncations, was.Truncations) || m.Phase == metadata.Aborting {
			return errChanged
		}
		found, m.Held = r.noteTruncations(m, now), false
		return nil
	})
	if err != nil {
		return err
	}
	return found
}

// beginCopying registers work that writes the origin's rows to this cluster. It returns false if tables are being emptied. If it returns
// true, the caller must call s.copiers.leave when the work is done.
func (s *Service) beginCopying() bool {
	return s.copiers.unless(func() bool {
		if s.record().Emptying != nil {
			return false
		}
		s.copiers.flying++
		return true
	}) == nil
}

// awaitIdle waits until this node has stopped copying rows from the origin, and fails if SSTables are still being imported. It runs before
// the tables in Migration.Emptying are truncated. Otherwise a row that was read before the truncation could be written after it.
func (s *Service) awaitIdle(ctx context.Context) error {
	if !s.copiers.awaitRequests(ctx) {
		return errors.New("it is still copying rows")
	}
	// Bar is called only to find out whether SSTables are still being imported, in which case it fails. The block that it sets is lifted
	// again below.
	if err := s.port.Bar(ctx, s.record().Keyspaces, inFlightTime); err != nil {
		return err
	}
	return s.port.Bar(ctx, nil, 0)
}

// emptyTables truncates the tables that are listed in Migration.Emptying. Only the first node of the ring does this work.
func (r *run) emptyTables(ctx context.Context, state *metadata.State) {
	m := &state.Migration
	if !r.isFirst(state) {
		return
	}
	persist(ctx, &r.working, func() error {
		if _, err := r.askAll(ctx, question{Ask: askIdle}); err != nil {
			return err
		}
		// Wait before truncating, because a write that the origin received before its own truncation may still be on its way to this
		// cluster.
		if m.Snapshots == nil {
			if err := backoff.Sleep(ctx, inFlightTime); err != nil {
				return err
			}
		}
		tables := r.tablesWith(m, m.Emptying)
		for _, t := range tables {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := r.port.Empty(t); err != nil {
				return fmt.Errorf("truncate %s: %w", nameOf(t), err)
			}
		}
		return r.endEmptying(ctx, m, tables)
	})
}

// endEmptying records that the tables of m.Emptying are empty, and asks for snapshots if the copy needs them. The log entry that names the
// snapshots also holds a census, so that every later write of another client is noticed.
func (r *run) endEmptying(ctx context.Context, m *metadata.Migration, tables []*schema.Table) (err error) {
	var tag string
	if m.Snapshots != nil {
		if tag, err = r.newTag(ctx); err != nil {
			return err
		}
	}
	edit := func(next *metadata.Migration, census *metadata.Census) error {
		if next.Pass != m.Pass {
			return errChanged
		}
		next.Emptying, next.Pass, next.Guessed, next.Flaws = nil, next.Pass+1, maps.Clone(next.Guessed), maps.Clone(next.Flaws)
		for _, t := range tables {
			delete(next.Guessed, nameOf(t))
			delete(next.Flaws, nameOf(t))
		}
		if next.Snapshots != nil {
			next.Audited = next.Audited || len(tables) == len(tablesOf(r.node.Schema(), next.Keyspaces))
			next.Baseline = census
			r.askForSnapshots(next, tag)
		}
		return nil
	}
	if m.Snapshots != nil && !ignoresAll(r.record()) {
		return r.withCensus(ctx, m.Phase, edit)
	}
	_, err = r.update(ctx, m.ID, func(next *metadata.Migration) error { return edit(next, nil) })
	return err
}
