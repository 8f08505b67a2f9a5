package sai

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sort"
)

// guide is a static search tree over the terms of one index part. It finds a term with one read per level, whereas a binary search in the
// blocks of terms would read twenty pages.
//
// Each entry takes Width bytes. It holds a term's length, the padded term, the term's offset in the blob of terms, and the number of index
// entries that precede the term. The first level holds a sample of the terms. A node consists of the entries that fit into one page. Each
// further level holds the first entry from every node of the previous level. The last level is a single node.
type guide struct {
	// Low and High are the first and the last term of the index part. A search for a term outside these bounds does not read the part.
	Low, High []byte
	Width     int
	Levels    []blob
}

const (
	// entryNumbers is the size of the two numbers that end an entry.
	entryNumbers = 8
	// guideShare limits the size of a guide: its first level has at most one byte for every guideShare bytes of terms.
	guideShare = 20
)

// excludes reports whether the guide's first and last term show that its index part has no term in the given span. g may be nil.
func (g *guide) excludes(in span) bool {
	return g != nil && (in.endsBefore(g.Low) || bytes.Compare(in.low, g.High) > 0)
}

// guideWriter builds a guide, the search tree over the terms of an index part. It must be given the terms in order.
type guideWriter struct {
	guide
	entries []byte
	due     int // the first term at or after this offset gets the next entry
}

func newGuideWriter(longestTerm int) *guideWriter {
	return &guideWriter{guide: guide{Width: 1 + longestTerm + entryNumbers}}
}

// add passes the next term to the writer. The caller must not change the term's bytes until it has called finish.
func (g *guideWriter) add(term []byte, offset, before int) {
	if g.High = term; offset == 0 {
		g.Low = term
	}
	if offset < g.due {
		return
	}
	g.due = offset + guideShare*g.Width
	g.entries = append(append(g.entries, byte(len(term))), term...)
	g.entries = append(g.entries, make([]byte, g.Width-1-len(term)-entryNumbers)...)
	g.entries = binary.NativeEndian.AppendUint32(binary.NativeEndian.AppendUint32(g.entries, uint32(offset)), uint32(before))
}

func (g *guideWriter) finish(w *writer) *guide {
	done := guide{Low: slices.Clone(g.Low), High: slices.Clone(g.High), Width: g.Width}
	node := pageBytes / g.Width * g.Width
	for level := g.entries; ; {
		if done.Levels = append(done.Levels, w.blob(level)); len(level) <= node {
			return &done
		}
		var above []byte
		for entries := range slices.Chunk(level, node) {
			above = append(above, entries[:g.Width]...)
		}
		level = above
	}
}

// find returns the greatest term in the guide that does not exceed the term "low". If there is none, it returns the guide's first term.
// The returned term is valid until the next read through the window w.
func (g *guide) find(w *window, low []byte) (term []byte, offset, before uint32) {
	var entry []byte
	width, perNode, i := int64(g.Width), int64(pageBytes/g.Width), int64(0)
	for _, level := range slices.Backward(g.Levels) {
		first := i * perNode
		count, node := min(perNode, level[1]/width-first), level[0]+first*width
		w.expect(node, int(count*width))
		above := sort.Search(int(count), func(j int) bool {
			e := w.bytes(node+int64(j)*width, g.Width)
			return bytes.Compare(e[1:][:e[0]], low) > 0
		})
		i = first + int64(max(above-1, 0))
		entry = w.bytes(level[0]+i*width, g.Width)
	}
	numbers := entry[g.Width-entryNumbers:]
	return entry[1:][:entry[0]], binary.NativeEndian.Uint32(numbers), binary.NativeEndian.Uint32(numbers[4:])
}
