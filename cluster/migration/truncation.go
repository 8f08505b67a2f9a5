package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/schema"
)

// A TRUNCATE at the origin leaves no tombstones. A comparison would delete the rows here by tombstones, which would hide later writes
// that the origin takes. So this cluster truncates the table too, and copies it again.

var errTruncated = errors.New("the origin has truncated a table")

// noteTruncations changes m for the origin's numbers of truncations, and returns an error if they show a new one.
func (s *Service) noteTruncations(m *metadata.Migration, now map[schema.UUID]int64) error {
	tables := tablesOf(s.node.Schema(), m.Keyspaces)
	truncated := lists.Filter(tables, func(t *schema.Table) bool { return m.Truncations != nil && m.Truncations[t.ID] != now[t.ID] })
	m.Truncations = truncationsOf(tables, now)
	if len(truncated) == 0 {
		return nil
	}
	next := "It is compared again: wait for helenus migrate verify, and repeat this step"
	switch {
	case m.Phase == metadata.Deciding: // only this cluster has the rows now
		m.Emptied, m.Pass, m.Keep, m.Census = true, m.Pass+1, "", nil
	case m.Snapshots != nil:
		next = "It must be copied again: run helenus migrate copy --from-snapshots"
		fallthrough
	default:
		copyAgain(m, truncated)
	}
	return fmt.Errorf("%w: %s. %s", errTruncated, strings.Join(lists.Map(truncated, nameOf), ", "), next)
}

// truncationsOf returns the numbers of some tables. The result is not nil.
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

// copyAgain lets m empty some tables. New snapshots must bring their rows, or else the next pass does.
func copyAgain(m *metadata.Migration, tables []*schema.Table) {
	with := func(ids []schema.UUID) []schema.UUID {
		more := lists.Filter(tables, func(t *schema.Table) bool { return !slices.Contains(ids, t.ID) })
		return lists.Append(slices.Clone(ids), more, func(t *schema.Table) schema.UUID { return t.ID })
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

// checkTruncations is the part of a hold that looks for truncations. It may change m.
func (r *run) checkTruncations(ctx context.Context, m *metadata.Migration) error {
	now, err := r.origin.Truncations(ctx)
	if err != nil {
		return err
	}
	return r.noteTruncations(m, now)
}

// followTruncations puts new truncations of the origin into the log, and then returns errTruncated.
func (r *run) followTruncations(ctx context.Context) error {
	was := r.record()
	now, err := r.origin.Truncations(ctx)
	if err != nil || was.Truncations != nil && maps.Equal(was.Truncations, truncationsOf(tablesOf(r.node.Schema(), was.Keyspaces), now)) {
		return err
	}
	var found error
	_, err = r.update(ctx, was.ID, func(m *metadata.Migration) error {
		if !maps.Equal(m.Truncations, was.Truncations) || m.Phase == metadata.Aborting { // another node's answer may be newer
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

// beginCopying admits work that writes rows of the origin here, unless tables are being emptied. The work must leave s.copiers.
func (s *Service) beginCopying() bool {
	return s.copiers.unless(func() bool {
		if s.record().Emptying != nil {
			return false
		}
		s.copiers.flying++
		return true
	}) == nil
}

// awaitIdle returns when nothing on this node can write rows that the origin had before the tables were marked as Emptying.
func (s *Service) awaitIdle(ctx context.Context) error {
	if !s.copiers.awaitRequests(ctx) {
		return errors.New("it is still copying rows")
	}
	if err := s.port.Bar(ctx, s.record().Keyspaces, inFlightTime); err != nil { // fails while SSTables are imported
		return err
	}
	return s.port.Bar(ctx, nil, 0)
}

// emptyTables truncates the tables that the record lists. Only the first node does.
func (r *run) emptyTables(ctx context.Context, state *metadata.State) {
	m := &state.Migration
	if !r.isFirst(state) {
		return
	}
	persist(ctx, &r.working, func() error {
		if _, err := r.askAll(ctx, question{Ask: askIdle}); err != nil {
			return err
		}
		if m.Snapshots == nil { // a write that the origin had before its truncation may be on its way here
			if err := backoff.Sleep(ctx, inFlightTime); err != nil {
				return err
			}
		}
		tables := lists.Filter(tablesOf(state.Schema, m.Keyspaces), func(t *schema.Table) bool { return slices.Contains(m.Emptying, t.ID) })
		for _, t := range tables {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := r.port.Empty(t); err != nil {
				return fmt.Errorf("truncate %s: %w", nameOf(t), err)
			}
		}
		_, err := r.update(ctx, m.ID, func(next *metadata.Migration) error {
			if next.Pass != m.Pass {
				return errChanged
			}
			next.Emptying, next.Pass, next.Guessed = nil, next.Pass+1, maps.Clone(next.Guessed)
			for _, t := range tables {
				delete(next.Guessed, nameOf(t))
			}
			if next.Snapshots != nil {
				r.askForSnapshots(next)
			}
			return nil
		})
		return err
	})
}
