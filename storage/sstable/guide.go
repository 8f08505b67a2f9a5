package sstable

import "math/bits"

// guide is a lookup table that narrows a search in a sorted list of token prefixes. Tokens are evenly spread hashes, so their high bits
// select a small bucket of the list. In a large index summary, a search with the guide takes two cache misses, where a binary search takes
// six.
type guide struct {
	lowest uint64
	shift  int
	// starts[b] is the number of prefixes in the buckets before b. The last two elements both equal the total number of prefixes.
	starts []uint32
}

// About perBucket prefixes share a bucket.
const perBucket = 4

func newGuide(prefixes []uint64) guide {
	if len(prefixes) == 0 {
		return guide{starts: make([]uint32, 2)}
	}
	g := guide{lowest: prefixes[0]}
	span := prefixes[len(prefixes)-1] - g.lowest
	g.shift = max(bits.Len64(span)-bits.Len(uint(len(prefixes)/perBucket)), 0)
	g.starts = make([]uint32, span>>g.shift+3)
	for _, p := range prefixes {
		g.starts[(p-g.lowest)>>g.shift+1]++
	}
	for b := 1; b < len(g.starts); b++ {
		g.starts[b] += g.starts[b-1]
	}
	return g
}

// around narrows the search for the token prefix p to the indexes [i, j). All prefixes before index i are lower than p, and all prefixes
// from index j on are higher.
func (g *guide) around(p uint64) (i, j int) {
	b := min((max(p, g.lowest)-g.lowest)>>g.shift, uint64(len(g.starts)-2))
	return int(g.starts[b]), int(g.starts[b+1])
}
