package java

import (
	"slices"
	"strings"
)

var (
	cBuilder      = declare("final java.lang.StringBuilder : CharSequence")
	cStringBuffer = declare("final java.lang.StringBuffer : CharSequence")
	cJoiner       = declare("final java.util.StringJoiner")
	cTokenizer    = declare("java.util.StringTokenizer")
)

// builder is a StringBuilder or a StringBuffer.
type builder struct {
	of *class
	u  units
}

func (b *builder) class() *class         { return b.of }
func (b *builder) units() units          { return b.u }
func (b *builder) text(m *machine) units { return m.concat(b.u) }
func (b *builder) held(func(object)) int { return 2 * cap(b.u) }

// splice replaces the range [from, to) of the text. The range may reach beyond the end of the text.
func (b *builder) splice(m *machine, from, to int, by units) value {
	to = min(to, len(b.u))
	checkRange(cStringIndex, from, to, len(b.u))
	m.step((len(by) + len(b.u) - to) / 16)
	b.u = slices.Replace(grow(m, b.u, len(by), 2), from, to, by...)
	return ref(b)
}

func defineBuilders() {
	defineBuilder(cBuilder)
	defineBuilder(cStringBuffer)
	defineJoiner()
	defineTokenizer()
}

func defineBuilder(c *class) {
	def := func(signatures string, run func(m *machine, b *builder, a args) value) {
		c.def(strings.ReplaceAll(signatures, "Self", c.simple), func(m *machine, a args) value { return run(m, a[0].o.(*builder), a) })
	}
	c.def("new(); new(int)", func(m *machine, a args) value {
		if m.alloc(objectBytes); a.or(0, 0) < 0 {
			throwf(cNegativeSize, "%d", a.int(0))
		}
		return ref(&builder{of: c})
	})
	c.def("new(String); new(CharSequence)", func(m *machine, a args) value { return ref(&builder{c, m.concat(a.units(0))}) })
	for name := range strings.FieldsSeq("Object String CharSequence char[] boolean char int long float double") {
		k := libraryType(name).kind
		text := func(m *machine, v value) units {
			if k == kArray {
				return m.charsOf(as[*array](v.o))
			}
			return m.textOf(k, v)
		}
		def("Self append("+name+")", func(m *machine, b *builder, a args) value { b.u = m.add(b.u, text(m, a[1])); return a[0] })
		def("Self insert(int, "+name+")", func(m *machine, b *builder, a args) value { return b.splice(m, a.int(1), a.int(1), text(m, a[2])) })
	}
	def("Self append(CharSequence, int, int)", func(m *machine, b *builder, a args) value {
		u := m.toText(a[1].o)
		checkRange(cIndex, a.int(2), a.int(3), len(u))
		b.u = m.add(b.u, u[a.int(2):a.int(3)])
		return a[0]
	})
	def("Self appendCodePoint(int)", func(m *machine, b *builder, a args) value { b.u = m.add(b.u, codePointUnits(a.int(1))); return a[0] })
	def("Self delete(int, int)", func(m *machine, b *builder, a args) value { return b.splice(m, a.int(1), a.int(2), nil) })
	def("Self replace(int, int, String)", func(m *machine, b *builder, a args) value {
		checkRange(cStringIndex, a.int(1), min(a.int(2), len(b.u)), len(b.u))
		return b.splice(m, a.int(1), a.int(2), a.units(3))
	})
	def("Self deleteCharAt(int)", func(m *machine, b *builder, a args) value {
		return b.splice(m, checkTextIndex(b.u, a.int(1)), a.int(1)+1, nil)
	})
	def("void setCharAt(int, char)", func(_ *machine, b *builder, a args) value {
		b.u[checkTextIndex(b.u, a.int(1))] = uint16(a[2].n)
		return value{}
	})
	def("void setLength(int)", func(m *machine, b *builder, a args) value {
		return b.splice(m, min(a.int(1), len(b.u)), len(b.u), m.repeat(units{0}, a.int(1)-len(b.u)))
	})
	def("Self reverse()", func(m *machine, b *builder, a args) value {
		m.scan(b.u)
		for i := 0; i < len(b.u); i++ {
			// A surrogate pair is swapped here, so that it is in the right order again after the whole text is reversed.
			if _, n := b.u.codePoint(i); n == 2 {
				b.u[i], b.u[i+1] = b.u[i+1], b.u[i]
				i++
			}
		}
		slices.Reverse(b.u)
		return a[0]
	})
	c.def("String substring(int); String substring(int, int)", substring)
}

