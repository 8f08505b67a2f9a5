package row

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/ram"
)

// Span selects the cells of one column whose paths lie between the fields From and To, inclusive. A nil bound leaves that end open.
type Span struct {
	Column   schema.ColumnID
	From, To []byte
}

// Picker lets a read skip the cells of a large row that lie outside the read's spans. A source that skips cells calls Omit. After that,
// only the cells inside the spans are reliable, because the tombstones of other cells may have been skipped. A Picker is not safe for
// concurrent use.
type Picker struct {
	layout *Layout
	// spans is sorted by column, and then by Span.From.
	spans []Span
	// witnesses holds one sample cell from each source that has skipped cells. After Widen, a second read fetches these cells to find out
	// whether the row exists.
	witnesses []Span
	statics   bool // the static row is needed
	tab       ram.Tab
	err       error
	room      [2][8]Span
}

// Reset prepares p for a read. The memory of the picked cells is charged to the given account.
func (p *Picker) Reset(l *Layout, spans []Span, statics bool, account ram.Account) {
	*p = Picker{layout: l, statics: statics, tab: account.Tab()}
	p.spans, p.witnesses = p.room[0][:0], p.room[1][:0]
	p.add(spans)
}

// SkipsStatic reports whether sources may leave the static row out. p may be nil.
func (p *Picker) SkipsStatic() bool { return p != nil && !p.statics }

// Close returns the charged memory to the read's account.
func (p *Picker) Close() { p.tab.Close() }

func (p *Picker) add(spans []Span) {
	p.spans = append(p.spans, spans...)
	slices.SortFunc(p.spans, func(a, b Span) int {
		if a.Column != b.Column || a.From == nil || b.From == nil {
			return cmp.Or(cmp.Compare(a.Column, b.Column), CompareBools(a.From != nil, b.From != nil))
		}
		return p.layout.CompareCells(&Cell{Column: a.Column, Path: a.From}, &Cell{Column: b.Column, Path: b.From})
	})
}

// Of returns the spans of the given column, ordered by their start. The spans may overlap.
func (p *Picker) Of(id schema.ColumnID) []Span {
	first := sort.Search(len(p.spans), func(i int) bool { return p.spans[i].Column >= id })
	end := sort.Search(len(p.spans), func(i int) bool { return p.spans[i].Column > id })
	return p.spans[first:end]
}

// Place compares the cell c with the span s. The result is 0 if the cell is inside the span, negative if it comes before, and positive if
// it comes after.
func (p *Picker) Place(s *Span, c *Cell) int {
	if c.Column != s.Column {
		return cmp.Compare(c.Column, s.Column)
	}
	if s.From != nil {
		if order := p.layout.CompareCells(c, &Cell{Column: s.Column, Path: s.From}); order < 0 || s.To != nil && bytes.Equal(s.From, s.To) {
			return order
		}
	}
	if s.To != nil && p.layout.CompareCells(c, &Cell{Column: s.Column, Path: s.To}) > 0 {
		return 1
	}
	return 0
}

// Stretches finds the stretches (runs of cells in a large row) that may overlap the span s. The row has n stretches, and the callback
// first(i) returns the first cell of stretch i. The result is a half-open range of stretch indexes.
func (p *Picker) Stretches(s *Span, n int, first func(i int) Cell) (from, end int) {
	place := func(i int) int {
		c := first(i)
		return p.Place(s, &c)
	}
	from = sort.Search(n, func(i int) bool { return place(i) >= 0 })
	for end = from; end < n && place(end) == 0; end++ {
	}
	return max(from-1, 0), end
}

// Pay charges the read's account for decoding the given number of stretches, plus the given number of bytes. A stretch is a run of cells
// whose length is the constant Stretch. Pay reports whether the charge was accepted.
func (p *Picker) Pay(stretches, bytes int) bool {
	if p.err == nil {
		p.err = p.tab.Take(bytes + ram.Times(stretches, Stretch*CellBytes*(1+MergeCopies)))
	}
	return p.err == nil
}

