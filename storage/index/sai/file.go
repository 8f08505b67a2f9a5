package sai

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// ErrUnusable marks an error which means that an index file must be rebuilt.
var ErrUnusable = errors.New("the index file is unusable")

type directory struct {
	// This field identifies the SSTable to which the index file belongs.
	Of string
	// Rows holds the parts of the map from row ids to primary keys. Sum is a checksum over the 32-bit hashes of all primary keys.
	Rows []part
	Sum  uint32
	// Indexes maps the signature of each index to the pieces in which that index is stored.
	Indexes map[string][]part
	// Pages locates the checksums of the file's pages. It is nil in files that older versions wrote.
	Pages *pageSums `json:",omitempty"`
}

// part is a piece of an index, or of the map from row ids to primary keys. It covers the row ids in [First, End). Parts are ordered by
// their row ids.
type part struct {
	First, End uint32
	// Count is the number of entries in the part.
	Count int
	Blobs []blob
	// Guide is set in a part that holds index terms, and is the search tree over those terms. Tokens is set in a part that maps row ids to
	// primary keys, and holds a sample of the tokens. Both are nil in the files that older versions wrote.
	Guide  *guide        `json:",omitempty"`
	Tokens *tokenSamples `json:",omitempty"`
	// Texts is set only in a part of an index of words.
	Texts *textTotals `json:",omitempty"`
	// The remaining fields are set only in a part of a vector index. Flat is true if a build tried a search graph for these vectors, and
	// found that the graph would not speed up searches.
	Vectors *shape      `json:",omitempty"`
	Graph   *graphBlobs `json:",omitempty"`
	Flat    bool        `json:",omitempty"`
}

// blob locates a run of bytes in the index file by its offset and its length.
type blob [2]int64

// File holds the indexes of one SSTable. It is safe for concurrent use. It stays open until its last holder calls Release. After that,
// only the methods that describe the file still work.
type File struct {
	directory
	pages
	partitioner token.Partitioner
	// size is the size of the file. memory estimates the memory that the file's description takes while the file is open. Both are in
	// bytes.
	size, memory int64
	damage       atomic.Pointer[error]
	holders      atomic.Int64
}

// Hold takes a reference to the file, which keeps it open until Release. It returns false if the last reference has already been released.
func (f *File) Hold() bool {
	for n := f.holders.Load(); n > 0; n = f.holders.Load() {
		if f.holders.CompareAndSwap(n, n+1) {
			return true
		}
	}
	return false
}

// Pin keeps the file's descriptor open, so that running searches can still read the file after it is removed or replaced. If pinning
// fails, those searches go on without the file. f may be nil.
func (f *File) Pin() {
	if f != nil {
		_ = f.in.Pin()
	}
}

// Shared reports whether the file has more than one holder. f may be nil.
func (f *File) Shared() bool { return f != nil && f.holders.Load() > 1 }

// Release drops one reference to the file. f may be nil.
func (f *File) Release() {
	if f != nil && f.holders.Add(-1) == 0 {
		_ = f.in.Close() // only read
		f.dropHot()
		f.cache.Forget(f.id)
		f.cache.Hold(-f.memory)
	}
}

// window returns a reader of the file's pages for the access pattern u.
func (f *File) window(u use) window { return window{pages: &f.pages, use: u} }

// guard runs a function that reads the file, and turns a panic into an error. Reads panic on a checksum mismatch, a disk error or a
// truncated file. Such a failure must not end the process.
func (f *File) guard(work func()) (err error) {
	if f.holders.Load() <= 0 {
		return ErrDropped
	}
	defer func() {
		if fault := recover(); fault != nil {
			damage := fmt.Errorf("%s: %w: %v", f.name, ErrUnusable, fault)
			f.damage.Store(&damage)
			err = damage
		}
	}()
	work()
	return nil
}

// Damage returns the error that a search or a build has met while reading the file, or nil. f may be nil.
func (f *File) Damage() error {
	if f == nil || f.damage.Load() == nil {
		return nil
	}
	return *f.damage.Load()
}

// Size returns the size of the file in bytes.
func (f *File) Size() int64 { return f.size }

// outdatedBytes is the size above which an index file of an older version is written again in the current format.
const outdatedBytes = 1 << 20

// Outdated reports whether the file should be rewritten in the current format. That is so if an older version wrote the file and it is
// larger than outdatedBytes, because every start must read such a file in full. f may be nil.
func (f *File) Outdated() bool { return f != nil && f.taken != nil && f.size > outdatedBytes }

// Has reports whether searches can use an index. f may be nil.
func (f *File) Has(x *Index) bool {
	if f == nil || f.Damage() != nil {
		return false
	}
	_, ok := f.Indexes[x.signature]
	return ok
}

// termParts returns the parts in which a search can look terms up. After an upgrade, they may have the form of an earlier version.
func (f *File) termParts(x *Index) []part {
	if parts, ok := f.Indexes[x.signature]; ok {
		return parts
	}
	return f.Indexes[x.former]
}

// HasOnly reports whether the file has these indexes and no others. f may be nil.
func (f *File) HasOnly(indexes []*Index) bool {
	signatures := map[string]bool{}
	for _, x := range indexes {
		if signatures[x.signature] = true; !f.Has(x) {
			return false
		}
	}
	return f == nil || len(f.Indexes) == len(signatures)
}

// Segment describes a piece of an index that covers a range of an SSTable's rows.
type Segment struct {
	// First and Last are row ids.
	First, Last    int64
	Entries, Bytes int64
}

// Segments returns the segments of an index in this file, and the size in bytes of the data that all indexes of the file share.
func (f *File) Segments(x *Index) (list []Segment, shared int64) {
	list = sliceutil.Append(nil, f.Indexes[x.signature], func(p part) Segment { return Segment{int64(p.First), int64(p.End) - 1, int64(p.Count), p.size()} })
	return list, sliceutil.Sum(f.Rows, func(p part) int64 { return p.size() })
}

// blobs returns the addresses of all blobs of a part.
func (p *part) blobs() (list []*blob) {
	for i := range p.Blobs {
		list = append(list, &p.Blobs[i])
	}
	if g := p.Graph; g != nil {
		list = append(list, &g.Center, &g.Codes, &g.Links, &g.Twins)
	}
	if g := p.Guide; g != nil {
		for i := range g.Levels {
			list = append(list, &g.Levels[i])
		}
	}
	if p.Tokens != nil {
		list = append(list, &p.Tokens.Blob)
	}
	return list
}

// clone returns a copy whose blobs can be changed.
func (p part) clone() part {
	if p.Blobs = slices.Clone(p.Blobs); p.Graph != nil {
		p.Graph = new(*p.Graph)
	}
	if p.Guide != nil {
		p.Guide = new(*p.Guide)
		p.Guide.Levels = slices.Clone(p.Guide.Levels)
	}
	if p.Tokens != nil {
		p.Tokens = new(*p.Tokens)
	}
	return p
}

func (p *part) size() (n int64) {
	return sliceutil.Sum(p.blobs(), func(b *blob) int64 { return b[1] })
}

type number interface {
	int8 | uint32 | uint64 | float32
}

// numbers reinterprets bytes of a blob as a slice of numbers, without copying. It ignores an incomplete number at the end.
func numbers[T number](b []byte) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b))/unsafe.Sizeof(T(0)))
}

func bytesOf[T number](list []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(list))), uintptr(len(list))*unsafe.Sizeof(T(0)))
}
