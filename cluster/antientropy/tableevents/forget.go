package tableevents

import (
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

// aboutRows lists the kinds of records that describe the rows of a table, and so end with those rows.
var aboutRows = []Kind{
	pinned, purgeMark, restored, Imported, ImportSorted, ImportRepaired, changeBegun, changeEnded,
	ViewSuspected, ViewDoubted, ViewChecked, ViewAgreed, ViewDiffered, ViewRebuilt,
}

// Forget removes the records of a dropped table that a later table with the same id does not need. It ignores errors, because a full disk
// must not stop a DROP, and a record that stays does no harm.
func (g *Log) Forget(table schema.UUID) {
	g.elsewhere.Delete(table)
	g.savedMarks.Delete(table)
	_ = g.remove(table, aboutRows...)
	if !g.Records()[Dropped].Has(table) { // a node without peers records no drops
		_ = g.remove(table, Truncated, TruncationBegun, TruncationCompleted)
	}
	if g.Clock.Count() >= g.forgetDue.Load() {
		g.forgetOldDrops()
	}
}

// outdated returns a function that reports whether a record in f can be forgotten, because its table was dropped long ago.
func (g *Log) outdated(f Records) func(Kind, schema.UUID) bool {
	old := g.Clock.Count()/1000 - dropKept.Milliseconds()
	var times []int64
	for id := range f[Dropped].Keys() {
		times = append(times, f.Millis(Dropped, id))
	}
	slices.Sort(times)
	return func(kind Kind, id schema.UUID) bool {
		at := f.Millis(Dropped, id)
		if kind == Dropped && (len(times) <= dropsKept || at >= times[len(times)-dropsKept]) {
			return false
		}
		return at != 0 && at < old && !g.Exists(id)
	}
}

// forgetOldDrops ignores errors, because a full disk must not stop the start. The next start tries again.
func (g *Log) forgetOldDrops() {
	g.forgetDue.Store(g.Clock.Count() + (dropKept / 10).Microseconds())
	f := g.Records()
	outdated := g.outdated(f)
	for _, kind := range slices.Concat(aboutRows, []Kind{Truncated, TruncationCompleted, TruncationBegun, Dropped}) {
		for id := range f[kind].Keys() {
			if outdated(kind, id) {
				_ = g.remove(id, kind)
			}
		}
	}
}
