package sai

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// Build describes the index file to write for one SSTable.
type Build struct {
	// The field Of identifies the SSTable. The function Rows returns the SSTable's content.
	Of   string
	Rows func() row.Source

	Table   *schema.Table
	Indexes []*Index
	// Old, unless nil, is the SSTable's previous index file. The build copies the indexes that this file already has.
	Old *File
	// Memory limits the bytes that Write holds in memory, and GraphMemory limits the bytes that WriteGraphs holds. An index that needs
	// more is written in several parts.
	Memory, GraphMemory int
	// Step is called with the number of rows or vectors that were processed. If it returns an error, the build ends with that error.
	Step func(n int) error
}

// stepRows is the number of rows between two calls of Step.
const stepRows = 1024

const writeBuffer = 64 << 10

// writer appends blobs (runs of bytes) to an index file. It remembers the first error that occurs.
type writer struct {
	*Build
	out *bufio.Writer
	at  int64
	// sum is the checksum of all bytes written so far.
	sum uint32
	// summer holds the page checksums that are not in the file yet. The list writer.written locates the checksums that are already in the
	// file.
	summer  summer
	written []blob
}

func (b *Build) newWriter(to io.Writer) *writer {
	return &writer{Build: b, out: bufio.NewWriterSize(to, writeBuffer), summer: summer{seed: rand.Uint32()}}
}

func (w *writer) write(b []byte) {
	// A write error is returned by Flush.
	_, _ = w.out.Write(b)
	w.summer.add(b)
	w.at, w.sum = w.at+int64(len(b)), crc32.Update(w.sum, castagnoli, b)
}

// align pads the file for the next blob. It writes the checksums of pages whenever they fill a blob.
func (w *writer) align() {
	w.write(make([]byte, -w.at&(alignment-1)))
	for len(w.summer.sums) >= sumsPerBlob {
		w.writeSums(sumsPerBlob)
	}
}

// writeSums writes the first n pending page checksums to the file, as one blob.
func (w *writer) writeSums(n int) {
	b := slices.Clone(bytesOf(w.summer.sums[:n]))
	w.summer.sums, w.written = slices.Delete(w.summer.sums, 0, n), append(w.written, blob{w.at, int64(len(b))})
	w.write(b)
}

func (w *writer) blob(b []byte) blob {
	w.align()
	at := w.at
	w.write(b)
	return blob{at, int64(len(b))}
}

// copyParts copies parts of the old file.
func (w *writer) copyParts(parts []part) (list []part, err error) {
	list = sliceutil.Map(parts, part.clone)
	err = w.Old.guard(func() {
		old := w.Old.window(building)
		for i := range list {
			for _, b := range list[i].blobs() {
				w.align()
				at, end := b[0], b[0]+b[1]
				for b[0] = w.at; at < end; {
					piece := must(old.read(at, 1, end))
					piece = piece[:min(int64(len(piece)), end-at)]
					w.write(piece)
					at += int64(len(piece))
				}
			}
		}
	})
	return list, err
}

func (w *writer) finish(d *directory) error {
	w.align()
	d.Pages = &pageSums{Length: w.at, Seed: w.summer.seed}
	w.summer.endPage()
	w.writeSums(len(w.summer.sums))
	d.Pages.Blobs = w.written
	b, err := json.Marshal(d)
	order := binary.NativeEndian
	w.write(order.AppendUint32(nil, crc32.Checksum(b, castagnoli)))
	at := w.at
	w.write(b)
	w.write(order.AppendUint32(order.AppendUint64(nil, uint64(at)), magic))
	w.write(order.AppendUint32(nil, w.sum))
	return cmp.Or(err, w.out.Flush())
}

// ErrRenumbered means that the rows have different ids in the previous index file, Build.Old. That happens after a column was dropped. The
// build must be repeated without that file.
var ErrRenumbered = errors.New("the rows have other numbers than in the former index file")

// Write writes the index file. It builds no new graphs for vectors, because that takes much longer than the rest. WriteGraphs adds them
// later.
func (b *Build) Write(to io.Writer) error {
	w := b.newWriter(to)
	d := &directory{Of: b.Of, Indexes: map[string][]part{}}
	var fresh []*Index
	copied := false
	for _, x := range b.Indexes {
		var err error
		if _, twice := d.Indexes[x.signature]; twice {
			continue
		}
		// Rebuild the term indexes of an outdated file, because they lack search trees and are quick to build. Copy the file's vector
		// indexes, because rebuilding their graphs would take long.
		_, terms := x.kind.(termKind)
		if d.Indexes[x.signature] = nil; !b.Old.Has(x) || terms && b.Old.Outdated() {
			fresh = append(fresh, x)
			continue
		}
		if d.Indexes[x.signature], err = w.copyParts(b.Old.Indexes[x.signature]); err != nil {
			return err
		}
		copied = true
	}
	if err := w.scan(d, fresh); err != nil {
		return err
	}
	if copied && d.Sum != b.Old.Sum {
		return ErrRenumbered
	}
	return w.finish(d)
}

// scan reads the rows, and writes the row map and the given indexes. Each row gets an id, and so does each static row. Index entries for a
// whole partition use the partition's first id.
func (w *writer) scan(d *directory, indexes []*Index) error {
	rows := rowWriter{writer: w}
	writers := sliceutil.Map(indexes, func(x *Index) partWriter { return x.kind.newWriter(w) })
	src := w.Rows()
	defer src.Close()
	// head represents the current partition as a whole, until that partition has been given a row id.
	var head written
	waiting := false
	add := func(r *written) {
		for i, x := range indexes {
			if x.takes(r) {
				writers[i].add(rows.count, r)
			}
		}
	}
	err := eachRow(w.Table, src, func(r *written) error {
		if r.Clustering == nil && r.row == nil {
			head.position, waiting = r.position, true
			return nil
		}
		if waiting && r.Clustering != nil {
			add(&head)
		}
		waiting = false
		add(r)
		rows.add(&r.position)
		w.relieve(writers)
		switch {
		case rows.count == math.MaxUint32:
			return errors.New("the SSTable has too many rows for an index")
		case rows.count%stepRows == 0:
			return w.Step(stepRows)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for i, x := range indexes {
		d.Indexes[x.signature] = writers[i].finish()
	}
	rows.flush()
	d.Rows, d.Sum = rows.parts, rows.sum
	return nil
}

// relieve flushes the writer that holds the most memory, if all writers together hold more than w.Memory.
func (w *writer) relieve(writers []partWriter) {
	sum := sliceutil.Sum(writers, partWriter.held)
	if sum > w.Memory {
		slices.MaxFunc(writers, func(a, b partWriter) int { return a.held() - b.held() }).flush()
	}
}
