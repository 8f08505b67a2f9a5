package crypt

import (
	"math/bits"
	"sync"
)

// layout is the form of a file's blocks. Its value is the binary logarithm of a block's size on the disk.
type layout uint8

const (
	// sectors is the layout of files that may be appended to. An append encrypts the last block again, although that block has records
	// that were acknowledged. That is safe only because a power cut leaves a sector either old or new, and both versions have those records.
	// The last block is padded, because a power cut may keep a file's old size together with its new sector.
	sectors layout = 9
	// pages is the layout of files that are written once. It takes less room and less time. The last block is only as long as it must be.
	pages layout = 12
)

// Each block consists of a nonce, the encrypted bytes and a tag. A block of the layout "sectors" encrypts a length before its data.
const (
	overhead   = 12 + 16
	lengthSize = 2
)

// block returns the size of a full block on the disk.
func (l layout) block() int64 { return 1 << l }

// payload returns the number of plain bytes in a full block.
func (l layout) payload() int64 {
	if l == sectors {
		return l.block() - overhead - lengthSize
	}
	return l.block() - overhead
}

// offset returns where the block with the given number begins on the disk.
func (l layout) offset(number int64) int64 { return headerSize + number<<l }

// stored returns the size on the disk of a file with the given number of plain bytes.
func (l layout) stored(size int64) int64 {
	full, rest := size/l.payload(), size%l.payload()
	switch {
	case rest == 0:
		return l.offset(full)
	case l == sectors:
		return l.offset(full + 1)
	}
	return l.offset(full) + rest + overhead
}

// span returns the number of the first block that holds n bytes at an offset, and how many blocks one system call should take from there.
func (l layout) span(off int64, n int) (first, count int64) {
	first = off / l.payload()
	return first, min((off+int64(n)-1)/l.payload()-first+1, (maxScratch-1)>>l)
}

// scratch is the memory for one read or write.
type scratch struct {
	stored []byte
	// number holds the number of a block while it is authenticated. A local array would be allocated on the heap.
	number [8]byte
	class  int
}

// Scratch memory comes in classes whose sizes double from minScratch to maxScratch. With a single size, hundreds of small reads that wait
// for a slow disk would each hold the memory of a large one.
const (
	minScratch = 5 << 10
	classes    = 7
	maxScratch = minScratch << (classes - 1)
)

var scratches [classes]sync.Pool

// takeScratch returns memory for the given number of stored bytes, which must not exceed maxScratch.
func takeScratch(size int64) *scratch {
	class := bits.Len64(uint64((size - 1) / minScratch))
	s, ok := scratches[class].Get().(*scratch)
	if !ok {
		s = &scratch{stored: make([]byte, minScratch<<class), class: class}
	}
	s.stored = s.stored[:size]
	return s
}

func (s *scratch) release() { scratches[s.class].Put(s) }
