package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tablewatch"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

var errWrittenMeanwhile = errors.New("the row was written after it was read")

// applyChunk makes the changes of a chunk, or sets their Problem.
func (j *loadJob) applyChunk(ctx context.Context, c *chunk) (err error) {
	r, changes := j.load.replay, make([]*change, len(c.records))
	for i := range c.records {
		if changes[i], err = r.readChange(j.changes, &c.records[i]); err != nil {
			return undecidedError{err}
		}
	}
	if err = r.watch.Check(ctx, &j.out.Link); errors.Is(err, tablewatch.ErrEmptied) {
		return undecidedError{err}
	} else if err != nil {
		return err
	}
	if c.first == nil {
		err = j.makeChanges(ctx, c, changes)
	} else {
		c.first.copyProblems(c)
	}
	if err == nil && !r.reverts {
		err = j.putBack(ctx, c, changes)
	}
	if err == nil {
		err = j.checkEffects(ctx, c, changes)
	}
	checked := r.watch.Check(ctx, &j.out.Link)
	if errors.Is(checked, tablewatch.ErrEmptied) {
		// The first job that notices ends the context of all jobs, to which the connection belongs.
		j.out.Close()
		return undecidedError{errors.Join(checked, j.withdraw(context.WithoutCancel(ctx), c, changes))}
	}
	return cmp.Or(err, checked)
}

// makeChanges writes the changes, of which there is one for each record of the chunk.
func (j *loadJob) makeChanges(ctx context.Context, c *chunk, changes []*change) error {
	isExact := func(i int) bool { return j.load.replay.reverts && changes[i].hasPieces() && changes[i].skipped == "" }
	present, err := j.readPresent(ctx, changes, accepted(c, isExact))
	if err != nil {
		return err
	}
	j.reset()
	var v verdicts
	for i := 0; i < len(changes) && v.failure == nil; i++ {
		x, rec := changes[i], &c.records[i]
		j.current.Index = i
		switch {
		case x.skipped != "":
			rec.Problem = errors.New(x.skipped)
		case x.timestamp == unknown:
			v.judge(rec, j.applyConditionally(ctx, x, rec.Line))
		case present[i] != nil:
			v.judge(rec, j.revertPieces(ctx, x, present[i], rec.Line))
		default:
			v.judge(rec, j.addChange(ctx, x))
		}
	}
	v.send(ctx, j, j.writes, c)
	return cmp.Or(ctx.Err(), v.failure)
}

// halfChangedError says that a row has only a part of its change, and could not be put back. Its line stays in the change file.
type halfChangedError struct{ error }

// putBack takes back each change that has left half a row. It reverses those changes in the given list.
func (j *loadJob) putBack(ctx context.Context, c *chunk, changes []*change) error {
	reasons, err := j.findHalfRows(ctx, c, changes)
	if err != nil {
		return err
	}
	j.reset()
	var v verdicts
	for i := range reasons {
		j.current.Index, c.records[i].Problem = i, nil
		changes[i].reverse()
		v.judge(&c.records[i], j.addChange(ctx, changes[i]))
	}
	v.send(ctx, j, j.writes, c)
	for i, reason := range reasons {
		if refusal := c.records[i].Problem; refusal != nil {
			reason = halfChangedError{fmt.Errorf("%w. It may be half changed until a revert, because its old values were refused: %w", reason, refusal)}
		}
		c.records[i].Problem = reason
	}
	return cmp.Or(ctx.Err(), v.failure)
}

// findHalfRows says why a row may be half changed, by the position of its record. The server may have refused one of the writes of an update.
// Or a later write has outlived a deletion, and is all that is left of its row.
func (j *loadJob) findHalfRows(ctx context.Context, c *chunk, changes []*change) (map[int]error, error) {
	reasons := map[int]error{}
	var deletions []int
	for i, x := range changes {
		switch problem := c.records[i].Problem; {
		case x.timestamp == unknown: // one statement makes the whole change
		case x.kind == updated && remote.Refused(problem, cql.CodeInvalid):
			reasons[i] = problem
		case x.kind == deleted && problem == nil:
			deletions = append(deletions, i)
		}
	}
	if j.load.replay.present != nil {
		present, err := j.readPresent(ctx, changes, deletions)
		for _, i := range deletions {
			if err == nil && present[i] != nil && present[i].isChangedAfter(changes[i]) {
				reasons[i] = errWrittenMeanwhile
			}
		}
		return reasons, err
	}
	query := fmt.Sprintf("SELECT %s FROM %v%s", tableio.Quoted(j.columns[0].Name), j.table, j.row.where)
	results, err := j.out.ReadAll(ctx, query, sliceutil.Map(deletions, func(i int) []wire.Value { return bound(changes[i].key) }))
	for n, result := range results {
		if len(result.Rows) > 0 {
			reasons[deletions[n]] = errWrittenMeanwhile
		}
	}
	return reasons, err
}

