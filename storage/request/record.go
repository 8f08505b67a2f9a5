package request

import (
	"encoding/binary"
	"math/bits"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// EncodeMutations appends the encoding of mutations that are applied atomically, as one record:
//
//	count    uvarint, then each:
//	  table  16 bytes
//	  flags  byte: 1 for a counter mutation, plus 2 for Mutation.Entering, plus 4 for Mutation.Late
//	  token  prefix as 8 bytes little-endian; rest, with its length
//	  key    with its length
//	  data   with its length
func EncodeMutations(dst []byte, ms []Mutation) []byte {
	if dst == nil {
		dst = make([]byte, 0, EncodedSize(ms))
	}
	head, tail := EncodeInTwo(dst, ms)
	return append(head, tail...)
}

// EncodeInTwo encodes mutations as EncodeMutations does, but returns the encoding in two pieces. The piece "tail" is the data of the last
// mutation, which may be large and is not copied.
func EncodeInTwo(dst []byte, ms []Mutation) (head, tail []byte) {
	dst = binary.AppendUvarint(dst, uint64(len(ms)))
	for i := range ms {
		m := &ms[i]
		dst = append(append(dst, tail...), m.Table.ID[:]...)
		flags := byte(0)
		if m.Counter {
			flags = 1
		}
		if m.Entering {
			flags |= 2
		}
		if m.Late {
			flags |= 4
		}
		dst = append(dst, flags)
		dst = binary.LittleEndian.AppendUint64(dst, m.Token.Prefix)
		dst = binary.AppendUvarint(dst, uint64(len(m.Token.Rest)))
		dst = append(dst, m.Token.Rest...)
		dst = binary.AppendUvarint(dst, uint64(len(m.Key)))
		dst = append(dst, m.Key...)
		dst = binary.AppendUvarint(dst, uint64(len(m.Data)))
		tail = m.Data
	}
	return dst, tail
}

// EncodedSize returns the number of bytes that EncodeMutations appends.
func EncodedSize(ms []Mutation) int {
	n := uvarintLen(len(ms))
	for i := range ms {
		m := &ms[i]
		n += 16 + 1 + 8
		for _, l := range [...]int{len(m.Token.Rest), len(m.Key), len(m.Data)} {
			n += uvarintLen(l) + l
		}
	}
	return n
}

// uvarintLen returns the length of a uvarint.
func uvarintLen(v int) int { return (bits.Len64(uint64(v)|1) + 6) / 7 }

// minMutation is the length of the shortest mutation in a record.
const minMutation = 16 + 1 + 8 + 1 + 1 + 1

// DecodeMutations decodes a record of mutations. The callback "lookup" finds a table by its id. A mutation of an unknown table gets a nil
// Table and is not validated. All other mutations are validated completely, so later code can rely on them. A value that no SSTable can hold
// is taken out, as Fault describes. The mutations' keys and data share b's memory. The only possible error is row.ErrEncoding.
func DecodeMutations(b []byte, lookup func(schema.UUID) *schema.Table) ([]Mutation, error) {
	var ms []Mutation
	scratch := checkedRows.Get().(*row.Row)
	defer putChecked(scratch)
	err := SplitMutations(b, func(n, _ int, _ uint64, one []byte) error {
		if ms == nil {
			ms = make([]Mutation, 0, n)
		}
		m, err := DecodeMutation(one, lookup, scratch)
		ms = append(ms, m)
		return err
	})
	if err != nil {
		return nil, err
	}
	return ms, nil
}

// DecodeReadable is like DecodeMutations, but leaves out what it cannot decode. It is for a record of the commit log whose unreadable
// mutations the replay sets aside.
func DecodeReadable(b []byte, lookup func(schema.UUID) *schema.Table) (ms []Mutation) {
	scratch := checkedRows.Get().(*row.Row)
	defer putChecked(scratch)
	_ = SplitMutations(b, func(_, _ int, _ uint64, one []byte) error {
		if m, err := DecodeMutation(one, lookup, scratch); err == nil {
			ms = append(ms, m)
		}
		return nil
	})
	return ms
}

// checkedRows pools the rows into which mutations are decoded for validation.
var checkedRows = sync.Pool{New: func() any { return new(row.Row) }}

func putChecked(r *row.Row) {
	const mostCells = 64
	if cap(r.Cells) <= mostCells {
		clear(r.Cells[:cap(r.Cells)])
		clear(r.Clustering[:cap(r.Clustering)])
		checkedRows.Put(r)
	}
}

// SplitMutations calls f for each mutation in a record. The parameter "count" of f is the number of mutations in the record. The parameter
// "at" is the mutation's offset in b, "prefix" is the prefix of its token, and "one" holds its bytes for DecodeMutation. SplitMutations
// returns the first error of f, or row.ErrEncoding if the record is malformed.
func SplitMutations(b []byte, f func(count, at int, prefix uint64, one []byte) error) error {
	r := row.Reader{B: b}
	n := r.Uvarint()
	if r.Bad || n > uint64(len(r.B)/minMutation) {
		return row.ErrEncoding
	}
	for range n {
		if len(r.B) < minMutation {
			return row.ErrEncoding
		}
		start := r.B
		prefix := binary.LittleEndian.Uint64(r.B[17:])
		r.B = r.B[25:]
		for range 3 {
			r.Bytes()
		}
		if r.Bad {
			return row.ErrEncoding
		}
		if err := f(int(n), len(b)-len(start), prefix, start[:len(start)-len(r.B)]); err != nil {
			return err
		}
	}
	if len(r.B) > 0 {
		return row.ErrEncoding
	}
	return nil
}

// DecodeMutation decodes one of the mutations that SplitMutations has found, by the rules of DecodeMutations. The row "scratch" is only a
// buffer for the validation, and the caller can reuse it.
func DecodeMutation(one []byte, lookup func(schema.UUID) *schema.Table, scratch *row.Row) (Mutation, error) {
	r := row.Reader{B: one[16:]}
	flags := r.Byte()
	m := Mutation{Table: lookup(schema.UUID(one[:16])), Counter: flags&1 != 0, Entering: flags&2 != 0, Late: flags&4 != 0}
	m.Token = token.Token{Prefix: uint64(r.Int64())}
	m.Token.Rest = string(r.Bytes())
	m.Key, m.Data = r.Bytes(), r.Bytes()
	if r.Bad {
		return Mutation{}, row.ErrEncoding
	}
	if m.Table != nil {
		if err := m.check(scratch); err != nil {
			return Mutation{}, err
		}
	}
	return m, nil
}
