package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// defaultRate is how many bytes per second a node reads from the origin by default. It equals Cassandra's default streaming rate.
const defaultRate = 24 << 20

// Step carries out a command of the operator.
func (s *Service) Step(ctx context.Context, a operations.MigrationStep) (res operations.MigrationResult, err error) {
	if len(a.Tables) > 0 && !a.FromSnapshots {
		return res, operations.Argument("--table needs --from-snapshots")
	}
	switch a.Step {
	case "check":
		_, res.Notes, err = s.check(ctx, &a)
	case "mirror":
		res.Notes, err = s.begin(ctx, &a)
	case "abort":
		if err = s.abort(ctx); err == nil {
			res.Notes = s.forgetEverywhere(ctx)
		}
	case "copy", "verify", "switch", "back", "finish":
		if res.Notes, err = s.advance(ctx, &a); err == nil && a.Step == "finish" {
			res.Notes = append(res.Notes, s.forgetEverywhere(ctx)...)
		}
	case "send":
		var r *run
		if r, err = s.running(); err == nil {
			res.Shipment, err = r.shipment(ctx, a.Sender)
		}
	case "sent":
		res.Complete, err = s.noteSent(ctx, a.Sent)
	default:
		return res, operations.Argument("unknown step %q", a.Step)
	}
	if err != nil {
		return res, operations.Refused("%v", err)
	}
	return res, nil
}

// begin starts a migration in the phase Mirroring. If a migration is already under way, begin only replaces the origin's addresses and
// login.
func (s *Service) begin(ctx context.Context, a *operations.MigrationStep) (notes []string, err error) {
	was, login := s.record(), s.node.TimeUUID()
	first := new(metadata.Migration)
	if was.Phase == metadata.NotMigrating {
		first, notes, err = s.check(ctx, a)
	} else {
		notes, err = []string{"The migration goes on with these addresses and this login."}, s.checkSameOrigin(ctx, a, was)
	}
	if err != nil {
		return nil, err
	}
	if _, err := s.askAll(ctx, question{Ask: askReach, ID: login, Login: a.Login, Origin: a.Origin}); err != nil {
		return nil, fmt.Errorf("each node must be up, run this version and reach the origin: %w", err)
	}
	if err := s.whileEmpty(ctx, first.Keyspaces, func(ctx context.Context) error {
		_, err := s.update(ctx, was.ID, func(m *metadata.Migration) error {
			if m.Phase == metadata.NotMigrating {
				*m = *first
				m.ID, m.Phase, m.Rate = login, metadata.Mirroring, defaultRate
			}
			m.Origin, m.Login, m.Pass = a.Origin, login, m.Pass+1
			configure(m, a)
			return nil
		})
		return err
	}); err != nil {
		return nil, err
	}
	return append(notes, s.awaitServing(ctx)...), nil
}

// servingTime is how long the command helenus migrate mirror waits for the nodes to connect to the origin.
const servingTime = time.Minute

// awaitServing waits until all nodes mirror writes. By now the migration has already begun, so a node that is late causes only a note, not
// an error.
func (s *Service) awaitServing(ctx context.Context) (notes []string) {
	for began := time.Now(); ; {
		_, err := s.askAll(ctx, question{Ask: askServing})
		if err == nil {
			return nil
		}
		if time.Since(began) > servingTime || backoff.Sleep(ctx, restTime) != nil {
			return []string{fmt.Sprintf("The migration has begun, but not all nodes serve its keyspaces yet: %v. Wait until helenus migrate status shows no problem.", err)}
		}
	}
}

// barTime is how long a node refuses imports and writes at the start of a migration. The node that starts the migration may lift this ban
// earlier.
const barTime = 5 * time.Minute

// whileEmpty blocks writes and imports in the keyspaces on all nodes, checks that the keyspaces are empty, and runs the callback "commit".
// The keyspaces must be empty because the comparison would delete any row that only this cluster has.
func (s *Service) whileEmpty(ctx context.Context, keyspaces []string, commit func(context.Context) error) error {
	if len(keyspaces) == 0 {
		return commit(ctx)
	}
	lasting := context.WithoutCancel(ctx)
	// lift allows writes and imports again. A node that misses the request allows them by itself after barTime.
	lift := func() { _, _ = s.askAll(lasting, question{Ask: askBar}) }
	ctx, cancel := context.WithTimeout(ctx, barTime/2)
	defer cancel()
	if _, err := s.askAll(ctx, question{Ask: askBar, Keyspaces: keyspaces}); err != nil {
		lift()
		return err
	}
	for _, t := range tablesOf(s.node.Schema(), keyspaces) {
		if err := s.checkEmpty(ctx, t); err != nil {
			lift()
			return fmt.Errorf("%s.%s: %w", t.Keyspace, t.Name, err)
		}
	}
	if err := commit(ctx); err != nil {
		// Writes and imports stay blocked, because the log entry that starts the migration may still be committed.
		return err
	}
	lift()
	return nil
}

