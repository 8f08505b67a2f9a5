package request

import (
	"slices"
	"sync"
)

// Notes collects the warnings that a read produces for its client. Only the replica on the coordinator's own node adds to it. One Notes is
// reused for consecutive reads, and is safe for concurrent use.
type Notes struct {
	mu    sync.Mutex // guards the rest
	turn  int        // number of the current read
	texts []string
	cost  Cost
}

// Cost describes the work that a replica has done for a read that uses secondary indexes.
type Cost struct {
	// Indexes names the indexes that the replica has searched. Candidates counts the rows or partitions that it has read for them.
	Indexes    []string
	Candidates int
	// Blocks counts the blocks of index entries that the words of a ranking have, and BlocksRead those that were not skipped.
	Blocks, BlocksRead int
}

// Notebook receives the notes of one read. The zero value discards them.
type Notebook struct {
	notes *Notes
	turn  int
}

// Open starts the notes of a read.
func (n *Notes) Open() Notebook {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.turn++
	n.texts, n.cost = nil, Cost{}
	return Notebook{n, n.turn}
}

// Add adds a warning for the client. It ignores a text that was already added, as happens when a read is repeated. It also does nothing
// once Take has been called, because a replica's read may still be running after the coordinator has answered.
func (b Notebook) Add(text string) {
	b.write(func(n *Notes) {
		if !slices.Contains(n.texts, text) {
			n.texts = append(n.texts, text)
		}
	})
}

// Used records that the read has used the named index.
func (b Notebook) Used(name string) {
	b.write(func(n *Notes) {
		if !slices.Contains(n.cost.Indexes, name) {
			n.cost.Indexes = append(n.cost.Indexes, name)
		}
	})
}

// Candidates records that an index has found the given number of further rows or partitions.
func (b Notebook) Candidates(count int) { b.write(func(n *Notes) { n.cost.Candidates += count }) }

// Blocks adds to Cost.Blocks and Cost.BlocksRead.
func (b Notebook) Blocks(all, read int) {
	b.write(func(n *Notes) { n.cost.Blocks, n.cost.BlocksRead = n.cost.Blocks+all, n.cost.BlocksRead+read })
}

// Cost returns the index work that has been recorded for the read so far. Call it before Take.
func (b Notebook) Cost() (c Cost) {
	b.write(func(n *Notes) { c = n.cost })
	return c
}

func (b Notebook) write(f func(*Notes)) {
	if b.notes == nil {
		return
	}
	b.notes.mu.Lock()
	defer b.notes.mu.Unlock()
	if b.turn == b.notes.turn {
		f(b.notes)
	}
}

// Take ends the notes of a read and returns them.
func (b Notebook) Take() []string {
	if b.notes == nil {
		return nil
	}
	b.notes.mu.Lock()
	defer b.notes.mu.Unlock()
	if b.turn != b.notes.turn {
		return nil
	}
	b.notes.turn++
	return b.notes.texts
}
