package merge

import "github.com/helenusdb/helenus/storage/row"

// queue holds the next row or marker of each source, in sorted order. It is a plain list and not a heap, because reads and compactions
// have few sources. Comparisons are the expensive part, and the list needs few of them: the next item of a source often belongs at or near
// the front.
type queue struct {
	order unfilteredOrder
	list  []queued
}

// A queued value holds the next row or marker of one source, together with the index of that source.
type queued struct {
	item *row.Unfiltered
	from int
	// This flag is true if the item is equal to the previous one in the queue.
	same bool
}

// push inserts an item, after those equal to it.
func (q *queue) push(item *row.Unfiltered, from int) {
	lo, hi, same := 0, len(q.list), false
	for mid := 0; lo < hi; mid = int(uint(lo+hi) / 2) {
		if c := q.order.compare(item, q.list[mid].item); c < 0 {
			hi = mid
		} else {
			lo, same = mid+1, c == 0
		}
	}
	q.list = append(q.list, queued{})
	copy(q.list[lo+1:], q.list[lo:])
	q.list[lo] = queued{item, from, same}
}

// front returns the first item of the queue and all items that are equal to it. It returns nothing if the queue is empty.
func (q *queue) front() []queued {
	n := min(1, len(q.list))
	for n < len(q.list) && q.list[n].same {
		n++
	}
	return q.list[:n]
}

// drop removes the first n items.
func (q *queue) drop(n int) {
	q.list = q.list[:copy(q.list, q.list[n:])]
}

// unfilteredOrder orders rows and markers in reading direction.
type unfilteredOrder struct {
	l        *row.Layout
	reversed bool
}

func (o *unfilteredOrder) compare(a, b *row.Unfiltered) int {
	c, t := 0, o.l.Table
	switch {
	case a.Row != nil && b.Row != nil:
		c = row.CompareClustering(t, a.Row.Clustering, b.Row.Clustering)
	case a.Row != nil:
		c = b.Marker.CompareRow(t, a.Row.Clustering)
	case b.Row != nil:
		c = -a.Marker.CompareRow(t, b.Row.Clustering)
	default:
		c = row.CompareCuts(t, a.Marker.Cut, b.Marker.Cut)
	}
	if o.reversed {
		return -c
	}
	return c
}
