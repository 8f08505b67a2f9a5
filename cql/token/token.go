// Package token defines tokens, token ranges, and the partitioners that compute tokens. Source:
// org.apache.cassandra.dht.
package token

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
)

// Token is a position on the ring. For every partitioner, tokens are compared by Prefix and then by Rest. For Murmur3, Prefix is the
// signed token with its top bit flipped, and Rest is empty. For the other partitioners, Rest holds the token's whole value. Prefix then
// holds the first eight bytes of that value, big-endian and padded with zeros.
type Token struct {
	Prefix uint64
	Rest   string
}

// Compare returns the order of a and b on the ring.
func (a Token) Compare(b Token) int {
	if a.Prefix != b.Prefix {
		return cmp.Compare(a.Prefix, b.Prefix)
	}
	return strings.Compare(a.Rest, b.Rest)
}

// Less reports whether a comes before b.
func (a Token) Less(b Token) bool { return a.Compare(b) < 0 }

// Range is the part of the ring after Start, up to and including End: (Start, End]. It wraps around if End is not after
// Start; if they are equal it is the whole ring. Source: org.apache.cassandra.dht.Range.
type Range struct{ Start, End Token }

// Contains reports whether t is in r.
func (r Range) Contains(t Token) bool {
	if c := r.Start.Compare(r.End); c < 0 {
		return r.Start.Less(t) && t.Compare(r.End) <= 0
	} else if c == 0 {
		return true
	}
	return r.Start.Less(t) || t.Compare(r.End) <= 0
}

// Partitioner computes the tokens of partition keys. Implementations are stateless and safe for concurrent use.
type Partitioner interface {
	// Class returns the full Java class name, as in system.local.partitioner.
	Class() string
	// Token returns the token of a serialized partition key. It keeps no reference to the key.
	Token(key []byte) Token
	// Min returns the lowest token. With Murmur3 and RandomPartitioner, only an empty key can have this token.
	Min() Token
	// Max returns the highest token that a key can have.
	Max() Token
	// Format prints a token as system.local.tokens shows it. The method Parse reads that text back.
	Format(t Token) string
	Parse(s string) (Token, error)
	// Append appends t to dst, encoded as a CQL value. The value has the type that the token() function returns: bigint, varint or blob.
	Append(dst []byte, t Token) []byte
	// Decode parses a token that Append has encoded. The result ok is false if v is invalid.
	Decode(v []byte) (t Token, ok bool)
	// Random returns a random token for a new node.
	Random(r *rand.Rand) Token
	// Share returns the fraction of the ring that r covers, between 0 and 1.
	Share(r Range) float64
	// At returns a token within r. The parameter "part" gives the token's position as a fraction of r, between 0 and 1.
	At(r Range, part float64) Token
}

// ByClass returns the partitioner that has the given Java class name. The name may include the Java package.
func ByClass(class string) (Partitioner, error) {
	switch class[strings.LastIndexByte(class, '.')+1:] {
	case "Murmur3Partitioner":
		return Murmur3{}, nil
	case "RandomPartitioner":
		return RandomPartitioner{}, nil
	case "ByteOrderedPartitioner":
		return ByteOrdered{}, nil
	}
	return nil, fmt.Errorf("unknown partitioner %q", class)
}
