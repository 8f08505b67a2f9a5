package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// errForeign is returned if other clients may have written to the origin directly, judging by the origin's counts of writes.
var errForeign = errors.New("other clients may have written to rows of the origin that were compared")

// ignoresAll reports whether the operator has confirmed, with --ignore-client all, that no other client writes to the migrating keyspaces.
func ignoresAll(m *metadata.Migration) bool { return slices.Contains(m.Ignored, "all") }

// reliesOnComparison reports whether entering the phase "to" would lose any write that has reached only the origin. That is true of every
// phase except Verifying. Going back to Verifying is safe, because the origin then serves the reads again.
func reliesOnComparison(to metadata.MigrationPhase) bool { return to != metadata.Verifying }

// awaitCensus waits for the census, which is a count of the origin's writes. Each comparison of all rows needs a new census, unless the
// operator has given --ignore-client all. The first node of the ring takes the census and stores it in the migration record, while the
// other nodes wait. The result is false if ctx ends first.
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
		return r.withCensus(ctx, state.Migration.Phase, func(m *metadata.Migration, census *metadata.Census) error {
			noteTruncation(m, census)
			m.Census = census
			return nil
		})
	})
}

// withCensus pauses the clients' writes, takes a census, and lets the callback "edit" change the migration record.
func (r *run) withCensus(ctx context.Context, phase metadata.MigrationPhase, edit func(*metadata.Migration, *metadata.Census) error) error {
	// Check that the origin answers before clients' writes are paused, so that they are not paused for nothing.
	if _, err := r.origin.Counts(ctx); err != nil {
		return err
	}
	held, err := r.hold(ctx, phase, func(ctx context.Context, m *metadata.Migration) error {
		census, err := r.takeCensus(ctx, m)
		if err != nil {
			return err
		}
		return edit(m, census)
	})
	if err != nil {
		// Wait, so that the clients can catch up after their writes were paused. The caller checks ctx before it tries again.
		_ = backoff.Sleep(ctx, 4*held)
	}
	return err
}

// takeCensus counts the writes that other clients have sent to the origin. It takes the origin's total, and subtracts the writes that came
// from this cluster's nodes. It adds to m the flaws that the count reveals.
//
// Clients' writes must be paused (m.Held), but the nodes may still write to the origin to reconcile rows. So takeCensus asks the nodes for
// their counts twice, before and after it asks the origin. It fails if a write was under way in between.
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
	if sliceutil.Sum(before, func(a answer) int64 { return a.Sent.Ended }) != sliceutil.Sum(after, func(a answer) int64 { return a.Sent.Begun }) {
		return nil, errors.New("a correction of a row was written to the origin while its writes were counted: try again")
	}
	c := &metadata.Census{Pass: m.Pass, Starts: counts.Starts, Paxos: counts.Paxos, Foreign: map[string]int64{}}
	c.Rounds = sliceutil.Sum(after, func(a answer) int64 { return a.Sent.Rounds })
	for _, t := range tablesOf(r.node.Schema(), m.Keyspaces) {
		name := nameOf(t)
		if n := counts.Writes[name] - sliceutil.Sum(after, func(a answer) int64 { return a.Sent.Writes[name] }); n != 0 {
			c.Foreign[name] = n
		}
		c.Truncated = max(c.Truncated, counts.Truncated[t.ID])
	}
	for _, a := range after {
		c.Runs += a.Run
	}
	r.audit(m, c)
	return c, nil
}

// noteTruncation reports whether the origin has truncated a table between two counts of its writes: m.Census and the newer count "now". If
// the truncation came after the switch to this cluster, only this cluster still has the rows, so noteTruncation sets m.Emptied.
//
// This check is a fallback. Migration.Truncations usually reveals a truncation first, but a node that runs an older version drops that
// field from the record.
func noteTruncation(m *metadata.Migration, now *metadata.Census) bool {
	truncated := m.Census != nil && m.Census.Truncated != now.Truncated
	if truncated && m.Phase == metadata.Deciding {
		m.Emptied = true
	}
	return truncated
}

// checkCensus runs before a change of phase, while clients' writes are paused. It checks what other clients have done at the origin since
// the current comparison of all rows began. It returns an error if they have truncated a table, or if they may have made writes that the
// new phase would lose. If comparing all rows again can help, checkCensus requests that by incrementing m.Pass.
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

// doubtOf compares two counts of the origin's writes, and returns the reason why all rows must be compared again. It returns "" if there
// is no such reason.
func doubtOf(was, now *metadata.Census, ignoreConditional bool) string {
	switch {
	case was == nil || was.Pass != now.Pass:
		return "the origin's writes were not counted when the comparison began"
	case was.Starts != now.Starts:
		return "a node of the origin has restarted, joined or left, so its count of writes is lost"
	case !maps.Equal(was.Foreign, now.Foreign):
		return "the origin has counted other writes to " + strings.Join(foreignTables(was, now), ", ") + " than it has confirmed to this cluster"
	case was.Paxos != now.Paxos && was.Rounds == now.Rounds && !ignoreConditional:
		return "the origin has run a conditional write or a SERIAL read for another client (if those go to other keyspaces, give --ignore-conditional)"
	}
	return ""
}

// foreignTables returns the tables for which two censuses have different counts of other clients' writes.
func foreignTables(was, now *metadata.Census) []string {
	tables := slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(was.Foreign)), maps.Keys(now.Foreign)))))
	return sliceutil.Filter(tables, func(name string) bool { return was.Foreign[name] != now.Foreign[name] })
}

// unchecked returns notes that name the checks which were skipped on entering a phase, because the operator gave an --ignore option.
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
