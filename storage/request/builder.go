package request

import (
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// Builder encodes a mutation of one partition. Call Reset to begin the mutation, and Mutation to end it. In between, Static or Row opens a
// row, and calls such as Cell add to that row. The row stays open until the next call of Static, Row, DeletePartition or DeleteRange.
//
// Cells can be added in any order. Duplicates are reconciled, and increments of one counter are added up. Arguments are copied. A Builder
// can be reused and pooled, but is not safe for concurrent use.
type Builder struct {
	table   *schema.Table
	key     []byte
	tok     token.Token
	out     []byte // the encoded changes so far
	scratch []byte // paths and values of the open row
	open    changeKind
	// start is the offset in b.out at which the open row's length is stored.
	start   int
	row     row.Row
	counter bool
	stats   row.Stats // statistics of out
	// validates says that the values are checked against their types. The field "fault" then describes the first invalid one.
	validates bool
	fault     *Fault
}

// Reset begins a new mutation for the partition with the given key and token, in the table t.
func (b *Builder) Reset(t *schema.Table, key []byte, tok token.Token) {
	b.table, b.tok = t, tok
	b.key = append(b.key[:0], key...)
	b.out, b.scratch = b.out[:0], b.scratch[:0]
	b.open, b.counter, b.stats = changeNone, false, row.NoStats
	b.validates, b.fault = false, nil
	b.clearRow()
}

func (b *Builder) clearRow() {
	b.row.Liveness, b.row.Deletion = row.NoLiveness, row.Live
	// Clear the cells, because they may refer to the caller's values (see Lend). A pooled builder would keep those values from being
	// freed.
	clear(b.row.Cells)
	b.row.Cells, b.row.Complex = b.row.Cells[:0], b.row.Complex[:0]
}

// DeletePartition deletes the whole partition, including its static row.
func (b *Builder) DeletePartition(d row.Deletion) {
	b.finish()
	b.out = append(b.out, byte(changePartition))
	b.out = row.AppendDeletion(b.out, d)
	b.stats.AddDeletion(d)
}

// DeleteRange deletes the rows of a slice.
func (b *Builder) DeleteRange(s row.Slice, d row.Deletion) {
	b.finish()
	b.out = append(b.out, byte(changeRange))
	b.validateClustering(s.Start.Values)
	b.validateClustering(s.End.Values)
	b.out = row.AppendSlice(b.out, s)
	b.out = row.AppendDeletion(b.out, d)
	b.stats.AddDeletion(d)
}

// Static opens the static row.
func (b *Builder) Static() { b.begin(changeStatic) }

// Row opens the row that has the given clustering. In a table without clustering columns, the clustering is empty.
func (b *Builder) Row(clustering [][]byte) {
	b.begin(changeRow)
	b.validateClustering(clustering)
	b.out = row.AppendValues(b.out, clustering)
}

func (b *Builder) begin(k changeKind) {
	b.finish()
	b.out = append(b.out, byte(k), 0, 0, 0, 0)
	b.start, b.open = len(b.out), k
}

// Liveness sets the row marker of the open row.
func (b *Builder) Liveness(l row.Liveness) {
	if l.Supersedes(b.row.Liveness) {
		b.row.Liveness = l
	}
}

// DeleteRow deletes the open row.
func (b *Builder) DeleteRow(d row.Deletion) { b.row.Deletion = b.row.Deletion.Max(d) }

// Cell adds a cell to the open row.
func (b *Builder) Cell(c row.Cell) {
	c.Path, c.Value = b.keep(c.Path), b.keep(c.Value)
	b.row.Cells = append(b.row.Cells, c)
}

// Lend adds a cell to the open row without copying its value. The value must not change while the row is open.
func (b *Builder) Lend(c row.Cell) {
	c.Path = b.keep(c.Path)
	b.row.Cells = append(b.row.Cells, c)
}

// This method copies v to the scratch buffer. A nil value stays nil, and an empty value stays empty. If the buffer grows, earlier copies
// stay valid.
func (b *Builder) keep(v []byte) []byte {
	if len(v) == 0 {
		return v
	}
	at := len(b.scratch)
	b.scratch = append(b.scratch, v...)
	return b.scratch[at:len(b.scratch):len(b.scratch)]
}

// DeleteComplex deletes all elements of a multi-cell column in the open row.
func (b *Builder) DeleteComplex(id schema.ColumnID, d row.Deletion) {
	b.row.Complex = append(b.row.Complex, row.ComplexDeletion{Column: id, Deletion: d})
}

// content adds the marker, the deletions and the cells of r to the open row.
func (b *Builder) content(r *row.Row) {
	b.Liveness(r.Liveness)
	b.DeleteRow(r.Deletion)
	for _, d := range r.Complex {
		b.DeleteComplex(d.Column, d.Deletion)
	}
	for _, c := range r.Cells {
		b.Cell(c)
	}
}

// CounterDelta adds delta to a counter of the open row, with a timestamp in microseconds. This makes the mutation a
// counter mutation.
func (b *Builder) CounterDelta(id schema.ColumnID, delta, timestamp int64) {
	b.counter = true
	at := len(b.scratch)
	b.scratch = binary.BigEndian.AppendUint64(b.scratch, uint64(delta))
	b.row.Cells = append(b.row.Cells, row.Cell{Column: id, Value: b.scratch[at:len(b.scratch):len(b.scratch)], Timestamp: timestamp, Local: row.NoLocal})
}

// finish encodes the open row.
func (b *Builder) finish() {
	if b.open == changeNone {
		return
	}
	b.sortCells()
	b.sortComplex()
	b.validateCells()
	b.out = row.AppendBody(b.out, &b.row)
	b.stats.AddRow(&b.row)
	binary.LittleEndian.PutUint32(b.out[b.start-4:], uint32(len(b.out)-b.start))
	b.open = changeNone
	b.scratch = b.scratch[:0]
	b.clearRow()
}

// sortCells sorts the open row's cells and merges duplicates. In most statements the cells are already sorted and belong to different
// columns. sortCells then needs only one comparison per cell.
func (b *Builder) sortCells() {
	cells := b.row.Cells
	sorted := true
	for i := 1; i < len(cells) && sorted; i++ {
		sorted = cells[i-1].Column < cells[i].Column
	}
	if sorted {
		return
	}
	slices.SortStableFunc(cells, func(x, y row.Cell) int { return compareCells(b.table, &x, &y) })
	n := 0
	for i := 1; i < len(cells); i++ {
		if compareCells(b.table, &cells[n], &cells[i]) != 0 {
			n++
			cells[n] = cells[i]
			continue
		}
		x, y := &cells[n], &cells[i]
		switch {
		case b.table.Counter && len(x.Value) == 8 && len(y.Value) == 8:
			sum := binary.BigEndian.Uint64(x.Value) + binary.BigEndian.Uint64(y.Value)
			binary.BigEndian.PutUint64(x.Value, sum)
		case b.table.Counter:
			*x = row.ReconcileCounter(x, y)
		default:
			*x = *row.Reconcile(x, y)
		}
	}
	b.row.Cells = cells[:n+1]
}

func (b *Builder) sortComplex() {
	list := b.row.Complex
	if len(list) < 2 {
		return
	}
	slices.SortStableFunc(list, func(x, y row.ComplexDeletion) int { return int(x.Column) - int(y.Column) })
	n := 0
	for _, d := range list[1:] {
		if list[n].Column == d.Column {
			list[n].Deletion = list[n].Max(d.Deletion)
			continue
		}
		n++
		list[n] = d
	}
	b.row.Complex = list[:n+1]
}

// Key returns the partition key passed to Reset. It is valid until the next Reset.
func (b *Builder) Key() []byte { return b.key }

// Borrow ends the mutation and returns it without copying. The mutation's key and data are valid only until the next call of a method of
// the builder.
func (b *Builder) Borrow() Mutation {
	b.finish()
	return Mutation{Table: b.table, Key: slices.Clip(b.key), Token: b.tok, Data: slices.Clip(b.out),
		Counter: b.counter, Stats: b.stats, Fault: b.fault}
}

// Mutation ends the mutation and returns a copy that is independent of the builder. The copy's key and data share one allocation.
func (b *Builder) Mutation() Mutation {
	b.finish()
	n := len(b.key)
	buf := make([]byte, n+len(b.out))
	copy(buf, b.key)
	copy(buf[n:], b.out)
	return Mutation{Table: b.table, Key: buf[:n:n], Token: b.tok, Data: buf[n:], Counter: b.counter, Stats: b.stats, Fault: b.fault}
}

// compareCells orders two cells of a row of t.
func compareCells(t *schema.Table, a, b *row.Cell) int {
	if a.Column != b.Column {
		return int(a.Column) - int(b.Column)
	}
	if a.Path == nil && b.Path == nil {
		return 0
	}
	c := columnOf(t, a.Column)
	if c == nil {
		return row.ComparePaths(nil, a.Path, b.Path)
	}
	return row.ComparePaths(row.PathType(c.Type), a.Path, b.Path)
}

// columnOf returns a current or dropped column of t.
func columnOf(t *schema.Table, id schema.ColumnID) *schema.Column {
	if c := t.ByID[id]; c != nil {
		return c
	}
	for _, d := range t.Dropped {
		if d.Column != nil && d.Column.ID == id {
			return d.Column
		}
	}
	return nil
}
