package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"log/slog"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Target is the engine that a restore writes to.
type Target struct {
	FS     vfs.FS
	Dir    string
	Log    *slog.Logger
	Table  func(schema.UUID) *schema.Table // nil for an unknown table
	Tables []*schema.Table
	Apply  func(context.Context, []request.Mutation) error
	Flush  func(ctx context.Context, tables ...schema.UUID) error
	// Admit returns an error if a table must not get rows now. The restore ends with that error.
	Admit func(*schema.Table) error
	// AcceptGaps lets the restore go on although writes are missing between two segments, or are for tables or columns that the node lacks.
	AcceptGaps bool

	// Events may be nil. Snapshot is the position of the snapshot that the node has just been restored from, or nil.
	Events   Events
	Snapshot *Position
	// OwnLog is the identity of the engine's commit log.
	OwnLog uint32
	// CopiedIn reports whether an operator has put back the SSTables of a table, but not the node's record of events.
	CopiedIn func(schema.UUID) bool
	// Newest returns the greatest timestamp in a table.
	Newest   func(schema.UUID) int64
	Truncate func(schema.UUID) error
}

// RestoreStats reports the results of a restore.
type RestoreStats struct {
	// Segments counts the segments that were read. Skipped counts the segments that were already restored to the same point in time.
	Segments, Skipped int
	// Mutations counts the mutations that were applied. Later counts the mutations that were skipped because they come after the point in
	// time, and Unknown counts the mutations for tables that do not exist.
	Mutations, Later, Unknown int
	// Earlier counts the mutations that precede the snapshot or a truncation, and Abandoned those that an earlier restore has left out.
	Earlier, Abandoned int
	TornBytes          int
}

// RestoredName is the name of a journal in the engine's folder. The journal has one record for each segment that Restore has finished,
// together with the point in time of that restore.
//
// The journal is always written whole. Its first and last records are restoredFence, so that a journal that was cut short can be
// recognized. If a shortened journal were trusted, old segments would be restored again, and deleted rows would come back. Older versions
// wrote no fences, and they read a fence as the record of an unknown segment.
const RestoredName = "restored.journal"

const restoredFence = "-"

// readRestored returns the records of the journal of restored segments, without the fence records at its ends.
func readRestored(fsys vfs.FS, name string) (marks []string, err error) {
	info, err := fsys.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	records, err := commitlog.ReadJournal(fsys, name)
	fences := 0
	for _, r := range records {
		if string(r) == restoredFence {
			fences++
		} else {
			marks = append(marks, string(r))
		}
	}
	if err == nil && (fences == 1 || len(records) == 0 && info.Size != commitlog.EmptyJournalSize) {
		err = fmt.Errorf("%s is cut: %w", name, commitlog.ErrCorrupt)
	}
	if errors.Is(err, commitlog.ErrCorrupt) {
		err = fmt.Errorf("%w. Delete it if it is damaged, and take the segments that were restored before out of restore_directories", err)
	}
	return marks, err
}

func writeRestored(fsys vfs.FS, name string, marks []string) error {
	records := sliceutil.Append(nil, slices.Concat([]string{restoredFence}, marks, []string{restoredFence}), func(r string) []byte { return []byte(r) })
	journal, err := commitlog.ReplaceJournal(fsys, name, format.V1, records)
	if err != nil {
		return err
	}
	return journal.Close()
}

