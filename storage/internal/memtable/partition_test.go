package memtable

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

func TestPartitionFillsOneCacheLine(t *testing.T) {
	if partitionSize != 64 {
		t.Errorf("a partition takes %d bytes, and not the 64 of a cache line", partitionSize)
	}
}

// TestKeysOfAllLengths mixes keys that fit into their partition with keys in the arena. The keys consist of zeros, and all tokens have
// the same prefix, so only the lengths tell the partitions apart.
func TestKeysOfAllLengths(t *testing.T) {
	const lengths = 40
	var s shard
	rests := []string{"", "rest"}
	for n := range lengths {
		for _, rest := range rests {
			s.partition(token.Token{Prefix: 7, Rest: rest}, make([]byte, n*17%lengths))
		}
	}
	for _, when := range []string{"before", "after"} {
		pos := s.pool.First(&s.index)
		for _, rest := range rests {
			for n := range lengths {
				p, want := s.part(s.pool.Entry(pos).Ref), token.Token{Prefix: 7, Rest: rest}
				if tok, key := p.key(s.arena.Chunks()); tok != want || !bytes.Equal(key, make([]byte, n)) || cap(key) != n || s.find(tok, key) != p {
					t.Fatalf("%s a collection, the key of %d bytes with the token %v is %x with the token %v", when, n, want, key, tok)
				}
				pos = s.pool.Next(pos)
			}
		}
		s.collect(row.NewLayout(testTable(false)))
	}
}

// TestBoundsOnNumbers compares slices with a filter. The memtable places a bound among numbers without reading the rows, except for the
// lowest number, whose prefix is that of the empty value.
func TestBoundsOnNumbers(t *testing.T) {
	for _, descending := range []bool{false, true} {
		table, stored := testTable(false), [][]byte{{}, num(math.MinInt32), num(-1), num(0), num(1), num(math.MaxInt32)}
		if table.Clustering[0].Desc = descending; descending {
			slices.Reverse(stored)
		}
		m := New(table)
		for _, c := range stored {
			change(t, m, func(b *request.Builder) {
				b.Row([][]byte{c})
				b.Liveness(row.Liveness{Timestamp: 1, Expiry: row.NoLocal})
			})
		}
		for i := range len(stored) * len(stored) * 8 {
			first, last, flags := i%len(stored), i/len(stored)%len(stored), i/len(stored)/len(stored)
			start := row.Bound{Values: stored[first : first+1], Inclusive: flags&1 != 0}
			end := row.Bound{Values: stored[last : last+1], Inclusive: flags&2 != 0}
			read := &request.Read{Table: table, Keys: [][]byte{queueKey}, Slices: []row.Slice{{Start: start, End: end}}, Reversed: flags&4 != 0}
			var got, want [][]byte
			for at, c := range stored {
				if (at > first || at == first && start.Inclusive) && (at < last || at == last && end.Inclusive) {
					want = append(want, c)
				}
			}
			if read.Reversed {
				slices.Reverse(want)
			}
			for it := m.Read(t.Context(), read, token.Murmur3{}); it.NextPartition(); {
				for r := it.NextRow(); r != nil; r = it.NextRow() {
					got = append(got, r.Clustering[0])
				}
			}
			if !slices.EqualFunc(got, want, bytes.Equal) {
				t.Errorf("descending %v, reversed %v, from %v to %v: got %x, want %x", descending, read.Reversed, start, end, got, want)
			}
		}
	}
}
