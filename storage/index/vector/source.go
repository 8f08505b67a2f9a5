package vector

import (
	"unsafe"

	"github.com/helenusdb/helenus/storage/internal/prefetch"
)

// Array names one of the arrays of a Set and its Graph.
type Array int

// These are the arrays that a Source provides. An item of VectorArray is a vector, and an item of CodeArray is a quantized code. An item
// of LinkArray is a list of Degree links. An item of TwinArray is the position of an equal vector (see Graph.Twins).
const (
	VectorArray Array = iota
	CodeArray
	LinkArray
	TwinArray
)

// Batch is the largest number of items that a Source is asked for at once. One step of a graph search needs that many.
const Batch = Degree

// Source reads the arrays of a Set and its Graph when they are not in memory, for example from a file. It is not safe for concurrent use.
// A result is valid until the next call. If a read fails, the Source panics, and the code that created it must recover.
type Source interface {
	// Len returns the number of vectors.
	Len() int
	// Has reports whether the Source has the array a. A graph may lack quantized codes, and has no array of twins if all its vectors
	// differ.
	Has(a Array) bool
	// Items returns up to Batch items. They are asked for together so that a disk can read them side by side.
	Items(a Array, at []uint32) [][]byte
	// Run returns one or more consecutive items from the start of the range [first, end). It may return fewer items than the range has.
	Run(a Array, first, end uint32) []byte
}

// This function reinterprets a byte slice as a slice of numbers, without copying.
func as[T int8 | uint32 | float32](b []byte) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b))/unsafe.Sizeof(T(0)))
}

// prefetchedBytes is how much of an item is prefetched. The processor's own prefetcher loads the rest.
const prefetchedBytes = 1 << 10

// itemsOf calls Source.Items and prefetches the items.
func itemsOf(s Source, a Array, at []uint32) [][]byte { return prefetched(s.Items(a, at)) }

// prefetched prefetches some items, so that their cache misses overlap, and returns them.
func prefetched(items [][]byte) [][]byte {
	for _, b := range items {
		prefetch.All(b[:min(len(b), prefetchedBytes)])
	}
	return items
}

// Subset selects vectors of a Set. It passes the selected positions in [first, end) to the callback "take", in order and at most Batch at
// a time. A nil Subset selects all vectors.
type Subset func(first, end uint32, take func(at []uint32))

// Where returns the Subset of the vectors that pass a test.
func Where(pass func(at uint32) bool) Subset {
	return func(first, end uint32, take func([]uint32)) {
		batch := make([]uint32, 0, Batch)
		for at := first; at < end; at++ {
			if !pass(at) {
				continue
			}
			if batch = append(batch, at); len(batch) == Batch {
				take(batch)
				batch = batch[:0]
			}
		}
		take(batch)
	}
}
