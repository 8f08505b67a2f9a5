package bulk

import (
	"context"
	"io"
	"math"
	"os"
)

// Revert takes back the changes of a change file. All later writes and deletions stay.
type Revert struct {
	Server
	TableName
	File string
	// Revive accepts that the revert of a conditional deletion brings back a row which the application has deleted too.
	Revive bool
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
	if err := src.checkWritable(); err != nil {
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
	changes.reverts, changes.revives = true, r.Revive
	l := changes.loadOf(r.File, r.File+".revert"+rejectsSuffix)
	if r.Preview != nil {
		return changes.check(ctx, l, file, math.MaxInt64, r.Preview)
	}
	// A person may have edited or joined the file, so any line can be the one that is refused.
	if _, err := changes.check(ctx, l, file, math.MaxInt64, io.Discard); err != nil {
		return Counts{}, err
	}
	if file != r.File { // the interrupted Edit must not continue after this
		if err := os.Rename(file, r.File); err != nil {
			return Counts{}, err
		}
	}
	return l.Run(ctx)
}
