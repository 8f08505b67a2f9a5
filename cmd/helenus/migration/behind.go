package migration

import (
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
)

// After the switch a mend sets the origin's lists and counters to ours. That would destroy the writes that only the
// origin has: those of another client, and those that a restore has removed here. Once there may be such writes, this
// cluster is behind. It leaves those tables alone, and cannot finish before the origin has decided again.

// errBehind is returned by finish while this cluster is behind.
var errBehind = errors.New("only the origin may have some writes to lists or counters: run helenus migrate back, verify and switch")

// hasListOrCounter reports whether timestamps cannot decide between two versions of a table's rows.
func hasListOrCounter(t *schema.Table) bool {
	return t.Counter || slices.ContainsFunc(t.AllColumns(), isList)
}

// isSpared reports whether comparisons leave a table out.
func isSpared(m *metadata.Migration, t *schema.Table) bool {
	return m.Lacking == metadata.ThisSide && hasListOrCounter(t)
}

// fallBehind notes in m that the origin may have writes that this cluster lacks. It reports false, and changes nothing,
// if that is known, if a pass can fetch them, or if the origin has lost rows itself.
func (s *Service) fallBehind(m *metadata.Migration) bool {
	if m.Phase != metadata.Deciding || m.Lacking != "" || !slices.ContainsFunc(tablesOf(s.node.Schema(), m.Keyspaces), hasListOrCounter) {
		return false
	}
	m.Lacking = metadata.ThisSide
	return true
}

// announceBehind commits an entry with the result of fallBehind. It ends a hold.
func (s *Service) announceBehind(ctx context.Context, id schema.UUID) error {
	_, err := s.update(ctx, id, func(m *metadata.Migration) error {
		s.fallBehind(m)
		m.Held = false
		return nil
	})
	return err
}
