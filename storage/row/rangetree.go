package row

// rangeNode is a node of a treap (a randomly balanced search tree) of disjoint range deletions. The empty tree is nil. Nodes are
// immutable, and a change copies the nodes on one path. So readers can keep using an old version of the tree without a lock.
type rangeNode struct {
	*rangeDeletion // shared, so that a copy of the node is small
	left, right    *rangeNode
	// priority is at least as high as the priority of every node below this one.
	priority uint32
}

// scatter turns a counter's value into a pseudo-random priority, with the last step of MurmurHash3. Real random numbers are avoided, so
// that the tree has the same shape in each run.
func scatter(n uint32) uint32 {
	n = (n ^ n>>16) * 0x85ebca6b
	n = (n ^ n>>13) * 0xc2b2ae35
	return n ^ n>>16
}

// This function links a sorted list of nodes into a balanced tree, and returns the root.
func balanced(list []rangeNode, priority uint32) *rangeNode {
	if len(list) == 0 {
		return nil
	}
	i := len(list) / 2
	n := &list[i]
	n.left, n.right, n.priority = balanced(list[:i], priority-1), balanced(list[i+1:], priority-1), priority
	return n
}

// This method returns a copy of n that has the given subtrees, or n itself if n has them already.
func (n *rangeNode) with(left, right *rangeNode) *rangeNode {
	if left == n.left && right == n.right {
		return n
	}
	return &rangeNode{n.rangeDeletion, left, right, n.priority}
}

// This method divides the tree in two: the ranges that satisfy the predicate "before", and the other ranges. The ranges that satisfy the
// predicate must come first in the tree.
func (n *rangeNode) split(before func(*rangeDeletion) bool) (first, rest *rangeNode) {
	if n == nil {
		return nil, nil
	}
	if before(n.rangeDeletion) {
		first, rest = n.right.split(before)
		return n.with(n.left, first), rest
	}
	first, rest = n.left.split(before)
	return first, n.with(rest, n.right)
}

// This method returns a tree with the ranges of n, followed by the ranges of the tree "later".
func (n *rangeNode) join(later *rangeNode) *rangeNode {
	switch {
	case n == nil:
		return later
	case later == nil:
		return n
	case n.priority > later.priority:
		return n.with(n.left, n.right.join(later))
	}
	return later.with(n.join(later.left), later.right)
}

// This method calls "visit" for the ranges in order, until "visit" returns false. It leaves out the ranges for which "skip" returns true.
// The skipped ranges must come first in the tree.
func (n *rangeNode) each(skip, visit func(*rangeDeletion) bool) bool {
	for ; n != nil; n = n.right {
		if !skip(n.rangeDeletion) && (!n.left.each(skip, visit) || !visit(n.rangeDeletion)) {
			return false
		}
	}
	return true
}
