package sstable

import (
	"sync/atomic"

	"github.com/helenusdb/helenus/storage/vfs"
)

// numbers is an array of big-endian numbers of fixed width in a file: the offsets of chunks, or checksums. It is in
// memory as a whole if the Budget has room, and is otherwise read in blocks through the cache. It is safe for concurrent
// use.
type numbers struct {
	whole  part[[]byte]
	r      *Reader
	f      vfs.File // nil if the numbers were not read from a file
	name   string
	off    int64
	width  int
	count  int
	id     uint64      // identifies the blocks in the cache
	cached atomic.Bool // a block was put into the cache
}

// open opens the component that has the array.
func (n *numbers) open(component string, width int) error {
	r, name := n.r, n.r.desc.File(component)
	f, err := r.place.Open(name)
	if err == nil {
		n.f, n.name, n.width = f, name, width
	}
	return err
}

// declare makes the array known to the cache and the Budget, once its other fields are set.
func (n *numbers) declare() {
	n.id = n.r.cache.NewFile()
	n.r.budget.declare(&n.whole.partState, int64(n.count)*int64(n.width))
}

// readAll reads the whole array.
func (n *numbers) readAll() (*[]byte, error) {
	b := make([]byte, n.count*n.width)
	defer rest(n.f)
	return &b, readFull(n.f, n.name, b, n.off)
}

// This function closes the file descriptor of a file that will not be read soon. The file is opened again on demand.
func rest(f vfs.File) {
	if checked, ok := f.(*checkedFile); ok {
		f = checked.File
	}
	if h, ok := f.(*vfs.Handle); ok {
		h.Rest()
	}
}

// numberBlock holds the block of chunk offsets or checksums that a reader has used last, so that a scan reads each block only once.
type numberBlock struct {
	of     *numbers // nil for none
	number int
	b      []byte
	// The flag "sparing" is true if the reader must not add blocks to the cache. Such a reader's accesses also do not count as a recent
	// use of the array, so they do not delay its eviction.
	sparing bool
}

// This method returns the bytes of the array, starting at the i-th number. The result holds at least two numbers, unless the i-th number
// is the last one. If the Budget grants room for the whole array, the callback "load" is called to read the array into memory.
func (n *numbers) from(i int, held *numberBlock, load func(*numbers) (*[]byte, error)) ([]byte, error) {
	r := n.r
	if all := n.whole.value.Load(); all != nil {
		if !held.sparing {
			n.whole.touch(r.budget)
		}
		return (*all)[i*n.width:], nil
	}
	perBlock := indexPage/n.width - 1 // each block also has the first number of the next one
	block := i / perBlock
	if held.of != n || held.number != block {
		if !held.sparing {
			if all := n.whole.missed(r, func() (*[]byte, error) { return load(n) }); all != nil {
				return (*all)[i*n.width:], nil
			}
		}
		b := r.cache.Page(n.id, int64(block))
		if b == nil {
			first := block * perBlock
			b = make([]byte, min(perBlock+1, n.count-first)*n.width)
			if err := r.waits.read(n.f, n.name, b, n.off+int64(first)*int64(n.width)); err != nil {
				return nil, err
			}
			if !held.sparing {
				n.cached.Store(true)
				r.cache.PutPage(n.id, int64(block), b)
			}
		}
		held.of, held.number, held.b = n, block, b
	}
	return held.b[i%perBlock*n.width:], nil
}

func (n *numbers) close() {
	if n.r.budget.withdraw(&n.whole); n.f != nil {
		_ = n.f.Close() // only read
	}
	if n.cached.Load() {
		n.r.cache.Forget(n.id)
	}
}
