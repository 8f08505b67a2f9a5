package memtable

import (
	"bytes"
	"encoding/binary"
	"strings"
	"unsafe"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/row"
)

// partition holds a partition's key, and the addresses of its deletions and rows. It contains no Go pointers, so the garbage collector
// need not scan it. It fills exactly one cache line, because a lookup spends most of its time on waiting for memory.
type partition struct {
	tokenPrefix uint64
	// A key of up to 16 bytes, such as a number or a UUID, is shortKey[:shortLength]. A longer key is in the arena, at the address longKey.
	// So is every key whose token has more than a prefix. Readers use the key without the shard's lock, since its bytes never change.
	shortKey    [16]byte
	shortLength uint8
	statics     uint8 // versions of the static row since their last merge
	longKey     slab.Ref
	static      slab.Ref // newest version of the static row
	del         slab.Ref // deletion
	ranges      uint32   // index in shard.ranges, plus one
	// This tree holds the address of each row's newest version. The field Mark of an entry counts the row's versions since they were last
	// merged.
	rows slab.Tree
	// This is the greatest timestamp that was written to the partition. It is kept per partition, because the clocks of clients disagree
	// too often for one maximum per shard to be useful.
	latest int64
}

const (
	partitionSize = int64(unsafe.Sizeof(partition{}))
	// blockParts is the number of partitions allocated at once.
	blockParts = 32
	// keyHeader is the size of the header of a long key in the arena. The header holds the length of the key (4 bytes) and the length of
	// the rest of the token (4 bytes). The key and the rest of the token follow.
	keyHeader = 8
)

func (s *shard) part(n uint32) *partition { return &s.parts[n/blockParts][n%blockParts] }

// putKey stores the token and the key of a partition.
func (s *shard) putKey(p *partition, tok token.Token, key []byte) {
	if p.tokenPrefix = tok.Prefix; len(key) <= len(p.shortKey) && tok.Rest == "" {
		p.shortLength = uint8(copy(p.shortKey[:], key))
		return
	}
	var b []byte
	p.longKey, b = s.arena.Alloc(keyHeader + len(key) + len(tok.Rest))
	binary.LittleEndian.PutUint32(b, uint32(len(key)))
	binary.LittleEndian.PutUint32(b[4:], uint32(len(tok.Rest)))
	copy(b[keyHeader:], key)
	copy(b[keyHeader+len(key):], tok.Rest)
}

// keyAndRest returns the partition's key, and the part of its token that follows the prefix. Both share the memtable's memory.
func (p *partition) keyAndRest(arena slab.Chunks) (key, rest []byte) {
	if p.longKey == 0 {
		return p.shortKey[:p.shortLength:p.shortLength], nil
	}
	b := arena.At(p.longKey)
	end := keyHeader + int(binary.LittleEndian.Uint32(b))
	return b[keyHeader:end:end], b[end:][:binary.LittleEndian.Uint32(b[4:])]
}

// key returns the partition's token and key. The key shares the memtable's memory.
func (p *partition) key(arena slab.Chunks) (token.Token, []byte) {
	key, rest := p.keyAndRest(arena)
	return token.Token{Prefix: p.tokenPrefix, Rest: string(rest)}, key
}

// compareKey compares partition number n with a given token and key. The caller has already found that the token prefixes are equal, so
// it passes only the rest of the token.
func (s *shard) compareKey(n uint32, rest string, key []byte) int {
	storedKey, storedRest := s.part(n).keyAndRest(s.arena.Chunks())
	if len(storedRest) > 0 || rest != "" {
		if c := strings.Compare(string(storedRest), rest); c != 0 {
			return c
		}
	}
	return bytes.Compare(storedKey, key)
}

// anyKey is a comparison that treats all keys as equal. With it a search goes by the token prefix alone, which partitions seldom share.
func anyKey(uint32) int { return 0 }

// holds reports whether an entry of the shard's index belongs to the given partition key. Neither the partition nor the root of its rows
// is likely to be in the processor's cache. So holds prefetches the root, which makes the two cache misses overlap.
func (s *shard) holds(e *slab.Entry, tok token.Token, key []byte) bool {
	s.pool.PrefetchRoot(e.Mark)
	return s.compareKey(e.Ref, tok.Rest, key) == 0
}

// find returns a partition, or nil.
func (s *shard) find(tok token.Token, key []byte) *partition {
	pos, found := s.pool.Seek(&s.index, tok.Prefix, anyKey)
	if found && !s.holds(s.pool.Entry(pos), tok, key) {
		pos, found = s.pool.Seek(&s.index, tok.Prefix, func(n uint32) int { return s.compareKey(n, tok.Rest, key) })
	}
	if !found {
		return nil
	}
	return s.part(s.pool.Entry(pos).Ref)
}

// partition returns a partition and its entry in the shard's index. It creates the partition if necessary.
func (s *shard) partition(tok token.Token, key []byte) (*partition, *slab.Entry) {
	e, found := s.pool.Insert(&s.index, tok.Prefix, anyKey)
	if found && !s.holds(e, tok, key) {
		e, found = s.pool.Insert(&s.index, tok.Prefix, func(n uint32) int { return s.compareKey(n, tok.Rest, key) })
	}
	if found {
		return s.part(e.Ref), e
	}
	e.Ref = s.count
	if s.count%blockParts == 0 {
		s.parts = append(s.parts, make([]partition, blockParts))
	}
	s.count++
	p := s.part(e.Ref)
	p.latest = row.NoTimestamp
	s.putKey(p, tok, key)
	return p, e
}
