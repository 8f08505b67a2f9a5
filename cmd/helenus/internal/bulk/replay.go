package bulk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tablewatch"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
)

// replay makes a Load take its file for a change file.
type replay struct {
	target *source
	watch  *tablewatch.Watch
	// reverts says that the changes are taken back. revives is Revert.Revive, and forces is Revert.Force.
	reverts, revives, forces bool
	// present reads a row with its pieces, and has each column at its position in the table. It is nil unless the server shows pieces.
	present *selection
	// floors is the result of readDrops. It is set together with "present".
	floors []int64
	// only is Revert.Only.
	only []string
	// lookAgainAfter, unless 0, is how long after a deletion a second pass looks for a write that has outlived it.
	lookAgainAfter time.Duration
	// finish, unless nil, is called when all changes are made, while the load can still be continued.
	finish  func() error
	applied appliedLines
}

// maxChangeLine bounds a line of a change file, which holds a row twice.
const maxChangeLine = 512 << 20

func newReplay(ctx context.Context, target *source) (*replay, error) {
	watch, _, err := target.watch(ctx)
	if err != nil {
		return nil, err
	}
	r := &replay{target: target, watch: watch}
	if shows, err := target.showsPieces(ctx); err != nil || !shows {
		return r, err
	}
	r.present = &selection{source: target}
	for i := range target.columns {
		r.present.addColumn(i)
	}
	r.present.deletedAt = r.present.add(deletedSelector)
	r.floors, err = target.readDrops(ctx)
	return r, err
}

// loadOf returns the Load that replays a change file.
func (r *replay) loadOf(file, rejects string) *Load {
	r.applied.path = file + ".applied"
	server := r.target.load.Server
	server.Targets = r.watch.Guard(server.Targets)
	return &Load{
		Server: server, TableName: r.target.load.TableName, Paths: []string{file}, Rejects: rejects, MaxRejects: -1, replay: r,
		Read: rowfile.ReadOptions{Format: rowfile.Format{Name: rowfile.JSON}, Limit: maxChangeLine},
	}
}

// end is called when the jobs of a load have ended with the given error, or with nil.
func (r *replay) end(g *ledger, err error) error {
	if err == nil && r.finish != nil {
		g.save()
		err = r.finish()
	}
	r.applied.close(err == nil)
	return err
}

// leavesOut reports whether a line has a kind of change that the user has not chosen.
func (r *replay) leavesOut(rec *rowfile.Record) bool {
	if r.only == nil {
		return false
	}
	kind := kindOfLine(rec)
	return kind != "" && !slices.Contains(r.only, kind)
}

// readChange returns the change that a line asks for.
func (r *replay) readChange(from *changeReader, rec *rowfile.Record) (*change, error) {
	c, err := from.read(rec)
	switch {
	case err != nil:
		return nil, fmt.Errorf("line %d: %w", rec.Line, err)
	case c.timestamp == unknown && c.kind == deleted && r.reverts && !r.revives:
		return nil, errors.New("a conditional deletion has no timestamp, so its revert also brings back the rows that the application has deleted " +
			"or truncated since. --revive accepts that")
	case c.timestamp == unknown:
	case c.hasPieces() && r.present == nil:
		return nil, fmt.Errorf("the line needs the stored rows of %v, which a node does not show during a migration, or before its upgrade", from)
	case from.order != nil && !c.hasPieces():
		return nil, fmt.Errorf("%v is transactional, and ignores the timestamps by which later writes would win", from)
	case c.timestamp < r.watch.Truncated:
		return nil, fmt.Errorf("%v was truncated after the change, so a write would bring rows back", from)
	case !r.revives && time.Since(time.UnixMicro(c.timestamp)) > r.target.gcGrace():
		return nil, fmt.Errorf("the change is older than gc_grace_seconds of %v, so a write could bring back what was deleted since. "+
			"helenus revert --revive accepts that", from)
	}
	if r.reverts {
		c.reverse()
	}
	return c, nil
}

// fileCounts counts the lines of a change file. Only leftOut has those of the kinds that are not chosen, and "chosen" has no skipped ones.
type fileCounts struct {
	Counts
	chosen, leftOut Kinds
	// latest is the latest timestamp that a revert gives to pieces, or 0.
	latest int64
}

// check reads up to the given number of lines, and returns an error if one must be refused. It previews the first ones.
func (r *replay) check(ctx context.Context, l *Load, file string, lines int64, preview io.Writer) (fileCounts, error) {
	counts := fileCounts{chosen: Kinds{}, leftOut: Kinds{}}
	in, err := l.openInput(ctx, input{Path: file})
	if err != nil {
		return counts, err
	}
	defer in.close()
	shown := firstLines{out: preview}
	changes := newChangeReader(r.target.table, r.target.idText(), valuetext.NewConverter(l.Style, l.Read.Limit))
	for ctx.Err() == nil && counts.Loaded+counts.Rejected < lines {
		rec, err := in.next()
		if errors.Is(err, io.EOF) {
			return counts, nil
		}
		if err == nil && r.leavesOut(&rec) {
			counts.leftOut[kindOfLine(&rec)]++
			continue
		}
		var c *change
		if err == nil {
			c, err = r.readChange(changes, &rec)
		}
		if err == nil {
			_, err = fmt.Fprintln(&shown, rec.Text())
		}
		switch {
		case err != nil:
			return counts, fmt.Errorf("%s: %w\nThis run has changed nothing", file, err)
		case c.skipped != "":
			counts.Rejected++
		default:
			counts.Loaded++
			counts.chosen[kindOfLine(&rec)]++
			if c.hasPieces() {
				counts.latest = max(counts.latest, revertTime(c.timestamp))
			}
		}
	}
	return counts, ctx.Err()
}
