package tableevents

import (
	"cmp"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// dropKept is how long a table drop is remembered, and equals the default of gc_grace_seconds. A wrong clock may jump ahead by that much,
// and make recent drops look old. So a fixed number of the latest drops, dropsKept, are remembered whatever their age.
const (
	dropKept  = 10 * 24 * time.Hour
	dropsKept = 1000
)

// Forget removes the records of a dropped table that a later table with the same id does not need. It ignores errors, because a full disk
// must not stop a DROP, and a record that stays does no harm.
func (g *Log) Forget(table schema.UUID) {
	g.elsewhere.Delete(table)
	_ = g.remove(table, pinned, Imported, ImportSorted, ImportRepaired)
	if !g.Records()[Dropped].Has(table) { // a node without peers records no drops
		_ = g.remove(table, Truncated, TruncationBegun, TruncationCompleted)
	}
	if g.drops.Add(1)%dropsKept == 0 {
		g.forgetOldDrops()
	}
}

// oldDrops returns the tables whose drop need not be remembered any longer.
func (g *Log) oldDrops(f Records) map[schema.UUID]bool {
	old := map[schema.UUID]bool{}
	newestFirst := slices.SortedFunc(f[Dropped].Keys(), func(a, b schema.UUID) int { return cmp.Compare(f.Millis(Dropped, b), f.Millis(Dropped, a)) })
	for _, id := range newestFirst[min(dropsKept, len(newestFirst)):] {
		if g.Clock.Count()/1000-f.Millis(Dropped, id) > dropKept.Milliseconds() {
			old[id] = true
		}
	}
	return old
}

// forgetOldDrops ignores errors, because a full disk must not stop the start. The next start tries again.
func (g *Log) forgetOldDrops() {
	for id := range g.oldDrops(g.Records()) {
		if !g.Exists(id) {
			_ = g.remove(id, pinned, Imported, ImportSorted, ImportRepaired, Truncated, TruncationBegun, TruncationCompleted)
		}
		_ = g.remove(id, Dropped)
	}
}
