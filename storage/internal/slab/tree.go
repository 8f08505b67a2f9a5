package slab

import (
	"math/bits"
	"slices"

	"github.com/helenusdb/helenus/storage/internal/prefetch"
)

// Entry is an element of a tree: a prefix that decides most comparisons, and user data.
type Entry struct {
	Prefix uint64
	// Ref is the caller's value, such as the address of a row. In an inner node, it is a copy of the Ref of the lowest entry in the
	// child's subtree.
	Ref uint32
	// Mark is a second value for the caller. It starts as 0 and does not affect the order. The tree also uses the field internally. In an
	// inner node, it holds the address of the child. In a leaf's header, it holds the address of the next leaf.
	Mark uint32
}

// Tree is a sorted set of entries. It is a B+tree, and each of its nodes is an array of entries (a run) in a Pool. The zero value is
// empty. A tree with at most fanout entries has no nodes. It is a single run without a header, whose capacity is a power of two.
type Tree struct {
	root  uint32
	count uint32
	// height is the number of levels. It is 0 if the tree has no nodes, and the root is then a plain array of entries with the capacity
	// 1<<t.class.
	height uint8
	class  uint8
}

// Len returns the number of entries.
func (t *Tree) Len() int { return int(t.count) }

// Root returns the address of the tree's root, for Pool.PrefetchRoot.
func (t *Tree) Root() uint32 { return t.root }

// A node of the tree is an array of runSize entries, of which the first is a header. In the header, Prefix is the number of entries that
// follow. Ref is the address of the previous leaf, and Mark is the address of the next leaf. The address 0 means that there is no such
// leaf.
const (
	classes   = 7
	runSize   = 1 << (classes - 1)
	fanout    = runSize - 1
	half      = (fanout + 1) / 2
	blockBits = 10
	blockSize = 1 << blockBits // entries
	maxHeight = 8
)

// Pool allocates the memory for the nodes of many trees.
type Pool struct {
	blocks [][]Entry
	used   int // used entries of the last block
	free   [classes]uint32
	bytes  int64
}

const entrySize = 16

// Bytes returns the size of all blocks.
func (p *Pool) Bytes() int64 { return p.bytes }

// run returns the n entries of a run.
func (p *Pool) run(at uint32, n int) []Entry {
	b := p.blocks[at>>blockBits]
	i := int(at & (blockSize - 1))
	return b[i : i+n : i+n]
}

// alloc returns a zeroed run of 1<<class entries.
func (p *Pool) alloc(class uint8) uint32 {
	if at := p.free[class]; at != 0 {
		r := p.run(at, 1<<class)
		p.free[class] = r[0].Mark
		clear(r)
		return at
	}
	n := 1 << class
	last := len(p.blocks) - 1
	if last < 0 || p.used+n > len(p.blocks[last]) {
		size, first := blockSize, 0
		if last < 0 {
			size, first = runSize, 1 // a small pool starts with a small block; run 0 means none
			size = max(size, n+first)
		}
		p.blocks = append(p.blocks, make([]Entry, size))
		p.bytes += int64(size) * entrySize
		p.used = first
		last++
	}
	at := uint32(last<<blockBits | p.used)
	p.used += n
	return at
}

func (p *Pool) release(at uint32, class uint8) {
	p.run(at, 1)[0].Mark = p.free[class]
	p.free[class] = at
}

// node returns the header and entries of a node.
func (p *Pool) node(at uint32) (header *Entry, entries []Entry) {
	r := p.run(at, runSize)
	return &r[0], r[1 : 1+r[0].Prefix]
}

// fetch prefetches all cache lines of a leaf at once. Otherwise a search would wait for five of them, one after the other.
func (p *Pool) fetch(leaf uint32) { prefetch.All(p.run(leaf, runSize)) }

// PrefetchRoot starts to load the first entries of a tree's root into the processor's cache. The address may be one that Tree.Root has
// returned at any earlier time. The pool must not be empty.
func (p *Pool) PrefetchRoot(root uint32) {
	b := p.blocks[root>>blockBits][root&(blockSize-1):]
	prefetch.All(b[:min(len(b), 4)])
}

// Compare compares the search key with the tree entry that has the given Ref. It is called only if their prefixes are equal, and must not
// change the tree.
type Compare func(ref uint32) int

// search returns the index of the first entry that is not below the search key. It also reports whether that entry equals the key.
func search(entries []Entry, prefix uint64, cmp Compare) (int, bool) {
	lo, hi := countBelow(entries, prefix), len(entries)
	if lo+1 < hi && entries[lo+1].Prefix > prefix {
		hi = lo + 1 // as usual, at most one entry has the prefix
	}
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if e := &entries[mid]; e.Prefix > prefix {
			hi = mid
		} else if c := cmp(e.Ref); c < 0 {
			lo = mid + 1
		} else if c > 0 {
			hi = mid
		} else {
			return mid, true
		}
	}
	return lo, false
}

