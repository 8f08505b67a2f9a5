package bulk

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/clause"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// selection is a SELECT of a source, and knows where its rows have which value. A row begins with the primary key.
type selection struct {
	*source
	selectors []string
	// specs describes the selectors, after prepare.
	specs  []wire.ColumnSpec
	filter clause.Filter
	// nullTests has the position in a row for each of filter.NullTests.
	nullTests []int
	// stamps has the position of each column's write times, which its TTLs follow. It is 0 if they are not selected.
	stamps []int
	// storedAt and deletedAt are the positions of storedSelector and deletedSelector, or 0.
	storedAt, deletedAt int
	// sieve is nil unless the server can test the filter on single rows. The method prepare sets it.
	sieve *tableio.Sieve
}

func (s *source) newSelection(filter clause.Filter) (*selection, error) {
	q := &selection{source: s, filter: filter, stamps: make([]int, len(s.columns))}
	for i := range s.row.keys {
		q.addColumn(i)
	}
	for _, test := range filter.NullTests {
		i := s.find(test.Column)
		if i < 0 {
			return nil, fmt.Errorf("--where: %v has no column %s", s, test.Column)
		}
		q.nullTests = append(q.nullTests, q.addColumn(i))
	}
	return q, nil
}

// add selects a selector, and returns its position in a row.
func (q *selection) add(selector string) int {
	if !slices.Contains(q.selectors, selector) {
		q.selectors = append(q.selectors, selector)
	}
	return slices.Index(q.selectors, selector)
}

func (q *selection) addColumn(i int) int { return q.add(tableio.Quoted(q.columns[i].Name)) }

// addStamps selects the write times and TTLs of some columns.
func (q *selection) addStamps(columns []int) {
	for _, i := range columns {
		name := tableio.Quoted(q.columns[i].Name)
		q.stamps[i] = len(q.selectors)
		q.selectors = append(q.selectors, "writetime("+name+")", "ttl("+name+")")
	}
}

// addPieces selects the stored row, if the server shows it.
func (q *selection) addPieces(ctx context.Context) error {
	shows, err := q.showsPieces(ctx)
	if shows {
		q.storedAt = q.add(storedSelector)
	}
	return err
}

// clone returns a copy of the selection, to which further selectors can be added.
func (q *selection) clone() *selection {
	c := *q
	c.selectors, c.stamps = slices.Clone(q.selectors), slices.Clone(q.stamps)
	return &c
}

func (q *selection) text() string {
	aliased := make([]string, len(q.selectors))
	for i, s := range q.selectors {
		aliased[i] = fmt.Sprintf("%s AS c%d", s, i)
	}
	return "SELECT " + strings.Join(aliased, ", ") + " FROM " + q.String()
}

// byKey returns the query for one row of a scope.
func (q *selection) byKey(s *scope) string { return q.text() + s.where + " LIMIT 1" }

// prepare lets the server check the selection, and returns its query for each token range. The suffix may limit the rows of a partition.
func (q *selection) prepare(ctx context.Context, suffix string) (queries []string, err error) {
	if q.specs, err = q.load.resultColumns(ctx, q.text()); err != nil {
		return nil, err
	}
	listed := sliceutil.Map(q.columns, func(c column) remote.Column { return c.Column })
	condition, unfiltered := strings.Join(sliceutil.Map(q.filter.Relations, clause.Expression.String), " AND "), map[string]string{}
	for _, within := range tokenClauses(q.session, q.load.Keyspace, listed) {
		if condition == "" {
			queries = append(queries, q.text()+within+suffix)
			continue
		}
		// The token range comes last, so that a LIMIT at the end of the filter is an error.
		query := q.text() + " WHERE " + condition + strings.Replace(within, "WHERE", "AND", 1) + suffix + " ALLOW FILTERING"
		queries, unfiltered[query] = append(queries, query), q.text()+within+suffix
	}
	if _, err := q.load.resultColumns(ctx, queries[0]); err != nil {
		return nil, fmt.Errorf("--where does not fit %v: %w", q, err)
	}
	if condition != "" {
		q.planSieve(ctx, condition, unfiltered)
	}
	return queries, nil
}

