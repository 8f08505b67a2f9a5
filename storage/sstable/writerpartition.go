package sstable

import (
	"fmt"
	"math"

	"github.com/helenusdb/helenus/storage/row"
)

// edge is a position in a partition, with its own copy of the clustering values.
type edge struct {
	set    bool
	values [][]byte
	side   int
}

func (e *edge) put(values [][]byte, side int) {
	e.set, e.side = true, side
	e.values = append(e.values[:0], values...)
	cloneValues(e.values)
}

// Append writes a partition, which must come after the previous one, and reads p.Rows to their end. It leaves out an
// empty partition, and data that the partition's own deletions cover.
func (w *Writer) Append(p *row.Partition) error {
	if w.err == nil {
		w.err = w.append(p)
	}
	return w.err
}

// refuse returns an error about a partition.
func (w *Writer) refuse(p *row.Partition, format string, args ...any) error {
	return fmt.Errorf("%s: partition %x: %w", w.desc, p.Key, fmt.Errorf(format, args...))
}

// openPartition describes the partition that is being written.
type openPartition struct {
	// These are the positions of the partition, and of its last row or marker. The two are equal while it has no row or marker.
	start, previous int64
	// last is the encoded clustering of the last row or marker, and lastKind is the kind of that clustering.
	last     []byte
	lastKind BoundKind
	// open is the range deletion after the last row or marker.
	open row.Deletion
	// hash is the hash of the key, if "hashed" says that the source of a run has supplied it.
	hash   [2]int64
	hashed bool
}

func (w *Writer) append(p *row.Partition) error {
	rows := w.seen.rows
	if err := w.begin(p); err != nil {
		return err
	}
	if err := w.appendRows(p); err != nil {
		return err
	}
	if w.part.previous == w.part.start && p.Deletion.IsLive() && w.seen.rows == rows {
		w.data.buf = w.data.buf[:w.part.start-w.data.base]
		return nil
	}
	return w.end(p)
}

// begin writes the key, the deletion and the static row of a partition.
func (w *Writer) begin(p *row.Partition) error {
	if len(p.Key) > math.MaxUint16 {
		return w.refuse(p, "a key of %d bytes", len(p.Key))
	}
	if p.Token.Prefix <= w.lastToken.Prefix && w.index.keys > 0 && w.order.compare(w.lastToken, w.index.last, p.Token, p.Key) >= 0 {
		return w.refuse(p, "it must come after %x", w.index.last)
	}
	if err := w.data.drain(); err != nil {
		return err
	}
	start := w.data.position()
	w.part.start, w.part.previous, w.part.open, w.part.hashed = start, start, row.Live, false
	w.data.starts.note(start, true) // if the partition turns out to be empty, the next one begins here
	buf := appendShort(append(w.data.buf, byte(len(p.Key)>>8), byte(len(p.Key))), p.Key)
	buf = appendDeletion(buf, p.Deletion, w.desc.Version)
	if !p.Deletion.IsLive() {
		w.seen.deletion(p.Deletion)
		w.stats.Stats.PartitionDeletions = true
	}
	if w.tombstones = 0; w.opts.Guard != nil && p.Static != nil {
		w.guardRow(p.Key, p.Static)
	}
	if len(w.enc.static.list) > 0 {
		static := p.Static
		if static == nil {
			static = &emptyRow
		}
		var err error
		if buf, _, err = w.enc.row(buf, w.enc.visible(static, p.Deletion), true, 0); err != nil {
			return w.refuse(p, "static row: %w", err)
		}
	}
	w.data.buf = buf
	w.blocks.reset(w.data.position() - start)
	return nil
}

// emptyRow is an empty static row.
var emptyRow = row.Row{Liveness: row.NoLiveness, Deletion: row.Live}

// appendRows writes the rows and markers of a partition. After each of them, the following rows may pass in their stored form.
func (w *Writer) appendRows(p *row.Partition) error {
	pause, misses := 0, 0
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if err := w.appendItem(p, u); err != nil {
			return err
		}
		if pause--; pause >= 0 || w.part.previous == w.part.start || len(w.enc.values) == 0 {
			continue
		}
		if passed, err := w.passRows(p); err != nil {
			return err
		} else if passed {
			misses = 0
		} else {
			pause, misses = misses, min(misses+1, mostPause)
		}
	}
	if err := p.Rows.Err(); err != nil {
		return err
	}
	if !w.part.open.IsLive() {
		return w.refuse(p, "a range deletion is open at its end")
	}
	return nil
}

