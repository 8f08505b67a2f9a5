package memtable

import (
	"bytes"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/request"
)

// A range scan collects partitions in batches. The first batch has firstParts partitions, and later batches grow up to maxParts.
const (
	firstParts = 4
	maxParts   = 64
)

// partsPage is the state of a scan through a range of partitions. It holds the current batch (page) of partition numbers, which all come
// from one shard.
type partsPage struct {
	from    request.KeyBound // start of the next page
	shard   int
	numbers []uint32
	i       int
	more    bool // the shard may have more partitions after the page
	ended   bool // the range ended within the page
}

// startRange goes to the start of the read's range, or to the position after which the read continues.
func (it *Iterator) startRange() {
	pg := &it.parts
	pg.from, pg.more = it.read.Range.Start, true
	if a := it.read.After; a != nil {
		pg.from = request.KeyBound{Token: it.tokens.Token(a.Key), Key: a.Key, Inclusive: a.Clustering != nil}
	}
	if !pg.from.Open {
		pg.shard = int(pg.from.Token.Prefix >> it.table.shift)
	}
	if end := it.read.Range.End; !end.Open && !pg.from.Open && end.Token.Less(pg.from.Token) {
		pg.ended = true
	}
}

// nextInRange advances to the next partition of the range.
func (it *Iterator) nextInRange() bool {
	pg := &it.parts
	if pg.i == len(pg.numbers) && !it.nextParts() {
		return false
	}
	s := &it.table.shards[pg.shard]
	s.mu.RLock()
	defer s.mu.RUnlock()
	p := s.part(pg.numbers[pg.i])
	pg.i++
	var resume [][]byte
	if !it.passed {
		key, _ := p.keyAndRest(s.arena.Chunks())
		resume = it.resumeIn(key)
	}
	it.loadLocked(s, p, resume)
	return true
}

// nextParts collects the next batch of partitions for a range scan, and reports whether there are any.
func (it *Iterator) nextParts() bool {
	pg := &it.parts
	if pg.i > 0 {
		pg.from = request.KeyBound{Token: it.tok, Key: it.key}
	}
	limit := min(max(firstParts, 4*len(pg.numbers)), maxParts)
	pg.numbers, pg.i = pg.numbers[:0], 0
	for !pg.ended {
		if !pg.more {
			pg.shard++
		}
		if pg.shard == len(it.table.shards) {
			return false
		}
		s := &it.table.shards[pg.shard]
		s.mu.RLock()
		it.partsLocked(s, limit)
		s.touchLocked(s.arena.Chunks(), pg.numbers)
		s.mu.RUnlock()
		if len(pg.numbers) > 0 {
			return true
		}
	}
	return false
}

// partsLocked adds up to "limit" partitions of the shard s to the scan's batch. It starts where the previous batch ended.
func (it *Iterator) partsLocked(s *shard, limit int) {
	pg := &it.parts
	pos := s.pool.First(&s.index)
	if from := pg.from; !from.Open {
		pos, _ = s.pool.Seek(&s.index, from.Token.Prefix, func(n uint32) int { return s.compareBound(n, from, false) })
	}
	pg.more = false
	end := it.read.Range.End
	for ; pos.Valid(); pos = s.pool.Next(pos) {
		e := s.pool.Entry(pos)
		if !end.Open && (e.Prefix > end.Token.Prefix || e.Prefix == end.Token.Prefix && s.compareBound(e.Ref, end, true) > 0) {
			pg.ended = true
			return
		}
		if len(pg.numbers) == limit {
			pg.more = true
			return
		}
		pg.numbers = append(pg.numbers, e.Ref)
	}
}

// touchLocked loads the start of the given partitions into the processor's cache, by reading one byte from each cache line. Partitions lie
// in memory in the order in which they were written, not in token order. Reading them one by one would cost three or four cache misses
// for each partition. touchLocked lets the misses of many partitions overlap. Its result only prevents the compiler from removing the
// reads.
//
//go:noinline
func (s *shard) touchLocked(arena slab.Chunks, numbers []uint32) (sum byte) {
	for _, n := range numbers {
		sum += s.part(n).shortLength
	}
	var rows [maxParts]slab.Ref
	for i, n := range numbers {
		p := s.part(n)
		if p.longKey != 0 {
			sum += arena.At(p.longKey)[0]
		}
		if p.rows.Len() > 0 {
			rows[i] = slab.Ref(s.pool.Entry(s.pool.First(&p.rows)).Ref)
		}
	}
	for _, ref := range rows[:len(numbers)] {
		if ref != 0 {
			b := arena.At(ref)
			for at := 0; at < min(len(b), touchBytes); at += 64 {
				sum += b[at]
			}
		}
	}
	return sum
}

// touchBytes is how much of a partition's first row touchLocked loads.
const touchBytes = 256

// compareBound compares partition number n with the start or end bound of a range. The caller has already found that their token prefixes
// are equal. An inclusive start sorts before the partition that it names, and an inclusive end sorts after that partition.
func (s *shard) compareBound(n uint32, b request.KeyBound, end bool) int {
	tok, key := s.part(n).key(s.arena.Chunks())
	c := tok.Compare(token.Token{Prefix: tok.Prefix, Rest: b.Token.Rest})
	if c == 0 && b.Key != nil {
		c = bytes.Compare(key, b.Key)
	}
	if c != 0 {
		return c
	}
	if b.Inclusive == end {
		return -1
	}
	return 1
}
