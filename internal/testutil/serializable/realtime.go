package serializable

import (
	"cmp"
	"slices"
)

// orderByTime adds the edges that put each committed transaction before all transactions that start after it ends. To keep the number of
// edges linear, it builds a chain of helper nodes (junctions), one for each end time. Each committed transaction has an edge to the
// junction for its own end time. Each transaction gets an edge from the latest junction that lies before its start time.
func (c *checker) orderByTime() {
	var ended []int
	for i, t := range c.history {
		if t.Outcome == Committed {
			ended = append(ended, i)
		}
	}
	slices.SortFunc(ended, func(a, b int) int { return cmp.Compare(c.history[a].End, c.history[b].End) })
	chain := make([]int, len(ended))
	for n, i := range ended {
		chain[n] = c.graph.junction()
		c.graph.add(i, edge{to: chain[n], kind: realTime})
		if n > 0 {
			c.graph.add(chain[n-1], edge{to: chain[n], kind: realTime})
		}
	}
	for i, t := range c.history {
		before, _ := slices.BinarySearchFunc(ended, t.Start, func(e int, start int64) int { return cmp.Compare(c.history[e].End, start) })
		if before > 0 {
			c.graph.add(chain[before-1], edge{to: i, kind: realTime})
		}
	}
}