func (t *table) quotedNames(columns []int) string {
	return tableio.Quoted(sliceutil.Map(columns, func(i int) string { return t.columns[i].Name })...)
}

// addDeletion deletes the given columns with the timestamp of a change, or else its whole row.
func (j *loadJob) addDeletion(c *change, s *scope, columns ...int) {
	values := append(bound([][]byte{numberOrNull(c.timestamp)}), bound(c.key[:s.keys])...)
	j.add(j.statement("DELETE "+j.quotedNames(columns)+" FROM "+j.name+" USING TIMESTAMP ?"+s.where), values)
}

func bound(values [][]byte) []wire.Value {
	return sliceutil.Map(values, func(v []byte) wire.Value { return wire.Value{Bytes: v} })
}

// setKey makes the row of a change the current one.
func (j *loadJob) setKey(c *change) (*scope, error) {
	for i, v := range c.key {
		j.cells[i].value = wire.Value{Bytes: v}
	}
	s := j.scopeOf(c.key)
	return s, j.hashKey(s)
}

// cellAt returns the cell that writes a version with a timestamp, at the Unix time "now". A value that has expired meanwhile becomes null.
func cellAt(v version, timestamp, now int64) cell {
	c := cell{times: []int64{timestamp}}
	lasts := len(v.expiry) == 0
	for _, ttl := range v.expiry {
		lasts = lasts || ttl <= 0 || ttl > now
		if ttl > 0 {
			ttl = max(ttl-now, 1)
		}
		c.ttls = append(c.ttls, ttl)
	}
	if lasts {
		c.value.Bytes = v.value
	}
	return c
}

// longestTTL returns the TTL that keeps a row for as long as any of its given columns lasts.
func longestTTL(c *change, columns []int, now int64) int64 {
	longest := int64(unknown)
	for _, i := range columns {
		for _, ttl := range cellAt(c.new[i], unknown, now).ttls {
			longest = longerTTL(longest, ttl)
		}
	}
	return longest
}

// addChange adds the writes that make a change with its timestamp.
func (j *loadJob) addChange(ctx context.Context, c *change) error {
	s, err := j.setKey(c)
	if err != nil {
		return err
	}
	columns, now := c.written(), time.Now().Unix()
	switch {
	case c.kind == deleted:
		j.addDeletion(c, s)
		return nil
	case c.hasPieces():
		j.addPieces(j.pieceWrites(c, now), c.timestamp, now)
		return nil
	case c.kind == inserted:
		j.addInsert(&s.timedInsert, s, func(int) bool { return false }, stamp{c.timestamp, longestTTL(c, columns, now)}.values()...)
	}
	var whole []int
	for _, i := range columns {
		x, of := &j.cells[i], &j.columns[i]
		*x = cellAt(c.new[i], c.timestamp, now)
		if x.value.Bytes == nil || (x.isUniform() && !of.isList()) {
			whole = append(whole, i)
		} else if err := j.addElements(ctx, x, of); err != nil {
			return err
		}
	}
	j.addUpdates(whole)
	return nil
}

// addUpdates writes whole values of the current row, with one UPDATE for each distinct stamp.
func (j *loadJob) addUpdates(columns []int) {
	for _, group := range j.groupByStamp(columns) {
		w := j.update(&j.columns[group[0]], j.equalities(group, ", "), j.cells[group[0]].stamp(0), j.valuesOf(group)...)
		j.add(w.Statement, w.Values)
	}
}

func (j *loadJob) valuesOf(columns []int) [][]byte {
	return sliceutil.Map(columns, func(i int) []byte { return j.cells[i].value.Bytes })
}

// equalities returns "column = ?" for each of the columns.
func (t *table) equalities(columns []int, separator string) string {
	return strings.Join(sliceutil.Map(columns, func(i int) string { return tableio.Quoted(t.columns[i].Name) + " = ?" }), separator)
}