// Restore applies archived commit log segments as writes with their original timestamps, and flushes the result. The segments may come
// from any node, and those of one node should come in the order of their names. Each segment is read before the next is requested.
// Restore goes through the segments twice. If one is damaged or missing before the point in time, it applies nothing and returns a *DamageError.
// If the node lacks a table or a column for a write before that time, it applies nothing and returns a *SchemaError.
//
// A mutation with any timestamp after the goal is skipped, and so is one that does not lead to the goal (see timeline). Existing data stay,
// unless their table was emptied between their time and the goal. The later timestamp wins.
//
// Nobody should write during a restore. A successful restore records its segments, and a repeated restore to the same time skips them.
// After an error, Restore can be called again.
//
// Source: org.apache.cassandra.db.commitlog.CommitLogArchiver.maybeRestoreArchive, CommitLogReplayer.pointInTimeExceeded.
func Restore(ctx context.Context, to Target, goal Point, segments iter.Seq2[string, error]) (RestoreStats, error) {
	r, err := newRestore(to, goal)
	if err != nil {
		return r.stats, err
	}
	if err := r.verify(ctx, segments); err != nil {
		return r.stats, err
	}
	if !r.repeated && len(r.places) > 0 && to.Events != nil {
		if err := vfs.InOrder(r.repeatEmptyings, r.noteFork); err != nil {
			return r.stats, err
		}
	}
	for name, err := range segments {
		if err == nil {
			err = r.segment(ctx, name)
		}
		if err != nil {
			return r.stats, err
		}
	}
	if len(r.marks) == 0 {
		return r.stats, nil
	}
	r.warnOfOmissions()
	if err := to.Flush(ctx); err != nil {
		return r.stats, err
	}
	return r.stats, writeRestored(to.FS, path.Join(to.Dir, RestoredName), append(r.done, r.marks...))
}

// restore is the state of one restore.
type restore struct {
	to   Target
	goal Point
	line *timeline
	// places holds the place of each segment's first record.
	places map[commitlog.ArchivedSegment]place
	// repeated says that the node has finished a restore to the same point before.
	repeated bool
	// unknown holds the ids of the tables that the archive has writes for, and that the node lacks.
	unknown map[schema.UUID]bool
	// The list "done" identifies the segments that earlier restores have applied. The list "marks" identifies the segments that this
	// restore has applied.
	done, marks []string
	// damaged names the segments in which verify has found damage.
	damaged []string
	stats   RestoreStats
}

func newRestore(to Target, goal Point) (r *restore, err error) {
	r = &restore{to: to, goal: goal, unknown: map[schema.UUID]bool{}}
	r.done, err = readRestored(to.FS, path.Join(to.Dir, RestoredName))
	r.repeated = slices.ContainsFunc(r.done, func(mark string) bool { return strings.HasPrefix(mark, fmt.Sprint(goal.Until, " ")) })
	return r, err
}

// segment applies the records of a segment, unless an earlier restore did. It verifies the whole segment first.
func (r *restore) segment(ctx context.Context, name string) error {
	fsys := r.to.FS
	s, err := commitlog.ReadSegment(fsys, name, func(commitlog.Record) error { return nil })
	first, verified := r.places[s]
	switch {
	case err != nil && !isUnreadable(name, err):
		return err
	case r.isDone(s):
		r.stats.Skipped++
		return nil
	case err == nil && !verified && s.Log == r.to.OwnLog: // the node has archived it during this restore
		return nil
	case err == nil && s.Torn == 0 && verified:
	case err == nil && s.Torn == 0: // another node has added it to a shared archive meanwhile
		first = r.line.add(s, 0, segmentEvents{})
	case !slices.Contains(r.damaged, name):
		return fmt.Errorf("%s has changed during the restore: %w", name, commitlog.ErrCorrupt)
	default:
		r.to.Log.Warn("An archived commit log segment is damaged after the point in time", slog.String("segment", name))
		if s.Records == 0 {
			return nil
		}
	}
	r.stats.Segments++
	r.stats.TornBytes += s.Torn
	r.marks = append(r.marks, r.mark(s))
	_, err = commitlog.ReadSegment(fsys, name, func(rec commitlog.Record) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := r.record(ctx, rec, place{first.log, first.segment, rec.Sequence}); err != nil {
			return fmt.Errorf("%s, offset %d: %w", name, rec.Offset, err)
		}
		return nil
	})
	return err
}

// isDone reports whether an earlier restore to the same point has dealt with a segment. Whatever the node itself has logged since such a
// restore is either later than the point, or a copy of a restored write.
func (r *restore) isDone(s commitlog.ArchivedSegment) bool {
	return slices.Contains(r.done, r.mark(s)) || r.repeated && s.Log == r.to.OwnLog && s.Created > r.goal.Time
}

