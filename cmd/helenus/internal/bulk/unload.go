package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/parquetfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/throttle"
)

// Unload writes a table or the result of a query to files.
type Unload struct {
	Server
	// Query is a SELECT, or "" for the table.
	Query string
	TableName
	// Columns selects columns of the table; nil means all. WriteTimes adds their write times and TTLs.
	Columns    []string
	WriteTimes bool
	// PartialTimes accepts that the server does not tell some write times and TTLs.
	PartialTimes bool
	Format       rowfile.Format
	// Scale is the number of digits after the point of Parquet's DECIMAL, or DecimalStrings, or MeasuredScale.
	Scale int
	// PlainTypes and EscapeFormulas are as in rowfile.Layout. KeepFormulas writes formulas into CSV as they are. Without either, an unload
	// stops at the first formula.
	PlainTypes, EscapeFormulas, KeepFormulas bool
	Destination

	// scan, unless nil, takes the place of Query and TableName.
	scan *scan
}

// scan is what another command reads and writes through an Unload.
type scan struct {
	// job is the fingerprint of the run.
	job     string
	queries []string
	// columns describes the rows of the file.
	columns []wire.ColumnSpec
	// newJob returns the part of the job with the given number that is particular to the command.
	newJob func(j *unloadJob, number int) scanJob
	// tally is the sum of the numbers that the jobs have passed to emit, also in interrupted runs. Run sets it.
	tally int64
	// kinds is the like sum of segment.kinds.
	kinds Kinds
}

type scanJob interface {
	// readRange passes the rows for a query to unloadJob.emit. It begins at a state that it has passed before, or at nil.
	readRange(ctx context.Context, query int, state []byte) error
	close()
}

const (
	// tokenRanges is the number of parts in which a table is read. It is far above the usual number of jobs, so that they end together.
	tokenRanges = 64
	pageRows    = 5000
	// textSegment is the size of the values in a segment of text, in bytes. Parquet's row groups are as large as the memory allows.
	textSegment = 512 << 10
	// segmentTime bounds the work that an interruption loses if the rows come slowly.
	segmentTime = 10 * time.Second
)

// unloading is a running Unload.
type unloading struct {
	*Unload
	layout  rowfile.Layout
	queries []string
	// decimalQueries read at least the columns that have decimals.
	decimalQueries []string
	// bareRows is nil unless the unload must tell each TTL.
	bareRows *bareRows
	// ttlColumns lists the columns whose TTLs the queries select after the columns of the file, and ttlSpecs describes those TTLs.
	ttlColumns []string
	ttlSpecs   []wire.ColumnSpec
	// masked lists the columns of the file whose values the server masks.
	masked []string
	out    *output
	limit  *throttle.Limiter
	// taken counts the queries that the jobs have begun, and finished those whose rows they have read.
	taken, finished atomic.Int64
	warnOfEmpty     sync.Once
}

// undecidedError ends a run that the same command does not simply continue. For example, the user must choose a flag.
type undecidedError struct{ error }

func (e undecidedError) Unwrap() error { return e.error }

