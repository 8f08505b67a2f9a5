package vint

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"testing"
)

// reference encodes a number bit by bit.
func reference(v uint64) []byte {
	size := 1
	for size < 9 && v>>(7*size) != 0 {
		size++
	}
	b := binary.BigEndian.AppendUint64([]byte{0}, v)[9-size:]
	for i := range size - 1 {
		b[0] |= 0x80 >> i
	}
	return b
}

// check compares all encoders and decoders with the reference.
func check(t *testing.T, v uint64) {
	t.Helper()
	want := reference(v)
	if got := Append([]byte{9}, v); got[0] != 9 || !bytes.Equal(got[1:], want) {
		t.Errorf("Append writes %x as %x, want %x", v, got[1:], want)
	}
	var room [9]byte
	if n := Put(&room, v); !bytes.Equal(room[:n], want) {
		t.Errorf("Put writes %x as %x, want %x", v, room[:n], want)
	}
	if Len(v) != len(want) || Size(want[0]) != len(want) {
		t.Errorf("%x has the lengths %d and %d", want, Len(v), Size(want[0]))
	}
	if got, tail, ok := Read(append(slices.Clone(want), 7)); got != v || !ok || string(tail) != "\x07" {
		t.Errorf("Read takes %x for %x, with the tail %x", want, got, tail)
	}
	if _, _, ok := Read(want[:len(want)-1]); ok {
		t.Errorf("Read accepts %x without its last byte", want)
	}
	padded := slices.Concat([]byte{9}, want, bytes.Repeat([]byte{0xff}, 7))
	got, next := At(padded, 1)
	if len(want) == 9 {
		if next <= len(padded) {
			t.Errorf("At accepts %x", want)
		}
	} else if got != v || next != 1+len(want) {
		t.Errorf("At takes %x for %x, and goes on at %d", want, got, next)
	}
	if _, next := At(padded[:8], 1); next <= 8 {
		t.Errorf("At reads %x from seven bytes", want)
	}
	if got, _, ok := ReadSigned(AppendSigned(nil, int64(v))); got != int64(v) || !ok {
		t.Errorf("%d comes back as %d", int64(v), got)
	}
}

func TestAllLengths(t *testing.T) {
	for shift := range 64 {
		check(t, 1<<shift-1)
		check(t, 1<<shift)
		check(t, 1<<shift+1)
	}
	check(t, math.MaxUint64)
}

func FuzzVint(f *testing.F) {
	f.Add(uint64(0x0123456789abcd))
	f.Fuzz(check)
}
