package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// Timestamps cannot decide between two versions of a list or a counter. After the switch to this cluster, a difference has two possible
// causes: a write has failed in this cluster, or an acknowledged write has reached only the origin. The row does not show which of the two
// happened. Such a row is called disputed. It stays unchanged in both clusters until the operator chooses which cluster's version to keep.

// disputedAfter is how many repeated comparisons must find the same difference in a list or a counter before the node reports a dispute.
// Until then, the difference may just be a slow write. While clients' writes are paused, finding the difference once is enough. After the
// report, the operator must choose which cluster's version to keep.
const disputedAfter = 2

var errDisputed = errors.New(string(messaging.Disputed))

// IsDispute reports whether the problem in a node's status is a disputed row, whose list or counter differs between the clusters. Waiting
// does not solve that problem: the operator must choose a version.
func IsDispute(problem string) bool { return messaging.Disputed.In(problem) }

// This method reports whether reconciling the two rows would overwrite a list or a counter at the origin. The rows must differ.
func (m *reconciler) disputes(ours, theirs *row.Row) bool {
	return !m.originDecides && (m.sc.table.Counter ||
		slices.ContainsFunc(m.sc.columns(), func(c *schema.Column) bool { return isList(c) && !m.sameColumn(c, ours, theirs) }))
}

// This function records the operator's --keep option in m. That option says which cluster wins in the rows whose lists or counters differ.
// The result is an error if the step or the phase does not allow the choice.
func choose(m *metadata.Migration, step string, side metadata.MigrationSide) error {
	switch {
	case side == "" || side == m.Keep:
		return nil
	case side != metadata.ThisSide && side != metadata.OriginSide:
		return fmt.Errorf("--keep must be helenus or origin, not %q", side)
	case side == metadata.OriginSide && step != "back":
		return errors.New("only helenus migrate back takes --keep origin")
	// The operator has repeated a step that has already succeeded.
	case m.Phase == metadata.Verifying && step == "back":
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

// forgetChoice clears the choice that the operator has made with --keep. If the operator had chosen the origin, the nodes have stopped
// tracking the rows whose lists or counters differ. So forgetChoice then starts a new comparison of all rows, to find those rows again.
func forgetChoice(m *metadata.Migration) {
	if m.Keep == metadata.OriginSide {
		m.Pass++
	}
	m.Keep = ""
}

// isChosen reports whether the operator has used --keep. That option says which cluster wins in the rows whose lists or counters differ.
func (s *Service) isChosen() bool { return s.record().Keep != "" }

// stopOverwriting clears the choice --keep helenus, which allows overwriting the origin's lists and counters. It is called when the origin
// may have writes that the operator did not know of when choosing.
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
