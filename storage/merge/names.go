package merge

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// Names reads single rows of one partition, each identified by its complete clustering. Once the rows are complete, older sources can be
// skipped. The caller adds the sources from newest to oldest, memtables first:
//
//	for each memtable:
//		n.Add(lookup(n.Slices()))
//	for each SSTable, by descending maximum timestamp:
//		if !n.Reduce(maximum timestamp) { break }
//		n.Add(lookup(n.Slices()))
//	n.Partition(reversed)
//
// Lookups must be in forward order, and their results must stay valid until the result of the method Partition has been read. A Names is
// not safe for concurrent use. Source: org.apache.cassandra.db.SinglePartitionReadCommand.queryMemtableAndSSTablesInTimestampOrder.
type Names struct {
	l   *row.Layout
	now int64
	// These are the requested regular columns and the requested static columns.
	regular, static []*schema.Column
	// This flag is true if every regular column of the table is requested.
	all        bool
	names      []name
	slices     []row.Slice // slices of the incomplete rows
	staticDone bool

	found      bool
	key        []byte
	tok        token.Token
	deletion   row.Deletion
	staticRow  *row.Row
	staticBufs [2]row.Row
	out        listed
	part       row.Partition

	oneName  [1]name
	oneSlice [1]row.Slice
	oneOut   [3]row.Unfiltered
}

// name is one of the requested rows.
type name struct {
	clustering [][]byte
	slice      row.Slice
	done       bool
	covered    row.Deletion // newest range deletion over the row
	row        *row.Row
	bufs       [2]row.Row
}

// maxKeptNames is the number of rows for which Reset keeps memory.
const maxKeptNames = 64

// Reset prepares n to read the given rows, and invalidates its earlier results. It returns false if Names cannot be used for this read.
// That is the case if a slice is not a single row, if the table has counters, or if a requested column is multi-cell.
//
// The parameter "columns" lists the requested regular and static columns, or is nil for all of them. If no static column is requested, the
// result may lack the static row. The parameter "now" is the current time in Unix seconds, which decides which rows have expired.
func (n *Names) Reset(l *row.Layout, rows []row.Slice, columns []schema.ColumnID, now int64) bool {
	t := l.Table
	if l.Counter || len(t.Clustering) > 0 && len(rows) == 0 {
		return false
	}
	for i := range rows {
		if !isName(t, &rows[i]) {
			return false
		}
	}
	n.l, n.now, n.regular, n.static, n.all = l, now, t.Regular, t.Static, true
	n.found, n.key, n.deletion, n.staticRow = false, nil, row.Live, nil
	if columns != nil {
		n.regular, n.static = wanted(t.Regular, columns), wanted(t.Static, columns)
		n.all = len(n.regular) == len(t.Regular)
	}
	for _, list := range [...][]*schema.Column{n.regular, n.static} {
		for _, c := range list {
			if c.Type.IsMultiCell() {
				return false
			}
		}
	}
	n.staticDone = len(n.static) == 0
	if len(t.Clustering) == 0 {
		rows = all
	}
	if n.names == nil || cap(n.names) > maxKeptNames {
		n.names, n.slices = n.oneName[:0], n.oneSlice[:0]
	}
	n.names, n.slices = slices.Grow(n.names[:0], len(rows))[:len(rows)], append(n.slices[:0], rows...)
	for i := range rows {
		x := &n.names[i]
		x.clustering, x.slice, x.done, x.covered, x.row = rows[i].Start.Values, rows[i], false, row.Live, nil
	}
	return true
}

// This list of slices selects the only row of a partition in a table without clustering columns.
var all = []row.Slice{row.All}

// isName reports whether a slice is a single row.
func isName(t *schema.Table, s *row.Slice) bool {
	n := len(t.Clustering)
	if n == 0 {
		return true
	}
	return len(s.Start.Values) == n && len(s.End.Values) == n && s.Start.Inclusive && s.End.Inclusive &&
		row.CompareClustering(t, s.Start.Values, s.End.Values) == 0
}

// wanted returns the columns with the given ids.
func wanted(list []*schema.Column, ids []schema.ColumnID) []*schema.Column {
	for _, c := range list {
		if !row.Requested(ids, c.ID) {
			out := make([]*schema.Column, 0, len(list))
			for _, c := range list {
				if row.Requested(ids, c.ID) {
					out = append(out, c)
				}
			}
			return out
		}
	}
	return list
}

// Slices returns the slices to look up in the next source, at least one. They are valid until the next Reduce.
func (n *Names) Slices() []row.Slice { return n.slices }

// Reduce is called before another source is read, with the highest timestamp in that source. It reports whether the source can still
// change the result. Afterwards, Slices leaves out each row whose content is already newer than that timestamp.
func (n *Names) Reduce(newest int64) bool {
	if n.found && !n.deletion.IsLive() && n.deletion.Deletes(newest) {
		return false
	}
	if !n.staticDone && n.staticRow != nil {
		n.staticDone = newer(n.staticRow, n.static, newest)
	}
	n.slices = n.slices[:0]
	for i := range n.names {
		x := &n.names[i]
		if x.done = x.done || n.complete(x, newest); !x.done {
			n.slices = append(n.slices, x.slice)
		}
	}
	if len(n.slices) == 0 && !n.staticDone {
		// Only the static row is still incomplete. Every lookup returns the static row, so any slice will do.
		n.slices = append(n.slices, n.names[0].slice)
		return true
	}
	return len(n.slices) > 0
}

