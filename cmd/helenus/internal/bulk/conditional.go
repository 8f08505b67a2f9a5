package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// skipError is the reason for which a row is left alone, although the server has not refused it.
type skipError struct{ error }

// applyConditionally makes the change of a line if the row still has its old values.
func (j *loadJob) applyConditionally(ctx context.Context, c *change, line int) error {
	applied := &j.load.replay.applied
	if applied.earlier[line] {
		return nil
	}
	s, err := j.setKey(c)
	if err != nil {
		return err
	}
	text, values, err := j.conditional(c, s)
	if err != nil {
		return skipError{err}
	}
	// A serial quorum of all data centers need not share a node with the local one that the application's conditions use.
	params := wire.QueryParams{Values: values, Flags: wire.FlagSerial, SerialConsistency: cql.Serial}
	if j.load.Level.IsLocal() {
		params.SerialConsistency = cql.LocalSerial
	}
	res, err := j.out.ExecuteWith(ctx, text, params, true)
	if err != nil {
		return err
	}
	if wasApplied(res) {
		return applied.add(line)
	}
	return skipError{fmt.Errorf("%w, perhaps by an earlier attempt of this command", errWrittenMeanwhile)}
}

func wasApplied(res client.Result) bool {
	return len(res.Rows) > 0 && isSame(res.Rows[0][0], []byte{1})
}

// conditional returns the statement or the batch that makes a change under a condition, or says why there is none.
func (j *loadJob) conditional(c *change, s *scope) (text string, values []wire.Value, err error) {
	key := bound(c.key[:s.keys])
	condition, olds, exists := j.condition(c)
	if c.kind == deleted {
		return "DELETE FROM " + j.name + s.where + condition, slices.Concat(key, olds), nil
	}
	columns, now := c.written(), time.Now().Unix()
	var statements []string
	insert := func(condition string, ttl int64) {
		names := sliceutil.Map(j.columns[:s.keys], func(c column) string { return c.Name })
		statements = append(statements, fmt.Sprintf("INSERT INTO %s (%s) VALUES (?%s)%s USING TTL ?",
			j.name, tableio.Quoted(names...), strings.Repeat(", ?", len(names)-1), condition))
		values = append(slices.Clone(key), stamp{unknown, ttl}.values()[1])
	}
	var marker []pieceWrite
	if c.hasPieces() {
		marker = sliceutil.Filter(j.pieceWrites(c, now), func(w pieceWrite) bool { return w.of == markerColumn })
	}
	switch {
	case c.hasPieces() && len(columns) > 0: // the condition tests every column, and the caller has just read the row
		if len(marker) > 0 {
			insert("", marker[0].ttlAt(now))
		}
	case c.hasPieces() && c.kind == inserted && len(marker) > 0:
		insert(" IF NOT EXISTS", marker[0].ttlAt(now))
	case c.hasPieces():
		return "", nil, errors.New("only the row's own TTL has changed, which a conditional statement cannot write")
	case c.kind == inserted:
		insert(" IF NOT EXISTS", longestTTL(c, columns, now))
		condition, olds = "", nil
	case !exists && c.witness == "":
		return "", nil, errors.New("it has no value by which a condition could tell that it still exists")
	case !exists:
		condition += " AND " + tableio.Quoted(c.witness) + " != null"
	}
	for _, i := range columns {
		if j.cells[i] = cellAt(c.new[i], unknown, now); !j.cells[i].isUniform() {
			return "", nil, fmt.Errorf("the elements of %s have different TTLs, which a conditional statement cannot write", j.columns[i].Name)
		}
	}
	for _, group := range j.groupByStamp(columns) {
		statements = append(statements, "UPDATE "+j.name+" USING TTL ? SET "+j.equalities(group, ", ")+s.where+condition)
		values = slices.Concat(values, j.cells[group[0]].stamp(0).values()[1:], bound(j.valuesOf(group)), key, olds)
		condition, olds = "", nil // one condition holds for the whole batch
	}
	if len(statements) == 1 {
		return statements[0], values, nil
	}
	return "BEGIN BATCH " + strings.Join(statements, "; ") + "; APPLY BATCH", values, nil
}

// condition returns the clause IF that tests the old values of a change. The result "exists" says whether only an existing row can meet it.
func (t *table) condition(c *change) (clause string, olds []wire.Value, exists bool) {
	var tested []int
	for i, v := range c.old {
		// A line has nulls for the columns of the other scope.
		if v.known && (!c.hasPieces() || t.columns[i].scope == t.scopeOf(c.key)) {
			tested, olds = append(tested, i), append(olds, wire.Value{Bytes: v.value})
			exists = exists || v.value != nil
		}
	}
	return " IF " + cmp.Or(t.equalities(tested, " AND "), "EXISTS"), olds, exists
}
