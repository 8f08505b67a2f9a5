package attached

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"unsafe"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A file is a run of blobs, a directory as JSON, and a footer: the directory's offset in 8 bytes, the magic, and the CRC-32C of
// all before. Numbers have the byte order of the machine, so the magic also tells a file from another kind of machine.
const (
	magic      = 0x48415801 // the last byte counts the changes of the format
	footerSize = 16
	// alignment is that of a blob: a cache line.
	alignment = 64
)

// ErrUnusable is wrapped by the errors about a file that has to be built again.
var ErrUnusable = errors.New("the index file is unusable")

type directory struct {
	// Of identifies the SSTable.
	Of string
	// Rows maps row ids to positions. Sum is the checksum of their prints.
	Rows []part
	Sum  uint32
	// Indexes has the parts of each index, by its signature.
	Indexes map[string][]part
}

// part is a piece of an index or of the row map, for the ids from First to before End. Parts come in the order of their ids.
type part struct {
	First, End uint32
	Count      int // of entries
	Blobs      []blob
	// The rest belongs to vectors. Flat says that a graph was tried and would not help.
	Vectors *shape      `json:",omitempty"`
	Graph   *graphBlobs `json:",omitempty"`
	Flat    bool        `json:",omitempty"`
}

// blob is an offset and a length.
type blob [2]int64

// File holds the indexes of one SSTable. It is safe for concurrent use, and needs no Close: the garbage collector knows
// when the last search has ended.
type File struct {
	directory
	data        []byte
	partitioner token.Partitioner
	vectors     map[*part]*vectorPart
	damaged     atomic.Bool
}

// Open reads and checks the file for the SSTable that of identifies.
func Open(fsys vfs.FS, name, of string, p token.Partitioner) (*File, error) {
	in, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = in.Close() }() // only read
	f := &File{partitioner: p}
	if err := f.readDirectory(in); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if f.Of != of {
		return nil, fmt.Errorf("%s: %w: it belongs to another SSTable", name, ErrUnusable)
	}
	var release func()
	if f.data, release, err = vfs.Map(in); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	runtime.AddCleanup(f, func(release func()) { release() }, release)
	return f, f.guard(f.openVectors)
}

// readDirectory reads the file without mapping it, which would keep all its pages in the process.
func (f *File) readDirectory(in vfs.File) error {
	size, err := in.Size()
	if err != nil {
		return err
	}
	var footer [footerSize]byte
	if size < footerSize {
		return fmt.Errorf("%w: it is too short", ErrUnusable)
	}
	sum := crc32.New(castagnoli)
	if _, err := io.Copy(sum, io.NewSectionReader(in, 0, size-4)); err != nil {
		return err
	}
	if _, err := io.ReadFull(io.NewSectionReader(in, size-footerSize, footerSize), footer[:]); err != nil {
		return err
	}
	order := binary.NativeEndian
	if order.Uint32(footer[8:]) != magic || order.Uint32(footer[12:]) != sum.Sum32() {
		return fmt.Errorf("%w: it is damaged or of another version", ErrUnusable)
	}
	at := int64(min(order.Uint64(footer[:]), uint64(size)))
	if err := json.NewDecoder(io.NewSectionReader(in, at, size-at)).Decode(&f.directory); err != nil {
		return fmt.Errorf("%w: %w", ErrUnusable, err)
	}
	return nil
}

// guard runs work, which reads the mapped bytes. They passed their checksum, but the disk may fail or change them later.
// That must fail a read and not the process.
func (f *File) guard(work func()) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if fault := recover(); fault != nil {
			f.damaged.Store(true)
			err = fmt.Errorf("%w: %v", ErrUnusable, fault)
		}
		runtime.KeepAlive(f)
	}()
	work()
	return nil
}

// Damaged reports whether a search has failed on the file.
func (f *File) Damaged() bool { return f.damaged.Load() }

// Size returns the bytes of the file.
func (f *File) Size() int64 { return int64(len(f.data)) }

// Has reports whether searches can use an index. f may be nil.
func (f *File) Has(x *Index) bool {
	if f == nil || f.Damaged() {
		return false
	}
	_, ok := f.Indexes[x.signature]
	return ok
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

// Segment describes a part of an index.
type Segment struct {
	// First and Last are row ids.
	First, Last    int64
	Entries, Bytes int64
}

// Segments describes an index, and returns the bytes that all indexes share.
func (f *File) Segments(x *Index) (list []Segment, shared int64) {
	for _, p := range f.Indexes[x.signature] {
		list = append(list, Segment{int64(p.First), int64(p.End) - 1, int64(p.Count), p.size()})
	}
	for _, p := range f.Rows {
		shared += p.size()
	}
	return list, shared
}

// blobs returns the addresses of all blobs of a part.
func (p *part) blobs() (list []*blob) {
	for i := range p.Blobs {
		list = append(list, &p.Blobs[i])
	}
	if g := p.Graph; g != nil {
		list = append(list, &g.Center, &g.Codes, &g.Links, &g.Twins)
	}
	return list
}

func (p *part) size() (n int64) {
	for _, b := range p.blobs() {
		n += b[1]
	}
	return n
}

func (f *File) bytes(b blob) []byte { return f.data[b[0]:][:b[1]:b[1]] }

type number interface{ int8 | uint32 | float32 }

// numbers returns a blob as a slice of numbers, nil if it is empty.
func numbers[T number](f *File, b blob) []T {
	if b[1] == 0 {
		return nil
	}
	return unsafe.Slice((*T)(unsafe.Pointer(&f.bytes(b)[0])), uintptr(b[1])/unsafe.Sizeof(T(0)))
}

func bytesOf[T number](list []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(list))), uintptr(len(list))*unsafe.Sizeof(T(0)))
}
