package request

import (
	"cmp"
	"fmt"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// A mutation gets its Fault where its values are at hand anyway, and the storage engine acts on it before the commit log. The values of a
// statement must be valid for their types. Values that are read from a log or from a peer may have been acknowledged long ago, so they
// need only fit into an SSTable. A "misfit" is a value that does not, because it lacks the fixed length of its type.

// Fault says what is wrong with the values of a mutation.
type Fault struct {
	// Reason is an error for the client. It names the column.
	Reason error
	// Original is set if misfits were taken out of the mutation. It holds the whole mutation, as EncodeMutations writes it.
	Original []byte
}

// Invalid returns the reason of the first Fault among the mutations, or nil.
func Invalid(ms []Mutation) error {
	for i := range ms {
		if ms[i].Fault != nil {
			return ms[i].Fault.Reason
		}
	}
	return nil
}

// ResetValidating is like Reset, for the values of a statement. The mutation gets a Fault if a value is not valid for its column.
func (b *Builder) ResetValidating(t *schema.Table, key []byte, tok token.Token) {
	b.Reset(t, key, tok)
	b.validates = true
	for i, c := range t.PartitionKey {
		b.noteInvalid(c, c.Type.ValidateStored(KeyComponent(t, key, i)))
	}
}

// validateClustering checks the values of a clustering or a bound.
func (b *Builder) validateClustering(values [][]byte) {
	if !b.validates {
		return
	}
	for i, v := range values {
		c := b.table.Clustering[i]
		b.noteInvalid(c, c.Type.ValidateStored(v))
	}
}

// validateCells checks the cells of the open row. It skips tombstones, so that an invalid element of a collection can be deleted.
func (b *Builder) validateCells() {
	if !b.validates {
		return
	}
	for i := range b.row.Cells {
		cell := &b.row.Cells[i]
		if c := b.table.ByID[cell.Column]; c != nil && !cell.IsTombstone() {
			b.noteInvalid(c, c.Type.ValidateCell(cell.Path, cell.Value))
		}
	}
}

// noteInvalid records the result of a validation, unless it is nil or an earlier value was invalid.
func (b *Builder) noteInvalid(c *schema.Column, err error) {
	if err != nil && b.fault == nil {
		b.fault = &Fault{Reason: invalidValue(c, err)}
	}
}

func invalidValue(c *schema.Column, reason error) error {
	return cql.Invalidf("Invalid value for the column %s of type %s: %v", c.Name, c.Type, reason)
}

// DropMisfits takes the misfits out of a mutation that a Builder has made, as DecodeMutations does.
func (m *Mutation) DropMisfits() error { return m.check(new(row.Row)) }

// isMisfit reports whether an SSTable cannot hold v in the column c.
func isMisfit(c *schema.Column, v []byte) bool {
	size, fixed := c.Type.StoredLen()
	return fixed && len(v) > 0 && len(v) != size
}

// misfitInClustering returns the first column for which a clustering or a bound has a misfit, or nil.
func misfitInClustering(t *schema.Table, values [][]byte) *schema.Column {
	for i, v := range values {
		if isMisfit(t.Clustering[i], v) {
			return t.Clustering[i]
		}
	}
	return nil
}

// misfitInSlice is misfitInClustering for both bounds of a slice.
func misfitInSlice(t *schema.Table, s row.Slice) *schema.Column {
	return cmp.Or(misfitInClustering(t, s.Start.Values), misfitInClustering(t, s.End.Values))
}

// misfitInCell returns the column of a cell whose value is a misfit, or nil. A cell of a dropped column reaches no SSTable, and so fits.
func misfitInCell(t *schema.Table, cell *row.Cell) *schema.Column {
	if c := t.ByID[cell.Column]; c != nil && cell.Timestamp > c.DroppedAt && isMisfit(c, cell.Value) {
		return c
	}
	return nil
}

// without returns a copy of a well-formed mutation that lacks all misfits. Its Fault names the column "first". A row or a range with a
// misfit in its clustering is left out. A cell with a misfit becomes a tombstone, so that the value which it has replaced stays hidden.
func (m *Mutation) without(first *schema.Column) Mutation {
	var b Builder
	var r row.Row
	b.Reset(m.Table, m.Key, m.Token)
	for c := m.Changes(); c.Next(); {
		in := row.Reader{B: c.Encoded}
		switch {
		case c.Row:
			r.Clustering = in.Values(r.Clustering[:0], len(m.Table.Clustering))
			if misfitInClustering(m.Table, r.Clustering) != nil {
				continue
			}
			b.Row(r.Clustering)
		case c.Static:
			b.Static()
		case c.Range:
			if misfitInSlice(m.Table, c.Slice) == nil {
				b.DeleteRange(c.Slice, c.Deletion)
			}
			continue
		default:
			b.DeletePartition(c.Deletion)
			continue
		}
		in.Body(&r)
		for i := range r.Cells {
			if cell := &r.Cells[i]; misfitInCell(m.Table, cell) != nil {
				// The deletion time is a constant, so that all replicas and all replays make the same tombstone.
				*cell = row.Cell{Column: cell.Column, Timestamp: cell.Timestamp, Local: row.LongAgo + 1}
			}
		}
		b.content(&r)
	}
	rest := b.Mutation()
	rest.Counter, rest.Entering, rest.Late = m.Counter, m.Entering, m.Late
	size, _ := first.Type.StoredLen()
	rest.Fault = &Fault{
		Reason:   invalidValue(first, fmt.Errorf("it must have %d bytes", size)),
		Original: EncodeMutations(nil, []Mutation{*m}),
	}
	return rest
}
