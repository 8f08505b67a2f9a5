package table

import (
	"io"
	"sync"
	"sync/atomic"
)

// transientSpace knows the files that take disk space only until some work has ended. It leaves out the rows that a compaction or a flush
// is writing, which are counted by those.
type transientSpace struct {
	// written is the size of the index files that are being written under temporary names, in bytes.
	written atomic.Int64
	// files has the SSTables that are about to become live or to be deleted, as keys of the type *File.
	files sync.Map
}

// TransientBytes returns the disk space of the index files that are not live yet, and of the replaced SSTables that are not deleted yet.
func (ts *Set) TransientBytes() int64 {
	bytes := ts.transient.written.Load()
	for key := range ts.transient.files.Range {
		if f := key.(*File); f.Obsolete() {
			bytes += f.Size()
		} else {
			bytes += f.indexes.size.Load()
		}
	}
	return bytes
}

// transientWriter counts the bytes that pass through it as transient, until its method forget is called.
type transientWriter struct {
	to    io.Writer
	space *transientSpace
	bytes int64
}

// Write implements io.Writer.
func (w *transientWriter) Write(p []byte) (int, error) {
	w.bytes += int64(len(p))
	w.space.written.Add(int64(len(p)))
	return w.to.Write(p)
}

func (w *transientWriter) forget() { w.space.written.Add(-w.bytes) }