// countBelow returns the number of entries whose prefix is below the given one. It is a binary search that calculates each step instead of
// branching, because the processor would guess half of those branches wrongly.
func countBelow(entries []Entry, prefix uint64) int {
	at := 0
	for n := len(entries); n > 0; n /= 2 {
		_, below := bits.Sub64(entries[at+n/2].Prefix, prefix, 0)
		at += (n - n/2) & -int(below)
	}
	return at
}

// Pos is a position in a tree: an entry or, if not valid, the end. It becomes invalid when the tree changes.
type Pos struct {
	leaf uint32
	i, n uint32 // the leaf has n entries
	flat bool
}

// Valid reports whether p is at an entry.
func (p Pos) Valid() bool { return p.i < p.n }

// Seek returns the position of the first entry that is not below the search key, and reports whether that entry equals the key. Entries
// are compared by their prefixes, and by the function cmp if the prefixes are equal. The position may be the end of the tree.
func (p *Pool) Seek(t *Tree, prefix uint64, cmp Compare) (Pos, bool) {
	if t.height == 0 {
		if t.count == 0 {
			return Pos{flat: true}, false
		}
		i, found := search(p.run(t.root, int(t.count)), prefix, cmp)
		return Pos{t.root, uint32(i), t.count, true}, found
	}
	at := t.root
	for range t.height - 1 {
		_, entries := p.node(at)
		i, found := search(entries, prefix, cmp)
		if !found && i > 0 {
			i--
		}
		at = entries[i].Mark
	}
	p.fetch(at)
	_, entries := p.node(at)
	i, found := search(entries, prefix, cmp)
	pos := Pos{at, uint32(i), uint32(len(entries)), false}
	if i == len(entries) {
		pos = p.nextLeaf(pos)
	}
	return pos, found
}

// First returns the position of the first entry.
func (p *Pool) First(t *Tree) Pos {
	if t.height == 0 {
		return Pos{t.root, 0, t.count, true}
	}
	at := t.root
	for range t.height - 1 {
		_, entries := p.node(at)
		at = entries[0].Mark
	}
	_, entries := p.node(at)
	return Pos{at, 0, uint32(len(entries)), false}
}

// Last returns the position of the last entry.
func (p *Pool) Last(t *Tree) Pos {
	if t.height == 0 {
		return Pos{t.root, max(t.count, 1) - 1, t.count, true}
	}
	at := t.root
	for range t.height - 1 {
		_, entries := p.node(at)
		at = entries[len(entries)-1].Mark
	}
	_, entries := p.node(at)
	return Pos{at, uint32(len(entries)) - 1, uint32(len(entries)), false}
}

// Entry returns the entry at a valid position.
func (p *Pool) Entry(pos Pos) *Entry {
	if pos.flat {
		return &p.run(pos.leaf, int(pos.n))[pos.i]
	}
	return &p.run(pos.leaf, runSize)[1+pos.i]
}

// Next returns the position after pos.
func (p *Pool) Next(pos Pos) Pos {
	pos.i++
	if pos.i == pos.n && !pos.flat {
		return p.nextLeaf(pos)
	}
	return pos
}

func (p *Pool) nextLeaf(pos Pos) Pos {
	header, _ := p.node(pos.leaf)
	if header.Mark == 0 {
		pos.i = pos.n
		return pos
	}
	_, entries := p.node(header.Mark)
	return Pos{header.Mark, 0, uint32(len(entries)), false}
}

// Prev returns the position before pos. The argument may be the end of the tree. If pos is at the first entry, the result is not valid.
func (p *Pool) Prev(pos Pos) Pos {
	if pos.i > 0 {
		pos.i--
		return pos
	}
	if !pos.flat && pos.leaf != 0 {
		if header, _ := p.node(pos.leaf); header.Ref != 0 {
			_, entries := p.node(header.Ref)
			return Pos{header.Ref, uint32(len(entries)) - 1, uint32(len(entries)), false}
		}
	}
	return Pos{flat: true}
}

// Insert returns the entry that equals the search key, and true. Entries are compared by their prefixes, and by the function cmp if the
// prefixes are equal. If there is no such entry, Insert adds one and returns it with false. The caller must then set the new entry's Ref
// at once. The pointer is valid until the tree changes.
func (p *Pool) Insert(t *Tree, prefix uint64, cmp Compare) (e *Entry, found bool) {
	if t.height == 0 {
		return p.insertFlat(t, prefix, cmp)
	}
	var path [maxHeight]step
	at := t.root
	level := 0
	for ; level < int(t.height)-1; level++ {
		_, entries := p.node(at)
		i, found := search(entries, prefix, cmp)
		if !found && i > 0 {
			i--
		}
		path[level] = step{at, i}
		at = entries[i].Mark
	}
	p.fetch(at)
	header, entries := p.node(at)
	i, found := search(entries, prefix, cmp)
	if found {
		return &entries[i], true
	}
	t.count++
	if len(entries) == fanout {
		// Split the leaf and any full nodes above it. Then insert the entry into the half in which it belongs.
		keep := half
		if i == fanout && header.Mark == 0 {
			keep = fanout - 1 // with ascending inserts, keep the old leaf full
		}
		right := p.split(at, keep, true)
		_, entries = p.node(right)
		p.insertUp(t, path[:level], Entry{entries[0].Prefix, entries[0].Ref, right})
		header, entries = p.node(at)
		if i > len(entries) {
			i -= len(entries)
			at = right
			header, entries = p.node(at)
		}
	}
	run := p.run(at, runSize)
	copy(run[2+i:2+len(entries)], run[1+i:1+len(entries)])
	header.Prefix++
	run[1+i] = Entry{Prefix: prefix}
	return &run[1+i], false
}