// planSieve sets q.sieve, unless the condition restricts a column of the key, which a query can do only once.
func (q *selection) planSieve(ctx context.Context, condition string, unfiltered map[string]string) {
	test := func(s *scope) string { return q.text() + s.where + " AND " + condition + " LIMIT 1 ALLOW FILTERING" }
	if _, err := q.load.resultColumns(ctx, test(&q.row)); err != nil {
		return
	}
	keep := func(ctx context.Context, link *tableio.Link, rows [][][]byte) (kept [][][]byte, _ error) {
		for len(rows) > 0 {
			s, n := q.scopeOf(rows[0]), 1
			for n < min(len(rows), lookupsAtOnce) && q.scopeOf(rows[n]) == s {
				n++
			}
			results, err := link.ReadAll(ctx, test(s), sliceutil.Map(rows[:n], func(row [][]byte) []wire.Value { return bound(row[:s.keys]) }))
			if err != nil {
				return nil, err
			}
			for _, result := range results {
				kept = append(kept, result.Rows...)
			}
			rows = rows[n:]
		}
		return kept, nil
	}
	q.sieve = &tableio.Sieve{Unfiltered: unfiltered, Keep: keep}
}

// passes reports whether a row meets the filter's tests for null.
func (q *selection) passes(row [][]byte) bool {
	for i, test := range q.filter.NullTests {
		if isNull := row[q.nullTests[i]] == nil; isNull != test.IsNull {
			return false
		}
	}
	return true
}

// numbers returns the write times or the TTLs at a position of a row. The number "null" stands for each null.
func (q *selection) numbers(row [][]byte, at int, null int64) []int64 {
	parts := row[at : at+1]
	if of := q.specs[at].Type; of.IsCollection() && row[at] != nil {
		parts = valuetext.Parts(of, row[at])
	}
	return sliceutil.Map(parts, func(v []byte) int64 {
		switch len(v) {
		case 4:
			return int64(types.Int32(v))
		case 8:
			return types.Int64(v)
		}
		return null
	})
}

// stampsOf returns a cell without a value that has the stamps of a column. It has none if the column is null, or if they are not selected.
func (q *selection) stampsOf(row [][]byte, column int) (c cell) {
	if at := q.stamps[column]; at > 0 && row[at] != nil {
		c.times, c.ttls = q.numbers(row, at, unknown), q.numbers(row, at+1, 0)
	}
	// A null field of a user type has no TTL, and must not seem to last for ever.
	if some := slices.IndexFunc(c.times, func(time int64) bool { return time != unknown }); some >= 0 && len(c.ttls) == len(c.times) {
		for i, time := range c.times {
			if time == unknown {
				c.ttls[i] = c.ttls[some]
			}
		}
	}
	return c
}

// overall returns the newest write time and the longest TTL among some columns of a row. Both are unknown if all those columns are null.
func (q *selection) overall(row [][]byte, columns ...int) stamp {
	all := stamp{unknown, unknown}
	for _, i := range columns {
		c := q.stampsOf(row, i)
		for n := range c.times {
			if s := c.stamp(n); s.time != unknown {
				all = stamp{max(all.time, s.time), longerTTL(all.ttl, s.ttl)}
			}
		}
	}
	return all
}

// longerTTL returns the later of two TTLs or expiries, of which 0 means never.
func longerTTL(a, b int64) int64 {
	if a == 0 || b == 0 {
		return 0
	}
	return max(a, b)
}

// derived says where a column of a target gets its value in the rows of a selection.
type derived struct {
	// column is the position in the target, and at is the position in a row.
	column, at int
	// from is the position in the source of the column that is taken as it is, or -1 if the value is computed.
	from int
	// exact is the position in a row of the same integer as a varint, or 0.
	exact int
}

