package viewdiff

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"slices"
)

// Sketch is a set of row hashes in a fixed space. The rows of the base table are added, and those of the view are subtracted, so equal rows
// cancel out in any order. The remaining hashes can be listed if they are few.
//
// It consists of invertible Bloom lookup tables. The first has all hashes, and can list about 40,000 of them. Each further one has a sample
// of the one before, so that some hashes can be listed however many remain.
type Sketch struct{ cells [sketchCells]cell }

const (
	// A table has one group of cells for each of the places of a hash.
	places                 = 3
	fullGroup, sampleGroup = 1 << 14, 1 << 8
	// A hash is in the n-th sample if it ends in n*sampleBits zeros.
	samples, sampleBits = 7, 5
	sketchCells         = places * (fullGroup + samples*sampleGroup)
)

// cell holds the sum of some hashes, and the sum of their checksums. The two fit together only if the cell has a single hash.
type cell struct{ hashes, checks uint64 }

// checksum is the finalizer of SplitMix64, with an offset so that it does not map 0 to 0.
func checksum(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// The signs with which the rows of each side count. They are 1 and -1, modulo 2^64.
const ofBase, ofView uint64 = 1, 1<<64 - 1

// lookupTable is one invertible Bloom lookup table.
type lookupTable []cell

// table returns the table of all hashes for n = 0, and otherwise the n-th sample.
func (s *Sketch) table(n int) lookupTable {
	if n == 0 {
		return s.cells[:places*fullGroup]
	}
	return s.cells[places*(fullGroup+(n-1)*sampleGroup):][:places*sampleGroup]
}

func (s *Sketch) add(hash, sign uint64) {
	for n := range min(bits.TrailingZeros64(hash)/sampleBits, samples) + 1 {
		s.table(n).add(hash, sign)
	}
}

func (t lookupTable) add(hash, sign uint64) {
	check, group := checksum(hash), len(t)/places
	for i := range places {
		c := &t[i*group+int(check>>(16*i))&(group-1)]
		c.hashes, c.checks = c.hashes+sign*hash, c.checks+sign*check
	}
}

// Merge adds the rows of another sketch.
func (s *Sketch) Merge(other *Sketch) {
	for i, c := range &other.cells {
		s.cells[i].hashes += c.hashes
		s.cells[i].checks += c.checks
	}
}

// Unmatched holds the hashes of the rows that only the base table has, and of those that only the view has.
type Unmatched struct{ Base, View []uint64 }

// List empties the sketch, and returns its hashes. If they are too many, it returns some of them and false.
func (s *Sketch) List() (u Unmatched, all bool) {
	for n := 0; n <= samples; n++ {
		if u, all = s.table(n).list(); all {
			return u, n == 0
		}
	}
	return u, false
}

// list removes the hashes that are alone in a cell, which may leave others alone. It reports whether the table is empty in the end.
func (t lookupTable) list() (u Unmatched, all bool) {
	// The bound on the hashes ends the loop even for a sketch that no rows can have produced.
	for found := true; found && len(u.Base)+len(u.View) < len(t); {
		found = false
		for i := range t {
			switch c := t[i]; {
			case c == cell{}:
			case checksum(c.hashes) == c.checks:
				u.Base, found = append(u.Base, c.hashes), true
				t.add(c.hashes, ofView)
			case checksum(-c.hashes) == -c.checks:
				u.View, found = append(u.View, -c.hashes), true
				t.add(-c.hashes, ofBase)
			}
		}
	}
	return u, !slices.ContainsFunc(t, func(c cell) bool { return c != cell{} })
}

// Encode returns the sketch as bytes, for DecodeSketch. An empty cell takes two bytes.
func (s *Sketch) Encode() (b []byte) {
	for _, c := range &s.cells {
		b = binary.AppendUvarint(binary.AppendUvarint(b, c.hashes), c.checks)
	}
	return b
}

// DecodeSketch is the inverse of Sketch.Encode.
func DecodeSketch(b []byte) (*Sketch, error) {
	s := new(Sketch)
	for i := range s.cells {
		for _, sum := range []*uint64{&s.cells[i].hashes, &s.cells[i].checks} {
			var n int
			if *sum, n = binary.Uvarint(b); n <= 0 {
				return nil, errMalformed
			}
			b = b[n:]
		}
	}
	if len(b) > 0 {
		return nil, errMalformed
	}
	return s, nil
}

var errMalformed = errors.New("a sketch is malformed")
