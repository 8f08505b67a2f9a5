package attached

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"sync/atomic"
	"unsafe"

	"github.com/helenusdb/helenus/cql/lists"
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

// File holds the indexes of one SSTable. It is safe for concurrent use. It is mapped until the last of its holders
// calls Release; its description stays valid after that.
type File struct {
	directory
	checked
	name        string
	partitioner token.Partitioner
	vectors     map[*part]*vectorPart
	damage      atomic.Pointer[error]
	holders     atomic.Int64
	unmap       func()
}

// Hold adds a holder. It reports false if the last one has released the file.
func (f *File) Hold() bool {
	for n := f.holders.Load(); n > 0; n = f.holders.Load() {
		if f.holders.CompareAndSwap(n, n+1) {
			return true
		}
	}
	return false
}

// Release ends a hold. f may be nil.
func (f *File) Release() {
	if f != nil && f.holders.Add(-1) == 0 {
		f.unmap()
	}
}

// Open reads and checks the file for the SSTable that of identifies. The caller holds it.
func Open(fsys vfs.FS, name, of string, p token.Partitioner) (*File, error) {
	in, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	f := &File{name: name, partitioner: p}
	release, err := f.load(in)
	if err != nil {
		_ = in.Close() // only read
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	var end func()
	f.changed, end = vfs.WatchMapped(in)
	f.unmap = func() { release(); end() }
	f.holders.Store(1)
	if err := f.describe(of); err != nil {
		f.Release()
		return nil, err
	}
	return f, nil
}

// describe reads what the file holds.
func (f *File) describe(of string) error {
	var invalid error
	switch err := f.guard(func() { invalid = f.readDirectory() }); {
	case err != nil:
		return err
	case invalid != nil:
		return fmt.Errorf("%s: %w: %w", f.name, ErrUnusable, invalid)
	case f.Of != of:
		return fmt.Errorf("%s: %w: it belongs to another SSTable", f.name, ErrUnusable)
	}
	return f.guard(f.openVectors)
}

// load checks the whole file and maps it.
func (f *File) load(in vfs.File) (release func(), err error) {
	size, err := in.Size()
	if err != nil {
		return nil, err
	}
	var footer [footerSize]byte
	if size < footerSize {
		return nil, fmt.Errorf("%w: it is too short", ErrUnusable)
	}
	sum, err := f.sumBlocks(in, size)
	if err != nil {
		return nil, err
	}
	if _, err := io.ReadFull(io.NewSectionReader(in, size-footerSize, footerSize), footer[:]); err != nil {
		return nil, err
	}
	if order := binary.NativeEndian; order.Uint32(footer[8:]) != magic || order.Uint32(footer[12:]) != sum {
		return nil, fmt.Errorf("%w: it is damaged or of another version", ErrUnusable)
	}
	f.data, release, err = vfs.Map(in)
	if err == nil && int64(len(f.data)) != size {
		release()
		return nil, fmt.Errorf("%w: its size has changed", ErrUnusable)
	}
	return release, err
}

func (f *File) readDirectory() error {
	end := len(f.data) - footerSize
	at := binary.NativeEndian.Uint64(need(&f.checked, f.data[end:]))
	return json.Unmarshal(need(&f.checked, f.data[at:end]), &f.directory)
}

// guard runs work, which reads the mapped bytes. A checksum that does not match, a disk that fails and a file that was
// cut all panic. That must fail the work and not the process.
func (f *File) guard(work func()) (err error) {
	if f.holders.Load() <= 0 { // another file may be mapped at its address by now
		return ErrDropped
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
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

// Damage returns why a search or a build has failed on the file, or nil. f may be nil.
func (f *File) Damage() error {
	if f == nil || f.damage.Load() == nil {
		return nil
	}
	return *f.damage.Load()
}

// Size returns the bytes of the file.
func (f *File) Size() int64 { return int64(len(f.data)) }

// Has reports whether searches can use an index. f may be nil.
func (f *File) Has(x *Index) bool {
	if f == nil || f.Damage() != nil {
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
	list = lists.Append(nil, f.Indexes[x.signature], func(p part) Segment { return Segment{int64(p.First), int64(p.End) - 1, int64(p.Count), p.size()} })
	return list, lists.Sum(f.Rows, func(p part) int64 { return p.size() })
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
	return lists.Sum(p.blobs(), func(b *blob) int64 { return b[1] })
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
