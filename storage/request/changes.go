package request

import (
	"cmp"
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// The data of a mutation is a list of changes. Each is a kind byte, followed by:
//
//	changePartition  deletion
//	changeRange      slice, deletion
//	changeStatic     uint32 little-endian length, body of a row
//	changeRow        uint32 little-endian length, clustering, body of a row
//
// Deletion, slice, clustering and body are encoded as in package row. A memtable stores the part after the length
// unchanged.
type changeKind byte

// The kinds of changes.
const (
	changeNone changeKind = iota
	changePartition
	changeRange
	changeStatic
	changeRow
)

// Change is one change of a mutation. Its flags say which kind it is. If Row is set, the field Encoded holds the clustering and the body
// of a row. If Static is set, Encoded holds the body of the static row. If Range is set, the fields Slice and Deletion describe a range
// deletion. If no flag is set, the change deletes the partition.
type Change struct {
	Row, Static, Range bool
	// Encoded shares the mutation's memory.
	Encoded  []byte
	Slice    row.Slice
	Deletion row.Deletion
}

// Changes iterates over the changes of a mutation: for c.Next() { ... c.Change ... }, then check Err.
type Changes struct {
	Change
	r     row.Reader
	limit int
}

// Changes returns an iterator over the changes of m.
func (m *Mutation) Changes() Changes {
	return Changes{r: row.Reader{B: m.Data}, limit: len(m.Table.Clustering)}
}

// Next advances to the next change. It returns false at the end and after a malformed change.
func (c *Changes) Next() bool {
	if len(c.r.B) == 0 {
		return false
	}
	c.Change = Change{}
	switch k := changeKind(c.r.Byte()); k {
	case changePartition:
		c.Deletion = c.r.Deletion()
	case changeRange:
		c.Range = true
		c.Slice = c.r.Slice(c.limit)
		c.Deletion = c.r.Deletion()
	case changeStatic, changeRow:
		c.Static, c.Row = k == changeStatic, k == changeRow
		if len(c.r.B) < 4 {
			c.r.Fail()
			break
		}
		n := binary.LittleEndian.Uint32(c.r.B)
		if c.r.B = c.r.B[4:]; uint64(n) > uint64(len(c.r.B)) {
			c.r.Fail()
			break
		}
		c.Encoded, c.r.B = c.r.B[:n:n], c.r.B[n:]
	default:
		c.r.Fail()
	}
	return !c.r.Bad
}

// More reports whether another change follows.
func (c *Changes) More() bool { return len(c.r.B) > 0 }

// Err returns row.ErrEncoding if a change was malformed.
func (c *Changes) Err() error {
	if c.r.Bad {
		return row.ErrEncoding
	}
	return nil
}

// check decodes the whole mutation and sets its Stats. It returns an error if the data contain anything that a Builder could not have
// written. It does not check the order of a column's elements, which depends on their type. If an SSTable could not hold some value, check
// takes that value out, and sets the Fault.
func (m *Mutation) check(scratch *row.Row) error {
	m.Stats = row.NoStats
	var misfit *schema.Column
	c := m.Changes()
	for c.Next() {
		if !c.Row && !c.Static {
			m.Stats.AddDeletion(c.Deletion)
			misfit = cmp.Or(misfit, misfitInSlice(m.Table, c.Slice))
			continue
		}
		r := row.Reader{B: c.Encoded}
		if c.Row {
			scratch.Clustering = r.Values(scratch.Clustering[:0], c.limit)
			if len(scratch.Clustering) != c.limit {
				return row.ErrEncoding
			}
			misfit = cmp.Or(misfit, misfitInClustering(m.Table, scratch.Clustering))
		}
		r.Body(scratch)
		if r.Bad || len(r.B) > 0 {
			return row.ErrEncoding
		}
		m.Stats.AddRow(scratch)
		for i := range scratch.Cells {
			misfit = cmp.Or(misfit, misfitInCell(m.Table, &scratch.Cells[i]))
		}
		if m.Counter {
			for i := range scratch.Cells {
				if x := &scratch.Cells[i]; !x.IsTombstone() && len(x.Value) != 8 {
					return row.ErrEncoding
				}
			}
		}
	}
	if misfit != nil && c.Err() == nil {
		*m = m.without(misfit)
	}
	return c.Err()
}

// EachRow calls f for each row that the mutation writes. Before each call, it decodes the row into r. f gets the row's encoded clustering,
// which is nil for the static row.
func (m *Mutation) EachRow(r *row.Row, f func(clustering []byte)) error {
	c := m.Changes()
	for c.Next() {
		if !c.Row && !c.Static {
			continue
		}
		in := row.Reader{B: c.Encoded}
		var clustering []byte
		if c.Row {
			r.Clustering = in.Values(r.Clustering[:0], len(m.Table.Clustering))
			clustering = c.Encoded[:len(c.Encoded)-len(in.B)]
		}
		in.Body(r)
		f(clustering)
	}
	return c.Err()
}
