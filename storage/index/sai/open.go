package sai

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// An index file is a sequence of blobs, the CRC-32C of the directory, the directory as JSON, and a footer. The footer has the directory's
// offset in 8 bytes, the magic number, and the CRC-32C of all preceding bytes. Numbers have the byte order of the machine, so the magic
// number also reveals a file from a machine with another byte order.
//
// Older versions wrote no search trees for terms (guides), and no checksums of the directory and the pages. They ignore these additions,
// so the magic number is the same and files can be streamed in both directions.
const (
	magic      = 0x48415801 // the last byte counts the changes of the format
	footerSize = 16
	// alignment is the size of a cache line in bytes. Each blob in an index file begins at a multiple of it.
	alignment = 64
	// directoryStart is the text with which the JSON directory of every index file begins.
	directoryStart = `{"Of":`
)

// Options say how a file is read.
type Options struct {
	// This field identifies the SSTable to which the file must belong.
	Of          string
	Partitioner token.Partitioner
	// Budget, Cache, Waits and Handles may be nil.
	Budget  *sstable.Budget
	Cache   *cache.Cache
	Waits   *sstable.DiskWaits
	Handles *vfs.Handles
}

// anyFile lets a vfs.Handle reopen its file by name without checking that it is still the same file. That is safe because each page is
// checked as it is read.
type anyFile struct{}

// Unchanged implements vfs.Witness.
func (anyFile) Unchanged() error { return nil }

// Open opens an index file and reads its directory. The caller must release the result. A file that an older version wrote has only one
// checksum, so Open reads the whole of such a file.
func Open(fsys vfs.FS, dir, name string, o Options) (*File, error) {
	in, err := o.Handles.Open(fsys, dir, name, anyFile{})
	if err != nil {
		return nil, err
	}
	name = path.Join(dir, name)
	f := &File{pages: pages{in: in, name: name, cache: o.Cache, id: o.Cache.NewFile(), waits: o.Waits}, partitioner: o.Partitioner}
	f.budget, f.missed = o.Budget, f.missedAt
	if err := f.describe(o.Of); err != nil {
		_ = in.Close() // only read
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	f.holders.Store(1)
	f.cache.Hold(f.memory)
	return f, nil
}

// Verify reads a whole file, and checks it against the checksum in its footer.
func Verify(in vfs.File) error {
	size, err := in.Size()
	if err == nil {
		_, err = sumPages(in, size, false)
	}
	return err
}

var errDamaged = fmt.Errorf("%w: it is damaged or of another version", ErrUnusable)

// describe reads and checks the directory.
func (f *File) describe(of string) (err error) {
	if f.size, err = f.in.Size(); err != nil {
		return err
	}
	text, checked, err := readDirectory(f.in, f.size)
	if err == nil && !checked {
		f.taken, err = sumPages(f.in, f.size, true)
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &f.directory); err != nil {
		return fmt.Errorf("%w: %w", ErrUnusable, err)
	}
	switch {
	case f.Of != of:
		return fmt.Errorf("%w: it belongs to another SSTable", ErrUnusable)
	case !checked:
		f.Length = f.size
	case f.Pages == nil:
		return errDamaged
	default:
		f.pageSums = *f.Pages
	}
	f.memory = 2*int64(len(text)) + 4*int64(len(f.taken))
	return nil
}

// readDirectory returns the JSON text of an index file's directory. The result "checked" is true if the directory has its own checksum and
// matches that checksum.
func readDirectory(in vfs.File, size int64) (text []byte, checked bool, err error) {
	if size < footerSize {
		return nil, false, fmt.Errorf("%w: it is too short", ErrUnusable)
	}
	tail, err := readBytes(in, max(size-pageBytes, 0), size)
	if err != nil {
		return nil, false, err
	}
	order, footer := binary.NativeEndian, tail[len(tail)-footerSize:]
	at, end := int64(order.Uint64(footer)), size-footerSize
	if order.Uint32(footer[8:]) != magic || at < 0 || at > end-int64(len(directoryStart)) {
		return nil, false, errDamaged
	}
	from := max(at-4, 0)
	if size-from > int64(len(tail)) {
		// A damaged offset must not make the node read gigabytes into memory.
		start, err := readBytes(in, at, at+int64(len(directoryStart)))
		if err == nil && !bytes.Equal(start, []byte(directoryStart)) {
			err = errDamaged
		}
		if err == nil {
			tail, err = readBytes(in, from, size)
		}
		if err != nil {
			return nil, false, err
		}
	}
	tail = tail[int64(len(tail))-(size-from):]
	text = tail[at-from : end-from]
	return text, at >= 4 && order.Uint32(tail) == crc32.Checksum(text, castagnoli), nil
}

func readBytes(in vfs.File, from, to int64) ([]byte, error) {
	b := make([]byte, to-from)
	return b, readFull(in, b, from)
}

func readFull(in vfs.File, b []byte, at int64) error {
	_, err := io.ReadFull(io.NewSectionReader(in, at, int64(len(b))), b)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: it was cut short", ErrUnusable)
	}
	return err
}

// sumPages checks a whole file against the checksum in the file's last four bytes. If the parameter "keep" is true, sumPages also returns
// the checksum of each page.
func sumPages(in vfs.File, size int64, keep bool) ([]uint32, error) {
	if size < footerSize {
		return nil, errDamaged
	}
	var s summer
	whole, buf := uint32(0), make([]byte, min(size, maxRun*pageBytes))
	for at := int64(0); at < size; at += int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), size-at)]
		if err := readFull(in, buf, at); err != nil {
			return nil, err
		}
		if whole = crc32.Update(whole, castagnoli, buf[:max(min(int64(len(buf)), size-4-at), 0)]); keep {
			s.add(buf)
		}
	}
	stated, err := readBytes(in, size-4, size)
	if err == nil && binary.NativeEndian.Uint32(stated) != whole {
		err = errDamaged
	}
	s.endPage()
	return s.sums, err
}
