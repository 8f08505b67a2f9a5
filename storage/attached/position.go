package attached

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/slab"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// position is a row or, without a clustering, a partition.
type position struct {
	index.Entry
	// print is the same for a row in all sources. A row's cells may lie in several, so restrictions are intersected by it.
	print uint32
}

// printOf returns the print of a row. Clusterings that are equal but written differently have equal terms.
func printOf(t *schema.Table, key []byte, clustering [][]byte, buf *[]byte) uint32 {
	b := append((*buf)[:0], key...)
	for i, v := range clustering {
		b, _ = appendTerm(b, t.Clustering[i].Type, v)
	}
	*buf = b
	return crc32.Checksum(b, castagnoli) * 0x9e3779b1 // the high bits of a CRC do not spread by themselves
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

// stored returns the position at the start of b, whose memory it shares.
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

// detach returns e with bytes of its own.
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

// sieve is a set of prints that may have a few too many.
type sieve struct {
	words []uint64
	shift int
}

// sieveBits is the logarithm of a sieve's greatest size in bits.
const sieveBits = 26

// newSieve returns a sieve with 32 to 64 bits for each of count prints.
func newSieve(count int) *sieve {
	n := 12
	for n < sieveBits && 1<<(n-5) < count {
		n++
	}
	return &sieve{make([]uint64, 1<<(n-6)), 32 - n}
}

func (s *sieve) add(p uint32) { p >>= s.shift; s.words[p/64] |= 1 << (p % 64) }

func (s *sieve) has(p uint32) bool { p >>= s.shift; return s.words[p/64]&(1<<(p%64)) != 0 }

// sieves lets the prints pass that all have.
type sieves []*sieve

func (list sieves) pass(p uint32) bool {
	for _, s := range list {
		if !s.has(p) {
			return false
		}
	}
	return true
}
