package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/origin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// Progress returns how far this node has come with its part of the migration.
func (s *Service) Progress() operations.MigrationProgress { return s.nodeStatus().MigrationProgress }

func (s *Service) nodeStatus() (n operations.MigrationNode) {
	state, _ := s.port.State()
	m, r, err := &state.Migration, s.current.Load(), s.starting.get()
	if n.Phase = string(m.Phase); r != nil && m.Phase != metadata.NotMigrating {
		r.progress.show(&n.MigrationProgress)
		n.Reconciled = r.reconciled.Load()
		if c := m.Snapshots; m.Phase == metadata.Copying && c != nil {
			n.Done, n.SecondsLeft, n.Rows = float64(len(c.Nodes)-len(c.Unsent))/float64(max(len(c.Nodes), 1)), 0, 0
		} else if mark := m.Copied[s.port.Self().ID]; m.Phase == metadata.Copying && mark.Done {
			n.Done, n.SecondsLeft, n.Rows = 1, 0, mark.Rows
		} else if compares(m) && r.isVerified() {
			n.Done, n.SecondsLeft = 1, 0
		}
		if n.OpenKeys, _, err = r.open.state(r.isChosen()); n.OpenKeys > 0 {
			err = cmp.Or(err, s.checkHints())
		}
		if m.Phase == metadata.Verifying && r.open.hasSuspects() {
			err = cmp.Or(s.checkHints(), errors.New("it compares the rows that differed once more"))
		}
		if skew := r.originClock.skew.get(); skew != nil {
			err = &origin.Obstacle{Err: skew}
		} else if err = cmp.Or(r.working.get(), err); !state.AtRest() {
			err = errors.New("data move within this cluster")
		}
	}
	if err != nil {
		n.Problem, n.Stuck = err.Error(), isObstacle(err)
	}
	return n
}

// Status returns the state of the migration. It asks all nodes for their progress, and the origin for its clients.
func (s *Service) Status(ctx context.Context) (operations.MigrationStatus, error) {
	m := s.record()
	st := operations.MigrationStatus{Phase: string(m.Phase), Origin: m.Origin, Keyspaces: m.Keyspaces}
	if m.Phase == metadata.NotMigrating {
		return st, nil
	}
	st.Unproved = describeFlaws(m)
	if c := m.Snapshots; c != nil && m.Phase == metadata.Copying {
		st.Snapshot, st.Unsent = c.Tag, unsent(c)
	}
	// The error is ignored, because each answer carries its own error.
	answers, _ := s.askAll(ctx, question{Ask: askStatus})
	for _, a := range answers {
		a.Node.Problem = cmp.Or(a.Error, a.Node.Problem)
		st.Nodes = append(st.Nodes, a.Node)
	}
	slices.SortFunc(st.Nodes, func(a, b operations.MigrationNode) int { return cmp.Compare(a.Address, b.Address) })
	counted := s.record() // a node that has just ended its copy has added its counts
	st.Inexact = counted.Guessed
	for _, mark := range counted.Copied {
		st.KeyOnly += mark.KeyOnly
	}
	if r := s.current.Load(); r != nil {
		var err error
		if st.Clients, err = r.otherClients(ctx, m); err != nil {
			st.Problems = append(st.Problems, "The origin's clients are unknown: "+err.Error())
		}
	}
	return st, nil
}

// otherClients describes the origin's clients that are neither nodes of this cluster nor ignored by the operator. Such a client may write
// to rows that were already compared, so finding one calls for a new comparison of all rows.
func (r *run) otherClients(ctx context.Context, m *metadata.Migration) ([]string, error) {
	if ignoresAll(m) {
		return nil, nil
	}
	clients, err := r.origin.Clients(ctx)
	if err != nil {
		return nil, err
	}
	answers, err := r.askAll(ctx, question{Ask: askStatus})
	if err != nil {
		return nil, err
	}
	ours, others := map[netip.AddrPort]bool{}, map[string]bool{}
	for _, a := range answers {
		for _, from := range a.Connections {
			ours[from] = true
		}
	}
	for _, c := range clients {
		if !ours[c.From] && !slices.Contains(m.Ignored, c.From.Addr().String()) && !slices.Contains(m.Ignored, c.Role) {
			others[fmt.Sprintf("%v (role %s, %s)", c.From.Addr(), cmp.Or(c.Role, "anonymous"), cmp.Or(c.Driver, "unknown driver"))] = true
		}
	}
	if len(others) > 0 && compares(m) {
		r.doubts.Add(1)
		if err := r.stopOverwriting(ctx); err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Keys(others)), nil
}

// checkOrigin returns an error if the origin may be changing without this cluster's knowledge: it has other clients, its schema has
// changed, or it has truncated a table.
func (r *run) checkOrigin(ctx context.Context, m *metadata.Migration) error {
	others, err := r.otherClients(ctx, m)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		return fmt.Errorf("these clients still talk to the origin, and their writes would be lost: %s. Point them at this cluster, "+
			"or give --ignore-client for those that write nothing to %s", strings.Join(others, ", "), strings.Join(m.Keyspaces, ", "))
	}
	theirs, left, err := r.origin.WholeSchema(ctx, m.Keyspaces)
	if err != nil {
		return err
	}
	err = compareSchemas(r.node.Schema(), theirs, m.Keyspaces, true)
	if i := slices.IndexFunc(left, func(what string) bool {
		return isTrigger(what) || m.LeftOut != nil && !slices.Contains(m.LeftOut, what)
	}); i >= 0 {
		err = fmt.Errorf("it has a new unsupported object (%s)", left[i])
	}
	if err != nil {
		return fmt.Errorf("the origin's schema has changed: %w. Undo that there. A DROP or a new field of a type cannot be undone: "+
			"then point the clients at the origin, run helenus migrate abort --drop-keyspaces, and begin again", err)
	}
	return r.followTruncations(ctx)
}
