package serial

import "slices"

// shortenings is the most searches for a shorter cycle. Each may visit the whole graph.
const shortenings = 16

// kind is the reason why one transaction precedes another.
type kind uint8

const (
	writeWrite  kind = iota // the second appends right after the first
	writeRead               // the second reads an append of the first
	readWrite               // the first misses an append of the second
	unseenWrite             // as readWrite, for an append that no read shows
	realTime                // the second starts after the end of the first
)

// edge leads to a node that must come later.
type edge struct {
	to   int
	kind kind
	list *list // nil for realTime
}

// graph has a node for each transaction, and then junctions. A junction stands for the edges from all that lead to it to all that it leads to.
type graph struct {
	transactions int
	edges        [][]edge // by the node that they leave
}

func newGraph(transactions int) *graph {
	return &graph{transactions: transactions, edges: make([][]edge, transactions)}
}

func (g *graph) add(from int, e edge) { g.edges[from] = append(g.edges[from], e) }

// junction adds a node that is no transaction.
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
	followed := make([]int, len(g.edges)) // how many edges of each node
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
				return slices.Min(path[slices.Index(path, to):]) // junctions have the higher numbers, and form no cycle alone
			}
			path, onPath[to] = append(path, to), true
		}
	}
	return -1
}

// shortestThrough returns the cycle through start that has the fewest transactions. It searches breadth first. Start must lie on a cycle.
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
