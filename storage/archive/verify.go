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

// DamageError says that an archived segment has lost writes which a restore needs. It wraps commitlog.ErrCorrupt.
type DamageError struct {
	Segment string
	// Restorable is the latest point in time that lies before the damage, as a timestamp of writes. It is row.NoTimestamp if the archive
	// has no write before the damage.
	Restorable int64
}

// Error implements error.
func (e *DamageError) Error() string {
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
	var previous commitlog.ArchivedSegment
	var previousName string
	restorable := row.NoTimestamp
	for name, err := range segments {
		if err = cmp.Or(err, ctx.Err(), crypt.Explain(r.to.FS, name)); err != nil {
			return err
		}
		if filepath.Base(name) <= previousName { // the archive of another node begins
			previous, restorable = commitlog.ArchivedSegment{}, row.NoTimestamp
		}
		s, err := commitlog.ReadSegment(r.to.FS, name, func(rec commitlog.Record) error {
			if at := r.timeOf(rec); at != row.NoTimestamp {
				restorable = at - 1 // the next write may have the same timestamp
			}
			return nil
		})
		switch {
		case err != nil && !isUnreadable(name, err):
			return err
		case slices.Contains(r.done, r.mark(s)):
		case err != nil || s.Torn > 0:
			r.damaged = append(r.damaged, name)
			if earliest == nil || restorable < earliest.Restorable {
				earliest = &DamageError{name, restorable}
			}
		case previous.Records > 0 && s.First > previous.First+uint64(previous.Records):
			// This is no reason to refuse, because a segment does not say which node has written it.
			r.to.Log.Warn("Writes are missing between two archived segments, unless different nodes have written them",
				slog.String("after", previousName), slog.String("before", name))
		}
		previous, previousName = s, filepath.Base(name)
	}
	if earliest != nil && r.until > earliest.Restorable {
		return earliest
	}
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
