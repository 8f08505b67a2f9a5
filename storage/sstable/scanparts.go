package sstable

import (
	"bytes"

	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/row"
)

// ScanParts reads the partitions of a range, but only the given slices of each partition, as Lookup does. If the list of slices is nil,
// each partition is returned from its first row, and the caller may stop early. ScanParts uses the index to go to the next partition, and
// the block index to go to a slice, so the skipped parts cost nothing. For an SSTable without Index.db, it falls back to Scan, which
// returns everything.
func (v *Projection) ScanParts(rg Range, slices []row.Slice) row.Source {
	x, ok := v.r.index.(*bigIndex)
	if !ok {
		return v.Scan(rg)
	}
	s := &partsScan{v: v, x: x, rg: rg, wanted: slices}
	s.w.open(v.r.data.pages, v.chance)
	s.index.open(x.pages, 1)
	s.d.open(v)
	if s.held = v.r.Ref(); !s.held {
		s.err = errClosed
	} else if s.at, _, s.err = x.first(&rg); s.err != nil {
		s.err = v.r.note(s.err)
	}
	return s
}

// partsScan implements ScanParts. It reads partitions in the order of the index, and is not safe for concurrent use.
type partsScan struct {
	v      *Projection
	x      *bigIndex
	rg     Range
	wanted []row.Slice
	w      window
	d      decoder
	p      partition
	// The window "index" reads the entries of Index.db, and s.at is the offset of the next partition's entry. The window "within" reads
	// the block indexes of wide partitions.
	index, within window
	at            int64
	blocks        promoted
	whole         wholePartition
	s             slicer
	held          bool
	err           error
}

// Next implements row.Source.
func (s *partsScan) Next() *row.Partition {
	if s.err != nil || s.at >= s.x.size {
		return nil
	}
	ok, err := s.next()
	if s.err = s.v.r.note(err); !ok {
		return nil
	}
	return &s.p.Partition
}

// next opens the next partition; ok is false after the end of the range and after an error.
func (s *partsScan) next() (ok bool, err error) {
	e, next, err := s.x.read(&s.index, s.at)
	if err != nil {
		return false, err
	}
	entry := cache.Entry{Position: e.position, Index: e.at, Size: e.size}
	if err := s.p.open(s.v, &s.w, &s.d, e.position, nil); err != nil {
		return false, err
	}
	if !bytes.Equal(s.p.Key, e.key) {
		return false, corrupt(s.x.name, s.at, "the entry points to a different key")
	}
	if s.at = next; s.v.r.behind(s.p.Token, s.p.Key, &s.rg) {
		s.at = s.x.size
		return false, nil
	}
	if s.wanted == nil {
		return true, nil
	}
	s.whole.p = &s.p
	blocks := blockIndex(&s.whole)
	if entry.Size > 0 && len(s.wanted) > 0 {
		if err := s.blocks.open(s.x, s.v, &s.within, &entry); err != nil {
			return false, err
		}
		blocks = &s.blocks
	}
	s.s.start(s.v, &s.p, blocks, s.wanted, false)
	s.p.slices = &s.s
	return true, nil
}

// Err implements row.Source.
func (s *partsScan) Err() error { return s.err }

// Close implements row.Source.
func (s *partsScan) Close() {
	if s.held {
		s.held = false
		s.v.r.Unref()
	}
	s.at = s.x.size
}
