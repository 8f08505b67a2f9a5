package java

import (
	"slices"
	"unicode"
	"unicode/utf16"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
)

var (
	cCharSequence = declare("interface java.lang.CharSequence")
	cString       = declare("final java.lang.String : CharSequence; Comparable<String>")
	cLocale       = declare("final java.util.Locale")
)

func defineString() {
	// These three locales all format text alike.
	for _, name := range []string{"ROOT", "US", "ENGLISH"} {
		cLocale.constant(name, cLocale.raw, ref(&enum{of: cLocale, name: map[string]string{"US": "en_US", "ENGLISH": "en"}[name]}))
	}
	s := cCharSequence
	s.def("int length()", func(_ *machine, a args) value { return integer(len(a.units(0))) })
	s.def("char charAt(int)", func(_ *machine, a args) value { return integer(int(a.units(0)[checkTextIndex(a.units(0), a.int(1))])) })
	s.def("CharSequence subSequence(int, int)", substring)

	s = cString
	s.def("new()", func(m *machine, _ args) value { return m.join() })
	s.def("new(String); new(StringBuilder)", func(m *machine, a args) value { return m.join(a.units(0)) })
	s.def("new(char[]); static String valueOf(char[]); static String valueOf(char[], int, int); static String copyValueOf(char[])",
		func(m *machine, a args) value {
			u := m.charsOf(a.array(0))
			from, n := a.or(1, 0), a.or(2, len(u))
			checkRange(cStringIndex, from, from+n, len(u))
			return m.join(u[from : from+n])
		})
	s.def("new(byte[])", func(m *machine, a args) value { return m.text(string(a.array(0).bytes)) })
	for _, k := range []kind{kBoolean, kChar, kInt, kLong, kFloat, kDouble} {
		s.def("static String valueOf("+primitives[k].name+")", func(m *machine, a args) value { return m.join(primitiveText(k, a[0].n)) })
	}
	s.def("byte[] getBytes()", func(m *machine, a args) value { return m.byteArray([]byte(m.goText(a.units(0)))) })
	s.def("char[] toCharArray()", func(m *machine, a args) value {
		chars := m.newArray(arrayOf(primitives[kChar]), len(a.units(0)))
		for i, u := range a.units(0) {
			chars.numbers[i] = int64(u)
		}
		return ref(chars)
	})
	s.def("static String join(CharSequence, CharSequence...); static String join(CharSequence, Iterable<? extends CharSequence>)",
		func(m *machine, a args) value { return m.finish(m.joinAll(nil, a.units(0), nil, a[1].o)) })
	defineStringTests()
	defineStringEdits()
}

func checkTextIndex(u units, i int) int {
	if i < 0 || i >= len(u) {
		throwf(cStringIndex, "String index out of range: %d", i)
	}
	return i
}

func (m *machine) charsOf(a *array) units {
	m.alloc(2 * a.len())
	u := make(units, a.len())
	for i, n := range a.numbers {
		u[i] = uint16(n)
	}
	return u
}

// joinAll formats the elements of an array or collection as one text. It puts the separator between the elements, the text "open" before
// them, and the text "end" after them.
func (m *machine) joinAll(open, separator, end units, of object) units {
	out, k := m.add(nil, open), kClass
	if a, ok := of.(*array); ok {
		k = a.t.elem.kind
	}
	next := m.elements(of)
	for i := 0; ; i++ {
		v, ok := next()
		if !ok {
			return m.add(out, end)
		}
		if m.step(4); i > 0 {
			out = m.add(out, separator)
		}
		if _, is := of.(collection); is && v.o == of {
			out = m.add(out, ascii("(this Collection)"))
		} else {
			out = m.add(out, m.textOf(k, v))
		}
	}
}

func substring(m *machine, a args) value {
	u := a.units(0)
	from, to := a.int(1), a.or(2, len(u))
	checkRange(cStringIndex, from, to, len(u))
	return m.part(a[0].o, from, to)
}

// part returns the substring [from, to) of o. As in Java, the substring that covers a whole String is that same object.
func (m *machine) part(o object, from, to int) value {
	u := as[sequence](o).units()
	switch _, immutable := o.(*str); {
	case immutable && to-from == len(u):
		return ref(o)
	case from == to:
		return ref(emptyText)
	}
	return m.join(u[from:to])
}

func foldUnit(u uint16) uint16 { return uint16(unicode.ToLower(unicode.ToUpper(rune(u)))) }

func (m *machine) hasAt(u, part units, i int) bool {
	m.scan(part)
	return i >= 0 && i+len(part) <= len(u) && slices.Equal(u[i:i+len(part)], part)
}

