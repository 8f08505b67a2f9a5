package sstable

import "github.com/helenusdb/helenus/storage/row"

// blockIndex is the index of a wide partition, which divides it into blocks of consecutive rows and markers.
type blockIndex interface {
	// floor returns the last block that begins at or before the given position. If there is no such block, it returns the first block.
	floor(cut row.Cut) (block, error)
	// before returns the block that precedes b. b must not be the first block.
	before(b *block) (block, error)
}

// block describes one block of a partition.
type block struct {
	// start and end are offsets from the start of the partition. The end of the last block may be after the partition's
	// last row.
	start, end int64
	// open is the range deletion that is open at the start of the block.
	open        row.Deletion
	first, last bool
	// The fields "number" and "leaf" identify the block in its index. The big format uses "number", which is the block's position among
	// the partition's blocks in Index.db. The bti format uses "leaf", which is the path to the block's leaf in the trie of Rows.db.
	number int
	leaf   []byte
}

// wholePartition is the only block of a partition without a block index.
type wholePartition struct{ p *partition }

func (w *wholePartition) floor(row.Cut) (block, error) {
	return block{start: w.p.rows - w.p.start, end: w.p.w.p.length - w.p.start, open: row.Live, first: true, last: true}, nil
}

func (w *wholePartition) before(*block) (block, error) { return w.floor(row.Cut{}) }
