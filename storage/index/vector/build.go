package vector

import (
	"cmp"
	"errors"
	"hash/maphash"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"unsafe"
)

const (
	// buildWidth is the beam width (the number of candidates kept) of the search for the neighbors of a new vector.
	buildWidth = 100
	// buildStep is the number of vectors between two reports of progress.
	buildStep = 256
)

// GraphBytes returns the memory that Build needs for each vector.
func (s *Set) GraphBytes() int { return s.CodeSize() + 4*Degree*16/15 + 32 }

// ErrNotInMemory is returned by Build if it needs the vectors in memory, but the set reads them through a Source. That happens if the
// quantized codes are too coarse to distinguish the vectors. Build must then compare the full vectors, and accesses them in random order.
var ErrNotInMemory = errors.New("the graph of these vectors needs them in memory")

// Build builds the search graph for a set, which must not be empty. It returns nil if a graph would not speed up searches. The same set
// always gives the same graph. If the set has a Source, the graph lacks the vectors, so it can only be stored and not searched.
//
// Build reports its progress to the callback "step", passing the number of vectors processed since the previous call. Build stops if the
// callback returns an error.
func Build(s *Set, step func(vectors int) error) (*Graph, error) {
	n := s.Len()
	g := &Graph{Set: s, Twins: make([]uint32, n)}
	if g.Quantizer, g.Codes = quantize(s); g.Codes == nil && s.Metric == DotProduct {
		// Build no graph, because the set has no usable quantized codes. A graph needs distances. For the metric DotProduct, only the
		// codes provide distances (see Quantizer.lift).
		return nil, step(n)
	}
	if s.Source != nil {
		if g.Codes == nil {
			return nil, ErrNotInMemory
		}
		g.Set = &Set{Metric: s.Metric, Dim: s.Dim} // the build only reads the arrays of the graph
	}
	b := builder{walker: g.walker()}
	g.Links = slices.Repeat([]uint32{none}, b.starts[len(b.starts)-1]*Degree)
	order := b.chainTwins()[1:]
	// Shuffle the vectors, because vectors that are adjacent in the set may be close in space, and inserting them in that order would make
	// poor links. The vectors of the upper levels are inserted first.
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	slices.SortStableFunc(order, func(x, y uint32) int { return b.levelOf(y) - b.levelOf(x) })
	for some := range slices.Chunk(order, buildStep) {
		for _, at := range some {
			b.insert(at)
		}
		if err := step(len(some)); err != nil {
			return nil, err
		}
	}
	g.Width, g.Reach = b.calibrate(order)
	b.release()
	return g, step(n - len(order))
}

type builder struct {
	*walker
	chosen, others, kept []near
}

func (b *builder) levelOf(at uint32) int {
	return min(bits.TrailingZeros32(at)/levelBits, len(b.starts)-2)
}

// chainTwins links equal vectors into chains, which it stores in Graph.Twins, and returns the first vector of each chain. Only these first
// vectors get links in the graph, because equal vectors would otherwise crowd out all other neighbors.
func (b *builder) chainTwins() (firsts []uint32) {
	bytesOf := func(at uint32) string {
		p := b.pointOf(at)
		if p.code != nil {
			return unsafe.String((*byte)(unsafe.Pointer(&p.code[0])), len(p.code))
		}
		return unsafe.String((*byte)(unsafe.Pointer(&p.floats[0])), 4*len(p.floats))
	}
	seed, last := maphash.MakeSeed(), make(map[uint64]uint32, len(b.Twins))
	for at := range uint32(len(b.Twins)) {
		h := maphash.String(seed, bytesOf(at))
		if twin, ok := last[h]; ok && bytesOf(twin) == bytesOf(at) {
			b.Twins[twin] = at
		} else {
			firsts = append(firsts, at)
		}
		last[h] = at
	}
	return firsts
}

const (
	leastWidth = 48
	// To choose the beam width, a build makes calibrationProbes test searches, each for the ten nearest neighbors of a vector. A width is
	// accepted if these searches miss at most calibrationMisses neighbors in total.
	calibrationProbes, calibrationMisses = 100, 20
)

// calibrate returns Graph.Width and Graph.Reach. It measures the recall by searching for vectors of the set as if they were not in it.
func (b *builder) calibrate(linked []uint32) (width int, reach float32) {
	// Search for the vectors that were linked last, because they have shaped the graph least.
	probes := linked[max(len(linked)-calibrationProbes, 0):]
	tenth := make([]float32, len(probes))
	for i, at := range probes {
		// The limit covers the ten nearest neighbors and the vector itself.
		p, top := b.pointOf(at), Top{Limit: 11}
		for other := range uint32(len(b.Twins)) {
			top.Offer(other, -b.distance(&p, other))
		}
		tenth[i] = -top.Hits()[len(top.Hits())-1].Score
	}
	for width = leastWidth; width < len(b.Twins)/walkCost; width += width / 2 {
		missed := 0
		for i, at := range probes {
			p, found := b.pointOf(at), 0
			b.enter(&p, 0)
			b.visit(at)
			b.walk(&p, 0, width)
			for _, x := range b.beam {
				for twin := x.at; x.distance <= tenth[i] && found < 10; {
					if found, twin = found+1, b.Twins[twin]; twin == 0 {
						break
					}
				}
			}
			missed += 10 - found
		}
		if missed <= calibrationMisses {
			break
		}
	}
	if slices.Sort(tenth); len(tenth) > 0 {
		reach = min(tenth[len(tenth)*9/10], math.MaxFloat32)
	}
	return width, reach
}

func (b *builder) insert(at uint32) {
	p, top := b.pointOf(at), b.levelOf(at)
	b.enter(&p, top)
	for level := top; level >= 0; level-- {
		b.walk(&p, level, buildWidth)
		b.chosen = b.choose(b.chosen[:0], b.beam, Degree*3/4)
		setLinks(b.links(level, at), b.chosen)
		for _, x := range b.chosen {
			b.link(level, x.at, near{at: at, distance: x.distance})
		}
	}
}

// choose selects at most the given number of neighbors for a vector from the sorted candidates, and appends them to dst. It skips a
// candidate that is nearer to an already chosen neighbor than to the vector itself, so that the links lead in all directions.
func (b *builder) choose(dst, candidates []near, limit int) []near {
	for _, c := range candidates {
		p := b.pointOf(c.at)
		if !slices.ContainsFunc(dst, func(x near) bool { return b.distance(&p, x.at) < c.distance }) {
			if dst = append(dst, c); len(dst) == limit {
				break
			}
		}
	}
	return dst
}

// link adds a neighbor to a vector. If the vector's neighbor list is full, the neighbors are selected again, leaving room for later
// additions.
func (b *builder) link(level int, from uint32, to near) {
	list := b.links(level, from)
	if i := slices.Index(list, none); i >= 0 {
		list[i] = to.at
		return
	}
	p := b.pointOf(from)
	b.others = append(b.others[:0], to)
	for _, at := range list {
		b.others = append(b.others, near{at: at, distance: b.distance(&p, at)})
	}
	slices.SortFunc(b.others, func(x, y near) int { return cmp.Compare(x.distance, y.distance) })
	b.kept = b.choose(b.kept[:0], b.others, Degree-2)
	setLinks(list, b.kept)
}

func setLinks(list []uint32, to []near) {
	for i := range list {
		if list[i] = none; i < len(to) {
			list[i] = to[i].at
		}
	}
}
