package sai

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/storage/index/vector"
)

// WriteGraphs writes a copy of the file b.Old, and adds the graphs that its vector indexes still lack.
func (b *Build) WriteGraphs(to io.Writer) (err error) {
	w := b.newWriter(to)
	d := &directory{Of: b.Old.Of, Sum: b.Old.Sum, Indexes: map[string][]part{}}
	if d.Rows, err = w.copyParts(b.Old.Rows); err != nil {
		return err
	}
	// A fixed order gives equal rows an equal layout, and so a search costs the same in each run.
	for _, signature := range slices.Sorted(maps.Keys(b.Old.Indexes)) {
		old := b.Old.Indexes[signature]
		copies, err := w.copyParts(old)
		if err != nil {
			return err
		}
		parts := copies[:0:0]
		for i, p := range copies {
			linked := []part{p}
			if p.lacksGraph() {
				if linked, err = w.link(p, &old[i]); err != nil {
					return err
				}
			}
			parts = append(parts, linked...)
		}
		d.Indexes[signature] = parts
	}
	return w.finish(d)
}

// link builds the search graph for the vectors of an index part. The parameter "old" is that part in the old file, and p is the part's
// copy in the new file. link returns p, or several smaller parts if p had to be split.
func (w *writer) link(p part, old *part) (parts []part, err error) {
	r := new(vectorReader)
	r.open(w.Old, old, building)
	fault := w.Old.guard(func() {
		var g *vector.Graph
		if g, err = vector.Build(&r.set, w.Step); errors.Is(err, vector.ErrNotInMemory) {
			parts, err = w.linkInMemory(p, r)
		} else if err == nil {
			parts = []part{w.withGraph(p, g)}
		}
	})
	return parts, cmp.Or(fault, err)
}

// linkInMemory builds search graphs for vectors that have no quantized codes. Such a build needs the full vectors in memory. So
// linkInMemory splits the index part p into smaller parts that fit into Build.GraphMemory. Each of these parts consists of whole chunks of
// vectors.
func (w *writer) linkInMemory(p part, r *vectorReader) (parts []part, err error) {
	perChunk := r.set.PerChunk()
	most := max(w.GraphMemory/(perChunk*(r.set.GraphBytes()+4*r.set.Dim)), 1)
	for first := 0; first < len(p.Blobs)-1; first += most {
		end := min(first+most, len(p.Blobs)-1)
		at, count := first*perChunk, min(end*perChunk, p.Count)-first*perChunk
		piece := part{
			First: r.part.idOf(&r.ids, uint32(at)), End: r.part.idOf(&r.ids, uint32(at+count-1)) + 1, Count: count, Vectors: p.Vectors,
			Blobs: append([]blob{{p.Blobs[0][0] + 4*int64(at), 4 * int64(count)}}, p.Blobs[1+first:1+end]...),
		}
		if !piece.lacksGraph() {
			parts = append(parts, piece)
			continue
		}
		set := vector.Set{Metric: r.set.Metric, Dim: r.set.Dim}
		for _, b := range r.part.Blobs[1+first : 1+end] {
			set.Chunks = append(set.Chunks, slices.Clone(numbers[float32](r.inOrder.bytes(b[0], int(b[1]))[:b[1]])))
		}
		g, err := vector.Build(&set, w.Step)
		if err != nil {
			return nil, err
		}
		parts = append(parts, w.withGraph(piece, g))
	}
	return parts, nil
}

// withGraph writes the search graph g of a part of a vector index. g is nil if a graph would not speed up searches.
func (w *writer) withGraph(p part, g *vector.Graph) part {
	if p.Flat = g == nil; p.Flat {
		return p
	}
	p.Graph = &graphBlobs{
		Width: g.Width, Reach: g.Reach,
		Codes: w.blob(bytesOf(g.Codes)), Links: w.blob(bytesOf(g.Links)), Twins: w.blob(bytesOf(g.Twins)), NoTwins: slices.Max(g.Twins) == 0,
	}
	if z := g.Quantizer; z != nil {
		p.Graph.Center, p.Graph.Scale, p.Graph.Longest = w.blob(bytesOf(z.Center)), z.Scale, z.Longest
	}
	return p
}
