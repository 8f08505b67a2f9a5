package answer

import (
	"bytes"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Diff returns the mutations for the read repair of one replica. The mutations hold the data that the replica lacks. To find that data,
// Diff compares the replica's own answer, "theirs", with the merge of all replicas' answers, "merged". The parameter "columns" lists the
// columns that the read asked for (nil means all). Diff needs that list because answers carry no values of other columns. Source:
// org.apache.cassandra.service.reads.repair.RowIteratorMergeListener.
func Diff(l *row.Layout, merged, theirs *Answer, columns []schema.ColumnID, reversed bool) []request.Mutation {
	var out []request.Mutation
	d := differ{l: l, columns: columns, reversed: reversed}
	next := 0
	for i := range merged.Partitions {
		m := &merged.Partitions[i]
		for next < len(theirs.Partitions) && comparePartitions(&theirs.Partitions[next], m) < 0 {
			next++
		}
		t := &Partition{Deletion: row.Live}
		if next < len(theirs.Partitions) && comparePartitions(&theirs.Partitions[next], m) == 0 {
			t = &theirs.Partitions[next]
		}
		if d.partition(m, t) {
			out = append(out, d.b.Mutation())
		}
	}
	return out
}

// differ collects the mutations that repair a replica, partition by partition.
type differ struct {
	l        *row.Layout
	columns  []schema.ColumnID
	reversed bool
	b        request.Builder
	changed  bool
}

// partition compares the merged partition m with the replica's partition t, and adds the data that t lacks to the mutation builder. It
// reports whether t lacked anything.
func (d *differ) partition(m, t *Partition) bool {
	d.b.Reset(d.l.Table, m.Key, m.Token)
	d.changed = false
	if m.Deletion.Supersedes(t.Deletion) {
		d.changed = true
		d.b.DeletePartition(m.Deletion)
	}
	if m.Static != nil {
		d.row(m.Static, t.Static, d.b.Static)
	}
	d.rows(m.Items, t.Items)
	d.ranges(m, t)
	return d.changed
}

// rows compares the merged rows with the replica's rows, and adds the data that the replica lacks to the mutation builder. Both lists must
// have the same order.
func (d *differ) rows(merged, theirs []row.Unfiltered) {
	for i := range merged {
		r := merged[i].Row
		if r == nil {
			continue
		}
		for len(theirs) > 0 && (theirs[0].Row == nil || compareRows(d.l, theirs[0].Row, r, d.reversed) < 0) {
			theirs = theirs[1:]
		}
		var t *row.Row
		if len(theirs) > 0 && compareRows(d.l, theirs[0].Row, r, d.reversed) == 0 {
			t = theirs[0].Row
		}
		d.row(r, t, func() { d.b.Row(r.Clustering) })
	}
}

// This method compares the merged row m with the replica's row t, and adds the data that t lacks to the mutation builder. t may be nil.
// The callback "open" starts the row in the builder, and is called only if there is something to add.
func (d *differ) row(m, t *row.Row, open func()) {
	if t == nil {
		t = &row.Row{Liveness: row.NoLiveness, Deletion: row.Live}
	}
	opened := false
	begin := func() {
		if !opened {
			opened, d.changed = true, true
			open()
		}
	}
	if m.Liveness != t.Liveness && m.Liveness.Timestamp != row.NoTimestamp {
		begin()
		d.b.Liveness(m.Liveness)
	}
	if m.Deletion.Supersedes(t.Deletion) {
		begin()
		d.b.DeleteRow(m.Deletion)
	}
	for _, c := range m.Complex {
		if !hasComplex(t.Complex, c) {
			begin()
			d.b.DeleteComplex(c.Column, c.Deletion)
		}
	}
	j := 0
	for i := range m.Cells {
		c := &m.Cells[i]
		if !row.Requested(d.columns, c.Column) {
			continue
		}
		for j < len(t.Cells) && d.l.CompareCells(&t.Cells[j], c) < 0 {
			j++
		}
		if j < len(t.Cells) && d.l.CompareCells(&t.Cells[j], c) == 0 && sameCell(&t.Cells[j], c) {
			continue
		}
		begin()
		d.b.Cell(*c)
	}
}

func hasComplex(list []row.ComplexDeletion, d row.ComplexDeletion) bool {
	for _, x := range list {
		if x.Column == d.Column {
			return !d.Supersedes(x.Deletion)
		}
	}
	return false
}

func sameCell(a, b *row.Cell) bool {
	return a.Timestamp == b.Timestamp && a.TTL == b.TTL && a.Local == b.Local && bytes.Equal(a.Value, b.Value)
}

// ranges compares the merged partition m with the replica's partition t, and adds the range deletions that t lacks to the mutation
// builder. The markers of both partitions divide the rows into intervals. For each interval, m's deletion is added if it is newer than
// t's.
func (d *differ) ranges(m, t *Partition) {
	ours, theirs := markers(m.Items), markers(t.Items)
	mine, their := row.Live, row.Live
	var at *row.Cut // start of the current range
	for len(ours) > 0 || len(theirs) > 0 {
		c := 1
		switch {
		case len(theirs) == 0:
			c = -1
		case len(ours) > 0:
			c = row.CompareCuts(d.l.Table, ours[0].Cut, theirs[0].Cut)
			if d.reversed {
				c = -c
			}
		}
		var cut *row.Cut
		if c <= 0 {
			cut = &ours[0].Cut
		} else {
			cut = &theirs[0].Cut
		}
		if at != nil && mine.Supersedes(their.Max(t.Deletion)) {
			d.changed = true
			d.b.DeleteRange(between(*at, *cut, d.l), mine)
		}
		at = cut
		if c <= 0 {
			mine, ours = ours[0].Opened, ours[1:]
		}
		if c >= 0 {
			their, theirs = theirs[0].Opened, theirs[1:]
		}
	}
}

func markers(list []row.Unfiltered) []*row.Marker {
	var out []*row.Marker
	for i := range list {
		if list[i].Row == nil {
			out = append(out, &list[i].Marker)
		}
	}
	return out
}

// This function returns the slice between two positions, in whichever order they are given.
func between(a, b row.Cut, l *row.Layout) row.Slice {
	if row.CompareCuts(l.Table, a, b) > 0 {
		a, b = b, a
	}
	return row.Slice{Start: row.Bound{Values: a.Values, Inclusive: !a.After}, End: row.Bound{Values: b.Values, Inclusive: b.After}}
}