func defineStringTests() {
	s := cString
	s.def("boolean isEmpty()", func(_ *machine, a args) value { return boolean(len(a.units(0)) == 0) })
	s.def("boolean isBlank()", func(m *machine, a args) value {
		m.step(len(a.units(0)))
		return boolean(!slices.ContainsFunc(a.units(0), func(u uint16) bool { return !isWhitespace(rune(u)) }))
	})
	s.def("int codePointAt(int)", func(_ *machine, a args) value {
		if u := a.units(0); a.int(1) < 0 || a.int(1) >= len(u) {
			throwf(cStringIndex, "index %d, length %d", a.int(1), len(u))
		}
		r, _ := a.units(0).codePoint(a.int(1))
		return integer(int(r))
	})
	s.def("int codePointCount(int, int)", func(m *machine, a args) value {
		checkRange(cIndex, a.int(1), a.int(2), len(a.units(0)))
		u, count := a.units(0)[a.int(1):a.int(2)], 0
		m.scan(u)
		for i := 0; i < len(u); count++ {
			_, n := u.codePoint(i)
			i += n
		}
		return integer(count)
	})
	s.def("boolean contentEquals(CharSequence)", func(m *machine, a args) value {
		return boolean(len(a.units(0)) == len(a.units(1)) && m.hasAt(a.units(0), a.units(1), 0))
	})
	s.def("boolean equalsIgnoreCase(String)", func(m *machine, a args) value {
		return boolean(a[1].o != nil && m.compareUnits(a.units(0), a.units(1), foldUnit) == 0)
	})
	s.def("int compareToIgnoreCase(String)", func(m *machine, a args) value { return integer(m.compareUnits(a.units(0), a.units(1), foldUnit)) })
	s.def("boolean startsWith(String); boolean startsWith(String, int)", func(m *machine, a args) value {
		return boolean(m.hasAt(a.units(0), a.units(1), a.or(2, 0)))
	})
	s.def("boolean endsWith(String)", func(m *machine, a args) value {
		return boolean(m.hasAt(a.units(0), a.units(1), len(a.units(0))-len(a.units(1))))
	})
	s.def("boolean contains(CharSequence)", func(m *machine, a args) value { return boolean(m.search(a.units(0), a.units(1), 0, 1) >= 0) })
	for name, direction := range map[string]int{"int indexOf": 1, "int lastIndexOf": -1} {
		find := func(m *machine, a args, part units) value {
			return integer(m.search(a.units(0), part, a.or(2, -direction*len(a.units(0))), direction))
		}
		for _, c := range []*class{cString, cBuilder, cStringBuffer} {
			c.def(name+"(String); "+name+"(String, int)", func(m *machine, a args) value { return find(m, a, a.units(1)) })
		}
		s.def(name+"(int); "+name+"(int, int)", func(m *machine, a args) value {
			if r := a.int(1); r < 0 || r > unicode.MaxRune {
				return integer(-1)
			}
			return find(m, a, codePointUnits(a.int(1)))
		})
	}
}

func codePointUnits(r int) units {
	switch {
	case r < 0 || r > unicode.MaxRune:
		throwf(cIllegalArgument, "Not a valid Unicode code point: 0x%X", uint32(r))
	case r > 0xffff:
		return utf16.AppendRune(nil, rune(r))
	}
	return units{uint16(r)}
}

func defineStringEdits() {
	s := cString
	s.def("String substring(int); String substring(int, int)", substring)
	s.def("String concat(String)", func(m *machine, a args) value {
		if len(a.units(1)) == 0 {
			return a[0]
		}
		return m.join(a.units(0), a.units(1))
	})
	s.def("String repeat(int)", func(m *machine, a args) value {
		if a.int(1) < 0 {
			throwf(cIllegalArgument, "count is negative: %d", a.int(1))
		}
		return m.finish(m.repeat(a.units(0), a.int(1)))
	})
	trim := func(blank func(rune) bool, left, right bool) builtin {
		return func(m *machine, a args) value {
			u := a.units(0)
			from, to := 0, len(u)
			for ; left && from < to && blank(rune(u[from])); from++ {
				m.step(1)
			}
			for ; right && from < to && blank(rune(u[to-1])); to-- {
				m.step(1)
			}
			return m.part(a[0].o, from, to)
		}
	}
	s.def("String trim()", trim(func(r rune) bool { return r <= ' ' }, true, true))
	s.def("String strip()", trim(isWhitespace, true, true))
	s.def("String stripLeading()", trim(isWhitespace, true, false))
	s.def("String stripTrailing()", trim(isWhitespace, false, true))
	for name, upper := range map[string]bool{"String toUpperCase": true, "String toLowerCase": false} {
		s.def(name+"(); "+name+"(Locale)", func(m *machine, a args) value {
			as[object](a[len(a)-1].o)
			return m.changed(a, m.changeCase(a.units(0), upper))
		})
	}
	s.def("String replace(char, char)", func(m *machine, a args) value {
		return m.changed(a, m.replace(a.units(0), units{uint16(a[1].n)}, units{uint16(a[2].n)}))
	})
	s.def("String replace(CharSequence, CharSequence)", func(m *machine, a args) value {
		return m.changed(a, m.replace(a.units(0), a.units(1), a.units(2)))
	})
}

// This method returns u as a new String. If u equals the Java call's receiver a[0], it returns that receiver itself, as Java does.
func (m *machine) changed(a args, u units) value {
	if slices.Equal(a.units(0), u) {
		return a[0]
	}
	return m.finish(u)
}

func (m *machine) replace(u, old, by units) (out units) {
	done := 0
	for i := 0; i <= len(u); i += max(len(old), 1) {
		if i = m.search(u, old, i, 1); i < 0 {
			break
		}
		out, done = m.add(out, u[done:i], by), i+len(old)
	}
	return m.add(out, u[done:])
}

func (m *machine) changeCase(u units, upper bool) units {
	if m.step(len(u)); slices.ContainsFunc(u, func(u uint16) bool { return u > unicode.MaxASCII }) {
		caser := cases.Lower
		if upper {
			caser = cases.Upper
		}
		// A change of case can turn one letter into three.
		m.alloc(12 * len(u))
		return encodeUnits(caser(language.Und).String(u.String()))
	}
	out, first := m.concat(u), uint16('A')
	if upper {
		first = 'a'
	}
	for i, x := range out {
		if x-first < 26 {
			out[i] ^= 'a' ^ 'A'
		}
	}
	return out
}
