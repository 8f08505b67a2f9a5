package wire

import (
	"io"
	"slices"

	"github.com/helenusdb/helenus/cql"
)

// RowsWriter appends a ROWS result cell by cell to the buffer of a response. The caller writes one cell per column,
// then calls EndRow.
type RowsWriter struct {
	Buf []byte

	start, countAt int
	count          int32
	// moved is the size of the rows that MoveTo has taken out of Buf.
	moved int
}

// BeginRows starts a ROWS result at the end of dst.
func BeginRows(dst []byte, v cql.Version, md *Metadata, o RowsOptions) RowsWriter {
	w := RowsWriter{start: len(dst)}
	dst = AppendRowsMetadata(AppendInt(dst, int32(KindRows)), v, md, o)
	w.countAt = len(dst)
	w.Buf = AppendInt(dst, 0)
	return w
}

// Grow makes room for n more bytes.
func (w *RowsWriter) Grow(n int) { w.Buf = slices.Grow(w.Buf, n) }

// Cell appends a cell; nil is null.
func (w *RowsWriter) Cell(value []byte) {
	n, size := len(w.Buf), len(value)
	if cap(w.Buf)-n < 4+size {
		w.Buf = slices.Grow(w.Buf, 4+size)
	}
	b := w.Buf[:n+4+size]
	w.Buf = b
	if value == nil {
		setInt(b, n, -1)
		return
	}
	setInt(b, n, int32(size))
	copy(b[n+4:], value)
}

// EndRow completes a row.
func (w *RowsWriter) EndRow() { w.count++ }

// Count returns the number of rows written.
func (w *RowsWriter) Count() int { return int(w.count) }

// Size returns the size of the result so far in bytes.
func (w *RowsWriter) Size() int { return w.Held() + w.moved }

// Held returns how many bytes of the result are in Buf.
func (w *RowsWriter) Held() int { return len(w.Buf) - w.start }

// MoveTo takes the rows out of Buf, and writes them to the tail of the message. If it is called at all, it must be called after the last
// row too.
func (w *RowsWriter) MoveTo(tail io.Writer) error {
	first := w.countAt + 4
	n, err := tail.Write(w.Buf[first:])
	w.Buf = w.Buf[:first]
	w.moved += n
	return err
}

// Finish writes the row count and returns the buffer. The paging state is often known only after the rows were written. In that case, pass
// it here instead of in RowsOptions, and Finish inserts it before the rows. Pass nil for the last page.
func (w *RowsWriter) Finish(pagingState []byte) []byte {
	setInt(w.Buf, w.countAt, w.count)
	if pagingState == nil {
		return w.Buf
	}
	const flagsOff, stateOff = 4, 12
	flags := w.Buf[w.start+flagsOff+3:]
	flags[0] |= rowsHasMorePages
	n, at, end := 4+len(pagingState), w.start+stateOff, len(w.Buf)
	w.Buf = slices.Grow(w.Buf, n)[:end+n]
	copy(w.Buf[at+n:], w.Buf[at:end])
	AppendBytes(w.Buf[at:at], pagingState)
	return w.Buf
}
