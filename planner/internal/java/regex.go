package java

import (
	"slices"
	"strings"
)

var (
	cPattern       = declare("final java.util.regex.Pattern")
	cMatcher       = declare("final java.util.regex.Matcher")
	cPatternSyntax = declare("java.util.regex.PatternSyntaxException : IllegalArgumentException")
)

func (*pattern) class() *class           { return cPattern }
func (p *pattern) text(*machine) units   { return p.source.u }
func (p *pattern) held(func(object)) int { return nodeBytes * (len(p.source.u) + 1) }
func (*matcher) class() *class           { return cMatcher }

func (x *matcher) held(visit func(object)) int {
	visit(x.pattern)
	visit(x.input)
	return 3*objectBytes + 24*(x.groups+x.loops)
}

func vetPattern(m *machine, source *str) { m.compilePattern(source, 0) }

func defineRegex() {
	// onText returns the matcher for a method of String, such as matches or split, whose first argument is a regular expression.
	onText := func(m *machine, a args) *matcher { return m.newMatcher(m.compilePattern(as[*str](a[1].o), 0), a[0].o) }
	s := cString
	s.def("boolean matches(String)", func(m *machine, a args) value { return boolean(onText(m, a).matchAt(m, 0, true)) }).vetted(vetPattern)
	s.def("String[] split(String); String[] split(String, int)", func(m *machine, a args) value {
		return onText(m, a).split(m, a.or(2, 0))
	}).vetted(vetPattern)
	for name, all := range map[string]bool{"String replaceAll": true, "String replaceFirst": false} {
		s.def(name+"(String, String)", func(m *machine, a args) value { return onText(m, a).replace(m, a[2].o, all) }).vetted(vetPattern)
		cMatcher.def(name+"(String)", func(m *machine, a args) value { return a[0].o.(*matcher).replace(m, a[1].o, all) })
	}

	p := cPattern
	for name, flag := range map[string]int{"CASE_INSENSITIVE": ignoreCase, "MULTILINE": multiline, "DOTALL": dotAll, "UNICODE_CASE": unicodeCase} {
		p.constant(name, tInt, integer(flag))
	}
	p.def("static Pattern compile(String); static Pattern compile(String, int)", func(m *machine, a args) value {
		return ref(m.compilePattern(as[*str](a[0].o), a.or(1, 0)))
	}).vetted(vetPattern)
	p.def("static boolean matches(String, CharSequence)", func(m *machine, a args) value {
		return boolean(onText(m, args{a[1], a[0]}).matchAt(m, 0, true))
	}).vetted(vetPattern)
	p.def("static String quote(String)", func(m *machine, a args) value {
		return m.join(ascii(`\Q`), m.replace(a.units(0), ascii(`\E`), ascii(`\E\\E\Q`)), ascii(`\E`))
	})
	p.def("Matcher matcher(CharSequence)", func(m *machine, a args) value { return ref(m.newMatcher(a[0].o.(*pattern), a[1].o)) })
	p.def("String[] split(CharSequence); String[] split(CharSequence, int)", func(m *machine, a args) value {
		return m.newMatcher(a[0].o.(*pattern), a[1].o).split(m, a.or(2, 0))
	})
	defineMatcher()
}

