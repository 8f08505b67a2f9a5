package java

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// This file compiles Java's regular expressions. Go's regexp package is not enough: it has no look-around and no back references, does not
// work on UTF-16, and cannot count the work that it does.

// The flags of java.util.regex.Pattern.
const (
	ignoreCase  = 2
	multiline   = 8
	dotAll      = 32
	unicodeCase = 64
)

// maxGroupDepth bounds the recursion of the parser.
const maxGroupDepth = 200

// pattern is a compiled regular expression.
type pattern struct {
	source *str
	start  node
	// groups is the number of capturing groups, including group 0.
	groups int
	loops  int
	names  map[string]int
}

// node is a compiled piece of a regular expression. It reports whether that piece, and then the rest of the expression, match at position
// i.
type node func(x *matcher, i int) bool

// This type is a parsed piece of a regular expression that is not yet linked to the piece after it. The function "then" takes the
// following piece, links the two pieces, and returns the result. The field "set" is non-nil if the fragment matches exactly one character.
type fragment struct {
	then func(next node) node
	set  charSet
	// longest is an upper bound on the length of the fragment's match, in UTF-16 code units.
	longest int
}

type charSet func(r rune) bool

// patternParser reads the syntax of java.util.regex.Pattern.
type patternParser struct {
	*pattern
	m      *machine
	src    []rune
	i      int
	flags  int
	depth  int
	quoted bool // between \Q and \E
}

// nodeBytes is the memory that is charged for each character of a compiled regular expression.
const nodeBytes = 160

func (m *machine) compilePattern(source *str, flags int) *pattern {
	if flags&^(ignoreCase|multiline|dotAll|unicodeCase) != 0 {
		panic(unsupported("the flags " + strconv.Itoa(flags) + " of a regular expression"))
	}
	m.alloc(nodeBytes * (len(source.u) + 1))
	p := &patternParser{pattern: &pattern{source: source, groups: 1}, m: m, src: utf16.Decode(source.u), flags: flags}
	all := p.alternatives()
	if p.i < len(p.src) {
		p.fail("Unmatched closing ')'")
	}
	p.start = all.then(func(x *matcher, i int) bool {
		x.bounds[1] = i
		return !x.whole || i == len(x.u)
	})
	return p.pattern
}

func (p *patternParser) fail(what string) {
	throwf(cPatternSyntax, "%s near index %d\n%s", what, p.i, p.source.u)
}

func (p *patternParser) peek() rune {
	if p.i < len(p.src) {
		return p.src[p.i]
	}
	return -1
}

func (p *patternParser) accept(s string) bool {
	for j := range len(s) {
		if p.i+j >= len(p.src) || p.src[p.i+j] != rune(s[j]) {
			return false
		}
	}
	p.i += len(s)
	return true
}

func (p *patternParser) next(missing string) rune {
	if p.i++; p.i > len(p.src) {
		p.fail(missing)
	}
	return p.src[p.i-1]
}

// This method returns the text up to the next occurrence of the given character, and moves past that character.
func (p *patternParser) until(end rune) string {
	n := slices.Index(p.src[p.i:], end)
	if n < 0 {
		p.fail("Unclosed construct")
	}
	p.i += n + 1
	return string(p.src[p.i-n-1 : p.i-1])
}

func (p *patternParser) deeper() {
	if p.depth++; p.depth > maxGroupDepth {
		panic(abort{errStack})
	}
}

func (p *patternParser) alternatives() fragment {
	p.deeper()
	defer func() { p.depth-- }()
	all := []fragment{p.sequence()}
	longest := all[0].longest
	for p.accept("|") {
		all = append(all, p.sequence())
		longest = max(longest, all[len(all)-1].longest)
	}
	return fragment{longest: longest, then: func(next node) node {
		nodes := sliceutil.Map(all, func(f fragment) node { return f.then(next) })
		return func(x *matcher, i int) bool {
			return slices.ContainsFunc(nodes, func(n node) bool { return x.try(n, i) })
		}
	}}
}

