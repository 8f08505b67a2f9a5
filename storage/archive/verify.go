package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// DamageError says that the archive has lost writes which a restore needs. It wraps commitlog.ErrCorrupt.
type DamageError struct {
	Segment string
	// Missing is true if the segment itself is sound, and the writes before it are in no segment.
	Missing bool
	// Restorable is the latest point in time that lies before the damage, as a timestamp of writes. It is row.NoTimestamp if the archive
	// has no write before the damage.
	Restorable int64
}

// Error implements error.
func (e *DamageError) Error() string {
	if e.Missing {
		return "the archive lacks the writes before " + e.Segment
	}
	return e.Segment + " is damaged or cut short, so some of its writes are lost"
}

// Unwrap returns commitlog.ErrCorrupt.
func (e *DamageError) Unwrap() error { return commitlog.ErrCorrupt }

// isUnreadable reports whether ReadSegment has failed because of damage at the beginning of a segment. A file with another name than a
// segment's is more likely a stranger in the archive.
func isUnreadable(name string, err error) bool {
	return (errors.Is(err, commitlog.ErrCorrupt) || errors.Is(err, vfs.ErrDamaged)) && strings.HasPrefix(filepath.Base(name), "commitlog-")
}

// verify reads all segments before any is applied, because a write that was applied cannot be taken back for a restore to an earlier time.
// It returns a *DamageError for the earliest damage, unless that lies after the restore's point in time. It also builds the timeline.
func (r *restore) verify(ctx context.Context, segments iter.Seq2[string, error]) error {
	var damages []placed[*DamageError]
	var unfit []misfit
	var previousName string
	var at place
	unnamed := logID(-1)
	r.line, r.places = newTimeline(r.goal), map[commitlog.ArchivedSegment]place{}
	logs := chains{}
	c := logs.of(commitlog.ArchivedSegment{})
	note := func(d *DamageError) { damages = append(damages, placed[*DamageError]{d, at}) }
	for name, err := range segments {
		if err = cmp.Or(err, ctx.Err(), crypt.Explain(r.to.FS, name)); err != nil {
			return err
		}
		if filepath.Base(name) <= previousName { // the archive of another node begins, and older versions do not name their logs
			logs.forgetUnnamed(r.to.Log, r.goal)
			unnamed--
			c = logs.of(commitlog.ArchivedSegment{})
		}
		restorable := row.NoTimestamp
		var found segmentEvents
		misfits := segmentMisfits{}
		s, err := commitlog.ReadSegment(r.to.FS, name, func(rec commitlog.Record) error {
			ms, ids, _ := r.decode(rec) // applying the record reports a failure
			if timestamp := timeOf(ms); timestamp != row.NoTimestamp {
				restorable = timestamp - 1 // the next write may have the same timestamp
			}
			found.collect(r.to.Events, ms, rec.Sequence)
			misfits.collect(ms, ids, rec.Sequence, r.goal)
			return nil
		})
		if err != nil && !isUnreadable(name, err) {
			return err
		}
		if err == nil { // a segment without a header is taken to follow the one before it
			c, at = logs.of(s), r.line.add(s, unnamed, found)
			r.places[s] = at
			unfit = misfits.appendTo(unfit, at)
		}
		before := c.restorable
		if restorable != row.NoTimestamp {
			c.restorable, c.ofClients[s.ID] = restorable, true
		}
		needed := !r.isDone(s)
		if needed && (err != nil || s.Torn > 0) {
			r.damaged = append(r.damaged, name)
			note(&DamageError{Segment: name, Restorable: c.restorable})
		}
		if previousName = filepath.Base(name); s.Records == 0 {
			continue
		}
		c.firstName = cmp.Or(c.firstName, name)
		if gap := logs.add(s) && needed; gap && r.to.AcceptGaps {
			r.to.Log.Warn("The archive lacks the writes before a segment", slog.String("segment", name))
		} else if gap {
			note(&DamageError{Segment: name, Missing: true, Restorable: before})
		}
	}
	r.line.finish()
	r.placeSnapshot()
	if err := r.checkOneHistory(logs); err != nil {
		return err
	}
	for id := range logs {
		if d := r.gapBefore(logs, id); d != nil && !r.to.AcceptGaps {
			note(d)
		}
	}
	// Damage on a branch that an earlier restore has abandoned does no harm, unless some table has stayed on that branch.
	damages = slices.DeleteFunc(damages, func(d placed[*DamageError]) bool {
		return r.goal.Until <= d.event.Restorable || !d.event.Missing && r.line.abandoned(d.place, d.event.Restorable)
	})
	if len(damages) > 0 {
		return slices.MinFunc(damages, func(a, b placed[*DamageError]) int { return cmp.Compare(a.event.Restorable, b.event.Restorable) }).event
	}
	if err := r.checkSchema(unfit); err != nil {
		return err
	}
	logs.warnOfEnds(r.to.Log, r.goal, r.to.Snapshot, r.to.OwnLog)
	return nil
}

// timeOf returns the timestamp of a client's write in a record, or row.NoTimestamp. The node's own tables are left out, because their
// timestamps may have another unit than those of the clients.
func timeOf(ms []request.Mutation) int64 {
	for i := range ms {
		if t := ms[i].Table; t != nil && !schema.IsSystem(t.Keyspace) {
			at, _ := newestOf(&ms[i])
			return at
		}
	}
	return row.NoTimestamp
}

// mark returns the record of the journal which says that a segment was restored to this restore's point in time.
func (r *restore) mark(s commitlog.ArchivedSegment) string {
	return fmt.Sprintf("%d %016x %d %d", r.goal.Until, s.ID, s.Created, s.Records)
}
