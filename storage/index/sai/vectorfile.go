package sai

import (
	"math/bits"
	"sort"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/storage/index/vector"
)

// vectorReader reads the vectors and the search graph of an index file, one part at a time. Use it only within File.guard. It implements
// vector.Source, and is for one goroutine.
type vectorReader struct {
	file *File
	part *part
	set  vector.Set
	// sizes holds, for each vector.Array, the size of one item in bytes. shift is the base-2 logarithm of the number of vectors in a
	// chunk.
	sizes [vector.TwinArray + 1]int
	shift int
	// The window inOrder serves the sequential reads of the method Run. The window "ids" reads the vectors' row ids, and the window
	// "center" reads the graph's Center blob.
	inOrder, ids, center window
	// A window is a buffer that the next read into it overwrites. So each item of a batch is read into a window of its own.
	scattered [vector.Batch]window
	items     [vector.Batch][]byte
	rows      rowMap
	// sheets remembers the sheets (runs of pages) that the cache has returned for this part, so that a search in memory looks up each
	// sheet only once. A disk read clears the array, because the cache may then be evicting those sheets.
	sheets [1024]stretch
	// codes holds the quantized codes of the part if they are kept in memory as a whole, and is nil otherwise.
	codes []byte
	// loaded is true once a batch has been read from the disk. The windows then hold memory.
	loaded bool
}

// vectorReaders keeps the buffers of readers for the next search.
var vectorReaders = sync.Pool{New: func() any { return new(vectorReader) }}

// open points the reader at a part.
func (r *vectorReader) open(f *File, p *part, u use) {
	r.file, r.part, r.set = f, p, vector.Set{Metric: p.Vectors.Metric, Dim: p.Vectors.Dim, Source: r}
	r.sizes = [...]int{vector.VectorArray: 4 * r.set.Dim, vector.CodeArray: r.set.CodeSize(), vector.LinkArray: 4 * vector.Degree, vector.TwinArray: 4}
	r.shift = bits.TrailingZeros(uint(r.set.PerChunk()))
	r.point(&f.pages, u)
	if r.Has(vector.CodeArray) {
		if kept := f.keptAt(p.Graph.Codes[0]); kept != nil {
			r.codes = kept.from(p.Graph.Codes[0])
		}
	}
}

func (r *vectorReader) point(p *pages, u use) {
	for _, w := range [...]*window{&r.ids, &r.center, &r.rows.entries, &r.rows.offsets, &r.rows.prints} {
		w.open(p, u)
	}
	r.inOrder.open(p, max(u, scanning))
	for i := range r.scattered {
		r.scattered[i].open(p, max(u, sampling))
	}
	clear(r.sheets[:])
	r.rows.file, r.rows.part, r.codes = r.file, nil, nil
}

// release returns the reader to its pool, after clearing the references that would keep a file or its pages alive.
func (r *vectorReader) release() {
	r.file, r.part, r.loaded = nil, nil, false
	r.point(nil, searching)
	clear(r.items[:])
	vectorReaders.Put(r)
}

// memory returns the total size of the reader's buffers in bytes.
func (r *vectorReader) memory() int {
	n := cap(r.inOrder.run) + r.rows.memory()
	for i := range r.scattered {
		n += cap(r.scattered[i].run) + cap(r.scattered[i].joined.b)
	}
	return n
}

// recallWidth is the factor by which optimize_for = RECALL widens the beam of each search.
const recallWidth = 3

// graph returns the graph of the part, or nil. The parameter is the index's option optimize_for.
func (r *vectorReader) graph(optimizeFor string) *vector.Graph {
	stored := r.part.Graph
	if stored == nil {
		return nil
	}
	g := &vector.Graph{Set: &r.set, Width: stored.Width, Reach: stored.Reach}
	if strings.EqualFold(optimizeFor, "RECALL") {
		g.Width *= recallWidth
	} else if strings.EqualFold(optimizeFor, "LATENCY") {
		g.Reach = 0
	}
	if r.Has(vector.CodeArray) {
		center := r.center.bytes(stored.Center[0], int(stored.Center[1]))[:stored.Center[1]]
		g.Quantizer = &vector.Quantizer{Center: numbers[float32](center), Scale: stored.Scale, Longest: stored.Longest}
	}
	if r.codes != nil {
		g.Sketch = func() *vector.Sketch { return r.file.sketchOf(r.part, r.codes) }
	}
	return g
}

// Len implements vector.Source.
func (r *vectorReader) Len() int { return r.part.Count }

// Has implements vector.Source.
func (r *vectorReader) Has(a vector.Array) bool {
	switch g := r.part.Graph; {
	case a == vector.VectorArray || g == nil:
		return a == vector.VectorArray
	case a == vector.TwinArray:
		return !g.NoTwins
	default:
		return a != vector.CodeArray || g.Codes[1] > 0
	}
}

// place returns the file offset of the i-th item of the array a, and the offset at which the blob with that item ends.
func (r *vectorReader) place(a vector.Array, i uint32) (at, end int64) {
	var b blob
	switch a {
	case vector.VectorArray:
		b, i = r.part.Blobs[1+i>>r.shift], i&(1<<r.shift-1)
	case vector.CodeArray:
		b = r.part.Graph.Codes
	case vector.LinkArray:
		b = r.part.Graph.Links
	default:
		b = r.part.Graph.Twins
	}
	return b[0] + int64(i)*int64(r.sizes[a]), b[0] + b[1]
}

// Run implements vector.Source.
func (r *vectorReader) Run(a vector.Array, first, end uint32) []byte {
	size := int64(r.sizes[a])
	at, limit := r.place(a, first)
	limit = min(limit, at+int64(end-first)*size)
	b := must(r.inOrder.read(at, int(size), limit))
	return b[:min(int64(len(b)), limit-at)/size*size]
}