// configure copies into m the options that the operator may give with any step.
func configure(m *metadata.Migration, a *operations.MigrationStep) {
	if a.Rate != nil {
		m.Rate = *a.Rate
	}
	m.Ignored, m.Held = slices.Compact(slices.Sorted(slices.Values(slices.Concat(m.Ignored, a.Ignore)))), false
	m.IgnoreConditional = m.IgnoreConditional || a.IgnoreConditional
	m.AcceptInexact = m.AcceptInexact || a.AcceptInexact
}

var errNone = errors.New("nothing is being migrated: begin with helenus migrate mirror")

// This map gives two phases for each step that the operator can run: the phase before the step, and the phase after it.
var moves = map[string][2]metadata.MigrationPhase{
	"copy":   {metadata.Mirroring, metadata.Copying},
	"verify": {metadata.Copying, metadata.Verifying},
	"switch": {metadata.Verifying, metadata.Deciding},
	"back":   {metadata.Deciding, metadata.Verifying},
	"finish": {metadata.Deciding, metadata.NotMigrating},
}

// nextStep maps each phase to the command that the operator should run next.
var nextStep = map[metadata.MigrationPhase]string{
	metadata.Mirroring: "copy", metadata.Copying: "verify", metadata.Verifying: "switch", metadata.Deciding: "finish", metadata.Aborting: "abort",
}

func wrongPhase(m *metadata.Migration) error {
	return fmt.Errorf("the migration is in the phase %s, so the next step is helenus migrate %s", m.Phase, nextStep[m.Phase])
}

// This method returns this node's state in the current migration, or an error that says why there is no such state.
func (s *Service) running() (*run, error) {
	if !s.Active() {
		return nil, errNone
	}
	if r := s.current.Load(); r != nil {
		return r, nil
	}
	return nil, cmp.Or(s.starting.get(), errors.New("this node has just started: try again"))
}

func (s *Service) advance(ctx context.Context, a *operations.MigrationStep) ([]string, error) {
	m, from, to := *s.record(), moves[a.Step][0], moves[a.Step][1]
	if m.Phase == metadata.NotMigrating {
		return nil, errNone
	}
	if a.Rate != nil || a.Ignore != nil || a.IgnoreConditional || a.AcceptInexact || a.Keep != "" {
		var err error
		if m, err = s.update(ctx, m.ID, func(m *metadata.Migration) error {
			configure(m, a)
			return choose(m, a.Step, metadata.MigrationSide(a.Keep))
		}); err != nil {
			return nil, err
		}
	}
	r, err := s.running()
	switch {
	case a.Step == "finish" && a.Force:
		return s.finishAlone(ctx, &m, a.AcceptInexact)
	case a.Step == "copy" && a.FromSnapshots && err == nil:
		return r.copyFromSnapshots(ctx, a.Tables)
	case a.Step == "copy" && a.FromSnapshots:
		return nil, err
	case m.Phase == to || a.Step == "verify" && compares(&m):
		if a.Step == "copy" || a.Step == "verify" {
			// Errors are ignored, because a node that misses the request retries by itself later.
			_, _ = s.askAll(ctx, question{Ask: askRetry})
		}
		return nil, nil
	case m.Phase != from:
		return nil, wrongPhase(&m)
	case err != nil:
		return nil, err
	case compares(&m):
		return r.changeSides(ctx, from, to)
	}
	// A truncation at the origin does not stop a copy by CQL, because the comparison pass copies that table again.
	if err := r.checkOrigin(ctx, &m); err != nil && (!errors.Is(err, errTruncated) || m.Snapshots != nil) {
		return nil, err
	}
	_, err = s.update(ctx, m.ID, func(m *metadata.Migration) error {
		if m.Phase != from {
			return errChanged
		}
		if err := s.checkCopied(m); err != nil && from == metadata.Copying {
			return err
		}
		setPhase(m, to)
		return nil
	})
	return nil, err
}

// checkCopied returns an error unless the migration m has finished copying the origin's rows.
func (s *Service) checkCopied(m *metadata.Migration) error {
	state, _ := s.port.State()
	switch c := m.Snapshots; {
	case c != nil && !c.Complete():
		return fmt.Errorf("the copy has not ended: helenus migrate copy --from-snapshots says what is left to do on %s",
			cmp.Or(strings.Join(unsent(c), ", "), "the origin's nodes"))
	case c == nil && !sliceutil.All(members(state), func(n *ring.Node) bool { return m.Copied[n.ID].Done }):
		return errors.New("the copy has not ended: wait for helenus migrate copy")
	}
	return nil
}