// joiner is a StringJoiner.
type joiner struct {
	separator, prefix, suffix, joined units
	any                               bool
}

func (*joiner) class() *class           { return cJoiner }
func (j *joiner) text(m *machine) units { return m.concat(j.prefix, j.joined, j.suffix) }

func (j *joiner) held(func(object)) int {
	return 2 * (objectBytes + len(j.separator) + len(j.prefix) + len(j.suffix) + cap(j.joined))
}

func defineJoiner() {
	cJoiner.def("new(CharSequence); new(CharSequence, CharSequence, CharSequence)", func(m *machine, a args) value {
		j := &joiner{separator: m.concat(a.units(0))}
		if m.alloc(2 * objectBytes); len(a) > 1 {
			j.prefix, j.suffix = m.concat(a.units(1)), m.concat(a.units(2))
		}
		return ref(j)
	})
	cJoiner.def("StringJoiner add(CharSequence)", func(m *machine, a args) value {
		j := a[0].o.(*joiner)
		if j.any {
			j.joined = m.add(j.joined, j.separator)
		}
		j.joined, j.any = m.add(j.joined, m.toText(a[1].o)), true
		return a[0]
	})
	cJoiner.def("int length()", func(m *machine, a args) value { return integer(len(m.toText(a[0].o))) })
}

// tokenizer is a StringTokenizer.
type tokenizer struct {
	all        *str
	delimiters *str
	at         int
}

func (*tokenizer) class() *class { return cTokenizer }

func (t *tokenizer) held(visit func(object)) int {
	visit(t.all)
	visit(t.delimiters)
	return 0
}

// token returns the start and the end of the first token at or after the given position. The two are equal if no token is left.
func (t *tokenizer) token(m *machine, at int) (from, to int) {
	skip := func(i int, delimiters bool) int {
		for i < len(t.all.u) {
			_, n := t.all.u.codePoint(i)
			if m.search(t.delimiters.u, t.all.u[i:i+n], 0, 1) >= 0 != delimiters {
				break
			}
			m.step(1)
			i += n
		}
		return i
	}
	from = skip(at, true)
	return from, skip(from, false)
}

func defineTokenizer() {
	cTokenizer.def("new(String); new(String, String)", func(m *machine, a args) value {
		t := &tokenizer{all: as[*str](a[0].o), delimiters: m.text(" \t\n\r\f").o.(*str)}
		if len(a) > 1 {
			t.delimiters = as[*str](a[1].o)
		}
		return ref(t)
	})
	cTokenizer.def("boolean hasMoreTokens(); boolean hasMoreElements()", func(m *machine, a args) value {
		t := a[0].o.(*tokenizer)
		from, to := t.token(m, t.at)
		return boolean(from < to)
	})
	cTokenizer.def("String nextToken()", func(m *machine, a args) value {
		t := a[0].o.(*tokenizer)
		from, to := t.token(m, t.at)
		if t.at = to; from == to {
			throw(cNoSuchElement, "")
		}
		return m.part(t.all, from, to)
	})
	cTokenizer.def("int countTokens()", func(m *machine, a args) value {
		t, n := a[0].o.(*tokenizer), 0
		for from, to := t.token(m, t.at); from < to; from, to = t.token(m, to) {
			n++
		}
		return integer(n)
	})
}
