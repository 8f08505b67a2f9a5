package sstable

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/prefetch"
)

// maxFilter limits the size of Filter.db, which is read as a whole. Cassandra writes at most 2 GiB.
const maxFilter = 2<<30 + 16

// maxHashes limits the number of hash functions; Cassandra uses at most 20.
const maxHashes = 64

// filter is a Bloom filter of the partition keys. Bit i is bit i&7 of byte i>>3. Source:
// org.apache.cassandra.utils.BloomFilter.
type filter struct {
	hashes int
	bits   []byte
	// n is the number of bits. The field "inverse" is math.MaxUint64/n, which lets the method filter.bit multiply instead of dividing.
	n, inverse uint64
}

// setBits gives the filter its bits.
func (f *filter) setBits(b []byte) {
	f.bits, f.n = b, uint64(len(b))*8
	f.inverse = math.MaxUint64 / f.n
}

// filterHead is the number of bytes in Filter.db before the bits.
const filterHead = 8

// openFilter finds out whether the SSTable has a Bloom filter, and loads it if there is room.
func (r *Reader) openFilter() error {
	size := r.sums.of(CompFilter).size
	if size == 0 {
		info, err := r.fs.Stat(r.path(r.desc.File(CompFilter)))
		if isMissing(err) {
			return nil
		}
		if size = info.Size; err != nil {
			return err
		}
	}
	r.filterSize = size
	if r.budget.declare(&r.filter.partState, max(size-filterHead, 1)); r.onDemand {
		return nil
	}
	err := r.filter.preload(r, r.readFilter)
	if isDamage(err) {
		r.budget.withdraw(&r.filter)
		r.filter.size = 0
	}
	if isMissing(err) {
		return nil
	}
	return r.without(err)
}

// readFilter reads Filter.db.
func (r *Reader) readFilter() (*filter, error) {
	name := r.desc.File(CompFilter)
	b, err := readSmall(r.fs, r.dir, name, maxFilter)
	if err != nil {
		return nil, err
	}
	return parseFilter(b, name, r.desc.Version)
}

// reloadFilter reads Filter.db for an SSTable that is already in use. Since Open, the file may have been replaced by the filter of another
// SSTable with the same name, and that filter would hide rows. So reloadFilter calls Reader.Unchanged, unless Checksums.db has already
// confirmed that the filter is the right one.
func (r *Reader) reloadFilter() (*filter, error) {
	f, err := r.readFilter()
	if err != nil || r.sums == nil || r.sums.lost.Load() {
		if err := r.Unchanged(); err != nil {
			return nil, err
		}
	}
	if isDamage(err) {
		r.spoil(err)
	}
	return f, err
}

// parseFilter decodes a filter, which keeps b.
func parseFilter(b []byte, name string, v Version) (*filter, error) {
	c := cursor{b: b, file: name}
	k, words := c.i32(), c.i32()
	if c.err != nil {
		return nil, c.err
	}
	if k <= 0 || k > maxHashes {
		return nil, corrupt(name, 0, "%d hashes", k)
	}
	if words <= 0 || int64(words)*8 != int64(c.left()) {
		return nil, corrupt(name, 4, "%d words do not fit %d bytes", words, c.left())
	}
	f := &filter{hashes: int(k)}
	f.setBits(b[filterHead:])
	if v.oldFilter() {
		for i := 0; i < len(f.bits); i += 8 {
			w := f.bits[i : i+8]
			binary.LittleEndian.PutUint64(w, binary.BigEndian.Uint64(w))
		}
	}
	return f, nil
}

// mayContain reports whether the SSTable may have the key with the given hash.
func (f *filter) mayContain(h1, h2 int64) bool {
	x := h2
	for range f.hashes {
		p := f.bit(x)
		if f.bits[p>>3]&(1<<(p&7)) == 0 {
			return false
		}
		x += h1
	}
	return true
}

// prefetchBits is the number of a key's filter bits that are prefetched. Three bits exclude an absent key in seven of eight cases.
const prefetchBits = 3

// prefetch asks for the memory that mayContain reads first.
func (f *filter) prefetch(h1, h2 int64) {
	for i := range int64(min(f.hashes, prefetchBits)) {
		prefetch.At(&f.bits[f.bit(h2+i*h1)>>3])
	}
}

// bit returns the index of the filter bit for x, a sum of hashes. The index is the absolute value of x modulo n. A division would be slow,
// so the quotient is computed by multiplying with f.inverse, and is corrected if it is one too small.
func (f *filter) bit(x int64) uint64 {
	u := uint64(max(x, -x)) // also correct for the lowest number, whose negative is itself
	q, _ := bits.Mul64(u, f.inverse)
	r := u - q*f.n
	if r >= f.n {
		r -= f.n
	}
	return r
}

// hashKey returns the two halves of a partition key's hash.
func hashKey(key []byte) (h1, h2 int64) { return token.Hash128(key, 0) }
