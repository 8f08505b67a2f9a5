// Package arrivals tracks which data has reached a table since each token range was last repaired, so that the next scheduled repair
// compares only that data. The main type is Tracker.
//
// For each range, the tracker keeps the lowest timestamp among the data that has arrived since the last repair round began.
// Data with lower timestamps was here before that round, so all replicas have it. What counts is when data arrives, and not what its
// timestamp says. So a hint, an import or a write with an old timestamp simply lowers the number. If only a few partitions have got
// old writes, the tracker lists them, so that the round can compare them apart from the others.
//
// The tracker is not on the write path. It looks at the memtables and at the list of SSTables. An SSTable counts as newly arrived unless
// the tracker already knows it or a compaction has written it. If a known SSTable is gone and no compaction has replaced it, rows may be
// lost, and the tracker forgets the table. A repair compares all data of a table that the tracker does not know.
package arrivals

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// Nothing is the value of Baseline.Oldest while no data has arrived.
const Nothing = math.MaxInt64

// Baseline describes the data that has reached a replica since the last scheduled repair of a token range.
type Baseline struct {
	Range token.Range `json:"range"`
	// Round identifies the last scheduled repair round of the range. Baselines of several replicas can be combined only if they name the
	// same round.
	Round schema.UUID `json:"round"`
	// Oldest is the lowest timestamp of the data that have arrived since the round began.
	Oldest int64 `json:"oldest"`
	// Ages describes the same data more exactly. It is nil in the baselines of older versions, and is replaced rather than changed.
	Ages *row.Ages `json:"ages,omitempty"`
	// Full is the start time of the last repair round that compared all data of the range.
	Full time.Time `json:"full"`
}

// maxBackdated limits the partitions that one baseline lists as backdated.
const maxBackdated = 256

// Arrived returns the ages of the data that have arrived since the round began.
func (b *Baseline) Arrived() row.Ages {
	if b.Ages != nil {
		return *b.Ages
	}
	return row.Ages{Timestamp: b.Oldest, Local: row.NoLocal, Purgeable: row.NoLocal}
}

// add records the arrival of some data. The parameter "exact" describes the same data as "all", but may single out partitions.
func (b *Baseline) add(all, exact row.Ages) {
	next := b.Arrived()
	backdated := slices.Concat(next.Backdated, sliceutil.Filter(exact.Backdated, b.Range.Contains))
	slices.SortFunc(backdated, token.Token.Compare)
	if backdated = slices.Compact(backdated); len(backdated) > maxBackdated {
		backdated, exact = next.Backdated, all
	}
	b.Oldest = min(b.Oldest, all.Timestamp)
	b.Ages = &row.Ages{
		Backdated: backdated, Timestamp: min(next.Timestamp, exact.Timestamp),
		Local: min(next.Local, exact.Local), Purgeable: min(next.Purgeable, exact.Purgeable),
	}
}

// mayPurge reports whether a cutoff allows the purge of a tombstone that has arrived since the round began. Another replica may still have
// the rows which that tombstone deletes. Those rows are old, so only a comparison of all data would find them.
func (b *Baseline) mayPurge(c compaction.Cutoff) bool { return b.Ages != nil && c.Reaches(b.Ages) }

// Tracker holds the baselines of all tables of an engine. It is safe for concurrent use.
type Tracker struct {
	tables      *table.Set
	partitioner token.Partitioner
	compactions *compaction.Manager // nil for an in-memory engine

	mu      sync.Mutex // guards records and all that they hold
	records map[schema.UUID]*record
}

// record is the state of a table that has had a scheduled repair.
type record struct {
	// The record is valid only for this store, and only until the store is truncated. So the store's count of truncations must still equal
	// record.truncations.
	store       *table.Store
	truncations int64
	// known holds the ids of the SSTables whose data are already reflected in the baselines. The value is true if the SSTable is expected
	// to be live. It is false while a compaction is about to add or remove the SSTable.
	known map[string]bool
	// The list "settled" holds the baselines of finished repair rounds, and the list "begun" holds the baselines of rounds that are still
	// running. Within each list, the ranges do not overlap.
	settled, begun []Baseline
}

