package java

import (
	"slices"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/helenusdb/helenus/internal/ram"
)

// units is a text in UTF-16 code units, by which Java measures and indexes strings.
type units []uint16

// sequence is a CharSequence.
type sequence interface {
	object
	units() units
}

// str is a String. It is immutable.
type str struct{ u units }

var emptyText = &str{}

func (*str) class() *class           { return cString }
func (s *str) units() units          { return s.u }
func (s *str) held(func(object)) int { return 2 * len(s.u) }

func (s *str) equals(m *machine, o object) bool {
	t, ok := o.(*str)
	m.scan(s.u)
	return ok && slices.Equal(s.u, t.u)
}

func (s *str) hash(m *machine) (h int32) {
	m.scan(s.u)
	for _, u := range s.u {
		h = 31*h + int32(u)
	}
	return h
}

func (s *str) compare(m *machine, o object) int {
	return m.compareUnits(s.u, as[*str](o).u, func(u uint16) uint16 { return u })
}

func (m *machine) compareUnits(a, b units, fold func(uint16) uint16) int {
	for i := range min(len(a), len(b)) {
		if m.step(1); a[i] != b[i] && fold(a[i]) != fold(b[i]) {
			return int(fold(a[i])) - int(fold(b[i]))
		}
	}
	return len(a) - len(b)
}

// scan accounts for the CPU time of one pass over u.
func (m *machine) scan(u units) { m.step(len(u) / 8) }

func ascii[T string | []byte](s T) units {
	u := make(units, len(s))
	for i := range u {
		u[i] = uint16(s[i])
	}
	return u
}

func encodeUnits(s string) units {
	u := make(units, 0, len(s))
	for _, r := range s {
		u = utf16.AppendRune(u, r)
	}
	return u
}

// codePoint returns the character at i and its length in units.
func (u units) codePoint(i int) (r rune, n int) {
	if r = rune(u[i]); utf16.IsSurrogate(r) && i+1 < len(u) {
		if pair := utf16.DecodeRune(r, rune(u[i+1])); pair != utf8.RuneError {
			return pair, 2
		}
	}
	return r, 1
}

// appendUTF8 appends u. Half of a surrogate pair becomes a question mark, as in Java.
func (u units) appendUTF8(dst []byte) []byte {
	for i := 0; i < len(u); {
		r, n := u.codePoint(i)
		if i += n; utf16.IsSurrogate(r) {
			r = '?'
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst
}

func (u units) String() string { return string(u.appendUTF8(make([]byte, 0, len(u)))) }

// goText converts a Java text to a Go string, and charges the memory to the call.
func (m *machine) goText(u units) string {
	m.alloc(2 * len(u))
	return u.String()
}

// text returns a new String.
func (m *machine) text(s string) value {
	m.alloc(objectBytes + 2*len(s))
	return ref(&str{encodeUnits(s)})
}

func (m *machine) concat(parts ...units) units {
	n := 0
	for _, p := range parts {
		n += len(p)
	}
	m.alloc(objectBytes + 2*n)
	if n <= copyAtOnce {
		return slices.Concat(parts...)
	}
	all := make(units, 0, n)
	for _, p := range parts {
		for piece := range slices.Chunk(p, copyAtOnce) {
			all = append(all, piece...)
			m.pause()
		}
	}
	return all
}

// copyAtOnce is how many UTF-16 code units are copied in one go. A copy cannot be preempted, so the garbage collector must wait for it
// when stopping the world. A longer copy would then make all requests wait.
const copyAtOnce = 64 << 10

// join concatenates parts into a new String.
func (m *machine) join(parts ...units) value { return ref(&str{m.concat(parts...)}) }

// grow makes room for n more elements, as slices.Grow does, and charges the new memory to the call. size is the size of one element in
// bytes.
func grow[S ~[]E, E any](m *machine, s S, n, size int) S {
	if len(s)+n <= cap(s) {
		return s
	}
	room := max(len(s)+n, cap(s)+cap(s)/2, 8)
	m.alloc((room - cap(s)) * size)
	return append(make(S, 0, room), s...)
}

// add appends to a text that is being built.
func (m *machine) add(dst units, parts ...units) units {
	for _, p := range parts {
		m.scan(p)
		dst = append(grow(m, dst, len(p), 2), p...)
	}
	return dst
}

// finish wraps a text that was built with machine.add in a Java String.
func (m *machine) finish(u units) value {
	m.alloc(objectBytes)
	return ref(&str{u})
}

// repeat returns n copies of u.
func (m *machine) repeat(u units, n int) units {
	m.alloc(2 * ram.Times(max(n, 0), len(u)))
	if len(u) == 0 || n <= 0 {
		return nil
	}
	return slices.Repeat(u, n)
}

// search finds a substring in u, and returns its position, or -1. The search begins at position i. It goes forward if the direction is 1,
// and backward if the direction is -1.
func (m *machine) search(u, part units, i, direction int) int {
	if direction > 0 {
		i = min(max(i, 0), len(u))
	} else {
		i = min(i, len(u)-len(part))
	}
	for ; i >= 0 && i+len(part) <= len(u); i += direction {
		n := 0
		for n < len(part) && u[i+n] == part[n] {
			n++
		}
		if m.step(1 + n/8); n == len(part) {
			return i
		}
	}
	return -1
}