// Clear empties a tree. Other trees can use its memory.
func (p *Pool) Clear(t *Tree) {
	if t.height > 0 {
		p.releaseNode(t.root, t.height)
	} else if t.count > 0 {
		p.release(t.root, t.class)
	}
	*t = Tree{}
}

func (p *Pool) releaseNode(at uint32, height uint8) {
	_, entries := p.node(at)
	for i := 0; height > 1 && i < len(entries); i++ {
		p.releaseNode(entries[i].Mark, height-1)
	}
	p.release(at, classes-1)
}

// Refresh updates the inner nodes of a tree, which hold copies of some entries' Refs. Call it after changing the Refs of entries, if the
// old values are no longer valid.
func (p *Pool) Refresh(t *Tree) {
	if t.height > 1 {
		p.refresh(t.root, t.height)
	}
}

// An inner node holds a copy of the lowest entry of each child. This method updates those copies in a whole subtree, and returns the
// subtree's lowest entry.
func (p *Pool) refresh(at uint32, height uint8) Entry {
	_, entries := p.node(at)
	for i := 0; height > 1 && i < len(entries); i++ {
		lowest := p.refresh(entries[i].Mark, height-1)
		entries[i].Prefix, entries[i].Ref = lowest.Prefix, lowest.Ref
	}
	return entries[0]
}

// step is an inner node on the path to a leaf, with the index of the child taken.
type step struct {
	node uint32
	i    int
}

// insertUp adds the entry for a new right sibling to its parent node. If the parent is full, it is split too, and so on upward along the
// given path.
func (p *Pool) insertUp(t *Tree, path []step, e Entry) {
	for _, at := range slices.Backward(path) {
		node, i := at.node, at.i+1
		header, entries := p.node(node)
		up := Entry{}
		if len(entries) == fanout {
			right := p.split(node, half, false)
			_, re := p.node(right)
			up = Entry{re[0].Prefix, re[0].Ref, right}
			header, entries = p.node(node)
			if i > len(entries) {
				i -= len(entries)
				header, entries = p.node(right)
				node = right
			}
		}
		run := p.run(node, runSize)
		copy(run[2+i:2+len(entries)], run[1+i:1+len(entries)])
		run[1+i] = e
		header.Prefix++
		if up.Mark == 0 {
			return
		}
		e = up
	}
	// The root was split: add a new root above it.
	root := p.alloc(classes - 1)
	run := p.run(root, runSize)
	old := p.run(t.root, 2)[1]
	run[0].Prefix = 2
	run[1] = Entry{old.Prefix, old.Ref, t.root}
	run[2] = e
	t.root = root
	t.height++
}

// This method splits a full node. The parameter "keep" is the number of entries that stay in the node. The other entries move to a new
// right sibling, whose address is returned.
func (p *Pool) split(at uint32, keep int, leaf bool) uint32 {
	right := p.alloc(classes - 1)
	l, r := p.run(at, runSize), p.run(right, runSize)
	r[0].Prefix = uint64(copy(r[1:], l[1+keep:]))
	l[0].Prefix = uint64(keep)
	if leaf {
		next := l[0].Mark
		r[0].Ref, r[0].Mark = at, next
		l[0].Mark = right
		if next != 0 {
			p.run(next, 1)[0].Ref = right
		}
	}
	return right
}

// insertFlat inserts into a tree that is a single plain run.
func (p *Pool) insertFlat(t *Tree, prefix uint64, cmp Compare) (*Entry, bool) {
	n := int(t.count)
	if n == 0 {
		t.root, t.class = p.alloc(0), 0
		t.count = 1
		e := &p.run(t.root, 1)[0]
		*e = Entry{Prefix: prefix}
		return e, false
	}
	run := p.run(t.root, 1<<t.class)
	i, found := search(run[:n], prefix, cmp)
	if found {
		return &run[i], true
	}
	if n == fanout {
		// The run becomes the first leaf.
		leaf := p.alloc(classes - 1)
		node := p.run(leaf, runSize)
		node[0].Prefix = uint64(copy(node[1:], run[:n]))
		p.release(t.root, t.class)
		t.root, t.height = leaf, 1
		return p.Insert(t, prefix, cmp)
	}
	if n == len(run) {
		class := uint8(bits.Len(uint(n)))
		grown := p.alloc(class)
		to := p.run(grown, 1<<class)
		copy(to, run)
		p.release(t.root, t.class)
		t.root, t.class, run = grown, class, to
	}
	copy(run[i+1:n+1], run[i:n])
	run[i] = Entry{Prefix: prefix}
	t.count++
	return &run[i], false
}