// gap is a run of items in a batch that are not cached, and that lie so close together that one read gets them all.
type gap struct {
	// These are the indexes, within the batch, of the run's first and last item.
	first, last int
	from, to    int64
	bytes       []byte
	err         error
}

// gapBytes is the largest read that fetches several uncached items together. A disk reads that many bytes as fast as one page.
const gapBytes = 4 * pageBytes

// Items implements vector.Source.
func (r *vectorReader) Items(a vector.Array, at []uint32) [][]byte {
	size, items, whole := r.sizes[a], r.items[:len(at)], true
	if a == vector.CodeArray && r.codes != nil {
		for i, x := range at {
			items[i] = r.codes[int(x)*size:][:size]
		}
		return items
	}
	first, _ := r.place(a, 0)
	for i, x := range at {
		from := first + int64(x)*int64(size)
		if a == vector.VectorArray { // only this array consists of several blobs
			from, _ = r.place(a, x)
		}
		n := int64(uint64(from) / sheetBytes)
		known := &r.sheets[uint64(n)%uint64(len(r.sheets))]
		if offset := int(from - known.base); offset >= 0 && offset+size <= len(known.b) {
			items[i] = known.b[offset : offset+size]
			continue
		}
		b := known.from(from)
		if b == nil {
			if kept := r.file.keptAt(from); kept != nil {
				*known = *kept
			} else {
				*known = stretch{n * sheetBytes, must(r.scattered[i].sheet(n, false))}
			}
			b = known.from(from)
		}
		if b != nil && len(b) < size { // the item goes on in the next sheet
			b = must(r.scattered[i].read(from, size, 0))
		}
		if b == nil {
			items[i], whole = nil, false
		} else {
			items[i] = b[:size]
		}
	}
	if !whole {
		r.loadItems(a, at, items)
	}
	return items
}

// loadItems fills each entry of the slice "items" that is still nil, by reading that item from the disk.
func (r *vectorReader) loadItems(a vector.Array, at []uint32, items [][]byte) {
	size, gaps := int64(r.sizes[a]), make([]gap, 0, len(at))
	for i, x := range at {
		if items[i] != nil {
			continue
		}
		from, _ := r.place(a, x)
		if n := len(gaps) - 1; n >= 0 && from >= gaps[n].to && from+size-gaps[n].from <= gapBytes {
			gaps[n].last, gaps[n].to = i, from+size
		} else {
			gaps = append(gaps, gap{first: i, last: i, from: from, to: from + size})
		}
	}
	load := func(g *gap) { g.bytes, g.err = r.scattered[g.first].read(g.from, int(g.to-g.from), g.to) }
	// Separate goroutines are worth their cost only if the reads wait for a disk.
	cold := r.file.waits.Cold()
	var loading sync.WaitGroup
	for i := range gaps {
		if cold && i < len(gaps)-1 {
			loading.Go(func() { load(&gaps[i]) })
		} else {
			load(&gaps[i])
		}
	}
	loading.Wait()
	r.loaded = true
	clear(r.sheets[:])
	for _, g := range gaps {
		for i := g.first; i <= g.last; i++ {
			if from, _ := r.place(a, at[i]); items[i] == nil {
				items[i] = must(g.bytes, g.err)[from-g.from:][:size]
			}
		}
	}
}

// dense reports whether each row of the part has a vector, so that the blob of ids need not be read.
func (p *part) dense() bool { return int64(p.Count) == int64(p.End-p.First) }

// idOf returns the row id of a part's vector.
func (p *part) idOf(ids *window, at uint32) uint32 {
	if p.dense() {
		return p.First + at
	}
	return ids.uint32(p.Blobs[0], at)
}

// firstFrom finds the first vector whose row id is at least the given id. It returns that vector's position within the current part.
func (r *vectorReader) firstFrom(id uint32) uint32 {
	switch p := r.part; {
	case id <= p.First:
		return 0
	case id >= p.End:
		return uint32(p.Count)
	default:
		return uint32(sort.Search(p.Count, func(i int) bool { return p.idOf(&r.ids, uint32(i)) >= id }))
	}
}

// This method returns the vectors whose rows pass the given Bloom filters. It tests all rows of an index part, so its inner loop is kept
// short.
func (r *vectorReader) sifted(list sieves) vector.Subset {
	return func(first, end uint32, take func([]uint32)) {
		p, batch, lead, rest := r.part, make([]uint32, 0, vector.Batch), list[0], list[1:]
		add := func(at uint32) {
			if batch = append(batch, at); len(batch) == vector.Batch {
				take(batch)
				batch = batch[:0]
			}
		}
		for at := first; at < end; {
			id := p.idOf(&r.ids, at)
			prints := r.rows.printsFrom(id, p.End)
			if p.dense() {
				prints = prints[:min(uint32(len(prints)), end-at)]
				for i := lead.index(prints); i < len(prints); i += 1 + lead.index(prints[i+1:]) {
					if rest.pass(prints[i]) {
						add(at + uint32(i))
					}
				}
				at += uint32(len(prints))
				continue
			}
			ids := numbers[uint32](r.ids.bytes(p.Blobs[0][0]+4*int64(at), 4))
			for _, next := range ids[:min(uint32(len(ids)), end-at)] {
				if next-id >= uint32(len(prints)) {
					break
				}
				if x := prints[next-id]; lead.has(x) && rest.pass(x) {
					add(at)
				}
				at++
			}
		}
		take(batch)
	}
}