// Run unloads, and returns the number of rows in the files. After an error, an equal Unload continues, unless it writes to a stream.
func (u *Unload) Run(ctx context.Context) (rows int64, err error) {
	r := &unloading{Unload: u, layout: rowfile.Layout{Format: u.Format, Scale: u.Scale, PlainTypes: u.PlainTypes, EscapeFormulas: u.EscapeFormulas}}
	job, err := r.plan(ctx)
	if err != nil {
		return 0, err
	}
	r.limit = throttle.Average(int64(u.Rate), time.Now())
	pager := tableio.NewPager(u.Memory, u.Jobs, min(pageRows, cmp.Or(u.Rate, pageRows)))
	u.private = u.scan != nil
	r.out, err = openOutput(u.Destination, r.layout, job, len(r.queries), func() (measuredScales, error) { return r.measureScales(ctx, pager) })
	if err != nil {
		return 0, err
	}
	defer r.out.close()
	r.layout, r.out.state.Omissions.Masked = r.out.layout, r.masked
	r.announce()
	starts := slices.Clone(r.out.state.Positions)
	jobs, running := errgroup.WithContext(ctx)
	for i := range min(u.Jobs, len(r.queries)) {
		jobs.Go(func() error {
			j := &unloadJob{unloading: r, reader: tableio.Reader{Link: u.link(i), Pager: pager}, encoder: r.layout.NewEncoder(), segment: newSegment()}
			defer j.reader.Close()
			if u.scan == nil {
				return j.run(running, starts, j.unloadRange)
			}
			own := u.scan.newJob(j, i)
			defer own.close()
			return j.run(running, starts, own.readRange)
		})
	}
	if err = jobs.Wait(); err == nil {
		err = r.out.finish()
		r.warnOfOmissions()
	} else if u.Stream == nil && r.out.save() == nil && !errors.As(err, new(undecidedError)) {
		err = fmt.Errorf("%w\nThe %s is not complete. The same command continues it", cmp.Or(context.Cause(ctx), err), u.noun())
	}
	if u.scan != nil {
		u.scan.tally, u.scan.kinds = r.out.state.Tally, r.out.state.Kinds
	}
	return r.out.state.Rows, err
}

func (u *Unload) noun() string {
	if u.scan != nil {
		return "scan"
	}
	return "unload"
}

// announce tells what becomes of an interrupted run, and whether the files will need a flag to suit Spark.
func (r *unloading) announce() {
	if s := &r.out.state; s.Rows > 0 {
		r.printf("Continuing after %d rows, which were read up to %v ago. %s", s.Rows, time.Since(s.Began).Round(time.Second), r.anew())
	} else if !r.out.dropped.IsZero() {
		r.printf("Beginning anew, because the unfinished %s stopped %v ago", r.noun(), time.Since(r.out.dropped).Round(time.Minute))
	}
	i := slices.IndexFunc(r.layout.Columns, func(c wire.ColumnSpec) bool { return parquetfile.NeedsPlainTypes(c.Type) })
	if i >= 0 && r.Format.Name == rowfile.Parquet && !r.PlainTypes {
		r.printf("Spark cannot read the type of column %s. For Spark, Athena or BigQuery, give --plain-types", r.layout.Columns[i].Name)
	}
}

// plan sets the queries and their columns, and returns the fingerprint of the run.
func (r *unloading) plan(ctx context.Context) (string, error) {
	if r.scan != nil {
		r.queries, r.layout.Columns = r.scan.queries, r.scan.columns
		return r.scan.job, nil
	}
	session, err := r.open(ctx)
	if err != nil {
		return "", err
	}
	defer session.Close()
	var id []byte
	if r.Query == "" {
		if err = r.planTable(ctx, session); err == nil {
			id, err = r.id(ctx, session)
		}
	} else {
		r.queries, r.decimalQueries = []string{r.Query}, []string{r.Query}
		r.layout.Columns, err = r.resultColumns(ctx, r.Query)
	}
	if err == nil {
		err = r.findMasks(ctx, session)
	}
	if r.Scale == MeasuredScale && (r.Format.Name != rowfile.Parquet || len(r.decimalColumns()) == 0) {
		r.layout.Scale = DecimalStrings // it has no effect
	}
	for i, c := range r.layout.Columns {
		if slices.ContainsFunc(r.layout.Columns[:i], func(other wire.ColumnSpec) bool { return other.Name == c.Name }) {
			err = fmt.Errorf("two columns have the name %s", c.Name)
		}
		holdsScales := func(other wire.ColumnSpec) bool { return other.Name == parquetfile.ScalesName(c.Name) }
		if r.layout.Scale != DecimalStrings && parquetfile.HasDecimals(c.Type) && slices.ContainsFunc(r.layout.Columns, holdsScales) {
			err = fmt.Errorf("the file needs the name %s for a column of its own: give --decimal-strings", parquetfile.ScalesName(c.Name))
		}
	}
	return fingerprint(session.Server.Cluster, session.Target.Client.Version, id, r.queries, r.layout, r.masked), err
}