// New returns a tracker that knows no table.
func New(tables *table.Set, p token.Partitioner, compactions *compaction.Manager) *Tracker {
	return &Tracker{tables: tables, partitioner: p, compactions: compactions, records: map[schema.UUID]*record{}}
}

// Begin starts a repair round for a token range of a table. It returns the range's baseline from the previous round; ok is false if there
// is none. Data that arrives from now on is left to the next round. Begin may first flush the table's memtable, if that memtable is older
// than the duration "stale".
func (t *Tracker) Begin(ctx context.Context, id schema.UUID, r token.Range, round schema.UUID, stale time.Duration) (last Baseline, ok bool) {
	st := t.tables.Get(id)
	if st == nil || st.Dir == "" {
		return Baseline{}, false
	}
	if holdsBack(st, stale) {
		_ = t.tables.Flush(ctx, []*table.Store{st}) // a failure is logged, and only makes the next round read more
	}
	// The reads of the round leave out the tombstones that can be purged, and the round takes some time.
	cutoff := t.compactions.Cutoff(st.Schema(), stale)
	t.mu.Lock()
	defer t.mu.Unlock()
	if st.Gone() {
		return Baseline{}, false
	}
	rec := t.observeLocked(st)
	rec.begun = append(outside(rec.begun, r), Baseline{Range: r, Round: round, Oldest: Nothing})
	if i := slices.IndexFunc(rec.settled, func(b Baseline) bool { return b.Range == r && !b.mayPurge(cutoff) }); i >= 0 {
		return rec.settled[i], true
	}
	return Baseline{}, false
}

// worthFlushing is the threshold, in bytes, for flushing an old memtable before a repair round. The old timestamps in a memtable force
// every round to reread some SSTables. The memtable is flushed if those SSTables together are larger than this threshold.
const worthFlushing = 1 << 20

// holdsBack reports whether a store's memtable should be flushed before a repair round. Everything in a memtable counts as newly arrived,
// so the round must reread all SSTables with equally recent timestamps. Without a flush, an idle table would cause these reads in every
// round. The result is true if the memtable is older than the duration "stale", and those SSTables hold more than worthFlushing bytes.
func holdsBack(st *table.Store, stale time.Duration) bool {
	v := st.Acquire()
	defer v.Release()
	if v.Mem.Clean() || time.Since(v.Mem.Born) < stale {
		return false
	}
	// Every round would also compare backdated partitions again, and would compare all data once a tombstone is old enough to be purged.
	if ages := v.Mem.Ages(); ages.Local != row.NoLocal || len(ages.Backdated) > 0 {
		return true
	}
	var size int64
	for i, oldest := 0, v.Mem.MinTimestamp(); i < len(v.SSTables) && v.SSTables[i].MaxTimestamp() >= oldest; i++ {
		size += v.SSTables[i].Size()
	}
	return size > worthFlushing
}

// Finish records that a repair round has made all replicas of the round's range equal. The parameter "full" is the round's start time if
// the round has compared all data, and otherwise zero.
func (t *Tracker) Finish(id, round schema.UUID, full time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	rec := t.records[id]
	if rec == nil {
		return
	}
	i := slices.IndexFunc(rec.begun, func(b Baseline) bool { return b.Round == round })
	if i < 0 {
		return
	}
	next := rec.begun[i]
	next.Full = full
	if last := slices.IndexFunc(rec.settled, func(b Baseline) bool { return b.Range == next.Range }); last >= 0 && full.IsZero() {
		next.Full = rec.settled[last].Full
	}
	rec.begun, rec.settled = slices.Delete(rec.begun, i, i+1), append(outside(rec.settled, next.Range), next)
}

// This function removes the baselines that overlap the given range from the list, in place.
func outside(list []Baseline, r token.Range) []Baseline {
	return slices.DeleteFunc(list, func(b Baseline) bool { return b.Range.Contains(r.End) || r.Contains(b.Range.End) })
}