// changeSides carries out one of the operator's steps "switch", "back" and "finish".
func (r *run) changeSides(ctx context.Context, from, to metadata.MigrationPhase) ([]string, error) {
	m := r.record()
	if to == metadata.Deciding && m.Roles != nil {
		if err := r.refreshRoles(ctx, r.origin, m.ID); err != nil {
			return nil, err
		}
	}
	held, err := r.turn(ctx, from, to)
	switch {
	case err != nil && to == metadata.NotMigrating:
		err = fmt.Errorf("%w. --force lets the origin go as it is", err)
	case err != nil && to == metadata.Deciding && !answers(ctx, r.origin):
		err = fmt.Errorf("%w. If the origin is lost for good, helenus migrate finish --force serves the copy", err)
	}
	notes := append([]string{fmt.Sprintf("Writes were held for %d ms.", held.Milliseconds())}, unchecked(m, to)...)
	if warning := describeInexact(r.record()); to == metadata.Deciding && warning != "" {
		notes = append(notes, "Warning: "+warning+".")
	}
	return notes, err
}

// This function reports whether all nodes of the origin are responding.
func answers(ctx context.Context, c source) bool {
	_, _, err := c.Clocks(ctx)
	return err == nil
}

// finishAlone ends the migration without the origin's help. Before the switch this may lose writes, so it is then allowed only if the
// origin does not answer. If the copy has not ended, the operator must also accept that rows are missing. The parameter "incomplete" is
// true if the operator has accepted that.
func (s *Service) finishAlone(ctx context.Context, m *metadata.Migration, incomplete bool) (notes []string, err error) {
	if r := s.current.Load(); m.Phase == metadata.Aborting || m.Phase != metadata.Deciding && r != nil && answers(ctx, r.origin) {
		return nil, fmt.Errorf("%w. Before the switch, --force is only for an origin that is lost", wrongPhase(m))
	}
	switch _, err := s.running(); {
	case m.Phase == metadata.Deciding:
	// This node has not tried to reach the origin yet.
	case err != nil && s.starting.get() == nil:
		return nil, err
	case m.Phase != metadata.Verifying || m.Emptying != nil:
		if !incomplete {
			return nil, errors.New("the copy has not ended, so this cluster lacks rows. If the origin is lost for good, add --accept-inexact to serve those that it has")
		}
		notes = []string{"The copy had not ended: rows are missing."}
	default:
		notes = s.describeLosses(ctx)
	}
	phase := m.Phase
	_, err = s.update(ctx, m.ID, func(m *metadata.Migration) error {
		if m.Phase != phase {
			return errChanged
		}
		setPhase(m, metadata.NotMigrating)
		return nil
	})
	return notes, err
}

// describeLosses returns a note on what this cluster may lack if the origin is lost during the comparison phase.
func (s *Service) describeLosses(ctx context.Context) []string {
	const lost = "their last increments of counters, conditional writes, changes of lists and failed writes"
	// The error is ignored, because a node that does not answer counts as not done.
	all, _ := s.askAll(ctx, question{Ask: askStatus})
	if !sliceutil.All(all, func(a answer) bool { return a.Node.Done == 1 }) {
		return []string{"The comparison had not ended. All rows are copied, but they may lack " + lost + ", and lists may have elements twice."}
	}
	open := sliceutil.Sum(all, func(a answer) int64 { return a.Node.OpenKeys })
	return []string{fmt.Sprintf("All rows were compared. Rows or partitions that may lack %s: %d.", lost, open)}
}

// abort gives up a migration. It drops the migrating keyspaces from this cluster, because clients must not be served incomplete data.
func (s *Service) abort(ctx context.Context) error {
	m, err := s.update(ctx, s.record().ID, func(m *metadata.Migration) error {
		switch m.Phase {
		case metadata.NotMigrating:
			return errNone
		case metadata.Deciding:
			return errors.New("this cluster decides now: run helenus migrate back first")
		}
		m.Phase, m.Held = metadata.Aborting, false
		return nil
	})
	for i := 0; err == nil && i < len(m.Keyspaces); i++ {
		_, err = s.node.ApplySchema(ctx, func(s *schema.Snapshot, _ *schema.Env) (schema.Result, error) {
			return schema.DropKeyspace(s, schema.DropDef{Keyspace: m.Keyspaces[i], IfExists: true})
		})
	}
	if err != nil {
		return err
	}
	_, err = s.update(ctx, m.ID, func(m *metadata.Migration) error {
		// The copied roles stay in this cluster, and the next migration must know which roles they are.
		*m = metadata.Migration{Roles: m.Roles}
		return nil
	})
	return err
}