// drainRows writes the full chunks in the middle of a partition. It does nothing while the partition may still turn out to be empty.
func (w *Writer) drainRows() error {
	if len(w.data.buf) < w.data.held || w.part.previous == w.part.start {
		return nil
	}
	w.prefix = append(w.prefix[:0], w.part.last...)
	w.part.last = w.prefix
	return w.data.drain()
}

// appendItem writes a row or marker, unless nothing is left of it.
func (w *Writer) appendItem(p *row.Partition, u *row.Unfiltered) error {
	err := w.drainRows()
	if err != nil {
		return err
	}
	at, part := w.data.position(), &w.part
	buf, length, kind := w.data.buf, len(w.data.buf), KindClustering
	var prefix [2]int
	if u.Row != nil {
		buf, prefix, err = w.enc.row(buf, w.enc.visible(u.Row, p.Deletion.Max(part.open)), false, at-part.previous)
	} else {
		m := &u.Marker
		if m.Closed != part.open && !(m.Closed.IsLive() && part.open.IsLive()) {
			return w.refuse(p, "a marker closes a range deletion that is not the open one")
		}
		part.open = m.Opened
		var ok bool
		if kind, ok = markerKind(m); !ok {
			return nil
		}
		buf, prefix, err = w.enc.marker(buf, m, kind, at-part.previous)
	}
	if err != nil {
		return w.refuse(p, "%w", err)
	}
	if w.data.buf = buf; len(buf) == length {
		return nil
	}
	if u.Row == nil {
		w.tombstones++
	} else if w.opts.Guard != nil {
		w.guardRow(p.Key, u.Row)
	}
	if part.previous == part.start {
		w.lower(u, kind)
	}
	w.noteItem(kind, buf[prefix[0]:prefix[1]], at)
	return nil
}

// noteItem records the row or marker that was just written at the given position, with its encoded clustering.
func (w *Writer) noteItem(kind BoundKind, prefix []byte, at int64) {
	part := &w.part
	w.data.starts.note(at, false)
	w.blocks.add(kind, prefix, at-part.start, w.data.position()-part.start, part.open)
	part.previous, part.last, part.lastKind = at, prefix, kind
}

// This method is called with u, the first row or marker of a partition. If u comes before the SSTable's lowest clustering so far, u's
// clustering becomes the new lowest. Without clustering columns, all rows are equal.
func (w *Writer) lower(u *row.Unfiltered, kind BoundKind) {
	if len(w.enc.values) == 0 && u.Row != nil && w.lowest.set && w.lowest.side <= 0 {
		return
	}
	values := u.Marker.Values
	if u.Row != nil {
		values = u.Row.Clustering
	}
	if !w.lowest.set || w.rows.compare(values, kind.side(), w.lowest.values, w.lowest.side) < 0 {
		w.lowest.put(values, kind.side())
	}
}

// This method is called with the encoded clustering of a partition's last row or marker. It updates the SSTable's highest clustering if
// the given one is higher.
func (w *Writer) raise(kind BoundKind, prefix []byte) error {
	if len(w.enc.values) == 0 && kind == KindClustering && w.highest.set && w.highest.side >= 0 {
		return nil
	}
	w.cursor = cursor{b: prefix}
	c := &w.cursor
	if kind == KindClustering {
		w.at.values = readValues(c, w.at.values[:0], len(w.enc.values), w.enc.values)
	} else {
		w.at.values = readBoundValues(c, w.at.values[:0], w.enc.values)
	}
	if c.err != nil {
		return c.err
	}
	if !w.highest.set || w.rows.compare(w.at.values, kind.side(), w.highest.values, w.highest.side) > 0 {
		w.highest.put(w.at.values, kind.side())
	}
	return nil
}

// end finishes a partition that has content.
func (w *Writer) end(p *row.Partition) error {
	part := &w.part
	w.data.buf = append(w.data.buf, flagEnd)
	size := w.data.position() - part.start
	if part.previous != part.start {
		w.blocks.finish(part.lastKind, part.last, size)
		if err := w.raise(part.lastKind, part.last); err != nil {
			return err
		}
	}
	w.seen.partition(p.Key, size)
	if w.opts.Guard != nil {
		w.guardPartition(p, size)
	}
	if !part.hashed {
		part.hash[0], part.hash[1] = hashKey(p.Key)
	}
	w.filter.add(part.hash[0], part.hash[1])
	w.lastToken = p.Token
	return w.index.add(p.Key, part.start, &w.blocks, p.Deletion)
}