// Err returns the error with which a charge of Pay was refused, or nil.
func (p *Picker) Err() error { return p.err }

// Omit records that a source has skipped cells of the row. The parameter "witness" is one of that source's cells, which a second read can
// fetch to check that the row exists. The cell's path must stay valid.
func (p *Picker) Omit(witness Cell) {
	p.witnesses = append(p.witnesses, Span{witness.Column, witness.Path, witness.Path})
}

func (p *Picker) wants(c *Cell) bool {
	return slices.ContainsFunc(p.Of(c.Column), func(s Span) bool { return p.Place(&s, c) == 0 })
}

// Decides reports whether the cells that were read are enough to tell if the row is live at the given time. They are enough if no source
// has skipped a cell. They are also enough if the merged row r has a live marker, or a live cell inside the spans. r may be nil.
func (p *Picker) Decides(r *Row, now int64) bool {
	return len(p.witnesses) == 0 ||
		r != nil && (r.Liveness.IsLive(now) || slices.ContainsFunc(r.Cells, func(c Cell) bool { return c.IsLive(now) && p.wants(&c) }))
}

// Widen prepares another attempt at the read. It extends the spans with the sample cells that the sources have passed to Omit. One of
// these cells is likely to be live, which proves that the row exists.
func (p *Picker) Widen() {
	p.add(p.witnesses)
	p.witnesses = p.witnesses[:0]
}

// Stretch is the number of cells in a stretch: a run of cells in a large row that can be decoded separately. The start of a stretch is
// called a landmark.
const Stretch = 16

// AppendLandmarks appends the position of every Stretch-th cell of an encoded row body. Each position has 4 bytes, and is the distance
// from the end of the body.
func AppendLandmarks(dst, body []byte) []byte {
	var x Row
	var c Cell
	r := Reader{B: body}
	base := r.head(&x)
	for i := range r.count(3) {
		if i%Stretch == 0 {
			dst = binary.LittleEndian.AppendUint32(dst, uint32(len(r.B)))
		}
		r.cell(&c, base, &x.Liveness)
	}
	return dst
}

// This method returns a reader that is positioned at the start of a stretch (a run of Stretch cells). r must hold exactly one encoded row
// body.
func (r *Reader) from(landmarks []byte, stretch int) Reader {
	return Reader{B: r.B[len(r.B)-int(binary.LittleEndian.Uint32(landmarks[4*stretch:])):]}
}

// MiddleCell returns a cell near the middle of a row. r must hold exactly the encoded body of that row.
func (r *Reader) MiddleCell(landmarks []byte) (c Cell) {
	var x Row
	base := r.head(&x)
	in := r.from(landmarks, len(landmarks)/8)
	in.cell(&c, base, &x.Liveness)
	return c
}

// PickedBody decodes the body of a row as Body does, but only the cells that the picker needs. r must hold exactly that body. The
// landmarks are the cell offsets that AppendLandmarks has computed for the body, and there must be at least one.
func (r *Reader) PickedBody(dst *Row, landmarks []byte, p *Picker) {
	base, n := r.head(dst), len(landmarks)/4
	first := func(i int) (c Cell) {
		in := r.from(landmarks, i)
		in.cell(&c, base, &dst.Liveness)
		return c
	}
	p.Omit(first(n - 1))
	dst.Cells = dst.Cells[:0]
	var c Cell
	for i := range p.spans {
		span := &p.spans[i]
		start, end := p.Stretches(span, n, first)
		if start == end || !p.Pay(end-start, 0) {
			continue
		}
		for in := r.from(landmarks, start); len(in.B) > 0; {
			c = Cell{}
			in.cell(&c, base, &dst.Liveness)
			place := p.Place(span, &c)
			if place > 0 {
				break
			}
			if last := len(dst.Cells) - 1; place == 0 && (last < 0 || p.layout.CompareCells(&dst.Cells[last], &c) < 0) {
				dst.Cells = append(dst.Cells, c)
			}
		}
	}
}
