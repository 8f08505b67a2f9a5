package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A row that is copied by CQL is called a guess. Its values, timestamps and TTLs are right, but its row marker and the tombstones around
// it are unknown. The metadata log counts such rows.

// This type counts the inexact rows that this node has written and not yet reported to the metadata log. It is safe for concurrent use.
type guesses struct {
	mu      sync.Mutex // guards the rest
	pending map[string]int64
}

// withGuesses adds two maps of counts key by key, and returns the sums in a new map.
func withGuesses(counts, more map[string]int64) map[string]int64 {
	sum := map[string]int64{}
	maps.Copy(sum, counts)
	for name, n := range more {
		sum[name] += n
	}
	return sum
}

// noteGuess counts one inexact row in a table. It must succeed before a reconciliation writes a guessed tombstone or row marker. The first
// guess in a table goes into the metadata log at once, so that a crash cannot hide that the table is inexact.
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
	g.pending = withGuesses(g.pending, one)
	return nil
}

// announceGuesses adds this node's pending counts of inexact rows to the metadata log. The counts only make the reported numbers more
// exact. So announceGuesses does not change the record while clients' writes are paused, and does not retry after an error.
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
	// The error is ignored, because lost counts only make the reported numbers less exact.
	_, _ = r.update(ctx, r.record().ID, func(m *metadata.Migration) error {
		// A table that has no count in the record was emptied after these inexact rows were written, so its pending count is dropped.
		maps.DeleteFunc(pending, func(name string, _ int64) bool { return m.Guessed[name] == 0 })
		if m.Held {
			return errChanged
		}
		m.Guessed = withGuesses(m.Guessed, pending)
		return nil
	})
}

// DescribeGuesses formats the number of inexact rows in each table. It names at most 20 tables, in alphabetical order.
func DescribeGuesses(counts map[string]int64) string {
	const most = 20
	names := slices.Sorted(maps.Keys(counts))
	parts := sliceutil.Map(names[:min(len(names), most)], func(name string) string { return fmt.Sprintf("%d in %s", counts[name], name) })
	if len(names) > most {
		parts = append(parts, fmt.Sprintf("and others in %d more tables", len(names)-most))
	}
	return strings.Join(parts, ", ")
}
