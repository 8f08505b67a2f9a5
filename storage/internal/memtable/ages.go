package memtable

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// A write is backdated if its timestamp precedes the creation of the memtable by more than backdatedBy. A shard remembers the tokens of up
// to maxBackdated such partitions, so that a few old writes do not make all data of the memtable look old. A wrong clock only makes the
// result of Table.Ages less exact.
const (
	backdatedBy  = time.Minute
	maxBackdated = 64
)

// ages tracks the lowest timestamps of a shard.
type ages struct {
	// backdatedBelow is the timestamp below which a write is backdated.
	backdatedBelow int64
	backdated      []token.Token
	// others is the lowest timestamp of the writes that the list "backdated" does not cover.
	others int64
}

func newAges(created time.Time) ages {
	return ages{backdatedBelow: created.Add(-backdatedBy).UnixMicro(), others: math.MaxInt64}
}

// lower records a write whose timestamp is below a.others.
func (a *ages) lower(tok token.Token, timestamp int64) {
	if timestamp >= a.backdatedBelow || len(a.backdated) == maxBackdated {
		a.others = timestamp
	} else if !slices.Contains(a.backdated, tok) {
		a.backdated = append(a.backdated, token.Token{Prefix: tok.Prefix, Rest: strings.Clone(tok.Rest)})
	}
}

// Ages returns the ages of everything written, including data that was replaced.
func (m *Table) Ages() row.Ages {
	stats, others := row.NoStats, int64(math.MaxInt64)
	var backdated []token.Token
	overflown := false
	for i := range m.shards {
		s := &m.shards[i]
		s.mu.RLock()
		stats.Add(&s.stats)
		others, backdated = min(others, s.ages.others), append(backdated, s.ages.backdated...)
		overflown = overflown || s.ages.others < s.ages.backdatedBelow
		s.mu.RUnlock()
	}
	if overflown {
		return stats.Ages()
	}
	stats.MinTimestamp = others
	out := stats.Ages()
	out.Backdated = backdated
	return out
}
