package migration

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// scope is a part of a partition. It is a single row, or the static row, or a range of rows together with the static row.
type scope struct {
	table      *schema.Table
	key        []byte
	static     bool
	clustering [][]byte
	rows       *row.Slice
}

func partitionScope(t *schema.Table, key []byte) scope {
	if len(t.Clustering) == 0 {
		return scope{table: t, key: key}
	}
	return scope{table: t, key: key, rows: &row.All}
}

// scopesOf returns the rows, or ranges of rows, that a statement changes.
func scopesOf(s *exec.Statement) (out []scope) {
	if slices.ContainsFunc(s.Assignments, func(a exec.Assignment) bool { return a.Column.Kind == schema.Static }) {
		out = append(out, scope{table: s.Table, key: s.Key, static: true})
	}
	if s.Clustering != nil || s.Range != nil {
		return append(out, scope{table: s.Table, key: s.Key, clustering: s.Clustering, rows: s.Range})
	}
	if out == nil {
		return []scope{partitionScope(s.Table, s.Key)}
	}
	return out
}

// This method returns the scope's rows in the form that request.Read.Slices takes.
func (s scope) slices() []row.Slice {
	switch {
	case s.static:
		return []row.Slice{}
	case s.rows != nil:
		return []row.Slice{*s.rows}
	case len(s.clustering) == 0:
		return nil
	}
	b := row.Bound{Values: s.clustering, Inclusive: true}
	return []row.Slice{{Start: b, End: b}}
}

func (s scope) read(now int64) *request.Read {
	return &request.Read{Table: s.table, Keys: [][]byte{s.key}, Slices: s.slices(), Now: now, AllTombstones: true}
}

func (s scope) id() string {
	b := row.AppendValues(nil, [][]byte{s.table.ID[:], s.key})
	for _, rows := range s.slices() {
		b = row.AppendSlice(b, rows)
	}
	return string(b)
}

func (s scope) clone() scope {
	s.key, s.clustering = bytes.Clone(s.key), row.CloneValues(s.clustering)
	return s
}

func (s scope) columns() []*schema.Column {
	if s.static {
		return s.table.Static
	}
	return s.table.Regular
}

// begin starts the scope's row in the mutation that b is building.
func (s scope) begin(b *request.Builder) {
	if s.static {
		b.Static()
	} else {
		b.Row(s.clustering)
	}
}

func (s scope) String() string {
	b := fmt.Appendf(nil, "%s.%s, key %s", s.table.Keyspace, s.table.Name, request.KeyText(s.table, s.key))
	for i, v := range s.clustering {
		b = s.table.Clustering[i].Type.AppendCQL(append(b, ", "...), v)
	}
	return fmt.Sprintf("%.200s", b)
}

// cursor steps through the rows of an iterator. It treats a static row as the first row of its partition.
type cursor struct {
	it row.Iterator
	// The field "at" says where the current row lies, and the field "row" is the row itself, or nil at the end. Both are valid until the
	// cursor's next step.
	at    scope
	token token.Token
	row   *row.Row
}

func openCursor(t *schema.Table, it row.Iterator) *cursor {
	c := &cursor{it: it, at: scope{table: t}}
	c.step()
	return c
}

func (c *cursor) step() {
	for inside := c.row != nil; ; inside = true {
		if inside {
			if c.row = c.it.NextRow(); c.row != nil {
				c.at.static, c.at.clustering = false, c.row.Clustering
				return
			}
		}
		if !c.it.NextPartition() {
			return
		}
		c.at.key, c.token = c.it.Key(), c.it.Token()
		if c.row = c.it.Static(); c.row != nil {
			c.at.static, c.at.clustering = true, nil
			return
		}
	}
}

// eachPair merges two iterators, and calls f for each row that at least one of them has. f gets the cursor "at", which points to the row.
// It also gets the row's version from the iterator "here" as "ours", and the version from "there" as "theirs". A version is nil if its
// iterator lacks the row.
func eachPair(t *schema.Table, here, there row.Iterator, f func(at *cursor, ours, theirs *row.Row) error) error {
	ours, theirs := openCursor(t, here), openCursor(t, there)
	for (ours.row != nil || theirs.row != nil) && cmp.Or(here.Err(), there.Err()) == nil {
		var err error
		switch order := ours.compare(theirs); {
		case order < 0:
			err = f(ours, ours.row, nil)
			ours.step()
		case order > 0:
			err = f(theirs, nil, theirs.row)
			theirs.step()
		default:
			err = f(ours, ours.row, theirs.row)
			ours.step()
			theirs.step()
		}
		if err != nil {
			return err
		}
	}
	return cmp.Or(here.Err(), there.Err())
}

// compare orders two cursors by their current rows. A cursor that is at its end sorts last.
func (c *cursor) compare(d *cursor) int {
	if c.row == nil || d.row == nil {
		return row.CompareBools(c.row == nil, d.row == nil)
	}
	if order := cmp.Or(c.token.Compare(d.token), bytes.Compare(c.at.key, d.at.key), row.CompareBools(d.at.static, c.at.static)); order != 0 || c.at.static {
		return order
	}
	return row.CompareClustering(c.at.table, c.at.clustering, d.at.clustering)
}

// position returns the position from which a read resumes after the current row. The current row must not be a static row.
func (c *cursor) position() *request.Position {
	at := c.at.clone()
	if len(at.clustering) == 0 {
		at.clustering = nil
	}
	return &request.Position{Key: at.key, Clustering: at.clustering}
}