func (p *patternParser) sequence() fragment {
	var all []fragment
	longest := 0
	for p.quote(); p.peek() >= 0 && (p.quoted || p.peek() != '|' && p.peek() != ')'); p.quote() {
		p.m.step(20)
		f := p.atom()
		if p.quote(); !p.quoted {
			f = p.quantified(f)
		}
		all, longest = append(all, f), min(longest+f.longest, maxHeap)
	}
	return fragment{longest: longest, then: func(next node) node {
		for _, f := range slices.Backward(all) {
			next = f.then(next)
		}
		return next
	}}
}

// quote reads \Q and \E.
func (p *patternParser) quote() {
	for p.quoted && p.accept(`\E`) || !p.quoted && p.accept(`\Q`) {
		p.quoted = !p.quoted
	}
}

func single(set charSet) fragment {
	return fragment{set: set, longest: 2, then: func(next node) node {
		return func(x *matcher, i int) bool {
			j := x.char(set, i)
			return j >= 0 && x.try(next, j)
		}
	}}
}

// assertion returns a fragment that checks a condition at the current position and consumes no characters.
func assertion(holds node) fragment {
	return fragment{then: func(next node) node {
		return func(x *matcher, i int) bool { return holds(x, i) && x.try(next, i) }
	}}
}

func (p *patternParser) atom() fragment {
	r, flags := p.next(""), p.flags
	if p.quoted {
		return single(p.span(r, r))
	}
	switch r {
	case '(':
		return p.group()
	case '[':
		return single(p.class())
	case '.':
		return single(func(r rune) bool { return flags&dotAll != 0 || !endsLine(r) })
	case '^':
		return assertion(func(x *matcher, i int) bool { return x.atLineStart(i, flags&multiline != 0) })
	case '$':
		return assertion(func(x *matcher, i int) bool { return x.atLineEnd(i, flags&multiline != 0) })
	case '*', '+', '?':
		p.fail("Dangling meta character '" + string(r) + "'")
	case '{':
		p.fail("Illegal repetition")
	case '\\':
		return p.escapedAtom()
	}
	return single(p.span(r, r))
}

func (p *patternParser) escapedAtom() fragment {
	switch r := p.peek(); {
	case p.accept("b") || p.accept("B"):
		return assertion(func(x *matcher, i int) bool { return (x.inWord(i-1) != x.inWord(i)) == (r == 'b') })
	case p.accept("A"):
		return assertion(func(_ *matcher, i int) bool { return i == 0 })
	case p.accept("z"):
		return assertion(func(x *matcher, i int) bool { return i == len(x.u) })
	case p.accept("Z"):
		return assertion(func(x *matcher, i int) bool { return x.atLineEnd(i, false) })
	case p.accept("G"):
		return assertion(func(x *matcher, i int) bool { return i == x.lastEnd })
	case p.accept("k<"):
		g, ok := p.names[p.until('>')]
		if !ok {
			p.fail("named capturing group does not exist")
		}
		return backReference(g, p.flags)
	case r >= '1' && r <= '9':
		g := int(p.next("") - '0')
		for d := int(p.peek() - '0'); d >= 0 && d <= 9 && g*10+d < p.groups; d = int(p.peek() - '0') {
			g = g*10 + int(p.next("")-'0')
		}
		return backReference(g, p.flags)
	}
	r, set := p.escape()
	if set == nil {
		set = p.span(r, r)
	}
	return single(set)
}

