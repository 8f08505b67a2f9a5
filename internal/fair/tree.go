package fair

import (
	"cmp"
	"container/heap"
	"maps"
	"slices"
	"time"
)

// place says where a waiter joins the others of its connection. A connection has a line for quick work and one for long work, which take
// turns. So a driver's small requests do not wait for the scans that share their connection.
type place uint8

const (
	// quick is the end of the line for quick work.
	quick place = iota
	// last is the end of the line for long work.
	last
	// first is the front of that line. A long request keeps its place for a while, so that few requests are half done and hold memory.
	first
	// rotated is behind the first "rotation" waiters of that line.
	rotated
)

const (
	rotation = 32
	// fewNodes is the number of children up to which a node remembers idle ones.
	fewNodes = 64
)

// waiter is one wait for a slot.
type waiter struct {
	tag   Tag
	cost  time.Duration
	place place
	// ready is closed when the waiter has got a slot.
	ready chan struct{}
}

// node is the root of a queue, a role, a client address of a role, or a connection. Each node orders its children by start-time fair
// queueing: the child that has been served least goes next, and being idle earns no credit.
type node struct {
	// served is the weighted cost of the node's grants. clock is the value that "served" had in the child that was chosen last.
	served, clock int64
	// arrival orders nodes that have been served equally, and arrivals is the last such number of a child.
	arrival, arrivals uint64
	waiters           int
	position          int // in the parent's heap

	children map[uint32]*node
	active   nodeHeap // the children that have waiters
	pruneAt  int

	// Only a connection has lines. nextLine says which of them has the next turn.
	lines    [2][]*waiter
	nextLine int
}

func pathOf(p Party) [3]uint32 { return [...]uint32{p.Role, p.Address, p.Conn} }

func (n *node) child(key uint32) *node {
	if n.children == nil {
		n.children = map[uint32]*node{}
	}
	if n.children[key] == nil {
		if len(n.children) >= n.pruneAt {
			maps.DeleteFunc(n.children, func(_ uint32, c *node) bool { return c.waiters == 0 })
			n.pruneAt = 2*len(n.children) + fewNodes
		}
		n.children[key] = new(node)
	}
	return n.children[key]
}

// find returns the node at the end of a path, or an empty node.
func (n *node) find(path ...uint32) *node {
	for _, key := range path {
		if n = n.children[key]; n == nil {
			return &nobody
		}
	}
	return n
}

var nobody node

// add queues a waiter below the root n.
func (n *node) add(w *waiter) {
	n.waiters++
	for _, key := range pathOf(w.tag.Party) {
		c := n.child(key)
		if c.waiters++; c.waiters == 1 {
			n.arrivals++
			c.served, c.arrival = max(c.served, n.clock), n.arrivals
			heap.Push(&n.active, c)
		}
		n = c
	}
	line := &n.lines[min(w.place, last)]
	at := len(*line)
	switch w.place {
	case first:
		at = 0
	case rotated:
		at = min(at, rotation)
	default:
	}
	*line = slices.Insert(*line, at, w)
}

// next takes out the waiter whose turn it is. The root n must have a waiter.
func (n *node) next() *waiter {
	conn := n.active[0].active[0].active[0]
	if len(conn.lines[conn.nextLine]) == 0 {
		conn.nextLine ^= 1
	}
	w := conn.lines[conn.nextLine][0]
	conn.nextLine ^= 1
	for parent := n; parent != conn; parent = parent.active[0] {
		parent.clock = parent.active[0].served
	}
	n.charge(w.tag.Party, w.cost)
	n.remove(w)
	return w
}

// charge adds a cost to a party's nodes below the root n.
func (n *node) charge(p Party, cost time.Duration) {
	weighted := int64(cost) * DefaultShares / p.weight()
	for _, key := range pathOf(p) {
		c := n.child(key)
		if c.served += weighted; c.waiters > 0 {
			heap.Fix(&n.active, c.position)
		}
		n, weighted = c, int64(cost) // only roles have weights
	}
}

// remove takes a waiter out of the tree whose root is n.
func (n *node) remove(w *waiter) {
	n.waiters--
	for _, key := range pathOf(w.tag.Party) {
		c := n.children[key]
		if c.waiters--; c.waiters == 0 {
			heap.Remove(&n.active, c.position)
		}
		n = c
	}
	line := &n.lines[min(w.place, last)]
	at := slices.Index(*line, w)
	*line = slices.Delete(*line, at, at+1)
}

// nodeHeap implements heap.Interface.
type nodeHeap []*node

func (h *nodeHeap) Len() int { return len(*h) }

func (h *nodeHeap) Less(i, j int) bool {
	a, b := (*h)[i], (*h)[j]
	return cmp.Or(cmp.Compare(a.served, b.served), cmp.Compare(a.arrival, b.arrival)) < 0
}

func (h *nodeHeap) Swap(i, j int) {
	s := *h
	s[i], s[j] = s[j], s[i]
	s[i].position, s[j].position = i, j
}

func (h *nodeHeap) Push(x any) {
	x.(*node).position = len(*h)
	*h = append(*h, x.(*node))
}

func (h *nodeHeap) Pop() any {
	end := len(*h) - 1
	x := (*h)[end]
	*h = slices.Delete(*h, end, end+1)
	return x
}
