package sai

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/row"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// position identifies a row by its primary key. If it has no clustering, it identifies a whole partition.
type position struct {
	index.Entry
	// This is a 32-bit hash of the row's primary key. Unlike a row id, it is the same in all memtables and SSTables. A row's cells may lie
	// in several of them, so the results of different restrictions are intersected by this hash.
	print uint32
}

// printOf returns the print of a row: a 32-bit hash of its primary key. It hashes the terms of the clustering values, so that equal values
// with different encodings give the same print.
func printOf(t *schema.Table, key []byte, clustering [][]byte, buf *[]byte) uint32 {
	b := append((*buf)[:0], key...)
	for i, v := range clustering {
		b, _ = index.AppendTerm(b, t.Clustering[i].Type, v)
	}
	*buf = b
	return crc32.Checksum(b, castagnoli) * 0x9e3779b1 // the multiplication mixes the CRC into the high bits
}

// store copies p into an arena.
func (p *position) store(a *slab.Arena) slab.Ref {
	var head [12 + 3*binary.MaxVarintLen32]byte
	h := binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(head[:0], p.Token.Prefix), p.print)
	for _, n := range [...]int{len(p.Token.Rest), len(p.Key), len(p.Clustering)} {
		h = binary.AppendUvarint(h, uint64(n))
	}
	ref, b := a.Alloc(len(h) + len(p.Token.Rest) + len(p.Key) + len(p.Clustering))
	_ = append(append(append(append(b[:0], h...), p.Token.Rest...), p.Key...), p.Clustering...)
	return ref
}

// This function decodes the position that position.store has written at the start of b. The result shares memory with b.
func stored(b []byte) (p position) {
	p.Token.Prefix, p.print = binary.LittleEndian.Uint64(b), storedPrint(b)
	r := row.Reader{B: b[12:]}
	rest, key, clustering := r.Uvarint(), r.Uvarint(), r.Uvarint()
	p.Token.Rest, p.Key = string(r.B[:rest]), r.B[rest:rest+key:rest+key]
	if clustering > 0 {
		p.Clustering = r.B[rest+key:][:clustering:clustering]
	}
	return p
}

func storedPrint(b []byte) uint32 { return binary.LittleEndian.Uint32(b[8:]) }

// detach returns a copy of e that shares no memory with e.
func detach(e index.Entry) index.Entry {
	b := append(append(make([]byte, 0, len(e.Key)+len(e.Clustering)), e.Key...), e.Clustering...)
	if e.Key = b[:len(e.Key):len(e.Key)]; e.Clustering != nil {
		e.Clustering = b[len(e.Key):]
	}
	return e
}

func sameRow(t *schema.Table, a, b index.Entry) bool {
	return bytes.Equal(a.Key, b.Key) && index.Compare(t, a, b) == 0
}

// sieve is a Bloom filter over the 32-bit hashes of rows' primary keys. Each hash sets three bits within a single word, so a test needs
// only one memory load. A sieve can be small enough to stay in the processor's cache.
type sieve struct {
	words []uint64
	shift uint8
}

// sieveBits limits the size of a sieve, a Bloom filter of row keys, to 2^sieveBits words.
const sieveBits = 20

// newSieve returns a Bloom filter for the given number of row key hashes (prints), with 32 to 64 bits for each. About one in a thousand
// other hashes passes the filter.
func newSieve(count int) *sieve {
	n := uint8(6)
	for n < sieveBits && 2<<n < count {
		n++
	}
	return &sieve{make([]uint64, 1<<n), 32 - n}
}

func bitsOf(p uint32) uint64 { return 1<<(p&63) | 1<<(p>>6&63) | 1<<(p>>12&63) }

func (s *sieve) add(p uint32) { s.words[p>>(s.shift&31)] |= bitsOf(p) }

func (s *sieve) has(p uint32) bool { return bitsOf(p)&^s.words[p>>(s.shift&31)] == 0 }

// index returns the position of the first hash in the slice that passes the Bloom filter, or the slice's length if none does. The function
// is not inlined, so that its loop can keep all variables in registers.
//
//go:noinline
func (s *sieve) index(prints []uint32) int {
	words, shift := s.words, s.shift&31
	for i, p := range prints {
		if w := words[p>>shift]; w>>(p&63)&(w>>(p>>6&63))&(w>>(p>>12&63))&1 != 0 {
			return i
		}
	}
	return len(prints)
}

// sieves is a list of Bloom filters of row key hashes. A hash passes the list if it passes each filter.
type sieves []*sieve

func (list sieves) pass(p uint32) bool {
	for _, s := range list {
		if !s.has(p) {
			return false
		}
	}
	return true
}
