package sstable

import (
	"math/bits"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
)

// chunkMap leads from a token to the place of its partition in Data.db, so that a lookup need not read Index.db. That file has an entry for
// each partition. The map has one for each step of the data, which is normally one chunk, and so is small enough to stay in memory.
//
// An entry names the partition that covers the step's last byte. So the map also tells whether a partition goes on in the next chunks, and
// one disk read can fetch them all. From its highest bit down, an entry holds:
//
//	48 bits  that partition's token, shortened by chunkMap.rank
//	 1 bit   hasWide: a partition with a block index begins in the step
//	 1 bit   hasStart: some partition begins in the step
//	14 bits  the offset in the step at which the first such partition begins
type chunkMap struct {
	entries []uint64
	step    int64
	// A token's prefix is shortened by subtracting "lowest", and dropping "shift" leading bits, which are then always zero.
	lowest uint64
	shift  int
}

const (
	leastStep, mostStep = 4 << 10, 1 << 14

	hasStart = mostStep
	hasWide  = 2 * hasStart
	rankMask = ^uint64(2*hasWide - 1)
)

// rank shortens a token of the SSTable's range. A higher token never gets a lower rank.
func (m *chunkMap) rank(t token.Token) uint64 { return (t.Prefix - m.lowest) << m.shift & rankMask }

func (r *Reader) mapStep() int64 { return min(max(r.data.chunk, leastStep), mostStep) }

// first returns the first entry that has at least the given rank. Hashed tokens are evenly spread, so two guesses by interpolation come so
// close that the search touches few cache lines.
func (m *chunkMap) first(rank uint64) int {
	const near = 16
	n := len(m.entries)
	perRank := float64(n) / float64(m.entries[n-1]>>1+1)
	guess := min(int(float64(rank>>1)*perRank), n-1)
	guess += int(float64(int64(rank>>1)-int64(m.entries[guess]>>1)) * perRank)
	i, j := min(max(guess-near, 0), n-1), min(max(guess+near, 0), n-1)
	if m.entries[i] >= rank {
		i = 0
	}
	if m.entries[j] < rank {
		j = n
	}
	at, _ := slices.BinarySearch(m.entries[i:j], rank)
	return i + at
}

// buildMap derives the chunk map from Index.db. It hashes only one key for each step.
func (x *bigIndex) buildMap() (*chunkMap, error) {
	r := x.r
	m := &chunkMap{step: r.mapStep(), lowest: r.firstToken.Prefix, shift: bits.LeadingZeros64(r.lastToken.Prefix - r.firstToken.Prefix)}
	m.entries = make([]uint64, ceilDiv(r.data.length, m.step))
	var key []byte
	var highest uint64
	ended, position, ordered := int64(0), int64(-1), true
	// endSteps gives the previous partition's token to the steps before the given one.
	endSteps := func(next int64) {
		rank := m.rank(r.order.token(key))
		for ordered, highest = ordered && rank >= highest, rank; ended < next; ended++ {
			m.entries[ended] |= rank
		}
	}
	w := &window{}
	w.stream(x.pages, scanAhead)
	for at := int64(0); at < x.size && ordered; {
		e, next, err := x.read(w, at)
		if err != nil {
			return nil, r.note(err)
		}
		if r.closed.Load() {
			return nil, errClosed
		}
		if ordered = e.position > position && (at > 0 || e.position == 0); at == 0 || e.position >= (ended+1)*m.step {
			if at > 0 {
				endSteps(e.position / m.step)
			}
			m.entries[ended] = hasStart | uint64(e.position%m.step)
		}
		if e.size > 0 {
			m.entries[ended] |= hasWide
		}
		key, position, at = append(key[:0], e.key...), e.position, next
	}
	if endSteps(int64(len(m.entries))); !ordered || !slices.Equal(key, r.last) {
		return nil, corrupt(x.name, 0, "its entries are out of order, or do not end with the last key")
	}
	return m, nil
}
