package sstable

import (
	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/row"
)

// orderCheck checks three things in a partition. Rows and markers must be in ascending order. Each range deletion must end before the next
// one begins. The size that each row stores for the previous row must be right.
type orderCheck struct {
	begun bool
	kept  keptValues // the clustering of the previous row or marker
	side  int
	open  row.Deletion
	// The field "last" is the offset at which the previous row begins. Before the first row, it is the offset of the partition's head.
	last int64
}

// begin starts a partition.
func (o *orderCheck) begin(p *partition) {
	o.begun, o.open, o.last = false, row.Live, p.start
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
	if o.begun && p.d.v.compare(o.kept.values, o.side, values, at) >= 0 {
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
	o.kept.put(values)
	return nil
}

// acceptsPlain checks the row that decoder.plain has just decoded. A row that it does not accept must be decoded again in the ordinary way,
// which reports the damage.
func (o *orderCheck) acceptsPlain(p *partition) bool {
	d := p.d
	previous, end := vint.At(p.w.buf, d.previousAt)
	d.sizes.previous = int64(previous)
	return end <= len(p.w.buf) && d.row.Liveness.Timestamp != row.NoTimestamp && o.next(p, &d.u) == nil
}

// end checks that no range deletion is open at the end of a partition.
func (o *orderCheck) end(p *partition) error {
	if o.open.IsLive() {
		return nil
	}
	return &CorruptError{File: p.w.p.name, Offset: p.pos, Data: true, Reason: "a range deletion is open at the end of its partition"}
}

// keptValues holds a copy of clustering values, in memory that the next copy reuses.
type keptValues struct {
	values [][]byte
	buf    []byte
}

// put copies values. Null stays distinct from empty.
func (k *keptValues) put(values [][]byte) {
	k.values, k.buf = k.values[:0], k.buf[:0]
	for _, v := range values {
		if len(v) > 0 {
			k.buf = append(k.buf, v...)
			v = k.buf[len(k.buf)-len(v):]
		}
		k.values = append(k.values, v)
	}
}
