package sstable

import (
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// Place locates a partition that is out of order.
type Place struct {
	token    token.Token
	key      []byte
	position int64
}

// Reorder returns sources that together yield the partitions at the given places. Each source is in order and has no key twice, so there
// are as many sources as the most frequent key has partitions. The caller must close them.
func (v *Projection) Reorder(places []Place) (sources []row.Source) {
	compare := func(a, b Place) int { return v.r.order.compare(a.token, a.key, b.token, b.key) }
	places = slices.SortedFunc(slices.Values(places), compare)
	var all []*reordered
	repeats := 0
	for i, p := range places {
		if repeats++; i == 0 || compare(places[i-1], p) != 0 {
			repeats = 0
		}
		if repeats == len(all) {
			x := &reordered{scan: v.scan(All())}
			x.hold()
			all, sources = append(all, x), append(sources, x)
		}
		all[repeats].positions = append(all[repeats].positions, p.position)
	}
	return sources
}

// reordered is a source that reads the partitions at the given positions.
type reordered struct {
	*scan
	positions []int64
}

// Next implements row.Source.
func (x *reordered) Next() *row.Partition {
	if len(x.positions) == 0 || x.err != nil {
		return nil
	}
	x.on, x.pos, x.positions = false, x.positions[0], x.positions[1:]
	return x.scan.Next()
}
