package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/schema"
)

// A row that comes by CQL is a guess: its values, timestamps and TTLs are right, but its row marker and the tombstones around it are
// unknown. The log counts such rows, and the switch needs the operator's word if there are any.

// guesses holds the counts of this node that the log does not have yet. It is safe for concurrent use.
type guesses struct {
	mu      sync.Mutex // guards the rest
	pending map[string]int64
	// made counts all guesses of mends since the node's start.
	made int64
}

// manyGuesses is the number of guesses from which a node no longer looks at a row twice to avoid another one.
const manyGuesses = 1000

func (g *guesses) areMany() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.made >= manyGuesses
}

// withGuesses returns the sum of two lists of counts, and changes neither.
func withGuesses(counts, more map[string]int64) map[string]int64 {
	sum := map[string]int64{}
	maps.Copy(sum, counts)
	for name, n := range more {
		sum[name] += n
	}
	return sum
}

// noteGuess must succeed before a mend guesses. The first guess in a table goes into the log at once, so that no crash can forget it.
func (r *run) noteGuess(ctx context.Context, t *schema.Table) error {
	one, g := map[string]int64{nameOf(t): 1}, &r.guesses
	if m := r.record(); m.Guessed[nameOf(t)] == 0 {
		_, err := r.update(ctx, m.ID, func(m *metadata.Migration) error {
			m.Guessed, m.Held = withGuesses(m.Guessed, one), false
			return nil
		})
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.pending, g.made = withGuesses(g.pending, one), g.made+1
	return nil
}

// announceGuesses adds this node's counts to the log. They only make the numbers more exact, so they end no hold and are not sent twice.
func (r *run) announceGuesses(ctx context.Context) {
	g := &r.guesses
	g.mu.Lock()
	pending := g.pending
	if r.record().Held {
		pending = nil
	} else {
		g.pending = nil
	}
	g.mu.Unlock()
	if len(pending) == 0 {
		return
	}
	_, _ = r.update(ctx, r.record().ID, func(m *metadata.Migration) error { // see above
		maps.DeleteFunc(pending, func(name string, _ int64) bool { return m.Guessed[name] == 0 }) // the table was emptied since
		if m.Held {
			return errChanged
		}
		m.Guessed = withGuesses(m.Guessed, pending)
		return nil
	})
}

// DescribeGuesses lists the first tables with their counts of inexact rows.
func DescribeGuesses(counts map[string]int64) string {
	const most = 20
	names := slices.Sorted(maps.Keys(counts))
	parts := lists.Map(names[:min(len(names), most)], func(name string) string { return fmt.Sprintf("%d in %s", counts[name], name) })
	if len(names) > most {
		parts = append(parts, fmt.Sprintf("and others in %d more tables", len(names)-most))
	}
	return strings.Join(parts, ", ")
}

// consequence is what may follow from a guessed row.
const consequence = "CQL hides tombstones, and the timestamp and TTL of the row itself. A write may bring back what the origin had deleted " +
	"with a later timestamp, and a row that has only its key left may stay or vanish otherwise than at the origin"

// checkAccepted returns an error if entering a phase needs the operator's word.
func checkAccepted(m *metadata.Migration, to metadata.MigrationPhase) error {
	if to != metadata.Deciding || len(m.Guessed) == 0 || m.AcceptInexact {
		return nil
	}
	advice := "Give --accept-inexact, or copy them exactly by helenus migrate copy --from-snapshots"
	if m.Snapshots != nil {
		advice = "They were changed by writes that have failed or passed this cluster by. Give --accept-inexact"
	}
	return errors.New("some rows have come by CQL and may be inexact: " + DescribeGuesses(m.Guessed) + ". " + consequence + ". " + advice)
}
