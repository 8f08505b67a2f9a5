package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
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
	file, err := changesToRevert(r.File, r.Preview == nil)
	if err != nil {
		return Counts{}, err
	}
	l := (&replay{reverts: true}).loadOf(src, file, r.File+".revert"+rejectsSuffix)
	counts, err := r.check(ctx, l, src.table)
	if err != nil || r.Preview != nil {
		return counts, err
	}
	return l.Run(ctx)
}

// check reads the whole file, so that a line which cannot be reverted is refused before the first write.
func (r *Revert) check(ctx context.Context, l *Load, t *table) (counts Counts, err error) {
	in, err := l.openInput(ctx, input{Path: l.Paths[0]})
	if err != nil {
		return counts, err
	}
	defer in.close()
	changes, shown := newChangeReader(t, valuetext.NewConverter(l.Style, l.Read.Limit)), firstLines{out: cmp.Or(r.Preview, io.Discard)}
	for ctx.Err() == nil {
		rec, err := in.next()
		if errors.Is(err, io.EOF) {
			return counts, nil
		}
		var c *change
		if err == nil {
			c, err = l.replay.readChange(changes, &rec)
		}
		if err == nil && c.kind == inserted && c.timestamp == unknown && !r.Revive {
			err = errors.New("a conditional deletion has no timestamp, so its revert also brings back the rows that the application has deleted " +
				"since. --revive accepts that")
		}
		if err == nil {
			_, err = fmt.Fprintln(&shown, rec.Text())
		}
		switch {
		case err != nil:
			return counts, fmt.Errorf("%s: %w\nNothing was changed", r.File, err)
		case c.skipped != "":
			counts.Rejected++
		default:
			counts.Loaded++
		}
	}
	return counts, ctx.Err()
}