// escape reads what follows a backslash: a character or a set.
func (p *patternParser) escape() (rune, charSet) {
	r := p.next("Unexpected internal error")
	number := func(digits string, base int) rune {
		n, err := strconv.ParseUint(digits, base, 21)
		if err != nil {
			p.fail("Illegal escape sequence")
		}
		return rune(n)
	}
	hex := func(n int) rune {
		p.i = min(p.i+n, len(p.src)+1) - 1
		p.next("Illegal escape sequence")
		return number(string(p.src[p.i-n:p.i]), 16)
	}
	if i := strings.IndexRune("tnrfae", r); i >= 0 {
		return rune("\t\n\r\f\a\x1b"[i]), nil
	}
	var set charSet
	switch lower := unicode.ToLower(r); {
	case r == 'x' && p.accept("{"):
		return number(p.until('}'), 16), nil
	case r == 'x':
		return hex(2), nil
	case r == 'u':
		if r = hex(4); r >= 0xd800 && r < 0xdc00 && p.accept(`\u`) {
			r = utf16.DecodeRune(r, hex(4))
		}
		return r, nil
	case r == '0':
		start := p.i
		for p.peek() >= '0' && p.peek() <= '7' && (p.i < start+2 || p.i == start+2 && p.src[start] <= '3') {
			p.i++
		}
		return number(string(p.src[start:p.i]), 8), nil
	case r == 'c':
		return p.next("Illegal control escape sequence") ^ 64, nil
	case r > unicode.MaxASCII || !unicode.IsLetter(r):
		return r, nil
	case lower == 'p' && p.accept("{"):
		set = p.property(p.until('}'))
	case lower == 'p':
		set = p.property(string(p.next("Illegal character family")))
	case strings.ContainsRune("RXN", r):
		panic(unsupported(`\` + string(r) + " in a regular expression"))
	case namedRanges[string(lower)] == "":
		p.fail("Illegal/unsupported escape sequence")
	default:
		set = inRanges(namedRanges[string(lower)])
	}
	if unicode.IsUpper(r) {
		return 0, func(r rune) bool { return !set(r) }
	}
	return 0, set
}

// namedRanges defines the named character classes, such as \d. Each string lists ranges as pairs of characters, so "az09" stands for
// [a-z0-9].
var namedRanges = map[string]string{
	"d": "09", "w": "azAZ09__", "s": "  \t\r", "v": "\n\r\u0085\u0085\u2028\u2029",
	"h":     "  \t\t\u00a0\u00a0\u1680\u1680\u180e\u180e\u2000\u200a\u202f\u202f\u205f\u205f\u3000\u3000",
	"Lower": "az", "Upper": "AZ", "ASCII": "\x00\x7f", "Alpha": "azAZ", "Digit": "09", "Alnum": "azAZ09", "Punct": "!/:@[`{~", "Graph": "!~",
	"Print": " ~", "Blank": "  \t\t", "Cntrl": "\x00\x1f\x7f\x7f", "XDigit": "09afAF", "Space": "  \t\r",
	"InCombiningDiacriticalMarks": "\u0300\u036f",
}

func inRanges(pairs string) charSet {
	bounds := []rune(pairs)
	return func(r rune) bool {
		for i := 0; i < len(bounds); i += 2 {
			if r >= bounds[i] && r <= bounds[i+1] {
				return true
			}
		}
		return false
	}
}

func (p *patternParser) property(name string) charSet {
	short := strings.TrimPrefix(name, "Is")
	table := unicode.Categories[short]
	switch {
	case len(name) > 1 && namedRanges[name] != "":
		return p.folded(inRanges(namedRanges[name]))
	case name == "IsAlphabetic":
		return isAlphabetic
	case table == nil && short != name && unicode.Scripts[short] != nil:
		table = unicode.Scripts[short]
	case table == nil:
		panic(unsupported(`\p{` + name + "} in a regular expression"))
	}
	return p.folded(func(r rune) bool { return unicode.Is(table, r) })
}

func (p *patternParser) span(low, high rune) charSet {
	return p.folded(func(r rune) bool { return r >= low && r <= high })
}

// This method makes a set of characters case-insensitive if the pattern's flags ask for that.
func (p *patternParser) folded(set charSet) charSet {
	if p.flags&ignoreCase == 0 {
		return set
	}
	all := p.flags&unicodeCase != 0
	return func(r rune) bool {
		return set(r) || (all || r <= unicode.MaxASCII) && (set(unicode.ToLower(r)) || set(unicode.ToUpper(r)))
	}
}

// maxClassItems limits the length of a character class, and with it the work of testing one character against the class.
const maxClassItems = 1000

// class parses a character class, after its opening bracket.
func (p *patternParser) class() charSet {
	p.deeper()
	defer func() { p.depth-- }()
	negated, start := p.accept("^"), p.i
	// unions holds the operands of &&. The class is their intersection.
	unions := [][]charSet{nil}
	for p.quote(); p.quoted || p.i == start || !p.accept("]"); p.quote() {
		if p.i-start > maxClassItems {
			panic(unsupported("more than 1000 characters in a class of a regular expression"))
		}
		if !p.quoted && p.accept("&&") {
			unions = append(unions, nil)
		} else {
			unions[len(unions)-1] = append(unions[len(unions)-1], p.classItem())
		}
	}
	return func(r rune) bool {
		for _, union := range unions {
			if union != nil && !slices.ContainsFunc(union, func(set charSet) bool { return set(r) }) {
				return negated
			}
		}
		return !negated
	}
}

func (p *patternParser) classItem() charSet {
	if !p.quoted && p.accept("[") {
		return p.class()
	}
	char := func() (rune, charSet) {
		if r := p.next("Unclosed character class"); r != '\\' || p.quoted {
			return r, nil
		}
		return p.escape()
	}
	low, set := char()
	if set != nil {
		return set
	}
	high := low
	if !p.quoted && p.peek() == '-' && p.i+1 < len(p.src) && p.src[p.i+1] != ']' && p.src[p.i+1] != '[' {
		p.i++
		if high, set = char(); set != nil || high < low {
			p.fail("Illegal character range")
		}
	}
	return p.span(low, high)
}

// group parses a group, after its opening parenthesis.
func (p *patternParser) group() fragment {
	flags := p.flags
	inner := func() fragment {
		f := p.alternatives()
		if p.flags = flags; !p.accept(")") {
			p.fail("Unclosed group")
		}
		return f
	}
	switch {
	case p.accept("?=") || p.accept("?!"):
		want := p.src[p.i-1] == '='
		return lookAhead(inner(), want)
	case p.accept("?<=") || p.accept("?<!"):
		want := p.src[p.i-1] == '='
		return lookBehind(inner(), want)
	case p.accept("?>"):
		return atomic(inner())
	case p.accept("?<"):
		if p.names == nil {
			p.names = map[string]int{}
		}
		p.names[p.until('>')] = p.groups
	case p.accept("?"):
		if p.inlineFlags(); p.accept(")") {
			return assertion(func(*matcher, int) bool { return true })
		}
		if !p.accept(":") {
			p.fail("Unknown inline modifier")
		}
		return inner()
	}
	g := p.groups
	p.groups++
	return capture(inner(), g)
}

func (p *patternParser) inlineFlags() {
	for on := true; ; p.i++ {
		switch flag := map[rune]int{'i': ignoreCase, 'm': multiline, 's': dotAll, 'u': unicodeCase}[p.peek()]; {
		case p.peek() == '-':
			on = false
		case strings.ContainsRune("xdUc", p.peek()):
			panic(unsupported("(?" + string(p.peek()) + ") in a regular expression"))
		case flag == 0:
			return
		case on:
			p.flags |= flag
		default:
			p.flags &^= flag
		}
	}
}

// This method parses the quantifier after f, if there is one, and applies the quantifier to f.
func (p *patternParser) quantified(f fragment) fragment {
	r := repetition{most: maxHeap, id: p.loops}
	switch {
	case p.accept("*"):
	case p.accept("+"):
		r.least = 1
	case p.accept("?"):
		r.most = 1
	case p.accept("{"):
		low, high, two := strings.Cut(p.until('}'), ",")
		if !two {
			high = low
		} else if high == "" {
			high = strconv.Itoa(r.most)
		}
		least, err1 := strconv.ParseUint(low, 10, 31)
		most, err2 := strconv.ParseUint(high, 10, 31)
		if r.least, r.most = int(least), int(most); err1 != nil || err2 != nil || most < least {
			p.fail("Illegal repetition")
		}
	default:
		return f
	}
	p.loops++
	if r.lazy = p.accept("?"); !r.lazy && p.accept("+") {
		return atomic(r.of(f))
	}
	return r.of(f)
}
