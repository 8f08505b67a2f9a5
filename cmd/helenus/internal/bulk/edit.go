package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/clause"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cql/stored"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Edit updates or deletes the rows of a table that meet a condition. It first writes all changes into a file, and then makes them.
type Edit struct {
	Server
	TableName
	// File is the change file.
	File string
	// Set is nil for a deletion.
	Set   []clause.Assignment
	Where clause.Filter
	// Margin is the time between the timestamp of the changes and the first read. It covers slow clocks, and writes that are on their way.
	// A deleted row is read again after the same time.
	Margin time.Duration
	// Conditional makes each change depend on the old values, in place of a timestamp.
	Conditional bool
	// Preview, unless nil, gets the first lines of the change file, and nothing else is written.
	Preview io.Writer
}

// editing is a running Edit.
type editing struct {
	*Edit
	rows   *selection
	layout changeLayout
	// scope is the row, or the partition if the edit sets static columns.
	scope *scope
	// assigned has an element for each of layout.new, and olds one for each of layout.old.
	assigned, olds []derived
	// inputs has for each of "assigned" the columns of "all" from which its value comes.
	inputs [][]int
	// all lists the columns of the scope, outside of the key.
	all       []int
	timestamp int64
}

// Run makes the changes. After an error, an equal Edit continues.
func (e *Edit) Run(ctx context.Context) (Counts, error) {
	if _, err := os.Lstat(e.File); err == nil && e.Preview == nil {
		return Counts{}, fmt.Errorf("%s exists, and may be needed for a revert: give another name for the change file", e.File)
	}
	src, err := openSource(ctx, e.Server, e.TableName)
	if err != nil {
		return Counts{}, err
	}
	defer src.session.Close()
	r := &editing{Edit: new(*e)}
	r.Conditional = e.Conditional || src.order != nil
	s, err := r.plan(ctx, src)
	if err != nil {
		return Counts{}, err
	}
	u := &Unload{Server: src.load.Server, Format: rowfile.Format{Name: rowfile.JSON}, Scale: DecimalStrings, scan: s}
	if e.Preview != nil {
		u.Stream = &firstLines{out: e.Preview}
		lines, err := r.read(ctx, u)
		return Counts{Loaded: lines - s.tally, Rejected: s.tally}, err
	}
	changes, err := newReplay(ctx, src)
	if err != nil {
		return Counts{}, err
	}
	p := newPlanFile(e.File, s.job, r.Conditional)
	complete, err := p.claim()
	if err == nil && !complete {
		u.Destination = Destination{Path: p.path, lacksOverwrite: true}
		_, err = r.read(ctx, u)
	}
	if err != nil {
		return Counts{}, err
	}
	changes.finish = p.finish
	l := changes.loadOf(p.path, p.rejects())
	if r.Set == nil && !r.Conditional && r.Margin > 0 {
		changes.lookAgainAfter = r.Margin
		l.Memory /= 2 // each of the two passes takes that much
	}
	// All lines of a plan have one table and one timestamp, so the first one stands for all.
	if _, err := changes.check(ctx, l, p.path, 1, io.Discard); err != nil {
		return Counts{}, err
	}
	return l.Run(ctx)
}

// read takes the timestamp for the changes, and writes their lines.
func (r *editing) read(ctx context.Context, u *Unload) (lines int64, err error) {
	if r.timestamp, err = r.rows.serverTime(ctx); err != nil {
		return 0, err
	}
	if !r.Conditional {
		if err := backoff.Sleep(ctx, r.Margin); err != nil {
			return 0, err
		}
	}
	return u.Run(ctx)
}

// shortestGrace is the least time that a table must leave between the timestamp of a change and its write, beyond the margin.
const shortestGrace = time.Minute

// plan refuses what cannot be promised, and returns the scan that finds the changes.
func (r *editing) plan(ctx context.Context, src *source) (_ *scan, err error) {
	if err := cmp.Or(src.checkWritable(), src.checkUnmasked(ctx)); err != nil {
		return nil, err
	}
	if !r.Conditional && src.gcGrace() < r.Margin+shortestGrace {
		return nil, fmt.Errorf("gc_grace_seconds of %v is so low that a change could bring back a row that is deleted meanwhile: give --conditional", src)
	}
	if r.rows, err = src.newSelection(r.Where); err != nil {
		return nil, err
	}
	r.layout.table, r.layout.id, r.scope = src.table, src.idText(), &src.row
	if err := r.planColumns(ctx); err != nil {
		return nil, err
	}
	for _, i := range r.layout.old {
		r.olds = append(r.olds, derived{column: i, at: r.rows.addColumn(i), from: i})
	}
	r.all = src.values(r.scope)
	r.rows.addStamps(src.values(&src.row, &src.partition))
	if r.Set == nil && !r.Conditional {
		if err := r.rows.addPieces(ctx); err != nil {
			return nil, err
		}
		r.layout.pieces = r.rows.storedAt > 0
	}
	suffix := ""
	if r.scope == &src.partition {
		suffix = " PER PARTITION LIMIT 1"
	}
	queries, err := r.rows.prepare(ctx, suffix)
	s := &scan{queries: queries, columns: r.layout.specs(), newJob: func(j *unloadJob, _ int) scanJob {
		j.reader.Sieve = r.rows.sieve
		return editJob{r, j}
	}}
	s.job = fingerprint(src.session.Server.Cluster, src.id, queries, r.Where.NullTests, r.layout.new, sliceutil.Map(r.assigned, func(d derived) int { return d.at }))
	return s, err
}

