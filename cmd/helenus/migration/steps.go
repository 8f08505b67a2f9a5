package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/schema"
)

// defaultRate is how many bytes a node reads from the origin in a second, as many as Cassandra streams.
const defaultRate = 24 << 20

// Step carries out a command of the operator.
func (s *Service) Step(ctx context.Context, a admin.MigrationStep) (res admin.MigrationResult, err error) {
	switch a.Step {
	case "check":
		_, res.Notes, err = s.check(ctx, &a)
	case "mirror":
		res.Notes, err = s.begin(ctx, &a)
	case "abort":
		err = s.abort(ctx)
	case "copy", "verify", "switch", "back", "finish":
		res.Notes, err = s.advance(ctx, &a)
	default:
		return res, admin.Argument("unknown step %q", a.Step)
	}
	if err != nil {
		return res, admin.Refused("%v", err)
	}
	return res, nil
}

// begin starts to mirror. During a migration it only replaces the origin's addresses and login.
func (s *Service) begin(ctx context.Context, a *admin.MigrationStep) (notes []string, err error) {
	was, login := s.record(), s.node.TimeUUID()
	var keyspaces []string
	if was.Phase == metadata.NotMigrating {
		keyspaces, notes, err = s.check(ctx, a)
	} else {
		notes, err = []string{"The migration goes on with these addresses and this login."}, s.checkSameOrigin(ctx, a, was)
	}
	if err != nil {
		return nil, err
	}
	if _, err := s.askAll(ctx, question{Ask: askReach, ID: login, Login: a.Login, Origin: a.Origin}); err != nil {
		return nil, fmt.Errorf("each node must be up, run this version and reach the origin: %w", err)
	}
	if err := s.whileEmpty(ctx, keyspaces, func(ctx context.Context) error {
		_, err := s.update(ctx, was.ID, func(m *metadata.Migration) error {
			if m.Phase == metadata.NotMigrating {
				*m = metadata.Migration{ID: login, Phase: metadata.Mirroring, Keyspaces: keyspaces, Rate: defaultRate}
			}
			m.Origin, m.Login, m.Pass = a.Origin, login, m.Pass+1
			configure(m, a)
			return nil
		})
		return err
	}); err != nil {
		return nil, err
	}
	_, err = s.askAll(ctx, question{Ask: askServing})
	return notes, err
}

// barTime is how long a node bars imports and writes if the node that begins a mirror does not lift that.
const barTime = 5 * time.Minute

// whileEmpty calls commit once the keyspaces are empty here and no import or write can fill them. A comparison would delete its rows.
func (s *Service) whileEmpty(ctx context.Context, keyspaces []string, commit func(context.Context) error) error {
	if len(keyspaces) == 0 {
		return commit(ctx)
	}
	lasting := context.WithoutCancel(ctx)
	lift := func() { _, _ = s.askAll(lasting, question{Ask: askBar}) } // a node that misses it waits for barTime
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
		return err // the entry may still come
	}
	lift()
	return nil
}

// configure takes over the options that every step may have.
func configure(m *metadata.Migration, a *admin.MigrationStep) {
	if a.Rate != nil {
		m.Rate = *a.Rate
	}
	m.Ignored, m.Held = slices.Compact(slices.Sorted(slices.Values(slices.Concat(m.Ignored, a.Ignore)))), false
	m.IgnoreConditional = m.IgnoreConditional || a.IgnoreConditional
}

var errNone = errors.New("nothing is being migrated: begin with helenus migrate mirror")

// moves holds the phase that a step leaves and the one that it enters.
var moves = map[string][2]metadata.MigrationPhase{
	"copy":   {metadata.Mirroring, metadata.Copying},
	"verify": {metadata.Copying, metadata.Verifying},
	"switch": {metadata.Verifying, metadata.Deciding},
	"back":   {metadata.Deciding, metadata.Verifying},
	"finish": {metadata.Deciding, metadata.NotMigrating},
}

// nextStep is the command that follows in each phase.
var nextStep = map[metadata.MigrationPhase]string{
	metadata.Mirroring: "copy", metadata.Copying: "verify", metadata.Verifying: "switch", metadata.Deciding: "finish", metadata.Aborting: "abort",
}

func (s *Service) advance(ctx context.Context, a *admin.MigrationStep) ([]string, error) {
	m, from, to := *s.record(), moves[a.Step][0], moves[a.Step][1]
	if m.Phase == metadata.NotMigrating {
		return nil, errNone
	}
	if a.Rate != nil || a.Ignore != nil || a.IgnoreConditional || a.Keep != "" {
		var err error
		if m, err = s.update(ctx, m.ID, func(m *metadata.Migration) error {
			configure(m, a)
			return choose(m, a.Step, metadata.MigrationSide(a.Keep))
		}); err != nil {
			return nil, err
		}
	}
	r := s.current.Load()
	switch {
	case m.Phase == to || a.Step == "verify" && compares(&m):
		return nil, nil
	case m.Phase != from:
		return nil, fmt.Errorf("the migration is in the phase %s, so the next step is helenus migrate %s", m.Phase, nextStep[m.Phase])
	case a.Step == "finish" && a.Force:
	case r == nil:
		return nil, cmp.Or(s.starting.get(), errors.New("this node has just started: try again"))
	case compares(&m):
		held, err := r.turn(ctx, from, to)
		if err != nil && a.Step == "finish" {
			err = fmt.Errorf("%w. --force lets the origin go as it is", err)
		}
		return append([]string{fmt.Sprintf("Writes were held for %d ms.", held.Milliseconds())}, unchecked(&m, to)...), err
	default:
		if err := r.checkOrigin(ctx, &m); err != nil {
			return nil, err
		}
	}
	_, err := s.update(ctx, m.ID, func(m *metadata.Migration) error {
		state, _ := s.port.State()
		if m.Phase != from {
			return errChanged
		}
		if from == metadata.Copying && !lists.All(members(state), func(n *ring.Node) bool { return m.Copied[n.ID].Done }) {
			return errors.New("the copy has not ended: wait for helenus migrate copy")
		}
		setPhase(m, to)
		return nil
	})
	return nil, err
}

// abort gives a migration up. It drops the keyspaces, because clients must not be served a part of their rows.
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
		setPhase(m, metadata.NotMigrating)
		return nil
	})
	return err
}
