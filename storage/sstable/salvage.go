package sstable

import (
	"bytes"
	"errors"

	"github.com/helenusdb/helenus/storage/row"
)

// Salvage reads the intact part of a damaged SSTable. It returns all partitions that the index leads to, except those that are damaged.
// A partition that is out of order counts as damaged only in an SSTable without checksums, where its key may be garbage. Otherwise it is
// returned, and Misplaced reports it. A Salvage is not safe for concurrent use. Usage:
//
//	for p := s.Next(); p != nil; p = s.Next() {
//		for u := p.Rows.Next(); u != nil; u = p.Rows.Next() { ... }
//	}
//
// If reading a partition's rows fails, the partition is recorded as damaged, and the salvage continues with the next one. A caller that
// cannot undo half a partition reads the SSTable twice: first to find the damaged partitions, then again without them. Source:
// org.apache.cassandra.io.sstable.format.SortedTableScrubber.
type Salvage struct {
	s       *scan
	skip    map[int64]bool
	damaged map[int64]bool
}

// Salvage returns a source over the intact partitions of a damaged SSTable, starting at the first partition. It skips the partitions whose
// positions are in "skip". That map is either nil, or the result of an earlier pass.
func (v *Projection) Salvage(skip map[int64]bool) *Salvage {
	s := v.scan(All())
	s.anyOrder = v.r.data.info != nil || v.r.data.table.count > 0
	s.hold()
	return &Salvage{s, skip, map[int64]bool{}}
}

// Damaged returns the damaged partitions that were found so far. Each is identified by its position in the data.
func (s *Salvage) Damaged() map[int64]bool { return s.damaged }

// Start returns the position in the data at which the most recently returned partition begins.
func (s *Salvage) Start() int64 { return s.s.p.start }

// Misplaced reports whether the most recently returned partition is out of order. If so, it also returns its place for Projection.Reorder.
func (s *Salvage) Misplaced() (Place, bool) {
	if p := &s.s.p; s.s.misplaced {
		return Place{p.Token, bytes.Clone(p.Key), p.start}, true
	}
	return Place{}, false
}

// Next implements row.Source.
func (s *Salvage) Next() *row.Partition {
	for {
		at := s.s.pos
		if p := s.s.next(); p != nil {
			if s.skip[p.start] {
				continue
			}
			return &p.Partition
		}
		if s.s.err == nil || !errors.Is(s.s.err, ErrCorrupt) {
			return nil
		}
		_ = s.s.v.r.note(s.s.err)
		// Find out which partition is damaged. If the scan has advanced since this attempt began, the earlier partition was intact, and
		// the damage is in the partition at the scan's current position.
		at = max(at, s.s.pos)
		s.damaged[at] = true
		next, ok := s.after(at)
		if !ok {
			next = s.s.end
		}
		s.s.on, s.s.pos, s.s.err = false, next, nil
	}
}

// This method uses the index to find the first partition that begins after the given offset, and returns its position. If there is no such
// partition, ok is false.
func (s *Salvage) after(at int64) (pos int64, ok bool) {
	switch x := s.s.v.r.index.(type) {
	case *bigIndex:
		w := x.pages.window()
		for in := int64(0); in < x.size; {
			e, next, err := x.read(w, in)
			if err != nil {
				return 0, false
			}
			if e.position > at {
				return e.position, true
			}
			in = next
		}
	case *tries:
		w := &window{}
		t := newTrie(&window{}, x.partitions, x.trieEnd)
		_ = t.walk(x.root, func(l leaf) error {
			_, _, value, err := x.target(l)
			if err != nil {
				return err
			}
			if pos = ^value; value >= 0 {
				re, err := x.readRows(w, value)
				if err != nil {
					return err
				}
				pos = re.position
			}
			if pos > at && pos < s.s.end {
				ok = true
				return errFound
			}
			return nil
		})
	}
	return pos, ok
}

// errFound stops an iteration.
var errFound = errors.New("found")

// Err implements row.Source. It returns only I/O errors, never errors about damaged content.
func (s *Salvage) Err() error { return s.s.err }

// Close implements row.Source.
func (s *Salvage) Close() { s.s.Close() }

// Position returns the number of uncompressed bytes passed.
func (s *Salvage) Position() int64 { return s.s.Position() }
