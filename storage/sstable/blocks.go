package sstable

import "github.com/helenusdb/helenus/storage/row"

// blockIndex is the index of a wide partition, which divides it into blocks of consecutive rows and markers.
type blockIndex interface {
	// floor returns the last block that begins at or before a position, or else the first one.
	floor(cut row.Cut) (block, error)
	// before returns the block before another one, which must not be the first.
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
	// These fields identify the block in its index. In the big format, number is its position among the partition's blocks in Index.db. In
	// the bti format, leaf is the path to its leaf in the trie of Rows.db.
	number int
	leaf   []byte
}

// wholePartition is the only block of a partition without a block index.
type wholePartition struct{ p *partition }

func (w *wholePartition) floor(row.Cut) (block, error) {
	return block{start: w.p.rows - w.p.start, end: w.p.w.p.length - w.p.start, open: row.Live, first: true, last: true}, nil
}

func (w *wholePartition) before(*block) (block, error) { return w.floor(row.Cut{}) }
