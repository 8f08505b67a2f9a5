package sai

import (
	"slices"
	"sync"

	"github.com/helenusdb/helenus/storage/index/vector"
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/row"
)

// vectorKind is the kind of index that serves nearest-neighbor searches. It keeps the vectors in flat arrays. In an index file, a part
// with many vectors also gets a search graph. The first blob of a part holds the row id of each vector, and the other blobs hold the
// chunks of a vector.Set.
type vectorKind struct{ *Index }

// graphBlobs says where the arrays of a vector.Graph are stored in an index file. Center and Codes may be empty.
type graphBlobs struct {
	Center, Codes, Links, Twins blob
	Scale, Longest              float32
	Width                       int
	// Reach is 0 in the files of earlier versions.
	Reach float32 `json:",omitempty"`
	// NoTwins is true if the array Twins holds only zeros, so that a search need not read that array.
	NoTwins bool `json:",omitempty"`
}

// shape is the description of a vector index part that is stored in the index file's directory.
type shape struct {
	Metric vector.Metric
	Dim    int
}

func (k vectorKind) newSet() vector.Set {
	return vector.Set{Metric: vector.Metric(k.Def.Attached.Similarity), Dim: k.Def.Column.Type.Dim}
}

// vectorOf returns the vector of a row, or nil.
func (k vectorKind) vectorOf(r *row.Row) []byte {
	if c := r.Cell(k.Def.Column.ID); c != nil && !c.IsTombstone() && len(c.Value) == 4*k.Def.Column.Type.Dim {
		return c.Value
	}
	return nil
}

// vectorMemory is the vector index of a memtable. It only grows, so a search needs the lock only to read its current length.
type vectorMemory struct {
	vectorKind
	mu        sync.RWMutex // guards the rest
	set       vector.Set
	positions []slab.Ref
	arena     slab.Arena
}

func (k vectorKind) newMemory() memory { return &vectorMemory{vectorKind: k, set: k.newSet()} }

func (m *vectorMemory) add(r *written) {
	if v := m.vectorOf(r.row); v != nil {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.set.Append(v)
		m.positions = append(m.positions, r.store(&m.arena))
	}
}

func (m *vectorMemory) size() (entries int, bytes int64) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return len(m.positions), int64(len(m.positions))*4*int64(m.set.Dim+1) + m.arena.Bytes()
}

// view returns the vectors that have been added so far.
func (m *vectorMemory) view() (vector.Set, []slab.Ref, slab.Chunks) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	set := m.set
	set.Chunks = slices.Clone(set.Chunks)
	return set, m.positions, m.arena.Chunks()
}

type vectorWriter struct {
	vectorKind
	*writer
	parts []part
	// chunk holds the vectors that have not been written yet.
	chunk  vector.Set
	chunks []blob
	ids    []uint32
}

func (k vectorKind) newWriter(w *writer) partWriter {
	return &vectorWriter{vectorKind: k, writer: w, chunk: k.newSet()}
}

// held returns 0, because chunks are written as soon as they are full.
func (w *vectorWriter) held() int { return 0 }

func (w *vectorWriter) add(id uint32, r *written) {
	v := w.vectorOf(r.row)
	if v == nil {
		return
	}
	w.chunk.Append(v)
	if w.ids = append(w.ids, id); len(w.ids)*w.chunk.GraphBytes() >= w.GraphMemory {
		w.flush()
	} else if w.chunk.Len() == w.chunk.PerChunk() {
		w.flushChunk()
	}
}

func (w *vectorWriter) flushChunk() {
	if w.chunk.Len() > 0 {
		w.chunks = append(w.chunks, w.blob(bytesOf(w.chunk.Chunks[0])))
		w.chunk.Chunks = nil
	}
}

func (w *vectorWriter) flush() {
	if w.flushChunk(); len(w.ids) > 0 {
		w.parts = append(w.parts, part{
			First: w.ids[0], End: w.ids[len(w.ids)-1] + 1, Count: len(w.ids), Blobs: append([]blob{w.blob(bytesOf(w.ids))}, w.chunks...),
			Vectors: &shape{w.chunk.Metric, w.chunk.Dim},
		})
		w.ids, w.chunks = nil, nil
	}
}

func (w *vectorWriter) finish() []part {
	w.flush()
	return w.parts
}

// flatFloats is the threshold below which comparing all vectors is about as fast as searching a graph. It is an amount of work, counted in
// floats. Each vector counts as its dimension plus vectorOverhead.
const flatFloats, vectorOverhead = 1 << 20, 32

// isFew reports whether there are so few vectors that comparing all of them is as fast as searching a graph.
func isFew(count, dim int) bool { return count <= max(flatFloats/(dim+vectorOverhead), 1024) }

func (p *part) lacksGraph() bool {
	return p.Vectors != nil && p.Graph == nil && !p.Flat && !isFew(p.Count, p.Vectors.Dim)
}

// Graphs returns how many of the file's vectors are in search graphs, and how many still need a graph to be built. f may be nil.
func (f *File) Graphs() (linked, waiting int) {
	if f == nil {
		return 0, 0
	}
	for _, parts := range f.Indexes {
		for i := range parts {
			if p := &parts[i]; p.Graph != nil {
				linked += p.Count
			} else if p.lacksGraph() {
				waiting += p.Count
			}
		}
	}
	return linked, waiting
}

// Waits reports whether an index still lacks a graph.
func (f *File) Waits(x *Index) bool {
	return slices.ContainsFunc(f.Indexes[x.signature], func(p part) bool { return p.lacksGraph() })
}
