package sstable

import "github.com/helenusdb/helenus/storage/row"

// orderCheck checks three things in a partition. Rows and markers must be in ascending order. Each range deletion must end before the next
// one begins. The size that each row stores for the previous row must be right.
type orderCheck struct {
	begun  bool
	values [][]byte
	side   int
	open   row.Deletion
	// The field "last" is the offset at which the previous row begins. Before the first row, it is the offset of the partition's head.
	last int64
}

// begin starts a partition.
func (o *orderCheck) begin(p *partition) {
	*o = orderCheck{values: o.values[:0], open: row.Live, last: p.start}
}

func (o *orderCheck) next(p *partition, u *unfiltered) error {
	fail := func(reason string) error {
		return &CorruptError{File: p.w.p.name, Offset: u.position, Data: true, Reason: reason}
	}
	values, at := u.Marker.Values, 0
	if u.Row != nil {
		values = u.Row.Clustering
	} else {
		at = side(u.Marker.Cut)
	}
	if o.begun && p.d.v.compare(o.values, o.side, values, at) >= 0 {
		return fail("a row or marker is out of order")
	}
	if u.Row == nil {
		if o.open.IsLive() == u.kind.closes() || u.kind.closes() && o.open != u.Marker.Closed {
			return fail("a marker closes a range that is not the open one")
		}
		o.open = u.Marker.Opened
	}
	if got := u.position - o.last; p.d.sizes.previous != got {
		return fail("the row stores a wrong size of the previous item")
	}
	o.begun, o.side, o.last = true, at, u.position
	o.values = o.values[:0]
	for _, v := range values {
		if v != nil {
			v = append([]byte{}, v...)
		}
		o.values = append(o.values, v)
	}
	return nil
}

// end checks that no range deletion is open at the end of a partition.
func (o *orderCheck) end(p *partition) error {
	if o.open.IsLive() {
		return nil
	}
	return &CorruptError{File: p.w.p.name, Offset: p.pos, Data: true, Reason: "a range deletion is open at the end of its partition"}
}
