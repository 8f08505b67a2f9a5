package sstable

import (
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
)

// Piece is the part of an SSTable that lies in some token ranges. Share is the result of Reader.Share for those ranges.
type Piece struct {
	Ranges token.Ranges
	Share  float64
}

// Divide divides the part of the SSTable in some ranges into pieces with at most the given share. It leaves out empty pieces. A piece is
// larger if all of its tokens have the same prefix.
func (r *Reader) Divide(ranges token.Ranges, most float64) ([]Piece, error) {
	return r.divide(ranges, most, r.firstToken.Prefix, r.lastToken.Prefix)
}

// divide is Divide for ranges whose partitions have token prefixes from "low" to "high".
func (r *Reader) divide(ranges token.Ranges, most float64, low, high uint64) ([]Piece, error) {
	share, err := r.Share(ranges)
	if err != nil || share == 0 {
		return nil, err
	}
	if share <= most || high-low < 2 {
		return []Piece{{ranges, share}}, nil
	}
	middle := low + (high-low)/2
	upper := ranges.Without(token.Ranges{{End: r.tokenAt(middle)}})
	first, err := r.divide(ranges.Without(upper), most, low, middle)
	if err != nil {
		return nil, err
	}
	second, err := r.divide(upper, most, middle, high)
	return slices.Concat(first, second), err
}

// tokenAt returns a token with the given prefix that is valid for the SSTable's partitioner.
func (r *Reader) tokenAt(prefix uint64) token.Token {
	if r.lastToken.Rest == "" {
		return token.Token{Prefix: prefix}
	}
	var value [16]byte // RandomPartitioner needs this length
	binary.BigEndian.PutUint64(value[:], prefix)
	return token.Token{Prefix: prefix, Rest: string(value[:])}
}
