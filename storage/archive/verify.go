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
// It returns a *DamageError for the earliest damage, unless that lies after the restore's point in time.
func (r *restore) verify(ctx context.Context, segments iter.Seq2[string, error]) error {
	var earliest *DamageError

	var previousName string
	logs := chains{}
	c := logs.of(commitlog.ArchivedSegment{})
	note := func(d *DamageError) {
		if earliest == nil || d.Restorable < earliest.Restorable {
			earliest = d
		}
	}
	for name, err := range segments {
		if err = cmp.Or(err, ctx.Err(), crypt.Explain(r.to.FS, name)); err != nil {
			return err
		}
		if filepath.Base(name) <= previousName { // the archive of another node begins, and older versions do not name their logs
			logs.forgetUnnamed(r.to.Log, r.until)
			c = logs.of(commitlog.ArchivedSegment{})
		}
		restorable := row.NoTimestamp
		s, err := commitlog.ReadSegment(r.to.FS, name, func(rec commitlog.Record) error {
			if at := r.timeOf(rec); at != row.NoTimestamp {
				restorable = at - 1 // the next write may have the same timestamp
			}
			return nil
		})
		if err != nil && !isUnreadable(name, err) {
			return err
		}
		if err == nil { // a segment without a header is taken to follow the one before it
			c = logs.of(s)
		}
		before := c.restorable
		if restorable != row.NoTimestamp {
			c.restorable = restorable
		}
		needed := !slices.Contains(r.done, r.mark(s))
		if needed && (err != nil || s.Torn > 0) {
			r.damaged = append(r.damaged, name)
			note(&DamageError{Segment: name, Restorable: c.restorable})
		}
		if previousName = filepath.Base(name); s.Records == 0 {
			continue
		}
		if gap := logs.add(s) && needed; gap && r.to.AcceptGaps {
			r.to.Log.Warn("The archive lacks the writes before a segment", slog.String("segment", name))
		} else if gap {
			note(&DamageError{Segment: name, Missing: true, Restorable: before})
		}
	}
	if earliest != nil && r.until > earliest.Restorable {
		return earliest
	}
	logs.warnOfEnds(r.to.Log, r.until)
	return nil
}

// timeOf returns the timestamp of a client's write in a record, or row.NoTimestamp. The node's own tables are left out, because their
// timestamps may have another unit than those of the clients.
func (r *restore) timeOf(rec commitlog.Record) int64 {
	ms, _ := r.decode(rec) // applying the record reports a failure
	for i := range ms {
		if t := ms[i].Table; t != nil && !schema.IsSystem(t.Keyspace) {
			at, _ := timesOf(&ms[i])
			return at
		}
	}
	return row.NoTimestamp
}

// mark returns the record of the journal which says that a segment was restored to this restore's point in time.
func (r *restore) mark(s commitlog.ArchivedSegment) string {
	return fmt.Sprintf("%d %016x %d %d", r.until, s.ID, s.Created, s.Records)
}