// planColumns finds the columns that the edit sets, and those that it depends on.
func (r *editing) planColumns(ctx context.Context) error {
	t, used := r.layout.table, r.Where.Columns()
	for _, a := range r.Set {
		d, err := r.rows.derive(ctx, t, a)
		if err != nil {
			return fmt.Errorf("--set: %w", err)
		}
		if t.columns[d.column].IsKey() {
			return fmt.Errorf("%s is part of the primary key, which no statement can change: helenus copy fills a table with another key", a.Column)
		}
		if t.columns[d.column].scope == &t.partition {
			r.scope = &t.partition
		}
		names, _ := a.Value.Names()
		r.inputs = append(r.inputs, sliceutil.Filter(t.values(t.columns[d.column].scope), func(i int) bool { return slices.Contains(names, t.columns[i].Name) }))
		used = append(append(used, names...), a.Column)
		r.assigned = append(r.assigned, d)
		r.layout.new = append(r.layout.new, d.column)
	}
	for i, c := range t.columns {
		isUsed := slices.Contains(used, c.Name)
		if isUsed && r.scope == &t.partition && i >= t.partition.keys && c.scope != r.scope {
			return fmt.Errorf("a static column belongs to a whole partition, so it is set alone, and cannot depend on %s", c.Name)
		}
		if !c.IsKey() && (isUsed || (r.Set == nil && c.scope == &t.row)) {
			r.layout.old = append(r.layout.old, i)
		}
	}
	return nil
}

// year2000 is the earliest write time in microseconds that is taken to come from a clock.
const year2000 = 946_684_800_000_000

var errOtherClock = errors.New("a value has a write time before the year 2000, so the application does not count microseconds. A change with a " +
	"timestamp of today would win over all its later writes")

// change returns the change of a row that meets the condition, or nil if it has the new values already.
func (r *editing) change(row [][]byte, now int64) (*change, error) {
	t := r.layout.table
	c := t.newChange(deleted, r.timestamp, make([][]byte, t.row.keys))
	copy(c.key, row[:r.scope.keys])
	whole := r.rows.overall(row, r.all...)
	if whole.time != unknown && whole.time < year2000 {
		return nil, undecidedError{errOtherClock}
	}
	for _, d := range r.olds {
		c.old[d.column] = versionOf(r.rows.cellOf(row, d, &t.columns[d.column], whole), now)
	}
	if r.layout.pieces {
		if err := r.addPieces(c, row); err != nil {
			return nil, err
		}
	}
	for n, d := range r.assigned {
		c.kind = updated
		// A value keeps the TTL of the one that it replaces. Otherwise it expires with those from which it comes, or with its row.
		at := r.rows.overall(row, d.column)
		if at.time != unknown || !slices.Contains(r.inputs[n], d.from) {
			d.from = -1
		}
		if at.time == unknown {
			at = r.rows.overall(row, r.inputs[n]...)
		}
		if at.time == unknown {
			at = whole
		}
		c.new[d.column] = versionOf(r.rows.cellOf(row, d, &t.columns[d.column], at), now)
	}
	if d := r.rows.overflow(row, r.assigned); d != nil {
		c.skipped = overflowReason(&t.columns[d.column])
	} else if c.kind == updated && len(c.written()) == 0 {
		return nil, nil
	}
	if r.Conditional {
		c.timestamp, c.witness = unknown, r.witness(row)
	}
	if r.rows.overall(row, r.layout.old...).time > r.timestamp-revertDelay {
		c.skipped = "the row was written after the command had begun, or by a clock that is ahead"
	}
	return c, nil
}

// addPieces gives the deletion of a row its marker, its exact expiries and the paths of its lists.
func (r *editing) addPieces(c *change, row [][]byte) error {
	pieces, err := stored.Parse(row[r.rows.storedAt])
	if err != nil {
		return err
	}
	c.oldMarker, c.newMarker = markerColumn.join(markerOf(pieces)), markerColumn.join(nil)
	for _, d := range r.olds {
		of := &r.layout.columns[d.column]
		c.old[d.column] = of.join(of.piecesOf(row[d.at], pieces, of.Name))
	}
	return nil
}

// witness returns the name of a column that has a value in a row, and that the edit does not set. It returns "" if there is none.
func (r *editing) witness(row [][]byte) string {
	for _, i := range r.all {
		if !slices.Contains(r.layout.new, i) && r.rows.overall(row, i).time != unknown {
			return r.layout.columns[i].Name
		}
	}
	return ""
}

// editJob finds the changes in some token ranges. Its tally counts the skipped rows.
type editJob struct {
	*editing
	out *unloadJob
}

func (j editJob) readRange(ctx context.Context, query int, state []byte) error {
	return j.out.eachPage(ctx, query, state, j.rows.specs, func(rows [][][]byte) (lines [][][]byte, skipped int, _ error) {
		if err := j.rows.checkUnmasked(ctx); err != nil {
			return nil, 0, err
		}
		now := time.Now().Unix()
		for _, row := range rows {
			if !j.rows.passes(row) || (j.scope == &j.rows.row && j.rows.scopeOf(row) != j.scope) {
				continue
			}
			c, err := j.change(row, now)
			if err != nil {
				return nil, 0, err
			}
			if c == nil {
				continue
			}
			lines = append(lines, j.layout.line(c))
			if c.skipped != "" {
				skipped++
			}
		}
		return lines, skipped, nil
	})
}

func (editJob) close() {}
