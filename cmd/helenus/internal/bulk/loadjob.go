package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// loadJob converts chunks and writes them over its own connection.
type loadJob struct {
	*table
	out       tableio.Writer
	converter *valuetext.Converter
	// matched is the result of table.match for the names of the last record.
	names   []string
	matched []int
	// warnings holds the converter's last warning for each column.
	warnings []string
	// statements holds the statements that the table does not have, by their text.
	statements map[string]*tableio.Statement
	// changes is nil unless the load replays a change file.
	changes *changeReader

	// cells holds the current row, with one element for each column. current holds what all writes of that row share.
	cells   []cell
	current tableio.Write

	// These buffers belong to the current chunk, and are reused for the next one.
	writes []tableio.Write
	values []wire.Value
	bytes  []byte
}

// cell is what a row of a file says about one column.
type cell struct {
	// The value is unset if the row leaves the stored value alone.
	value wire.Value
	// times and ttls are empty if the file lacks them. Otherwise they have one number, or one for each element of the value.
	times, ttls []int64
	// paths is nil unless the elements of a list are to keep their paths.
	paths [][]byte
}

func (t *table) newJob(number int) *loadJob {
	l := t.load
	j := &loadJob{
		table: t, out: tableio.Writer{Link: l.link(number), BatchRows: batchRows, Accepted: &t.accepted},
		converter: valuetext.NewConverter(l.Style, l.Read.Limit), warnings: make([]string, len(t.columns)),
		cells: make([]cell, len(t.columns)), statements: map[string]*tableio.Statement{},
	}
	if l.replay != nil {
		j.changes = newChangeReader(t, l.replay.target.idText(), j.converter)
	}
	return j
}

func (j *loadJob) statement(text string) *tableio.Statement {
	if j.statements[text] == nil {
		j.statements[text] = &tableio.Statement{Text: text}
	}
	return j.statements[text]
}

// reset begins a new series of writes.
func (j *loadJob) reset() {
	j.writes, j.values, j.bytes, j.names = j.writes[:0], j.values[:0], slices.Grow(j.bytes[:0], 1), nil
}

// verdicts tells the errors that reject a row from those that end the run.
type verdicts struct{ failure error }

func (v *verdicts) judge(rec *rowfile.Record, err error) {
	if _, skipped := errors.AsType[skipError](err); skipped || remote.Refused(err, cql.CodeInvalid) {
		rec.Problem = err
	} else {
		v.failure = cmp.Or(v.failure, err)
	}
}

// send sends writes for the records of a chunk, and judges the answers.
func (v *verdicts) send(ctx context.Context, j *loadJob, writes []tableio.Write, c *chunk) {
	j.out.Send(ctx, writes, c.timestamp, func(writes []tableio.Write, err error, _ int) {
		for i := 0; i < len(writes) && err != nil; i++ {
			v.judge(&c.records[writes[i].Index], err)
		}
	})
}

func (j *loadJob) run(ctx context.Context, chunks <-chan *chunk) error {
	defer j.out.Close()
	write := j.write
	if j.changes != nil {
		write = j.applyChunk
	}
	for c := range chunks {
		if err := write(ctx, c); err != nil {
			return err
		}
		if c.memory > int64(2*j.load.Memory/(j.load.Jobs+1)) || c.memory == int64(j.load.Memory) { // each job would come to hold a large row
			j.writes, j.values, j.bytes, j.names = nil, nil, nil, nil
			clear(j.cells)
			j.out.DropBuffers()
		}
		close(c.written)
	}
	return nil
}

// write stores the rows of a chunk, or sets their Problem. An error that is not the fault of a row ends the load, which can be continued.
func (j *loadJob) write(ctx context.Context, c *chunk) error {
	var v verdicts
	j.reset()
	j.converter.DoubtsPoint = c.from.Format.Delimiter == ";"
	for i := 0; i < len(c.records) && v.failure == nil; i++ {
		rec, timed := &c.records[i], false
		if j.current.Index = i; rec.Problem == nil {
			timed, rec.Problem = j.convert(rec, c.from)
		}
		var s *scope
		if rec.Problem == nil {
			s, rec.Problem = j.identify()
		}
		switch {
		case rec.Problem != nil:
		case j.row.insert.Counts:
			v.judge(rec, j.setCounters(ctx))
		case timed:
			v.judge(rec, j.addTimed(ctx, s, stamp{unknown, unknown}))
		default:
			j.addInsert(&s.insert, s, func(int) bool { return true })
		}
	}
	j.order.send(ctx, c, j.writes, func(writes []tableio.Write) bool {
		v.send(ctx, j, writes, c)
		return v.failure == nil
	})
	return cmp.Or(ctx.Err(), v.failure)
}

