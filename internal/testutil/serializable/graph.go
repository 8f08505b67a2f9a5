package serializable

import "slices"

// The constant "shortenings" is the maximum number of searches for a shorter cycle. Each search may visit the whole graph.
const shortenings = 16

// kind is the reason why one transaction precedes another.
type kind uint8

const (
	// writeWrite means that transaction A precedes B because B appends to a list directly after A.
	writeWrite kind = iota
	// writeRead means that transaction A precedes B because B reads a value that A has appended.
	writeRead
	// readWrite means that transaction A precedes B because A reads a list, and does not see a value that B appends to that list.
	readWrite
	// unseenWrite means that transaction A precedes B because A reads a list, and B appends a value to that list that no read shows.
	unseenWrite
	// realTime means that transaction A precedes B because B starts after A has ended.
	realTime
)

// edge points to a node of the graph that must come later in the serial order.
type edge struct {
	to   int
	kind kind
	list *list // nil for realTime
}

// graph is the precedence graph of a history. Its first nodes are the transactions, and the remaining nodes are junctions. A junction
// keeps the graph small: it stands for an edge from each of its predecessors to each of its successors.
type graph struct {
	transactions int
	// edges[n] holds the edges that leave node n.
	edges [][]edge
}

func newGraph(transactions int) *graph {
	return &graph{transactions: transactions, edges: make([][]edge, transactions)}
}

func (g *graph) add(from int, e edge) { g.edges[from] = append(g.edges[from], e) }

// junction adds a helper node that is not a transaction, and returns its number.
func (g *graph) junction() int {
	g.edges = append(g.edges, nil)
	return len(g.edges) - 1
}

// shortCycle returns the edges of a cycle, without junctions, or nil if the graph has none. The cycle is short, but not always the shortest.
func (g *graph) shortCycle() []edge {
	start := g.onCycle()
	if start < 0 {
		return nil
	}
	best, tried := g.shortestThrough(start), map[int]bool{start: true}
	for range shortenings {
		next := slices.IndexFunc(best, func(e edge) bool { return !tried[e.to] })
		if next < 0 {
			break
		}
		tried[best[next].to] = true
		if cycle := g.shortestThrough(best[next].to); len(cycle) < len(best) {
			best = cycle
		}
	}
	return best
}

// onCycle returns a transaction that lies on a cycle, or -1. It searches depth first.
func (g *graph) onCycle() int {
	// followed[n] counts the edges of node n that the search has already followed.
	followed := make([]int, len(g.edges))
	onPath := make([]bool, len(g.edges))
	var path []int
	for root := range g.transactions {
		path, onPath[root] = append(path, root), true
		for len(path) > 0 {
			node := path[len(path)-1]
			if followed[node] == len(g.edges[node]) {
				path, onPath[node] = path[:len(path)-1], false
				continue
			}
			to := g.edges[node][followed[node]].to
			followed[node]++
			if onPath[to] {
				// The lowest node on the cycle is a transaction, because junctions have higher numbers and cannot form a cycle by
				// themselves.
				return slices.Min(path[slices.Index(path, to):])
			}
			path, onPath[to] = append(path, to), true
		}
	}
	return -1
}

// shortestThrough searches breadth first for a cycle through the given transaction, which must lie on a cycle. It returns the cycle with
// the fewest transactions.
func (g *graph) shortestThrough(start int) []edge {
	type arrival struct {
		from int // a transaction
		by   edge
	}
	arrivals := make([]arrival, len(g.edges))
	reached := make([]bool, len(g.edges))
	for queue := []int{start}; !reached[start]; queue = queue[1:] {
		for open := []int{queue[0]}; len(open) > 0; {
			node := open[len(open)-1]
			open = open[:len(open)-1]
			for _, e := range g.edges[node] {
				if reached[e.to] {
					continue
				}
				reached[e.to], arrivals[e.to] = true, arrival{queue[0], e}
				if e.to < g.transactions {
					queue = append(queue, e.to)
				} else {
					open = append(open, e.to)
				}
			}
		}
	}
	cycle := []edge{arrivals[start].by}
	for node := arrivals[start].from; node != start; node = arrivals[node].from {
		cycle = append(cycle, arrivals[node].by)
	}
	slices.Reverse(cycle)
	return cycle
}
