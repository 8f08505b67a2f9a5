package row

import "slices"

// Scratch is reusable memory for the iterators of a read, so that a small read allocates nothing. It serves one read at a time. For each
// Go type that is passed to New, it keeps the memory for one value. The zero value is ready for use, and a nil Scratch keeps nothing. A
// Scratch is not safe for concurrent use.
type Scratch struct {
	slots []interface{ reset() }
	// cells is the buffer that Widen lends to a row. The buffer is free while its length is 0.
	cells []Cell
}

type slot[T any] struct {
	taken bool
	value T
}

func (s *slot[T]) reset() {
	if s.taken {
		*s = slot[T]{}
	}
}

// New returns a pointer to a zero T, as new(T) does, but takes the memory from s if it can. The result is valid until s is reset.
func New[T any](s *Scratch) *T {
	if s == nil {
		return new(T)
	}
	for _, x := range s.slots {
		if x, ok := x.(*slot[T]); ok {
			if x.taken {
				return new(T)
			}
			x.taken = true
			return &x.value
		}
	}
	x := &slot[T]{taken: true}
	s.slots = append(s.slots, x)
	return &x.value
}

// Reset makes all memory of s available for the next read. It clears the values that were handed out, because they would otherwise keep
// flushed memtables alive.
func (s *Scratch) Reset() {
	for _, x := range s.slots {
		x.reset()
	}
	clear(s.cells)
	s.cells = s.cells[:0]
}

// mostCells is the largest number of cells for which Scratch.Widen keeps a buffer.
const mostCells = 256

// Widen gives the empty row r a buffer for n cells, which is valid until s is reset. There is only one such buffer, and it goes to the
// first row that needs it.
func (s *Scratch) Widen(r *Row, n int) {
	if s != nil && n > cap(r.Cells) && n <= mostCells && len(s.cells) == 0 {
		s.cells = slices.Grow(s.cells, n)[:n]
		r.Cells = s.cells[:0:n]
	}
}

// Room holds small arrays for a row's clustering and cells, so that decoding a small row needs no allocation.
type Room struct {
	clustering [2][]byte
	cells      [4]Cell
}

// Give empties the row r, and makes it use the Room's arrays for its clustering and its cells.
func (m *Room) Give(r *Row) { r.Clustering, r.Cells = m.clustering[:0], m.cells[:0] }
