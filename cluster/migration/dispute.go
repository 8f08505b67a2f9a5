package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Timestamps cannot decide between two versions of a list or a counter. After the switch, a difference may come from a write
// that has failed here, or from an acknowledged one that only the origin has. Nothing in the row tells which. So such a row is
// disputed: it stays as it is on both sides until the operator chooses one.

// disputedAfter is how often a difference must come again outside of a hold. Until then a slow write may explain it.
const disputedAfter = 2

var errDisputed = errors.New("has another list or counter at the origin. Give --keep helenus if failed or concurrent writes explain that. " +
	"Run helenus migrate back --keep origin if another client has written there, or if this cluster has lost writes")

// IsDispute reports whether a node's problem is a disputed row. Waiting does not end that.
func IsDispute(problem string) bool { return strings.HasSuffix(problem, errDisputed.Error()) }

// disputes reports whether a mend would overwrite a list or a counter of the origin. The rows must differ.
func (m *reconciler) disputes(ours, theirs *row.Row) bool {
	return !m.originDecides && (m.sc.table.Counter ||
		slices.ContainsFunc(m.sc.columns(), func(c *schema.Column) bool { return isList(c) && !m.sameColumn(c, ours, theirs) }))
}

// choose notes in m the side that the operator has named with a step.
func choose(m *metadata.Migration, step string, side metadata.MigrationSide) error {
	switch {
	case side == "" || side == m.Keep:
		return nil
	case side != metadata.ThisSide && side != metadata.OriginSide:
		return fmt.Errorf("--keep must be helenus or origin, not %q", side)
	case side == metadata.OriginSide && step != "back":
		return errors.New("only helenus migrate back takes --keep origin")
	case m.Phase == metadata.Verifying && step == "back": // the step is repeated
		return nil
	case m.Phase != metadata.Deciding && (m.Phase != metadata.Verifying || step != "switch"):
		return errors.New("--keep has no use before the switch")
	case side == metadata.OriginSide && m.Emptied:
		return errors.New("the origin has truncated a table since the switch, so --keep origin would lose its rows")
	}
	forgetChoice(m)
	m.Keep = side
	return nil
}

// forgetChoice takes the operator's choice back. The rows that were left to the origin are no open keys, so a pass must find them.
func forgetChoice(m *metadata.Migration) {
	if m.Keep == metadata.OriginSide {
		m.Pass++
	}
	m.Keep = ""
}

// isChosen reports whether the operator has chosen a side.
func (s *Service) isChosen() bool { return s.record().Keep != "" }

// stopOverwriting takes the choice of this cluster back, because the origin may get writes that the operator does not know of.
func (s *Service) stopOverwriting(ctx context.Context) error {
	if m := s.record(); m.Keep == metadata.ThisSide {
		_, err := s.update(ctx, m.ID, func(m *metadata.Migration) error {
			forgetChoice(m)
			m.Held = false
			return nil
		})
		return err
	}
	return nil
}
