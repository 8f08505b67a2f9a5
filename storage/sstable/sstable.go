// Package sstable reads and writes Cassandra's SSTables. It reads the big format in the versions ma to nb and oa, and the bti format in
// the version da. It writes nb and oa. It does not need a storage engine. Main types: Reader is an open SSTable. Projection reads it with
// the columns of a schema, or with the columns of its own header. Writer writes an SSTable.
//
// Every length in a file is checked against the file's size before it is used. So a damaged file causes neither a panic nor a huge
// allocation, but a *CorruptError with file and offset. Source: org.apache.cassandra.io.sstable.
package sstable

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/helenusdb/helenus/storage/vfs"
)

// ErrCorrupt is wrapped by every error about the content of a file.
var ErrCorrupt = errors.New("corrupt sstable")

// ErrVersion is wrapped by the error for an SSTable with an unsupported version or format.
var ErrVersion = errors.New("unsupported sstable version")

// CorruptError describes damage in a file.
type CorruptError struct {
	File string
	// Offset is a position in the file or, if Data is true, in the uncompressed data of a compressed Data.db.
	Offset int64
	Data   bool
	Reason string
}

// Error implements error.
func (e *CorruptError) Error() string {
	if e.Data {
		return fmt.Sprintf("corrupt sstable: %s at data position %d: %s", e.File, e.Offset, e.Reason)
	}
	return fmt.Sprintf("corrupt sstable: %s at offset %d: %s", e.File, e.Offset, e.Reason)
}

// Unwrap returns ErrCorrupt.
func (e *CorruptError) Unwrap() error { return ErrCorrupt }

// corrupt returns a *CorruptError.
func corrupt(file string, offset int64, format string, args ...any) error {
	return &CorruptError{File: file, Offset: offset, Reason: fmt.Sprintf(format, args...)}
}

// ioError adds the file's name and the offset to an error of the file system. An encrypted block that is not authentic counts as damage.
func ioError(file string, offset int64, err error) error {
	if errors.Is(err, vfs.ErrDamaged) {
		return corrupt(file, offset, "an encrypted block is not authentic")
	}
	return fmt.Errorf("%s at offset %d: %w", file, offset, err)
}

// readSmall reads a whole component into memory. Its size in bytes must not exceed the given limit. If the file is missing, the error
// satisfies errors.Is(err, fs.ErrNotExist).
func readSmall(fsys vfs.FS, dir, name string, limit int64) ([]byte, error) {
	return readInto(nil, fsys, dir, name, limit)
}

// readInto reads a whole component, whose size in bytes must not exceed the given limit. It reuses the memory of b if b is large enough.
func readInto(b []byte, fsys vfs.FS, dir, name string, limit int64) ([]byte, error) {
	f, err := fsys.Open(path.Join(dir, name))
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	size, err := f.Size()
	if err != nil {
		return nil, ioError(name, 0, err)
	}
	if size > limit {
		return nil, corrupt(name, 0, "%d bytes, more than the %d that this component may have", size, limit)
	}
	b = grow(b[:0], int(size))
	if err := readFull(f, name, b, 0); err != nil {
		return nil, err
	}
	return b, nil
}

// readFull fills p with the bytes at the given offset of a file. If the file is too short for that, it is reported as corrupt.
func readFull(f vfs.File, name string, p []byte, off int64) error {
	if len(p) == 0 {
		return nil
	}
	n, err := f.ReadAt(p, off)
	if n == len(p) {
		return nil
	}
	if err == nil || isEOF(err) {
		return corrupt(name, off+int64(n), "the file ends here, %d more bytes are needed", len(p)-n)
	}
	return ioError(name, off, err)
}

// isMissing reports whether err says that a file does not exist.
func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) }
