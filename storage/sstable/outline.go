package sstable

import (
	"bytes"
	"encoding/binary"
	"math"
	"sort"

	"github.com/helenusdb/helenus/storage/row"
)

// The SSTable format has no index within a row. So the first read that needs only some cells of a large row decodes the whole row, and
// stores an outline of it in the cache. The outline divides the row into byte ranges, called stretches. Later reads decode only the
// stretches that they need.

// outline divides a large row into stretches, which are byte ranges that can be decoded separately. A simple column is one stretch. A
// multi-cell column has one stretch for its deletion, and one for every few cells.
//
// The encoding begins with the number of stretches. Each stretch then has three numbers: its offset in the row, the index of its column in
// the file, and the offset at which the path of its first cell ends. The paths themselves come last. All numbers have 4 bytes.
type outline []byte

const stretchEntry = 12

func (o outline) len() int { return int(binary.LittleEndian.Uint32(o)) }

func (o outline) field(i, k int) int {
	return int(binary.LittleEndian.Uint32(o[4+stretchEntry*i+4*k:]))
}

func (o outline) offset(i int) int64 { return int64(o.field(i, 0)) }

func (o outline) column(i int) int { return o.field(i, 1) }

// This method returns the path of the first cell in the i-th stretch. The index i must be above 0, which is always true for a stretch that
// holds cells of a multi-cell column.
func (o outline) path(i int) []byte { return o[4+stretchEntry*o.len():][o.field(i-1, 2):o.field(i, 2)] }

// sketch builds the outline of a row while the row is decoded.
type sketch struct {
	row, last int64 // positions of the row and of its last stretch
	// cells is the number of cells in the outline's last byte range (stretch).
	cells          int
	entries, paths []byte
}

func (s *sketch) add(at int64, column int, path []byte) {
	s.last, s.cells, s.paths = at, 0, append(s.paths, path...)
	for _, n := range [...]int{int(at - s.row), column, len(s.paths)} {
		s.entries = binary.LittleEndian.AppendUint32(s.entries, uint32(n))
	}
}

// cell notes a cell of a multi-cell column.
func (s *sketch) cell(at int64, column int, first bool, path []byte) {
	if first || s.cells == row.Stretch || at-s.last > row.SmallRow {
		s.add(at, column, path)
	}
	s.cells++
}

func (s *sketch) outline() outline {
	return bytes.Join([][]byte{binary.LittleEndian.AppendUint32(nil, uint32(len(s.entries)/stretchEntry)), s.entries, s.paths}, nil)
}

// This method reports whether the current row is large enough to be read through an outline, a cached index of the byte ranges of its
// cells.
func (p *partition) outlines() bool {
	size := p.d.end - p.pos
	return size > row.SmallRow && size <= math.MaxInt32 && p.d.v.regular.complex && !p.w.moving
}

// pick decodes at least those cells of the current row that the picker needs. If the row's outline is not cached, it decodes the whole row
// and caches the outline.
func (p *partition) pick() error {
	// The outline is cached under a negative page number, which no real page has.
	file, page := p.w.p, ^p.pos
	if o := file.cache.Page(file.id, page); o != nil {
		return p.pickBy(o)
	}
	s := &sketch{row: p.pos}
	p.d.sketch = s
	err := p.whole()
	if p.d.sketch = nil; err == nil && len(s.entries) > 0 && !p.w.sparing {
		file.cache.PutPage(file.id, page, s.outline())
	}
	return err
}

func (p *partition) pickBy(o outline) error {
	d, columns := p.d, p.d.v.regular.list
	c := p.part(0, o.offset(0))
	d.begin(&c)
	d.times(&c, d.flags, &d.row)
	d.unshadow()
	err := c.err
	for first, end := 0, 0; first < o.len() && err == nil; first = end {
		end = sort.Search(o.len(), func(i int) bool { return o.column(i) > o.column(first) })
		col := &columns[o.column(first)]
		witness := row.Cell{Column: col.id}
		if end-first > 1 {
			witness.Path = o.path(end - 1)
		}
		if col.complex || end == o.len() {
			d.picker.Omit(witness)
		}
		if spans := d.picker.Of(col.id); col.id != 0 && len(spans) > 0 {
			err = p.pickColumn(o, first, end, col, spans)
		}
	}
	d.v.regular.sort(&d.row)
	return err
}

// pickColumn decodes those byte ranges (stretches) of one column that may hold cells of the given spans.
func (p *partition) pickColumn(o outline, first, end int, col *column, spans []row.Span) error {
	d := p.d
	if !col.complex {
		return p.pickCells(o, first, end, col)
	}
	c := p.stretches(o, first, first+1)
	d.columnDeletion(&c, d.flags, &d.row, col)
	err, done := c.err, 0
	first++
	for i := 0; i < len(spans) && err == nil; i++ {
		from, to := d.picker.Stretches(&spans[i], end-first, func(k int) row.Cell { return row.Cell{Column: col.id, Path: o.path(first + k)} })
		if from = max(from, done); from < to {
			err, done = p.pickCells(o, first+from, first+to, col), to
		}
	}
	return err
}

func (p *partition) pickCells(o outline, first, end int, col *column) error {
	c := p.stretches(o, first, end)
	for c.err == nil && c.left() > 0 {
		p.d.cell(&c, &p.d.row, col)
	}
	return c.err
}

// This method returns a cursor over the stretches (byte ranges) of a row with the indexes [first, end). It charges their memory to the
// picker.
func (p *partition) stretches(o outline, first, end int) cursor {
	from, to := o.offset(first), p.d.end-p.pos
	if end < o.len() {
		to = o.offset(end)
	}
	if !p.d.picker.Pay(end-first, 2*int(to-from)) {
		return cursor{err: p.d.picker.Err()}
	}
	return p.part(from, to)
}

// part returns a cursor over a byte range of the current row. The cursor's bytes stay valid when the window moves.
func (p *partition) part(from, to int64) cursor {
	b, err := p.w.bytes(p.pos+from, int(to-from))
	if b = b[:min(len(b), int(to-from))]; !p.w.lasts() {
		b = bytes.Clone(b)
	}
	return cursor{b: b, file: p.w.p.name, base: p.pos + from, data: true, err: err}
}
