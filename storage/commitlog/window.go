package commitlog

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/helenusdb/helenus/storage/vfs"
)

// windowSize is how many bytes a window reads at once, unless a record is larger.
const windowSize = 256 << 10

// window reads a segment's file from its beginning to its end. It never reuses memory that it has returned.
type window struct {
	file vfs.File
	size int
	// held has the file's bytes from the offset "start" on.
	held  []byte
	start int
}

// from returns the bytes from an offset on: at least n of them, or all that the file has.
func (w *window) from(pos, n int) ([]byte, error) {
	if min(pos+n, w.size) > w.start+len(w.held) {
		w.held, w.start = make([]byte, min(max(n, windowSize), w.size-pos)), pos
		if _, err := w.file.ReadAt(w.held, int64(pos)); err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
	}
	return w.held[pos-w.start:], nil
}

// record returns the bytes from an offset on. They include the whole record there, if that has the expected sequence number.
func (w *window) record(pos int, seq uint64) ([]byte, error) {
	b, err := w.from(pos, recordHeader)
	if err != nil || len(b) < recordHeader || binary.LittleEndian.Uint64(b[8:]) != seq {
		return b, err
	}
	length := binary.LittleEndian.Uint32(b)
	if uint64(length) > uint64(w.size-pos) {
		return b, nil
	}
	return w.from(pos, recordHeader+int(length))
}

// significantFrom returns the number of bytes from an offset on, without trailing zeros.
func (w *window) significantFrom(first int) (n int, err error) {
	for pos := first; pos < w.size; {
		b, err := w.from(pos, 1)
		if err != nil {
			return 0, err
		}
		if used := significant(b); used > 0 {
			n = pos + used - first
		}
		pos += len(b)
	}
	return n, nil
}
