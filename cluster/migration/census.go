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
)

// errForeign is returned when the origin's counts do not rule out writes that have passed the mirror by.
var errForeign = errors.New("other clients may have written to rows of the origin that were compared")

// ignoresAll reports whether the operator has given the word that no other client writes to the moving keyspaces.
func ignoresAll(m *metadata.Migration) bool { return slices.Contains(m.Ignored, "all") }

// reliesOnComparison reports whether entering a phase would lose a write that only the origin has. Going back does not.
func reliesOnComparison(to metadata.MigrationPhase) bool { return to != metadata.Verifying }

// awaitCensus returns true once the record has a census for the pass of state, or needs none. The first node takes it.
func (r *run) awaitCensus(ctx context.Context, state *metadata.State) bool {
	pass := state.Migration.Pass
	taken := func(m *metadata.Migration) bool { return ignoresAll(m) || m.Census != nil && m.Census.Pass == pass }
	if !r.isFirst(state) {
		return r.await(ctx, func(s *metadata.State) bool { return taken(&s.Migration) }) == nil
	}
	return persist(ctx, &r.working, func() error {
		if taken(r.record()) {
			return nil
		}
		if _, err := r.origin.Counts(ctx); err != nil { // no write waits for an origin that cannot answer
			return err
		}
		held, err := r.hold(ctx, state.Migration.Phase, func(ctx context.Context, m *metadata.Migration) error {
			census, err := r.takeCensus(ctx, m)
			if err == nil {
				noteTruncation(m, census)
				m.Census = census
			}
			return err
		})
		if err != nil {
			_ = backoff.Sleep(ctx, 4*held) // clients catch up, and persist sees the end of ctx
		}
		return err
	})
}

// takeCensus sets the origin's counts against what the nodes have sent. m must hold the writes. Mends pass a hold, so
// the nodes are asked before and after the origin.
func (r *run) takeCensus(ctx context.Context, m *metadata.Migration) (*metadata.Census, error) {
	ask := question{Ask: askSent, Version: m.Version}
	before, err := r.askAll(ctx, ask)
	if err != nil {
		return nil, err
	}
	counts, err := r.origin.Counts(ctx)
	if err != nil {
		return nil, err
	}
	after, err := r.askAll(ctx, ask)
	if err != nil {
		return nil, err
	}
	if lists.Sum(before, func(a answer) int64 { return a.Sent.Ended }) != lists.Sum(after, func(a answer) int64 { return a.Sent.Begun }) {
		return nil, errors.New("a correction of a row was written to the origin while its writes were counted: try again")
	}
	c := &metadata.Census{Pass: m.Pass, Starts: counts.Starts, Paxos: counts.Paxos, Foreign: map[string]int64{}}
	c.Rounds = lists.Sum(after, func(a answer) int64 { return a.Sent.Rounds })
	for _, t := range tablesOf(r.node.Schema(), m.Keyspaces) {
		name := nameOf(t)
		if n := counts.Writes[name] - lists.Sum(after, func(a answer) int64 { return a.Sent.Writes[name] }); n != 0 {
			c.Foreign[name] = n
		}
		c.Truncated = max(c.Truncated, counts.Truncated[t.ID])
	}
	return c, nil
}

// noteTruncation reports whether the origin has truncated a table between the census of m and now. After the switch, only
// this cluster has the rows then. Migration.Truncations mostly shows that first, but an earlier version drops it from the record.
func noteTruncation(m *metadata.Migration, now *metadata.Census) bool {
	truncated := m.Census != nil && m.Census.Truncated != now.Truncated
	if truncated && m.Phase == metadata.Deciding {
		m.Emptied = true
	}
	return truncated
}

// checkCensus returns an error if entering a phase could lose what other clients have done at the origin since the pass
// began, or what they have truncated there. m must hold the writes. If another pass can help, it raises that of m.
func (r *run) checkCensus(ctx context.Context, m *metadata.Migration, to metadata.MigrationPhase) error {
	if ignoresAll(m) {
		return nil
	}
	now, err := r.takeCensus(ctx, m)
	if err != nil {
		return err
	}
	again := func(why string) error {
		m.Pass, m.Keep = m.Pass+1, ""
		return fmt.Errorf("%w: %s. All rows are compared again: wait for helenus migrate verify, and repeat this step", errForeign, why)
	}
	if noteTruncation(m, now) {
		return again("a table has been truncated there")
	}
	if !reliesOnComparison(to) {
		return nil
	}
	if why := doubtOf(m.Census, now, m.IgnoreConditional); why != "" {
		return again(why)
	}
	if now.Paxos != m.Census.Paxos && !m.IgnoreConditional {
		return fmt.Errorf("%w: the origin cannot tell the conditional writes of this cluster from those of other clients. "+
			"If it has been closed to other writers since the comparison began, give --ignore-conditional. "+
			"If not, close it first, and let helenus migrate mirror begin another comparison", errForeign)
	}
	return nil
}

// doubtOf says why the rows must be compared again after two censuses, or returns "".
func doubtOf(was, now *metadata.Census, ignoreConditional bool) string {
	switch {
	case was == nil || was.Pass != now.Pass:
		return "the origin's writes were not counted when the comparison began"
	case was.Starts != now.Starts:
		return "a node of the origin has restarted, joined or left, so its count of writes is lost"
	case !maps.Equal(was.Foreign, now.Foreign):
		tables := slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(was.Foreign)), maps.Keys(now.Foreign)))))
		tables = lists.Filter(tables, func(name string) bool { return was.Foreign[name] != now.Foreign[name] })
		return "the origin has counted other writes to " + strings.Join(tables, ", ") + " than it has confirmed to this cluster"
	case was.Paxos != now.Paxos && was.Rounds == now.Rounds && !ignoreConditional:
		return "the origin has run a conditional write or a SERIAL read for another client (if those go to other keyspaces, give --ignore-conditional)"
	}
	return ""
}

// unchecked returns the notes for a step into a phase that has relied on the operator's word.
func unchecked(m *metadata.Migration, to metadata.MigrationPhase) []string {
	switch {
	case !reliesOnComparison(to):
	case ignoresAll(m):
		return []string{"Not checked: whether other clients have written to the origin. You gave --ignore-client all."}
	case m.IgnoreConditional:
		return []string{"Not checked: whether other clients have sent conditional writes to the origin. You gave --ignore-conditional."}
	}
	return nil
}
