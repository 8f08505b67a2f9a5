package archive

import (
	"context"
	"iter"
	"log/slog"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// placeSnapshot tells the timeline which records the restored snapshot has. A snapshot that does not lead to the goal says nothing about it.
func (r *restore) placeSnapshot() {
	p := r.to.Snapshot
	if p == nil {
		return
	}
	start := place{log: logID(p.Log), sequence: p.Sequence}
	if limit, leads := r.line.limit(start, schema.UUID{}); !leads || p.Time > limit.Time {
		r.to.Log.Warn("The snapshot may have writes that do not belong to the point in time. It was taken after that time, "+
			"or on a branch that an earlier restore has abandoned", slog.Time("snapshot", time.UnixMicro(p.Time).UTC()))
		return
	}
	for id, newest := range p.Newest {
		if r.to.Newest(id) >= newest {
			r.line.starts[id] = start
		}
	}
}

// Rewind does the first step of Restore ahead of it: it repeats the truncations that the node's data lack. A node calls it before it builds
// views or answers its peers, which would copy the truncated rows. It also notes the fork, so that a later restore counts those copies,
// which have old timestamps, among the writes of this branch. Rewind leaves it to Restore to report what is wrong with the archive.
func Rewind(ctx context.Context, to Target, goal Point, segments iter.Seq2[string, error]) error {
	quiet := to
	quiet.Log = slog.New(slog.DiscardHandler)
	if r, err := newRestore(quiet, goal); err == nil && !r.repeated && r.verify(ctx, segments) == nil && len(r.places) > 0 {
		r.to = to
		return vfs.InOrder(r.repeatEmptyings, r.noteFork)
	}
	return nil
}

// repeatEmptyings empties the tables that were emptied between their snapshot and the goal. It is safe to repeat after a crash, because
// the writes are then applied again too.
func (r *restore) repeatEmptyings() error {
	for _, t := range r.to.Tables {
		if e, missed := r.missedEmptying(t.ID); missed {
			if err := r.repeat(e, t); err != nil {
				return err
			}
		}
	}
	return nil
}

// noteFork tells later restores which writes this one leaves out.
func (r *restore) noteFork() error {
	if r.goal.Time == math.MaxInt64 {
		return nil
	}
	fork := Fork{At: time.Now().UnixMicro(), To: r.goal}
	for _, t := range r.to.Tables {
		// A starting node writes to its own tables, although they were returned to the snapshot.
		if !schema.IsOwnSystem(t.Keyspace) && r.to.Newest(t.ID) > r.goal.Until {
			fork.Kept = append(fork.Kept, t.ID)
		}
	}
	return r.to.Events.NoteFork(fork)
}

// missedEmptying returns the last emptying of a table before the goal, and reports whether the table's present data are older than it.
func (r *restore) missedEmptying(table schema.UUID) (last Emptying, missed bool) {
	var at place
	for _, e := range r.line.emptyings[table] {
		if e.event.At > last.At {
			last, at = e.event, e.place
		}
	}
	if last.At == 0 || r.line.inSnapshot(at, table) {
		return last, false
	}
	if r.to.Events.Knows(last) { // the record says nothing about files that were put back since
		newest := r.to.Newest(table)
		return last, r.to.CopiedIn(table) && newest != row.NoTimestamp && newest <= last.At
	}
	if start, known := r.line.starts[table]; known && r.line.before(start, at) {
		return last, true
	}
	// The files of the table may be from a later snapshot than the node's record. In doubt they stay.
	if r.to.Newest(table) > last.At {
		t := r.to.Table(table)
		r.to.Log.Warn("A table was truncated or dropped before the point in time. It has newer rows, so the restore does not empty it",
			slog.String("table", t.Keyspace+"."+t.Name), slog.Time("at", time.UnixMicro(last.At).UTC()))
		return last, false
	}
	return last, true
}

// repeat empties a table. The record comes second, because it keeps the next attempt from emptying the table.
func (r *restore) repeat(e Emptying, t *schema.Table) error {
	if err := r.to.Admit(t); err != nil {
		return err
	}
	r.to.Log.Warn("A table was truncated or dropped between its snapshot and the point in time, so the restore empties it too. "+
		"To get its rows back, restore the snapshot to an earlier time",
		slog.String("table", t.Keyspace+"."+t.Name), slog.Time("at", time.UnixMicro(e.At).UTC()))
	if err := r.to.Truncate(t.ID); err != nil {
		return err
	}
	if r.to.Events.Knows(e) { // the record may have a later emptying
		return nil
	}
	return r.to.Events.NoteEmptying(e)
}

// warnOfOmissions tells the operator of the writes before the goal that the restore has not applied, and that the operator may miss.
func (r *restore) warnOfOmissions() {
	if r.stats.Abandoned > 0 {
		var restores []string
		for _, f := range r.line.forks {
			restores = append(restores, time.UnixMicro(f.event.At).UTC().Format(time.RFC3339))
		}
		r.to.Log.Warn("The writes that an earlier restore has left out are left out again. To get them, choose a point in time before that restore",
			slog.Int("mutations", r.stats.Abandoned), slog.Any("earlier_restores", restores))
	}
	if len(r.unknown) > 0 {
		r.to.Log.Warn("The archive has writes to tables that the node lacks. An archive holds no schema, so those writes are not restored",
			slog.Any("ids", slices.SortedFunc(maps.Keys(r.unknown), func(a, b schema.UUID) int { return slices.Compare(a[:], b[:]) })))
	}
}
