// Package fastlz4 writes the LZ4 blocks of SSTable chunks. Compression is the largest part of a compaction, and this encoder is faster than
// the LZ4 library's, as BenchmarkCompress shows. Any LZ4 decoder reads its blocks.
package fastlz4

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"sync"

	"github.com/pierrec/lz4/v4"
)

// An LZ4 block is a list of sequences. Each sequence has literals and a match of at least lz4MinMatch bytes, and begins with a token byte.
// The high four bits of that byte are the number of literals. The low four bits are the length of the match minus lz4MinMatch. In either
// half, the value lz4Full means that more length bytes follow. The last sequence has only literals, of which there are at least
// lz4Literals. No match begins in the last lz4Tail bytes. Source: lz4_Block_format.md.
const (
	lz4MinMatch = 4
	lz4Full     = 15
	lz4Literals = 5
	lz4Tail     = 12
)

const (
	// MaxChunk is the length of the longest chunk whose positions fit into 16 bits.
	MaxChunk = 1 << 16
	// Literals are copied in one piece of fixed size, which is faster than a call. What the piece has too much is overwritten later.
	shortLiterals, longLiterals = 16, 64
	lz4HashBits                 = 13
)

// lz4Matcher finds the matches in a chunk.
type lz4Matcher struct {
	// src holds a copy of the chunk. No read at a 16-bit position can leave this array, so the compiler omits the checks of its bounds.
	// The bytes after the chunk are left over from earlier chunks, and have no influence on the result.
	src [MaxChunk + longLiterals]byte
	// seen holds the last position of each hash. It is only a hint, because each match is compared.
	seen [1 << lz4HashBits]uint16
}

var lz4Matchers = sync.Pool{New: func() any { return new(lz4Matcher) }}

// AppendBlock appends the LZ4 block of a chunk of at most MaxChunk bytes. It may overwrite the spare capacity of dst.
func AppendBlock(dst, chunk []byte) []byte {
	m := lz4Matchers.Get().(*lz4Matcher)
	defer lz4Matchers.Put(m)
	return m.appendBlock(dst, chunk)
}

// word returns the eight bytes that begin "skip" bytes after a position.
func (m *lz4Matcher) word(at uint16, skip int) uint64 {
	return binary.LittleEndian.Uint64(m.src[int(at)+skip : int(at)+skip+8])
}

// lz4Hash hashes the first five bytes of a word. Matches of only four bytes would cost more time than they save space.
func lz4Hash(word uint64) uint64 { return word * (0xdcb7a56463 << 24) >> (64 - lz4HashBits) }

// appendBlock appends the LZ4 block of a chunk.
func (m *lz4Matcher) appendBlock(dst, chunk []byte) []byte {
	copy(m.src[:], chunk)
	clear(m.seen[:])
	o := len(dst)
	dst = slices.Grow(dst, lz4.CompressBlockBound(len(chunk))+2*longLiterals)
	dst = dst[:cap(dst)]
	// The literals of the current sequence begin at "start". Each round looks for a match at the position s and at the two after it.
	start, end := 0, len(chunk)-lz4Literals
	for s := 1; s+2 <= end+lz4Literals-lz4Tail; {
		word := m.word(uint16(s), 0)
		h0, h1 := lz4Hash(word), lz4Hash(word>>8)
		from, second := m.seen[h0], m.seen[h1]
		m.seen[h0], m.seen[h1] = uint16(s), uint16(s+1)
		if uint32(m.word(from, 0)) != uint32(word) {
			h2 := lz4Hash(word >> 16)
			third := m.seen[h2]
			switch m.seen[h2] = uint16(s + 2); {
			case uint32(m.word(second, 0)) == uint32(word>>8):
				s, from = s+1, second
			case uint32(m.word(third, 0)) == uint32(word>>16):
				s, from = s+2, third
			default:
				s += 3 + (s-start)>>5 // the steps grow in data that do not compress
				continue
			}
		}
		equal := bits.TrailingZeros64(m.word(uint16(s), lz4MinMatch)^m.word(from, lz4MinMatch)) >> 3
		match, literals := lz4MinMatch+equal, s-start
		if equal == 8 || s+match > end {
			for ; equal == 8 && s+match < end; match += equal {
				equal = bits.TrailingZeros64(m.word(uint16(s+match), 0)^m.word(from+uint16(match), 0)) >> 3
			}
			match = min(match, end-s)
		}
		switch at := int(uint16(start)); {
		case literals < lz4Full && match < lz4MinMatch+lz4Full:
			out := (*[2 * shortLiterals]byte)(dst[o : o+2*shortLiterals])
			out[0] = byte(literals<<4 | (match - lz4MinMatch))
			*(*[shortLiterals]byte)(out[1:]) = [shortLiterals]byte(m.src[at : at+shortLiterals])
			binary.LittleEndian.PutUint16(out[1+literals&lz4Full:], uint16(s)-from)
			o += literals + 3
		case literals <= longLiterals && match < lz4MinMatch+lz4Full:
			out := (*[2 * longLiterals]byte)(dst[o : o+2*longLiterals])
			out[0], out[1] = byte(lz4Full<<4|(match-lz4MinMatch)), byte(literals-lz4Full)
			*(*[longLiterals]byte)(out[2:]) = [longLiterals]byte(m.src[at : at+longLiterals])
			binary.LittleEndian.PutUint16(out[2+literals:], uint16(s)-from)
			o += literals + 4
		default:
			o = len(appendLZ4(dst[:o], chunk[start:s], s-int(from), match))
		}
		s += match
		start = s
	}
	return appendLZ4(dst[:o], chunk[start:], 0, 0)
}

// appendLZ4 appends a sequence; the last one has no match.
func appendLZ4(dst, literals []byte, distance, match int) []byte {
	more := max(match-lz4MinMatch, 0)
	dst = append(dst, byte(min(len(literals), lz4Full)<<4|min(more, lz4Full)))
	dst = append(appendLZ4Count(dst, len(literals)), literals...)
	if match == 0 {
		return dst
	}
	return appendLZ4Count(append(dst, byte(distance), byte(distance>>8)), more)
}

// appendLZ4Count appends the part of a length that does not fit into a token.
func appendLZ4Count(dst []byte, n int) []byte {
	if n < lz4Full {
		return dst
	}
	for n -= lz4Full; n >= 0xff; n -= 0xff {
		dst = append(dst, 0xff)
	}
	return append(dst, byte(n))
}