// This method reports whether a requested row is final, so that an older source cannot change it. The parameter "newest" is the highest
// timestamp in that source. The row is final if a deletion covers this timestamp. The row is also final if its marker and all its
// requested cells are newer than this timestamp.
func (n *Names) complete(x *name, newest int64) bool {
	if d := x.covered; !d.IsLive() && d.Deletes(newest) {
		return true
	}
	r := x.row
	if r == nil {
		return false
	}
	if !r.Deletion.IsLive() && r.Deletion.Deletes(newest) {
		return true
	}
	// A live row marker proves that the row exists. An expired marker proves nothing, because columns that were not requested may be live.
	if r.Liveness.Timestamp <= newest || !n.all && !r.Liveness.IsLive(n.now) {
		return false
	}
	return newer(r, n.regular, newest)
}

// This function reports whether a row has a cell in each of the given columns, and whether all these cells are newer than the given
// timestamp.
func newer(r *row.Row, columns []*schema.Column, newest int64) bool {
	for _, c := range columns {
		if cell := r.Cell(c.ID); cell == nil || cell.Timestamp <= newest {
			return false
		}
	}
	return true
}

// Add merges in the partition that one source has returned for n.Slices(). The partition may be nil. Add returns any error from reading
// the partition's rows.
func (n *Names) Add(p *row.Partition) error {
	if p == nil {
		return nil
	}
	if !n.found {
		n.found, n.key, n.tok = true, p.Key, p.Token
	}
	n.deletion = n.deletion.Max(p.Deletion)
	if p.Static != nil {
		n.staticRow = n.join(&n.staticBufs, n.staticRow, p.Static)
	}
	i, open, last := 0, row.Live, n.last()
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		for i < len(n.names) && n.stands(&n.names[i], u) < 0 {
			n.cover(i, open)
			i++
		}
		if u.Row == nil {
			open = u.Marker.Opened
			continue
		}
		if i == len(n.names) || n.stands(&n.names[i], u) > 0 {
			continue
		}
		x, r := &n.names[i], u.Row
		if i == last {
			// This is the last row that is needed. Stop reading the source here, so that the row stays valid and need not be copied.
			n.cover(i, open)
			x.row = n.join(&x.bufs, x.row, r)
			return nil
		}
		if !x.done {
			x.row = n.join(&x.bufs, x.row, r.Clone())
		}
	}
	return p.Rows.Err()
}

// last returns the index of the last incomplete row, or -1.
func (n *Names) last() int {
	i := len(n.names) - 1
	for i >= 0 && n.names[i].done {
		i--
	}
	return i
}

// This method compares the requested row x with a row or marker of a source. The result is negative if x comes first.
func (n *Names) stands(x *name, u *row.Unfiltered) int {
	if u.Row != nil {
		return row.CompareClustering(n.l.Table, x.clustering, u.Row.Clustering)
	}
	return u.Marker.CompareRow(n.l.Table, x.clustering)
}

// cover notes that a range deletion of a source covers a row.
func (n *Names) cover(i int, open row.Deletion) {
	if x := &n.names[i]; !x.done {
		x.covered = x.covered.Max(open)
	}
}

// This method merges two versions of a row and returns the result. The version r may be nil, a row that belongs to a source, or an element
// of bufs.
func (n *Names) join(bufs *[2]row.Row, r, other *row.Row) *row.Row {
	if r == nil {
		return other
	}
	dst := &bufs[0]
	if r == dst {
		dst = &bufs[1]
	}
	row.Merge(dst, r, other, n.l)
	return dst
}

// Partition returns the merged partition, or nil if no source has it. Unlike the package-level function Partitions, it may leave out old
// data that cannot change the answer, because newer sources already give the complete row. If the parameter reversed is true, rows and
// markers come in reverse order.
func (n *Names) Partition(reversed bool) *row.Partition {
	if !n.found {
		return nil
	}
	n.part = row.Partition{Key: n.key, Token: n.tok, Deletion: n.deletion, Rows: &n.out}
	if n.staticRow != nil {
		n.part.Static = n.shadow(&n.staticBufs, n.staticRow, n.deletion)
	}
	list := n.oneOut[:0]
	for i := range n.names {
		x := &n.names[i]
		if reversed {
			x = &n.names[len(n.names)-1-i]
		}
		covered := x.covered
		if !covered.Supersedes(n.deletion) {
			covered = row.Live
		}
		from, to := row.StartCut(x.slice.Start), row.EndCut(x.slice.End)
		if reversed {
			from, to = to, from
		}
		if !covered.IsLive() {
			list = append(list, row.Unfiltered{Marker: row.Marker{Cut: from, Closed: row.Live, Opened: covered}})
		}
		if x.row != nil {
			if r := n.shadow(&x.bufs, x.row, n.deletion.Max(covered)); r != nil {
				list = append(list, row.Unfiltered{Row: r})
			}
		}
		if !covered.IsLive() {
			list = append(list, row.Unfiltered{Marker: row.Marker{Cut: to, Closed: covered, Opened: row.Live}})
		}
	}
	n.out = listed{list: list}
	return &n.part
}

// shadow applies an enclosing deletion to a row. It returns nil if nothing is left.
func (n *Names) shadow(bufs *[2]row.Row, r *row.Row, active row.Deletion) *row.Row {
	if !active.IsLive() || !r.Deletion.IsLive() || len(r.Complex) > 0 {
		if r != &bufs[0] && r != &bufs[1] {
			copyRow(&bufs[0], r)
			r = &bufs[0]
		}
		shadow(r, active)
	}
	if r.IsEmpty() {
		return nil
	}
	return r
}

// listed returns the rows and markers of a list.
type listed struct {
	list []row.Unfiltered
	i    int
}

// Next implements row.Unfiltereds.
func (r *listed) Next() *row.Unfiltered {
	if r.i == len(r.list) {
		return nil
	}
	r.i++
	return &r.list[r.i-1]
}

// Err implements row.Unfiltereds.
func (r *listed) Err() error { return nil }