func defineMatcher() {
	def := func(signatures string, run func(m *machine, x *matcher, a args) value) {
		cMatcher.def(signatures, func(m *machine, a args) value { return run(m, a[0].o.(*matcher), a) })
	}
	def("boolean matches()", func(m *machine, x *matcher, _ args) value { return boolean(x.matchAt(m, 0, true)) })
	def("boolean lookingAt()", func(m *machine, x *matcher, _ args) value { return boolean(x.matchAt(m, 0, false)) })
	def("boolean find()", func(m *machine, x *matcher, _ args) value { return boolean(x.find(m)) })
	def("int groupCount()", func(_ *machine, x *matcher, _ args) value { return integer(x.groups - 1) })
	def("int start(); int start(int)", func(_ *machine, x *matcher, a args) value { return integer(x.bounds[2*x.checkGroup(a.or(1, 0))]) })
	def("int end(); int end(int)", func(_ *machine, x *matcher, a args) value { return integer(x.bounds[2*x.checkGroup(a.or(1, 0))+1]) })
	def("String group(); String group(int)", func(m *machine, x *matcher, a args) value { return x.group(m, a.or(1, 0)) })
	def("String group(String)", func(m *machine, x *matcher, a args) value { return x.group(m, x.named(m.goText(a.units(1)))) })
	for _, name := range []string{"StringBuilder", "StringBuffer"} {
		def("Matcher appendReplacement("+name+", String)", func(m *machine, x *matcher, a args) value {
			b := as[*builder](a[1].o)
			b.u = x.expand(m, b.u, a.units(2))
			return a[0]
		})
		def(name+" appendTail("+name+")", func(m *machine, x *matcher, a args) value {
			b := as[*builder](a[1].o)
			b.u = m.add(b.u, x.u[x.appended:])
			return a[1]
		})
	}
	cMatcher.def("static String quoteReplacement(String)", func(m *machine, a args) value {
		return m.finish(m.replace(m.replace(a.units(0), ascii(`\`), ascii(`\\`)), ascii("$"), ascii(`\$`)))
	})
}

func (x *matcher) checkGroup(g int) int {
	switch {
	case !x.matched:
		throw(cIllegalState, "No match found")
	case g < 0 || g >= x.groups:
		throwf(cIndex, "No group %d", g)
	}
	return g
}

func (x *matcher) named(name string) int {
	x.checkGroup(0)
	g, ok := x.names[name]
	if !ok {
		throwf(cIllegalArgument, "No group with name <%s>", name)
	}
	return g
}

func (x *matcher) group(m *machine, g int) value {
	if x.bounds[2*x.checkGroup(g)] < 0 {
		return value{}
	}
	return m.part(x.input, x.bounds[2*g], x.bounds[2*g+1])
}

func (x *matcher) split(m *machine, limit int) value {
	var parts []object
	done := 0
	for (limit <= 0 || len(parts) < limit-1) && x.find(m) {
		// An empty match at the start of the input does not produce a leading empty string.
		if x.bounds[1] > 0 {
			parts, done = append(grow(m, parts, 1, refBytes), m.part(x.input, done, x.bounds[0]).o), x.bounds[1]
		}
	}
	parts = append(parts, m.part(x.input, done, len(x.u)).o)
	for limit == 0 && done > 0 && len(parts) > 0 && len(parts[len(parts)-1].(*str).u) == 0 {
		parts = parts[:len(parts)-1]
	}
	a := m.newArray(arrayOf(tString), len(parts))
	copy(a.refs, parts)
	return ref(a)
}

func (x *matcher) replace(m *machine, by object, all bool) value {
	x.matched, x.lastEnd, x.appended = false, 0, 0
	if !x.find(m) {
		return ref(x.input)
	}
	out := x.expand(m, nil, as[*str](by).u)
	for all && x.find(m) {
		out = x.expand(m, out, by.(*str).u)
	}
	return m.finish(m.add(out, x.u[x.appended:]))
}

// expand appends to out the input that precedes the current match, and then the replacement text. In the replacement, it substitutes the
// references to groups, such as $1.
func (x *matcher) expand(m *machine, out, by units) units {
	checkRange(cIndex, x.appended, x.bounds[x.checkGroup(0)], len(x.u))
	out, x.appended = m.add(out, x.u[x.appended:x.bounds[0]]), x.bounds[1]
	isDigit := func(i int) bool { return i < len(by) && strings.ContainsRune("0123456789", rune(by[i])) }
	for i := 0; i < len(by); i++ {
		if m.step(2); by[i] != '$' {
			if by[i] == '\\' {
				if i++; i == len(by) {
					throw(cIllegalArgument, "character to be escaped is missing")
				}
			}
			out = m.add(out, by[i:i+1])
			continue
		}
		g := 0
		switch i++; {
		case isDigit(i):
			for g = int(by[i] - '0'); isDigit(i+1) && g*10+int(by[i+1]-'0') < x.groups; i++ {
				g = g*10 + int(by[i+1]-'0')
			}
		case i < len(by) && by[i] == '{' && slices.Contains(by[i:], '}'):
			end := i + slices.Index(by[i:], '}')
			g, i = x.named(by[i+1:end].String()), end
		default:
			throw(cIllegalArgument, "Illegal group reference")
		}
		if from := x.bounds[2*x.checkGroup(g)]; from >= 0 {
			out = m.add(out, x.u[from:x.bounds[2*g+1]])
		}
	}
	return out
}
