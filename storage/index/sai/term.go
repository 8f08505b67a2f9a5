package sai

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// gram is the length in bytes of the n-grams in an index for substring search. A text longer than maxGrammed has too many n-grams. It
// gets the empty term instead, and is a candidate for every search.
const gram, maxGrammed = 4, 4 << 10

// prefixOf returns the first bytes of a term as a number, which decides most comparisons.
func prefixOf(term []byte) uint64 {
	var b [8]byte
	copy(b[:], term)
	return binary.BigEndian.Uint64(b[:])
}

// termKind is the kind of index that keeps a sorted dictionary from terms to rows. It serves equality and range restrictions, searches for
// elements of collections, and text searches.
type termKind struct{ *Index }

// This method calls yield with each term of a row. A term is valid only during that call, and the same term may be passed several times.
func (k termKind) each(r *written, yield func(term []byte)) {
	var one [1]row.Cell
	def, cells := k.Def, k.cells(r, &one)
	for i := range cells {
		c := &cells[i]
		v := c.Value
		if def.Target == schema.TargetKeys || def.Target == schema.TargetValues && def.Column.Type.Kind == types.Set {
			v = c.Path
		}
		switch {
		case c.IsTombstone():
		case def.Target == schema.TargetEntries:
			r.terms = index.AppendEntryTerm(r.terms[:0], k.Def, c.Path, v)
			yield(r.terms)
		case def.Analysis == nil:
			k.eachOfValue(r, v, yield)
		default:
			for text := range def.Analysis.Terms(v) {
				k.eachOfValue(r, text, yield)
			}
		}
	}
}

func (k termKind) eachOfValue(r *written, v []byte, yield func([]byte)) {
	switch {
	case !request.HasGrams(k.Def):
		r.terms, _ = index.AppendTerm(r.terms[:0], index.ValueType(k.Def), v)
		yield(r.terms)
	case len(v) == 0 || len(v) > maxGrammed:
		yield(nil)
	default:
		for i := range v {
			yield(v[i:min(i+gram, len(v))])
		}
	}
}

// span is the range of terms [low, high). If high is nil, the range has no upper limit.
type span struct{ low, high []byte }

// This function returns the smallest term that is greater than the given one.
func after(term []byte) []byte { return append(slices.Clip(term), 0) }

func only(term []byte) span { return span{term, after(term)} }

func (s span) isPoint() bool {
	return len(s.high) == len(s.low)+1 && s.high[len(s.low)] == 0 && bytes.HasPrefix(s.high, s.low)
}

func (s span) endsBefore(term []byte) bool { return s.high != nil && bytes.Compare(s.high, term) <= 0 }

// This function returns the range of all terms that start with the given prefix.
func beginning(prefix []byte) span {
	prefix = prefix[:min(len(prefix), index.KeptBytes)]
	for n, b := range slices.Backward(prefix) {
		if b < 0xff {
			return span{prefix, append(slices.Clip(prefix[:n]), b+1)}
		}
	}
	return span{low: prefix}
}