// Forget drops the baselines of a table that has lost rows or was dropped.
func (t *Tracker) Forget(id schema.UUID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.records, id)
}

// observeLocked updates the baselines with all data that a store holds now, and returns the tracker's record for that store.
func (t *Tracker) observeLocked(st *table.Store) *record {
	truncations := st.Truncations()
	// The memtables are taken before the SSTables, so that a flush in between hides no data.
	v := st.Current()
	moment := table.Compactable{Store: st}.Acquire()
	defer moment.Release()
	rec := t.records[st.ID]
	if rec == nil || rec.store != st || rec.truncations != truncations || rec.misses(moment.Tables()) {
		rec = &record{store: st, truncations: truncations, known: map[string]bool{}}
		t.records[st.ID] = rec
	}
	for i := range 1 + len(v.Frozen) {
		if m := v.Memtable(i); !m.Empty() {
			exact, all := m.Ages(), m.Stats()
			rec.add(all.Ages(), exact, func(token.Range) bool { return true })
		}
	}
	for _, l := range moment.Tables() {
		rec.account(l.Table)
	}
	return rec
}

// This method reports whether a known SSTable has disappeared, although no compaction has replaced it. The parameter "live" lists the
// store's current SSTables.
func (rec *record) misses(live []compaction.Live) bool {
	missing := 0
	for _, mustLive := range rec.known {
		if mustLive {
			missing++
		}
	}
	for _, l := range live {
		if rec.known[l.ID] {
			missing--
		}
	}
	return missing > 0
}

// account treats the data of an SSTable as new since the last repair, unless the record already knows that SSTable.
func (rec *record) account(x *compaction.Table) {
	if _, known := rec.known[x.ID]; !known {
		rec.known[x.ID] = true
		all := x.Stats().Ages()
		rec.add(all, *cmp.Or(x.Flushed, &all), x.Meets)
	}
}

// add calls Baseline.add for each baseline whose range the new data may meet.
func (rec *record) add(all, exact row.Ages, meets func(token.Range) bool) {
	for _, list := range [...][]Baseline{rec.settled, rec.begun} {
		for i := range list {
			if meets(list[i].Range) {
				list[i].add(all, exact)
			}
		}
	}
}

// Replacing implements compaction.Options.Replacing. The outputs of a compaction have no data that its inputs lack, so
// they do not count as arrived.
func (t *Tracker) Replacing(id schema.UUID, task *compaction.Task, removed []*compaction.Table, added []compaction.Output) (done func(replaced bool)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	rec := t.records[id]
	if rec == nil {
		return func(bool) {}
	}
	for _, x := range removed {
		rec.account(x)
		rec.known[x.ID] = false
	}
	for _, o := range added {
		rec.known[o.Descriptor.String()] = false
	}
	rec.dropLosing(task, t.partitioner)
	return func(replaced bool) {
		t.mu.Lock()
		defer t.mu.Unlock()
		rec.dropLosing(task, t.partitioner) // again, because a repair round may have begun meanwhile
		settle := func(id string, live bool) {
			if rec.known[id] = true; !live {
				delete(rec.known, id)
			}
		}
		for _, x := range removed {
			settle(x.ID, !replaced)
		}
		for _, o := range added {
			settle(o.Descriptor.String(), replaced)
		}
	}
}

// dropLosing forgets the repair baselines of the token ranges in which a task may drop data that no round has compared. A cleanup or a
// scrub may drop any rows, and other tasks may purge tombstones. The next repair then compares all data of these ranges.
func (rec *record) dropLosing(task *compaction.Task, p token.Partitioner) {
	dropsRows := task.Kind == compaction.Cleanup || task.Kind == compaction.Scrub
	kept := token.Union(p, task.Ranges...) // a scrub has no ranges, so it may drop rows anywhere
	loses := func(b Baseline) bool {
		return b.mayPurge(task.Cutoff) || dropsRows && len(token.Union(p, b.Range).Without(kept)) > 0
	}
	rec.settled, rec.begun = slices.DeleteFunc(rec.settled, loses), slices.DeleteFunc(rec.begun, loses)
}