// planTable sets the queries and their columns for an unload of a table.
func (r *unloading) planTable(ctx context.Context, session *remote.Session) error {
	columns, err := session.Columns(ctx, r.Keyspace, r.Table)
	if err != nil {
		return err
	}
	selection, err := r.selection(ctx, columns)
	if err != nil {
		return err
	}
	if r.layout.Columns, err = r.resultColumns(ctx, r.rangeQueries(session, columns, selection)[0]); err != nil {
		return err
	}
	ttls, err := r.planTTLs(ctx, columns)
	if err != nil {
		return err
	}
	r.queries = r.rangeQueries(session, columns, selection+ttls)
	r.decimalQueries = r.rangeQueries(session, columns, tableio.Quoted(r.decimalColumns()...))
	if r.WriteTimes && !r.PartialTimes {
		r.bareRows, err = newBareRows(columns, r.layout.Columns)
	}
	return err
}

// selection returns what the unload selects of a table with the given columns.
func (r *unloading) selection(ctx context.Context, columns []remote.Column) (string, error) {
	names := r.Columns
	if names == nil {
		names = sliceutil.Map(columns, func(c remote.Column) string { return c.Name })
	}
	selected := []string{tableio.Quoted(names...)}
	for _, c := range columns {
		if !r.WriteTimes || c.IsKey() || c.Type == "counter" || !slices.Contains(names, c.Name) {
			continue
		}
		as := timeColumns(c.Name)
		times := fmt.Sprintf("writetime(%s) AS %s, ttl(%[1]s) AS %[3]s", tableio.Quoted(c.Name), tableio.Quoted(as[0]), tableio.Quoted(as[1]))
		_, err := r.resultColumns(ctx, "SELECT "+times+" FROM "+r.TableName.String())
		if unseen := remote.Refused(err, cql.CodeInvalid) && types.Native(c.Type) == nil; !unseen {
			selected = append(selected, times)
		} else if !r.PartialTimes {
			return "", errUnseenTimes("column " + c.Name)
		}
	}
	return strings.Join(selected, ", "), nil
}

// rangeQueries returns one SELECT for each token range of the table.
func (r *unloading) rangeQueries(session *remote.Session, columns []remote.Column, selection string) (queries []string) {
	for _, within := range tokenClauses(session, r.Keyspace, columns) {
		queries = append(queries, "SELECT "+selection+" FROM "+r.TableName.String()+within)
	}
	return queries
}

// tokenClauses returns the WHERE clause for each token range of a table.
func tokenClauses(session *remote.Session, keyspace string, columns []remote.Column) (clauses []string) {
	bounds := tableio.Split(session.Server.Partitioner, nil, nil, tokenRanges)
	if bounds == nil || schema.IsOwnSystem(keyspace) { // a node's own tables are not ordered by tokens
		bounds = []*big.Int{nil, nil}
	}
	for i := range len(bounds) - 1 {
		clauses = append(clauses, tableio.Within(columns, bounds[i], bounds[i+1]))
	}
	return clauses
}

// unloadJob runs one query after the other, and turns their pages into segments.
type unloadJob struct {
	*unloading
	reader  tableio.Reader
	encoder rowfile.Encoder
	segment segment
}

// run reads queries until none is left. Query i begins at starts[i].
func (j *unloadJob) run(ctx context.Context, starts []position, readRange func(context.Context, int, []byte) error) error {
	for i := int(j.taken.Add(1) - 1); i < len(j.queries); i = int(j.taken.Add(1) - 1) {
		if !starts[i].Done {
			if err := readRange(ctx, i, starts[i].State); err != nil {
				return err
			}
		}
		j.Bar.Set(j.finished.Add(1), int64(len(j.queries)))
	}
	return j.flush()
}

