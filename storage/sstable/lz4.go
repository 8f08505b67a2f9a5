package sstable

import (
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/s2"
	"github.com/pierrec/lz4/v4"
)

// An LZ4 block is a list of sequences. Each sequence has literals and a match of at least lz4MinMatch bytes, and begins with a token byte.
// The high four bits of that byte are the number of literals. The low four bits are the length of the match minus lz4MinMatch. In either
// half, the value lz4Full means that more length bytes follow. The last sequence has only literals, and no match begins in the last
// lz4Tail bytes. Source: lz4_Block_format.md.
const (
	lz4MinMatch = 4
	lz4Full     = 15
	lz4Tail     = 12
)

// lz4Fast implements LZ4Compressor of type fast.
//
// It compresses with Snappy, whose assembler code finds matches quickly, and converts the result to LZ4, because both
// formats express the same operations. This is twice as fast as the LZ4 library, and the result is no larger.
type lz4Fast struct {
	snappy []byte
	long   lz4.Compressor
}

// maxSnappyChunk is the maximum chunk length for which the result can be converted to LZ4.
const maxSnappyChunk = 1 << 16

func (l *lz4Fast) compress(dst, chunk []byte) ([]byte, error) {
	if len(chunk) <= lz4Tail || len(chunk) > maxSnappyChunk {
		return lz4Block(dst, chunk, l.long.CompressBlock)
	}
	dst = slices.Grow(dst, 4+lz4.CompressBlockBound(len(chunk)))
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(chunk)))
	head := chunk[:len(chunk)-lz4Tail]
	l.snappy = slices.Grow(l.snappy[:0], s2.MaxEncodedLen(len(head)))
	return appendSnappyAsLZ4(dst, chunk, s2.EncodeSnappy(l.snappy[:cap(l.snappy)], head))
}

// appendSnappyAsLZ4 converts a Snappy block to an LZ4 block for the given chunk, and appends the result. The Snappy block covers all but
// the last lz4Tail bytes of the chunk. A Snappy block consists of the uncompressed length, followed by tagged elements. Each element is
// either a literal or a copy. Copies are short, so a long match consists of several copies. Source: format_description.txt of Snappy.
func appendSnappyAsLZ4(dst, chunk, snappy []byte) ([]byte, error) {
	_, n := binary.Uvarint(snappy)
	b := snappy[max(n, 0):]
	// These variables describe the current LZ4 sequence. Its literals begin at the offset "start". The match that follows the literals
	// ends at the offset "pos".
	start, pos, match, distance := 0, 0, 0, 0
	short := false // some match is too short for LZ4
	for len(b) >= 2 {
		tag := int(b[0])
		length, from := 1+tag>>2, 0
		var size int
		switch {
		case tag&3 == 0 && length <= 60:
			size = 1 + length
		case tag&3 == 0 && length == 61:
			length = 1 + int(b[1])
			size = 2 + length
		case tag&3 == 0 && length == 62 && len(b) > 2:
			length = 1 + int(b[1]) + int(b[2])<<8
			size = 3 + length
		case tag&3 == 1:
			length, from, size = 4+tag>>2&7, tag>>5<<8+int(b[1]), 2
		case tag&3 == 2 && len(b) > 2:
			from, size = int(b[1])+int(b[2])<<8, 3
		default:
			return dst, errChunkData
		}
		if match > 0 && from != distance {
			dst = appendLZ4(dst, chunk[start:pos-match], distance, match)
			start, match, short = pos, 0, short || match < lz4MinMatch
		}
		if from > 0 {
			distance = from
			match += length
		}
		pos += length
		b = b[min(size, len(b)):]
	}
	if match > 0 {
		dst = appendLZ4(dst, chunk[start:pos-match], distance, match)
		start, short = pos, short || match < lz4MinMatch
	}
	if short || pos != len(chunk)-lz4Tail {
		return dst, errChunkData // the Snappy format has changed
	}
	return appendLZ4(dst, chunk[start:], 0, 0), nil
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
