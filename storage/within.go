package storage

import (
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// within reads the ranges of request.Read.Within, one after the other.
type within struct {
	row.Iterator
	one  request.Read
	left []request.KeyRange
	open func(*request.Read) row.Iterator
}

func newWithin(r *request.Read, open func(*request.Read) row.Iterator) *within {
	w := &within{one: *r, left: r.Within, open: open}
	w.one.Within, w.one.Scratch = nil, nil
	w.openNext()
	return w
}

func (w *within) openNext() {
	w.one.Range, w.left = w.left[0], w.left[1:]
	w.Iterator = w.open(&w.one)
}

// NextPartition implements row.Iterator.
func (w *within) NextPartition() bool {
	for !w.Iterator.NextPartition() {
		if len(w.left) == 0 || w.Err() != nil {
			return false
		}
		w.Close()
		w.openNext()
	}
	return true
}