func (j *unloadJob) unloadRange(ctx context.Context, query int, state []byte) error {
	return j.eachPage(ctx, query, state, slices.Concat(j.layout.Columns, j.ttlSpecs), func(rows [][][]byte) ([][][]byte, int, error) {
		j.takeTTLs(rows)
		return rows, 0, j.check(rows)
	})
}

// eachPage reads a query from a paging state on. The callback turns each page into the rows for the file, and a number for the tally.
func (j *unloadJob) eachPage(
	ctx context.Context, query int, state []byte, columns []wire.ColumnSpec, convert func([][][]byte) (_ [][][]byte, tally int, _ error),
) error {
	j.reader.Query, j.reader.State = j.queries[query], state
	for more := true; more; more = j.reader.State != nil {
		res, release, err := j.reader.Next(ctx)
		if err != nil {
			return err
		}
		var rows [][][]byte
		var tally int
		if err = j.checkColumns(res, columns); err == nil {
			rows, tally, err = convert(res.Rows)
		}
		if err == nil {
			err = j.emit(query, rows, tally, position{State: j.reader.State, Done: j.reader.State == nil})
		}
		release()
		if err = cmp.Or(err, j.limit.Wait(ctx, int64(len(res.Rows)))); err != nil {
			return err
		}
	}
	return nil
}

// emit adds rows to the file, with which a query has reached a position.
func (j *unloadJob) emit(query int, rows [][][]byte, tally int, reached position) error {
	err := j.encoder.Add(rows)
	s, full := &j.segment, j.Memory/j.Jobs/4
	s.rows, s.tally, s.size = s.rows+int64(len(rows)), s.tally+int64(tally), s.size+j.reader.LastBytes
	s.reached[query] = reached
	if j.layout.Name != rowfile.Parquet {
		full = min(full, textSegment)
	}
	if err == nil && (s.size >= full || time.Since(s.began) > segmentTime || j.reader.Large) {
		if err = j.flush(); j.reader.Large { // each job would otherwise come to hold buffers for such a row
			j.encoder = j.layout.NewEncoder()
		}
	}
	return err
}

func (j *unloadJob) checkColumns(page client.Result, columns []wire.ColumnSpec) error {
	if !slices.EqualFunc(page.Metadata.Columns, columns, func(a, b wire.ColumnSpec) bool { return a.Name == b.Name && a.Type.Equal(b.Type) }) {
		return fmt.Errorf("the columns have changed during the %s. %s", j.noun(), j.anew())
	}
	return nil
}

// check returns an error unless the files can hold the values of a page.
func (j *unloadJob) check(rows [][][]byte) error {
	columns := j.layout.Columns
	if j.bareRows != nil && j.out.noteBareRows(j.bareRows.find(columns, rows)) {
		return errUnseenTimes("the rows that have only their key, in a table that has TTLs")
	}
	refusesFormulas := j.Format.Name == rowfile.CSV && !j.EscapeFormulas && !j.KeepFormulas
	for _, values := range rows {
		for i, v := range values {
			c := &columns[i]
			if refusesFormulas && c.Type.IsString() && rowfile.IsLiveFormula(v) {
				return undecidedError{fmt.Errorf("column %s has the text %.40q, which a spreadsheet would run as a formula. For an exact copy, "+
					"give --keep-formulas. For a spreadsheet, give --escape-formulas --overwrite", c.Name, v)}
			}
			if len(v) == 0 && v != nil && valuetext.IsNull(c.Type, v) {
				j.warnOfEmpty.Do(func() { j.printf("Warning: column %s has values of zero bytes, which become null", c.Name) })
			} else if c.Type.Validate(v) != nil {
				// Only Normalize accepts the nulls in a list of TTLs.
				if _, err := c.Type.Normalize(v); err != nil {
					return fmt.Errorf("column %s has an invalid value: %w", c.Name, err)
				}
			}
		}
	}
	return nil
}

func (j *unloadJob) flush() (err error) {
	s := j.segment
	if j.segment = newSegment(); s.rows > 0 {
		if s.content, err = j.encoder.Take(); err != nil {
			return err
		}
	}
	return j.out.add(s)
}
