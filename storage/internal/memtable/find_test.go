package memtable

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
)

// TestSharedPrefixes compares the index with a map where many, some or no partitions share a token prefix.
func TestSharedPrefixes(t *testing.T) {
	for _, prefixes := range []uint64{1, 50, 10_000, 1 << 40} {
		var s shard
		r, want := rand.New(rand.NewPCG(prefixes, 1)), map[uint64]*partition{}
		for range 60_000 {
			n := r.Uint64N(30_000)
			tok, key := token.Token{Prefix: n * 7919 % prefixes}, binary.BigEndian.AppendUint64(nil, n)
			if s.find(tok, key) != want[n] {
				t.Fatalf("%d prefixes: wrong partition for key %d", prefixes, n)
			}
			if want[n], _ = s.partition(tok, key); s.index.Len() != len(want) {
				t.Fatalf("%d prefixes: %d partitions after key %d, want %d", prefixes, s.index.Len(), n, len(want))
			}
		}
	}
}

func BenchmarkFind(b *testing.B) {
	for _, n := range []uint64{1000, 100_000, 2_000_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			var s shard
			key := make([]byte, 8)
			for i := range n {
				binary.BigEndian.PutUint64(key, i)
				s.partition(token.Murmur3{}.Token(key), key)
				s.arena.Alloc(128) // its row
			}
			for b.Loop() {
				binary.BigEndian.PutUint64(key, rand.Uint64N(n))
				if s.find(token.Murmur3{}.Token(key), key) == nil {
					b.Fatal("a partition is missing")
				}
			}
		})
	}
}
