package bulk

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// unknown stands for a write time or a TTL that the file lacks. The server then takes its default.
const unknown = math.MinInt64

// stamp is a write time in microseconds and a TTL in seconds.
type stamp struct{ time, ttl int64 }

// values returns the values for the clause usingTimes.
func (s stamp) values() []wire.Value {
	values := []wire.Value{{Unset: true}, {Unset: true}}
	if s.time != unknown {
		values[0] = wire.Value{Bytes: types.AppendInt64(nil, s.time)}
	}
	if s.ttl != unknown { // the server refuses a TTL that is out of range, if it does not wrap around here
		values[1] = wire.Value{Bytes: types.AppendInt32(nil, int32(min(max(s.ttl, -1), math.MaxInt32)))}
	}
	return values
}

// stamp returns the stamp of element i, which is 0 for a simple value.
func (c *cell) stamp(i int) stamp {
	pick := func(numbers []int64) int64 {
		if len(numbers) == 0 {
			return unknown
		}
		return numbers[min(i, len(numbers)-1)]
	}
	return stamp{pick(c.times), pick(c.ttls)}
}

// isUniform reports whether all elements of the cell have the same stamp.
func (c *cell) isUniform() bool {
	same := func(numbers []int64) bool { return len(numbers) == 0 || slices.Min(numbers) == slices.Max(numbers) }
	return same(c.times) && same(c.ttls)
}

// addTimed writes the current row, whose scope is s, with one INSERT for each distinct stamp. Static values get an INSERT of their own, so
// that they do not keep the row alive. A row without values gets the stamp "bare".
func (j *loadJob) addTimed(ctx context.Context, s *scope, bare stamp) error {
	whole, hasValues, err := j.addTimedElements(ctx, s)
	if err != nil {
		return err
	}
	if !hasValues {
		j.addInsert(&s.timedInsert, s, func(int) bool { return false }, bare.values()...)
	}
	for _, group := range j.groupByStamp(whole) {
		in := j.columns[group[0]].scope
		j.addInsert(&in.timedInsert, in, func(i int) bool { return slices.Contains(group, i) }, j.cells[group[0]].stamp(0).values()...)
	}
	return nil
}

// addMarked is addTimed for a row whose marker is known. Its stamp is nil if the row has none, and only that stamp is written by an INSERT.
func (j *loadJob) addMarked(ctx context.Context, marker *stamp, bare stamp) error {
	whole, hasValues, err := j.addTimedElements(ctx, &j.row)
	if err != nil {
		return err
	}
	if marker == nil && !hasValues { // the row's values are part of its new key, or are not copied
		marker = &bare
	}
	if marker != nil {
		joins := func(i int) bool {
			return slices.Contains(whole, i) && j.columns[i].scope == &j.row && j.cells[i].stamp(0) == *marker
		}
		j.addInsert(&j.row.timedInsert, &j.row, joins, marker.values()...)
		whole = sliceutil.Filter(whole, func(i int) bool { return !joins(i) })
	}
	j.addUpdates(whole)
	return nil
}

// addTimedElements writes those values of the current row that need a statement for each element, and returns the columns of the others.
// The result "hasValues" says whether the scope has any value.
func (j *loadJob) addTimedElements(ctx context.Context, s *scope) (whole []int, hasValues bool, err error) {
	for i := j.row.keys; i < len(j.cells) && err == nil; i++ {
		c, of := &j.cells[i], &j.columns[i]
		if c.value.Unset {
			continue
		}
		hasValues = hasValues || of.scope == s
		if c.isUniform() && (!of.isList() || c.stamp(0).time == unknown) {
			whole = append(whole, i)
		} else {
			err = j.addElements(ctx, c, of)
		}
	}
	return whole, hasValues, err
}

// groupByStamp divides columns of the current row into those that one statement can write.
func (j *loadJob) groupByStamp(columns []int) (groups [][]int) {
	for _, i := range columns {
		fits := func(g []int) bool {
			return j.columns[g[0]].scope == j.columns[i].scope && j.cells[g[0]].stamp(0) == j.cells[i].stamp(0)
		}
		if n := slices.IndexFunc(groups, fits); n >= 0 {
			groups[n] = append(groups[n], i)
		} else {
			groups = append(groups, []int{i})
		}
	}
	return groups
}

// element is an element of a collection, an entry of a map, or a field of a user type.
type element struct {
	stamp
	position int
	parts    [][]byte
}

// elements splits the value of a cell. It leaves out the fields that are null.
func (c *cell) elements(of *column) (all []element, err error) {
	if !of.multiCell {
		return nil, cql.Invalidf("column %s takes only one write time and one TTL", of.Name)
	}
	width := 1
	if of.of.Kind == types.Map {
		width = 2
	}
	for i, parts := range slices.Collect(slices.Chunk(valuetext.Parts(of.of, c.value.Bytes), width)) {
		if parts[0] == nil {
			continue
		}
		if c.stamp(i).time == unknown || len(c.times) > 1 && i >= len(c.times) || len(c.ttls) > 1 && i >= len(c.ttls) {
			return nil, cql.Invalidf("column %s lacks the write time or the TTL of an element", of.Name)
		}
		all = append(all, element{c.stamp(i), i, parts})
	}
	return all, nil
}

// addElements writes each element with its own stamp. Like an INSERT, it first deletes the elements that are older than all of them.
func (j *loadJob) addElements(ctx context.Context, c *cell, of *column) error {
	all, err := c.elements(of)
	if len(all) == 0 {
		return err
	}
	oldest := slices.MinFunc(all, func(a, b element) int { return cmp.Compare(a.time, b.time) }).time
	name := tableio.Quoted(of.Name)
	clearing := j.update(of, name+" = ?", stamp{oldest - 1, 0}, []byte(nil))
	if c.paths != nil {
		return j.completeByPaths(ctx, of, clearing, all, c.paths)
	}
	if of.of.Kind == types.List {
		return j.completeList(ctx, of, clearing, all)
	}
	j.add(clearing.Statement, clearing.Values)
	for _, e := range all {
		var w tableio.Write
		if of.of.Kind == types.UDT {
			w = j.update(of, name+"."+tableio.Quoted(of.of.Fields[e.position])+" = ?", e.stamp, e.parts[0])
		} else {
			w = j.addition(of, e.stamp, e.parts)
		}
		j.add(w.Statement, w.Values)
	}
	return nil
}

// update returns an UPDATE of the current row, in the scope of a column.
func (j *loadJob) update(of *column, assignments string, at stamp, values ...[]byte) tableio.Write {
	text := "UPDATE " + j.name + usingTimes + " SET " + assignments + of.scope.where
	return tableio.Write{Statement: j.statement(text), Values: j.withKey(of, append(at.values(), bound(values)...)...)}
}

// addition returns the UPDATE that adds elements to a collection of the current row.
func (j *loadJob) addition(of *column, at stamp, parts [][]byte) tableio.Write {
	return j.update(of, fmt.Sprintf("%s = %[1]s + ?", tableio.Quoted(of.Name)), at, of.of.AppendCollection(nil, parts))
}
