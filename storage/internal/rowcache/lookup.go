package rowcache

import (
	"sort"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// everyRow selects a whole partition.
var everyRow = []row.Slice{row.All}

// Partition reads the partition in a row cache entry. The zero value is ready for use, and each call of Open reuses its memory.
type Partition struct {
	row.Partition
	t        *schema.Table
	h        head
	reversed bool
	// The field "spans" lists the ranges of selected rows that have not been read yet, in reading order. The field "next" is the number of
	// the next row, which lies in spans[0].
	spans   []span
	next    int
	marks   []row.Marker // in reading order
	ahead   bool         // buf holds the next row; markers may come before it
	buf     row.Row
	statics row.Row
	out     row.Unfiltered
	err     error
}

// span is the range of row numbers [from, to).
type span struct{ from, to int }

// Open returns the part of a cached partition that lies within the given slices. The slices must be disjoint and in stored order, and a
// nil list selects everything. If a range deletion reaches into a slice, one marker opens the deletion at the start of the slice and
// another closes it at the end. If the parameter "reversed" is true, rows and markers come in reverse order.
//
// If the entry is not complete, everything after its last row is missing. The result is valid until the next call, and shares the entry's
// memory.
func (p *Partition) Open(t *schema.Table, e Entry, tok token.Token, slices []row.Slice, reversed bool) *row.Partition {
	p.t, p.reversed, p.err, p.ahead = t, reversed, nil, false
	if !e.read(t, &p.h) {
		p.err = row.ErrEncoding
	}
	p.Partition = row.Partition{Key: p.h.key, Token: tok, Deletion: p.h.deletion, Rows: p}
	if p.h.static != nil {
		r := row.Reader{B: p.h.static}
		r.Body(&p.statics)
		p.Static = &p.statics
	}
	if slices == nil {
		slices = everyRow
	}
	p.spans, p.marks = p.spans[:0], p.marks[:0]
	ranges := row.RangesOf(t, p.h.markers)
	for i := range slices {
		start, end := row.StartCut(slices[i].Start), row.EndCut(slices[i].End)
		if s := (span{p.search(start), p.search(end)}); s.from < s.to {
			p.spans = append(p.spans, s)
		}
		p.marks = ranges.Markers(p.marks, start, end, p.Deletion)
	}
	if reversed {
		p.turn()
	}
	if len(p.spans) > 0 {
		p.next = p.first()
	}
	return &p.Partition
}

// This method reverses the order of the selected rows and of the markers, for a read in reverse order.
func (p *Partition) turn() {
	for i, j := 0, len(p.spans)-1; i < j; i, j = i+1, j-1 {
		p.spans[i], p.spans[j] = p.spans[j], p.spans[i]
	}
	for i, j := 0, len(p.marks)-1; i <= j; i, j = i+1, j-1 {
		p.marks[i], p.marks[j] = p.marks[j].Backwards(), p.marks[i].Backwards()
	}
}

// search returns the number of the first row after a position.
func (p *Partition) search(at row.Cut) int {
	return sort.Search(p.h.rows, func(i int) bool {
		r := p.h.row(i)
		return at.CompareEncodedRow(p.t, &r) > 0
	})
}

// This method returns the number of the row at which reading starts in p.spans[0].
func (p *Partition) first() int {
	if p.reversed {
		return p.spans[0].to - 1
	}
	return p.spans[0].from
}

// Next implements row.Unfiltereds.
func (p *Partition) Next() *row.Unfiltered {
	if !p.ahead && len(p.spans) > 0 && p.err == nil {
		p.load()
	}
	if p.err != nil {
		return nil
	}
	if len(p.marks) > 0 && (!p.ahead || p.marks[0].CompareRow(p.t, p.buf.Clustering) > 0 != p.reversed) {
		p.out = row.Unfiltered{Marker: p.marks[0]}
		p.marks = p.marks[1:]
		return &p.out
	}
	if !p.ahead {
		return nil
	}
	p.ahead = false
	p.out.Row = &p.buf
	return &p.out
}

// load decodes the next row.
func (p *Partition) load() {
	r := p.h.row(p.next)
	p.buf.Clustering = r.Values(p.buf.Clustering[:0], len(p.t.Clustering))
	if r.Body(&p.buf); r.Bad {
		p.err = row.ErrEncoding
		return
	}
	p.ahead = true
	s := &p.spans[0]
	if p.reversed {
		p.next--
	} else {
		p.next++
	}
	if p.next < s.from || p.next >= s.to {
		if p.spans = p.spans[1:]; len(p.spans) > 0 {
			p.next = p.first()
		}
	}
}

// Err implements row.Unfiltereds.
func (p *Partition) Err() error { return p.err }