// derive selects the value that an expression gives a column of a target.
func (q *selection) derive(ctx context.Context, target *table, a clause.Assignment) (derived, error) {
	d := derived{column: target.find(a.Column), from: q.find(a.Value.Column())}
	if d.column < 0 {
		return d, fmt.Errorf("%v has no column %s", target, a.Column)
	}
	aggregates := append(q.session.Names(ctx, "aggregate_name", "aggregates", q.load.Keyspace), "count", "min", "max", "sum", "avg")
	if _, functions := a.Value.Names(); slices.ContainsFunc(functions, func(f string) bool { return slices.Contains(aggregates, f) }) {
		return d, fmt.Errorf("%s is an aggregate of many rows, and cannot be the value of %s", a.Value, a.Column)
	}
	// A selector that has only literals needs a hint of its type.
	to, text := target.columns[d.column], a.Value.String()
	var failure error
	for _, selector := range []string{text, "(" + to.Type + ")" + text, "(" + to.Type + ")(" + text + ")"} {
		specs, err := q.load.resultColumns(ctx, "SELECT "+selector+" AS c FROM "+q.String())
		switch {
		case err == nil && len(specs) == 1 && isAlike(specs[0].Type, to.of):
			if err := to.of.CheckFields(specs[0].Type); err != nil {
				return d, fmt.Errorf("%s does not fit column %s of %v: %w. helenus unload and load match fields by their names", text, a.Column, target, err)
			}
			d.at = q.add(selector)
			if to.of.IsInteger() {
				d.exact, err = q.addExact(ctx, a.Value)
			}
			return d, err
		case err == nil:
			advice := "--set can convert it with CAST"
			if len(to.of.Elems) > 0 {
				advice = "helenus unload and load can convert it"
			}
			return d, fmt.Errorf("%s has the type %v, and column %s of %v has %s: %s", text, specs[0].Type, a.Column, target, to.Type, advice)
		case failure == nil || remote.Refused(err, cql.CodeInvalid):
			failure = err
		}
	}
	return d, fmt.Errorf("%s cannot be the value of %s: %w", text, a.Column, failure)
}

// project selects the values for the primary key of a target, and then those for its other columns. Each column that no assignment names
// gets the value of its namesake. If names is nil, it stands for all the source's columns.
func (q *selection) project(ctx context.Context, target *table, set []clause.Assignment, names []string) (all []derived, err error) {
	if names == nil {
		used := func(name string) bool {
			return slices.ContainsFunc(set, func(a clause.Assignment) bool { return a.Value.Column() == name })
		}
		for _, c := range q.columns {
			if target.find(c.Name) >= 0 {
				names = append(names, c.Name)
			} else if !used(c.Name) {
				return nil, fmt.Errorf("%v has no column %s: --columns names those that count", target, c.Name)
			}
		}
	}
	names = slices.Concat(names, sliceutil.Map(set, func(a clause.Assignment) string { return a.Column }))
	for _, name := range names {
		if target.find(name) < 0 {
			return nil, fmt.Errorf("%v has no column %s", target, name)
		}
	}
	for _, c := range target.columns {
		a := clause.Assignment{Column: c.Name, Value: clause.Named(c.Name)}
		switch i := slices.IndexFunc(set, func(a clause.Assignment) bool { return a.Column == c.Name }); {
		case i >= 0:
			a = set[i]
		case !c.IsKey() && !slices.Contains(names, c.Name):
			continue
		case q.find(c.Name) < 0:
			return nil, fmt.Errorf("%v has no column %s: --set gives it a value", q, c.Name)
		}
		d, err := q.derive(ctx, target, a)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}

// cellOf returns the value that a row gives a column, with the stamps of its source. A computed value gets the stamp "computed".
func (q *selection) cellOf(row [][]byte, d derived, to *column, computed stamp) cell {
	c := cell{value: wire.Value{Bytes: row[d.at]}, times: []int64{computed.time}, ttls: []int64{computed.ttl}}
	switch {
	case to.multiCell && len(valuetext.Parts(to.of, row[d.at])) == 0:
		c.value.Bytes = nil
	case d.from < 0 || q.stamps[d.from] == 0 || row[d.at] == nil:
	case to.multiCell:
		own := q.stampsOf(row, d.from)
		c.times, c.ttls = own.times, own.ttls
	default:
		own := q.overall(row, d.from)
		c.times[0], c.ttls[0] = own.time, own.ttl
	}
	return c
}

// keyOf returns the target's primary key for a row. The parameter "all" is a result of project.
func keyOf(row [][]byte, target *table, all []derived) [][]byte {
	return sliceutil.Map(all[:target.row.keys], func(d derived) []byte { return row[d.at] })
}
