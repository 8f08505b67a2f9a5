package sai

import (
	"container/heap"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
)

// cursor yields, in order, the candidate rows that an index finds in one memtable or SSTable. The bytes of a candidate stay valid after
// the cursor moves on.
type cursor interface {
	next() (p position, ok bool)
}

// cursors is a heap of the cursors that still have candidates. It is ordered by each cursor's next candidate.
type cursors struct {
	table *schema.Table
	list  []head
}

type head struct {
	cursor
	at position
}

// add adds a cursor, unless it has no candidates. Call heap.Init after the last add.
func (c *cursors) add(x cursor) {
	if p, ok := x.next(); ok {
		c.list = append(c.list, head{x, p})
	}
}

// advance moves the first cursor on.
func (c *cursors) advance() {
	var ok bool
	if c.list[0].at, ok = c.list[0].next(); ok {
		heap.Fix(c, 0)
	} else {
		heap.Pop(c)
	}
}

// Len implements heap.Interface.
func (c *cursors) Len() int { return len(c.list) }

// Less implements heap.Interface.
func (c *cursors) Less(i, j int) bool {
	return index.Compare(c.table, c.list[i].at.Entry, c.list[j].at.Entry) < 0
}

// Swap implements heap.Interface.
func (c *cursors) Swap(i, j int) { c.list[i], c.list[j] = c.list[j], c.list[i] }

// Push implements heap.Interface.
func (c *cursors) Push(x any) { c.list = append(c.list, x.(head)) }

// Pop implements heap.Interface.
func (c *cursors) Pop() any {
	c.list = c.list[:len(c.list)-1]
	return nil
}
