package bulk

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
)

// Revert takes back the changes of a change file. All later writes and deletions stay.
type Revert struct {
	Server
	TableName
	File string
	// Only lists the kinds of changes that are taken back. It may be nil if the file has one kind.
	Only []string
	// Revive accepts that rows come back which the application has deleted since, if a deletion was conditional or the tombstones may be purged.
	Revive bool
	// Force puts old values into a row that has been inserted again since.
	Force bool
	// Preview is as in Edit.
	Preview io.Writer
}

// Run reverts. After an error, an equal Revert continues.
func (r *Revert) Run(ctx context.Context) (Counts, error) {
	src, err := openSource(ctx, r.Server, r.TableName)
	if err != nil {
		return Counts{}, err
	}
	defer src.session.Close()
	if err := cmp.Or(src.checkWritable(), src.checkUnmasked(ctx)); err != nil {
		return Counts{}, err
	}
	file, err := changesToRevert(r.File)
	if err != nil {
		return Counts{}, err
	}
	changes, err := newReplay(ctx, src)
	if err != nil {
		return Counts{}, err
	}
	changes.reverts, changes.revives, changes.forces, changes.only = true, r.Revive, r.Force, r.Only
	l := changes.loadOf(r.File, r.File+".revert"+rejectsSuffix)
	// A person may have edited or joined the file, so any line can be the one that is refused.
	found, err := changes.check(ctx, l, file, math.MaxInt64, cmp.Or(r.Preview, io.Discard))
	if err != nil {
		return Counts{}, err
	}
	if r.Only == nil && len(found.chosen) > 1 {
		return Counts{}, fmt.Errorf("%s has several kinds of changes: %v. Some are probably good writes of the application, so name those to "+
			"take back, as in --only %s\nThis run has changed nothing", r.File, found.chosen, strings.Join(slices.Sorted(maps.Keys(found.chosen)), " or --only "))
	}
	if len(found.leftOut) > 0 {
		r.printf("These changes stay: %v", found.leftOut)
	}
	if r.Preview != nil {
		return found.Counts, nil
	}
	if file != r.File { // the interrupted Edit must not continue after this
		if err := os.Rename(file, r.File); err != nil {
			return Counts{}, err
		}
	}
	if err := src.awaitWritesUpTo(ctx, found.latest); err != nil {
		return Counts{}, err
	}
	return l.Run(ctx)
}

// revertMargin is how long after its timestamp a write of the application may arrive, if a revert is to see it.
const revertMargin = 3 * time.Second

// awaitWritesUpTo waits until the writes with timestamps up to the given one have arrived. That is at most a second ahead.
func (s *source) awaitWritesUpTo(ctx context.Context, timestamp int64) error {
	now, err := s.serverTime(ctx)
	if err != nil {
		return err
	}
	return backoff.Sleep(ctx, time.Duration(min(timestamp-now, microsPerSecond))*time.Microsecond+revertMargin)
}