// decode returns the mutations of a commit log record, and the ids of their tables.
func (r *restore) decode(rec commitlog.Record) (ms []request.Mutation, ids []schema.UUID, err error) {
	ms, err = request.DecodeMutations(rec.Body, func(id schema.UUID) *schema.Table {
		ids = append(ids, id)
		return r.to.Table(id)
	})
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", err, commitlog.ErrCorrupt)
	}
	if len(ids) > 0 && ids[len(ids)-1] == notice.Trailer.ID {
		ms = ms[:len(ms)-1]
	}
	return ms, ids, nil
}

// record applies the mutations of a commit log record. It skips those that do not lead from the node's present data to the goal.
func (r *restore) record(ctx context.Context, rec commitlog.Record, at place) error {
	ms, ids, err := r.decode(rec)
	if err != nil {
		return err
	}
	keep := ms[:0]
	// These are the tables with a write that is left out. Their views' updates follow in the same record, and are left out too.
	var later []schema.UUID
	for i := range ms {
		m := &ms[i]
		if r.line.inSnapshot(at, ids[i]) || r.line.emptied(at, ids[i]) {
			r.stats.Earlier++
			continue
		}
		if m.Table == nil {
			r.stats.Unknown++
			r.unknown[ids[i]] = true
			continue
		}
		timestamp, _ := newestOf(m)
		limit, leads := r.line.limit(at, ids[i])
		if (!leads || timestamp > limit.Until) && len(m.Table.Views) > 0 && !slices.Contains(later, ids[i]) {
			later = append(later, ids[i])
		}
		if timestamp > r.goal.Until || !leads {
			r.stats.Later++
			continue
		}
		if timestamp > limit.Until {
			r.stats.Abandoned++
			continue
		}
		if view := m.Table.View; view != nil && (slices.Contains(later, view.Base) || removesAfter(m, limit.Time)) {
			r.stats.Later++
			continue
		}
		m.Entering, m.Late = false, false // the row may have got more cells since
		if err := r.to.Admit(m.Table); err != nil {
			return err
		}
		keep = append(keep, *m)
	}
	if len(keep) == 0 {
		return nil
	}
	r.stats.Mutations += len(keep)
	return r.to.Apply(ctx, keep)
}

// removesAfter reports whether the update of a materialized view may have removed a row or a cell, or given a row its expiry, after a time in
// Unix microseconds. Such an update has the timestamp of older data, so only its deletion time, in seconds, tells when it was made. Leaving
// out an update of the last second does no harm, because the restored write to the base table derives it again.
func removesAfter(m *request.Mutation, at int64) (removes bool) {
	var x row.Row
	// The mutation was validated when it was decoded.
	_ = m.EachRow(&x, func([]byte) {
		made := x.Liveness.Expiry
		if x.Liveness.TTL != row.ExpiredTTL {
			made -= int64(x.Liveness.TTL)
		}
		removes = removes || x.Liveness.TTL > 0 && made >= at/1e6 ||
			slices.ContainsFunc(x.Cells, func(c row.Cell) bool { return c.IsTombstone() && c.Local >= at/1e6 })
	})
	return removes
}

// anyTable stands in for a table that the node lacks. Reading the timestamps of a mutation needs only an upper limit for the number of
// clustering columns.
var anyTable = sync.OnceValue(func() *schema.Table { return &schema.Table{Clustering: make([]*schema.Column, 1<<10)} })

// newestOf returns the greatest timestamp and the greatest column id in a valid mutation, whose table may be unknown.
func newestOf(of *request.Mutation) (timestamp int64, column schema.ColumnID) {
	m := *of
	if m.Table == nil {
		m.Table = anyTable()
	}
	timestamp = row.NoTimestamp
	var x row.Row
	for c := m.Changes(); c.Next(); {
		if !c.Row && !c.Static {
			timestamp = max(timestamp, c.Deletion.Timestamp)
			continue
		}
		r := row.Reader{B: c.Encoded}
		if c.Row {
			x.Clustering = r.Values(x.Clustering[:0], len(m.Table.Clustering))
		}
		r.Body(&x)
		timestamp = max(timestamp, x.Liveness.Timestamp, x.Deletion.Timestamp)
		for i := range x.Complex {
			timestamp = max(timestamp, x.Complex[i].Timestamp)
		}
		for i := range x.Cells {
			timestamp, column = max(timestamp, x.Cells[i].Timestamp), max(column, x.Cells[i].Column)
		}
	}
	return timestamp, column
}