// convert fills j.cells from a record. It reports whether the record has write times or TTLs.
func (j *loadJob) convert(rec *rowfile.Record, from *openInput) (timed bool, err error) {
	if len(j.names) == 0 || !slices.Equal(j.names, rec.Names) {
		j.names = nil
		if j.matched, err = j.match(rec.Names, &from.input); err != nil {
			return false, err
		}
		j.names = rec.Names
	}
	for i := range j.cells {
		c := &j.cells[i]
		c.value, c.times, c.ttls = wire.Value{Unset: true}, c.times[:0], c.ttls[:0]
	}
	for i, field := range j.matched {
		var d valuetext.Datum
		if i < len(rec.Values) {
			d = rec.Values[i]
		} else {
			d = from.values[i-len(rec.Values)]
		}
		switch c := &j.cells[field/aspects]; field % aspects {
		case aspectValue:
			err = j.setValue(field/aspects, d, j.guessed && (i >= len(from.Types) || !isAlike(from.Types[i], j.columns[field/aspects].of)))
		case aspectWriteTime:
			c.times, err = j.converter.AppendIntegers(c.times, d, unknown)
		case aspectTTL:
			c.ttls, err = j.converter.AppendIntegers(c.ttls, d, 0)
		}
		if timed = timed || field%aspects > aspectValue; err != nil {
			return false, fmt.Errorf("column %s has %.60q: %.300s%s", j.fields[field], d, err.Error(), nullAdvice(d, from))
		}
	}
	return timed, nil
}

// isAlike reports whether a file declares the type that a column has, apart from the names of user types. That type is then no guess.
func isAlike(a, b *types.Type) bool {
	return a.Kind == b.Kind && slices.EqualFunc(a.Elems, b.Elems, isAlike)
}

func nullAdvice(d valuetext.Datum, from *openInput) string {
	if from.Format.Name == rowfile.CSV && slices.Contains([]string{"null", "na", "n/a", "#n/a", "nan", "none", `\n`, "-"}, strings.ToLower(d.Text)) {
		return "; if it means null, give it as --null"
	}
	return ""
}

// setValue converts the value of the column with the given number. The parameter "guessed" is as in valuetext.Rules.
func (j *loadJob) setValue(number int, d valuetext.Datum, guessed bool) error {
	c, of, isKey := &j.cells[number], &j.columns[number], number < j.row.keys
	j.converter.Rules = valuetext.Rules{Exact: isKey && !j.load.RoundKeys, Guessed: guessed}
	if j.converter.Warning = ""; j.converter.IsNull(of.of, d) {
		c.value.Unset = !j.load.DeleteNulls
		return nil
	}
	grown, err := j.converter.Append(j.bytes, of.of, d)
	if err != nil {
		return err
	}
	c.value, j.bytes = wire.Value{Bytes: grown[len(j.bytes):]}, grown
	if warning := j.converter.Warning; warning != "" && warning != j.warnings[number] {
		j.warnings[number] = warning
		j.load.warnOnce("in column " + of.Name + ", " + warning)
	}
	return nil
}

// identify checks the key of the current row, hashes it into j.current, and returns the row's scope.
func (j *loadJob) identify() (*scope, error) {
	s, static := &j.partition, false
	for i := j.partition.keys; i < len(j.cells); i++ {
		if set := j.cells[i].value.Bytes != nil; set && j.columns[i].scope == &j.row {
			s = &j.row
		} else if set {
			static = true
		}
	}
	if !static {
		s = &j.row
	}
	return s, j.hashKey(s)
}

// hashKey checks the key of the current row in a scope, and hashes it into j.current.
func (j *loadJob) hashKey(s *scope) error {
	j.current.Key = 0
	for i, c := range j.cells[:s.keys] {
		if c.value.Bytes == nil {
			return skipError{fmt.Errorf("the column %s of the primary key has no value", j.columns[i].Name)}
		}
		if j.current.Key = 31*j.current.Key + maphash.Bytes(j.seed, c.value.Bytes); i < j.partition.keys {
			j.current.Partition = j.current.Key
		}
	}
	return nil
}

// addInsert adds an INSERT of the key and the chosen columns of the current row. Further values follow those of the columns.
func (j *loadJob) addInsert(st *tableio.Statement, s *scope, chosen func(column int) bool, more ...wire.Value) {
	from := len(j.values)
	for _, i := range s.columns {
		if i < s.keys || chosen(i) {
			j.values = append(j.values, j.cells[i].value)
		} else {
			j.values = append(j.values, wire.Value{Unset: true})
		}
	}
	j.values = append(j.values, more...)
	j.add(st, j.values[from:])
}

func (j *loadJob) add(st *tableio.Statement, values []wire.Value) {
	j.current.Statement, j.current.Values = st, values
	j.writes = append(j.writes, j.current)
}

// withKey returns the given values, followed by those for the WHERE clause of a column's scope.
func (j *loadJob) withKey(c *column, values ...wire.Value) []wire.Value {
	return sliceutil.Append(values, j.cells[:c.scope.keys], func(c cell) wire.Value { return c.value })
}
