package bulk

import (
	"bytes"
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
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tablewatch"
	"github.com/helenusdb/helenus/cql/stored"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Pair says how the rows of one table become those of another, which may be in another cluster.
type Pair struct {
	From, To       Server
	Source, Target TableName
	Set            []clause.Assignment
	Where          clause.Filter
	// Columns names the target's columns that count besides its key and those of Set. If it is nil, those of the source count.
	Columns []string
}

// open describes both tables. The caller calls the result "done" unless there is an error.
func (p *Pair) open(ctx context.Context) (from, to *source, done func(), err error) {
	if from, err = openSource(ctx, p.From, p.Source); err != nil {
		return nil, nil, nil, err
	}
	if to, err = openSource(ctx, p.To, p.Target); err != nil {
		from.session.Close()
		return nil, nil, nil, err
	}
	return from, to, func() { from.session.Close(); to.session.Close() }, nil
}

// Copy writes the rows of a table into another one, with their write times and TTLs.
type Copy struct {
	Pair
	// PartialTimes accepts the rows that have only their key, whose write time and TTL CQL does not show. Margin is as in Edit, for those.
	PartialTimes bool
	Margin       time.Duration
	// Rejects is the file for the rejected rows, or "" for one in the working directory. The progress is kept beside it.
	Rejects string
	// Preview, unless nil, gets the first rows, and nothing else is written.
	Preview io.Writer
}

// copying is a running Copy.
type copying struct {
	*Copy
	rows    *selection
	target  *table
	derived []derived
	// bare is the stamp of a row that has only its key.
	bare stamp
	// floors is the result of readDrops for the target, and merges is that of mergesRows.
	floors []int64
	merges bool
	// keepsPaths says that both tables show the paths of lists.
	keepsPaths bool
	// watch is nil in a dry run.
	watch *tablewatch.Watch
}

// Run copies. After an error, an equal Copy continues.
func (c *Copy) Run(ctx context.Context) (Counts, error) {
	from, to, done, err := c.open(ctx)
	if err != nil {
		return Counts{}, err
	}
	defer done()
	r := &copying{Copy: c, target: to.table, bare: stamp{unknown, unknown}}
	s, err := r.plan(ctx, from, to)
	if err != nil {
		return Counts{}, err
	}
	u := &Unload{Server: from.load.Server, Format: rowfile.Format{Name: rowfile.JSON}, Scale: DecimalStrings, scan: s}
	if c.Preview != nil {
		u.Stream = &firstLines{out: c.Preview}
		lines, err := u.Run(ctx)
		return Counts{Loaded: s.tally, Rejected: lines - s.tally}, err
	}
	if c.PartialTimes {
		if r.bare.time, err = from.serverTime(ctx); err == nil {
			err = backoff.Sleep(ctx, c.Margin)
		}
	}
	if err != nil {
		return Counts{}, err
	}
	u.Destination = Destination{Path: cmp.Or(c.Rejects, fmt.Sprintf("copy_%s_%s_%s%s", c.Target.Keyspace, c.Target.Table, s.job, rejectsSuffix)), lacksOverwrite: true}
	began, now := time.Now(), int64(0)
	if r.watch, now, err = to.watch(ctx); err != nil {
		return Counts{}, err
	}
	u.truncated = began.Add(-time.Duration(now-r.watch.Truncated) * time.Microsecond)
	if _, err := os.Lstat(u.Path); err == nil {
		return Counts{}, fmt.Errorf("%s exists, and may list the rows that an earlier copy has rejected: remove it, or give --rejects", u.Path)
	}
	rejected, err := u.Run(ctx)
	if err == nil && rejected == 0 {
		err = os.Remove(u.Path)
	} else if err == nil {
		u.printf("%d rows were rejected. %s has them with their reasons", rejected, u.Path)
	}
	return Counts{Loaded: s.tally, Rejected: rejected}, err
}

const partialTimesAdvice = "so the copy would never expire. --partial-times accepts that"

func (r *copying) plan(ctx context.Context, from, to *source) (_ *scan, err error) {
	switch {
	case from.id != nil && bytes.Equal(from.id, to.id) && r.From.Targets[0].Address() == r.To.Targets[0].Address():
		err = errors.New("a table cannot be copied into itself: helenus update changes its rows")
	case from.row.insert.Counts:
		err = from.checkWritable()
	case to.order != nil:
		err = fmt.Errorf("%v is transactional, and ignores the write times by which its later writes would win. If it is idle, use helenus unload and load", to)
	}
	if err := cmp.Or(err, to.checkWritable(), from.checkUnmasked(ctx), to.checkUnmasked(ctx)); err != nil {
		return nil, err
	}
	if r.rows, err = from.newSelection(r.Where); err != nil {
		return nil, err
	}
	if r.derived, err = r.rows.project(ctx, to.table, r.Set, r.Columns); err != nil {
		return nil, err
	}
	if r.floors, err = to.readDrops(ctx); err != nil {
		return nil, err
	}
	r.merges = r.mergesRows()
	r.rows.addStamps(from.values(&from.row, &from.partition))
	if err := r.planPieces(ctx, from, to); err != nil {
		return nil, err
	}
	queries, err := r.rows.prepare(ctx, "")
	s := &scan{queries: queries, newJob: func(j *unloadJob, number int) scanJob {
		j.reader.Sieve = r.rows.sieve
		return copyJob{r, j, r.target.newJob(number), new(from.load.link(number))}
	}}
	s.columns = sliceutil.Map(r.derived, func(d derived) wire.ColumnSpec {
		return wire.ColumnSpec{Name: to.columns[d.column].Name, Type: to.columns[d.column].of}
	})
	s.columns = append(s.columns, wire.ColumnSpec{Name: skippedField, Type: types.TText})
	s.job = fingerprint(from.session.Server.Cluster, from.id, r.To.Targets[0].Address(), to.id, queries, r.Where.NullTests, fmt.Sprint(r.derived), r.PartialTimes)
	return s, err
}

// planPieces selects the markers and paths of the source's rows. Without them it refuses a table that has only keys.
func (r *copying) planPieces(ctx context.Context, from, to *source) (err error) {
	if err = r.rows.addPieces(ctx); err != nil {
		return err
	}
	if r.rows.storedAt > 0 {
		r.keepsPaths, err = to.showsPieces(ctx)
	} else if len(from.values(&from.row)) == 0 && !r.PartialTimes {
		err = fmt.Errorf("the server does not show the TTLs of rows that have only their key, as in %v, %s", from, partialTimesAdvice)
	}
	return err
}

// copyJob copies some token ranges. It passes the rejected rows on to the file, and its tally counts the others.
type copyJob struct {
	*copying
	out       *unloadJob
	writer    *loadJob
	askSource *tableio.Link
}

func (j copyJob) close() {
	j.writer.out.Close()
	j.askSource.Close()
}

func (j copyJob) readRange(ctx context.Context, query int, state []byte) error {
	return j.out.eachPage(ctx, query, state, j.rows.specs, func(rows [][][]byte) (lines [][][]byte, copied int, _ error) {
		if err := j.rows.checkUnmasked(ctx); err != nil {
			return nil, 0, err
		}
		for part := range slices.Chunk(sliceutil.Filter(rows, j.counts), chunkRows) {
			c := &chunk{records: make([]rowfile.Record, len(part))}
			if err := j.write(ctx, part, c); err != nil {
				return nil, 0, err
			}
			for i, rec := range c.records {
				var reason []byte
				if rec.Problem != nil {
					reason = []byte(rec.Problem.Error())
				} else {
					copied++
				}
				if reason != nil || j.Preview != nil {
					lines = append(lines, append(sliceutil.Map(j.derived, func(d derived) []byte { return part[i][d.at] }), reason))
				}
			}
		}
		return lines, copied, nil
	})
}

// counts reports whether a row is to be copied. A partition with only static values is, if the target takes any of them.
func (j copyJob) counts(row [][]byte) bool {
	isStatic := func(d derived) bool { return d.from >= j.rows.row.keys && row[d.at] != nil }
	return j.rows.passes(row) && (j.rows.scopeOf(row) == &j.rows.row || slices.ContainsFunc(j.derived, isStatic))
}

// write writes rows, or sets the Problem of their records in the chunk.
func (j copyJob) write(ctx context.Context, rows [][][]byte, c *chunk) error {
	err := j.send(ctx, rows, c, accepted(c, func(int) bool { return true }), false)
	if err != nil || j.watch == nil {
		return err
	}
	unchecked := j.check(ctx, rows, c)
	err = j.watch.Check(ctx, &j.writer.out.Link)
	if errors.Is(err, tablewatch.ErrEmptied) {
		return undecidedError{fmt.Errorf("%w, so it has only some of the rows. The same command begins anew", err)}
	}
	return cmp.Or(err, unchecked)
}

// send writes the rows with the given positions. The parameter "afterDrops" raises the write times that a DROP would hide.
func (j copyJob) send(ctx context.Context, rows [][][]byte, c *chunk, positions []int, afterDrops bool) error {
	w := j.writer
	w.reset()
	var v verdicts
	for i := 0; i < len(positions) && v.failure == nil; i++ {
		n := positions[i]
		w.current.Index = n
		v.judge(&c.records[n], j.add(ctx, rows[n], afterDrops))
	}
	v.send(ctx, w, w.writes, c)
	return cmp.Or(ctx.Err(), v.failure)
}

// stampOf returns the newest write time and the longest TTL of a row of the source.
func (j copyJob) stampOf(row [][]byte) stamp {
	whole := j.rows.overall(row, j.rows.values(j.rows.scopeOf(row))...)
	if whole.time == unknown {
		return j.bare
	}
	return whole
}

func (j copyJob) add(ctx context.Context, row [][]byte, afterDrops bool) error {
	pieces, marker, err := j.piecesOf(row)
	if err != nil {
		return err
	}
	w, whole := j.writer, j.stampOf(row)
	if marker != nil && whole == j.bare {
		whole = *marker
	}
	if whole.time == unknown && !j.PartialTimes {
		return skipError{errors.New("the server does not show the TTL of a row that has only its key, " + partialTimesAdvice)}
	}
	if d := j.rows.overflow(row, j.derived); d != nil {
		return skipError{errors.New(overflowReason(&w.columns[d.column]))}
	}
	for i := range w.cells {
		w.cells[i] = cell{value: wire.Value{Unset: true}}
	}
	for _, d := range j.derived {
		c := j.rows.cellOf(row, d, &w.columns[d.column], whole)
		if afterDrops {
			c.times = sliceutil.Map(c.times, func(time int64) int64 { return max(time, j.floors[d.column]) })
		}
		if j.keepsPaths && d.from >= 0 && w.columns[d.column].isList() && j.rows.columns[d.from].isList() {
			c.paths = sliceutil.Map(pieces.Cells(j.rows.columns[d.from].Name), func(p stored.Piece) []byte { return p.Path })
		}
		if c.value.Bytes != nil {
			w.cells[d.column] = c
		}
	}
	s, err := w.identify()
	if err != nil || j.Preview != nil {
		return err
	}
	if j.rows.storedAt > 0 && s == &w.row {
		return w.addMarked(ctx, marker, whole)
	}
	return w.addTimed(ctx, s, whole)
}

// piecesOf returns the stored row of the source, and the stamp of its marker. Each is nil if there is none, or if the server does not show it.
func (j copyJob) piecesOf(row [][]byte) (stored.Row, *stamp, error) {
	if j.rows.storedAt == 0 {
		return nil, nil, nil
	}
	pieces, err := stored.Parse(row[j.rows.storedAt])
	m := pieces.Marker()
	if m == nil {
		return pieces, nil, err
	}
	marker := &stamp{time: m.Time}
	if m.Expiry > 0 {
		marker.ttl = max(m.Expiry-time.Now().Unix(), 1)
	}
	return pieces, marker, err
}
