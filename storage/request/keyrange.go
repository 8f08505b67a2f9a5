package request

import (
	"bytes"
	"sort"

	"github.com/helenusdb/helenus/cql/token"
)

// Before reports whether a partition comes before the range.
func (r *KeyRange) Before(tok token.Token, key []byte) bool {
	b := &r.Start
	if b.Open {
		return false
	}
	c := b.compare(tok, key)
	return c < 0 || c == 0 && !b.Inclusive
}

// Behind reports whether a partition comes after the range.
func (r *KeyRange) Behind(tok token.Token, key []byte) bool {
	b := &r.End
	if b.Open {
		return false
	}
	c := b.compare(tok, key)
	return c > 0 || c == 0 && !b.Inclusive
}

// Skips reports whether a partition lies in a gap between the ranges of r.Within, so that the read leaves it out.
func (r *Read) Skips(tok token.Token, key []byte) bool {
	i := sort.Search(len(r.Within), func(i int) bool { return !r.Within[i].Behind(tok, key) })
	return r.Within != nil && (i == len(r.Within) || r.Within[i].Before(tok, key))
}

// compare compares a partition with the bound. The result is 0 if the bound names this partition.
func (b *KeyBound) compare(tok token.Token, key []byte) int {
	if c := tok.Compare(b.Token); c != 0 || b.Key == nil {
		return c
	}
	return bytes.Compare(key, b.Key)
}
