package binread

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"
)

// fields holds one field of each kind.
type fields struct {
	unsigned, small uint64
	signed, fixed   int64
	count           int
	single          byte
	taken, counted  string
}

func read(r *Reader) fields {
	return fields{
		unsigned: r.Uvarint(), small: r.UvarintUpTo(300), signed: r.Varint(), fixed: r.Int64(), count: r.Count(2), single: r.Byte(),
		taken: string(r.Take(2)), counted: string(r.Bytes()),
	}
}

func (f fields) encode() []byte {
	b := binary.AppendUvarint(nil, f.unsigned)
	b = binary.AppendUvarint(b, f.small)
	b = binary.AppendVarint(b, f.signed)
	b = binary.LittleEndian.AppendUint64(b, uint64(f.fixed))
	b = binary.AppendUvarint(b, uint64(f.count))
	b = append(append(b, f.single), f.taken...)
	return append(binary.AppendUvarint(b, uint64(len(f.counted))), f.counted...)
}

var sample = fields{unsigned: math.MaxUint64, small: 300, signed: math.MinInt64, fixed: -2, count: 4, single: 7, taken: "ab", counted: "text"}

func TestFields(t *testing.T) {
	whole := sample.encode()
	r := Reader{B: whole}
	if got := read(&r); got != sample || r.Bad || len(r.B) > 0 {
		t.Errorf("read %+v, and left %+v", got, r)
	}
	tooLarge, tooMany := sample, sample
	tooLarge.small++
	tooMany.count++
	malformed := [][]byte{tooLarge.encode(), tooMany.encode(), bytes.Repeat([]byte{0xff}, 40)}
	for n := range whole {
		malformed = append(malformed, whole[:n])
	}
	for _, b := range malformed {
		r := Reader{B: b}
		read(&r)
		if after := read(&r); after != (fields{}) || len(r.B) > 0 {
			t.Errorf("%x: after the error, read %+v", b, after)
		}
		r = Reader{B: b}
		if got := read(&r); !r.Bad {
			t.Errorf("%x is read as %+v", b, got)
		}
	}
}

func FuzzFields(f *testing.F) {
	f.Add(sample.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		r := Reader{B: b}
		got := read(&r)
		if r.Bad {
			return
		}
		again := Reader{B: append(got.encode(), r.B...)}
		if next := read(&again); next != got || again.Bad {
			t.Errorf("%+v comes back as %+v", got, next)
		}
	})
}
