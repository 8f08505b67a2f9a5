package java

import (
	"unicode"

	"github.com/helenusdb/helenus/internal/ram"
)

// maxBacktrack limits the recursion depth of a regular expression match. Java's stack overflows at a lower depth.
const maxBacktrack = 40_000

// matcher is a Matcher: a search with backtracking.
type matcher struct {
	*pattern
	m      *machine
	input  *str
	u      units
	bounds []int // start and end of each group, or -1
	opened []int // where each group was last entered
	// counts holds the number of iterations of each quantifier.
	counts []int
	// This field holds, for each quantifier, the position at which its current iteration began.
	began []int
	// whole is true if a match must reach the end of the input.
	whole  bool
	depth  int
	end    int // where an atomic group ended
	behind int // where a look-behind must end

	matched           bool
	lastEnd, appended int
}

func (m *machine) newMatcher(p *pattern, input object) *matcher {
	s, ok := input.(*str)
	if !ok {
		s = &str{m.concat(as[sequence](input).units())}
	}
	m.alloc(4*objectBytes + 24*(p.groups+p.loops))
	return &matcher{
		pattern: p, input: s, u: s.u, bounds: make([]int, 2*p.groups), opened: make([]int, p.groups),
		counts: make([]int, p.loops), began: make([]int, p.loops),
	}
}

// matchAt reports whether the pattern matches at position i. If "whole" is true, the match must reach the end of the input.
func (x *matcher) matchAt(m *machine, i int, whole bool) bool {
	x.m, x.whole, x.depth = m, whole, 0
	m.step(len(x.bounds))
	for g := range x.bounds {
		x.bounds[g] = -1
	}
	x.bounds[0] = i
	if x.matched = x.try(x.start, i); x.matched {
		x.lastEnd = x.bounds[1]
	}
	return x.matched
}

// find searches for the next match.
func (x *matcher) find(m *machine) bool {
	i := x.lastEnd
	if x.matched && x.bounds[0] == i {
		i++
	}
	for ; i <= len(x.u); i++ {
		if x.matchAt(m, i, false) {
			return true
		}
		if i < len(x.u) {
			_, n := x.u.codePoint(i)
			i += n - 1
		}
	}
	x.matched, x.lastEnd = false, i
	return false
}

func (x *matcher) try(n node, i int) bool {
	if x.depth++; x.depth > maxBacktrack {
		panic(abort{errStack})
	}
	x.m.step(2)
	ok := n(x, i)
	x.depth--
	return ok
}

// char matches the character at position i against the given set. It returns the position after that character, or -1 if there is no
// match.
func (x *matcher) char(set charSet, i int) int {
	if x.m.step(2); i < len(x.u) {
		if r, n := x.u.codePoint(i); set(r) {
			return i + n
		}
	}
	return -1
}

func endsLine(r rune) bool { return r == '\n' || r == '\r' || r == 0x85 || r|1 == 0x2029 }

func (x *matcher) insideCRLF(i int) bool {
	return i > 0 && i < len(x.u) && x.u[i-1] == '\r' && x.u[i] == '\n'
}

func (x *matcher) atLineStart(i int, lines bool) bool {
	if !lines {
		return i == 0
	}
	return i < len(x.u) && (i == 0 || endsLine(rune(x.u[i-1])) && !x.insideCRLF(i))
}

func (x *matcher) atLineEnd(i int, lines bool) bool {
	left := len(x.u) - i
	return left == 0 || endsLine(rune(x.u[i])) && !x.insideCRLF(i) && (lines || left == 1 || left == 2 && x.insideCRLF(i+1))
}

func (x *matcher) inWord(i int) bool {
	return i >= 0 && i < len(x.u) && (x.u[i] == '_' || isLetterOrDigit(rune(x.u[i])))
}

func capture(f fragment, g int) fragment {
	return fragment{longest: f.longest, then: func(next node) node {
		inner := f.then(func(x *matcher, i int) bool {
			from, to := x.bounds[2*g], x.bounds[2*g+1]
			if x.bounds[2*g], x.bounds[2*g+1] = x.opened[g], i; x.try(next, i) {
				return true
			}
			x.bounds[2*g], x.bounds[2*g+1] = from, to
			return false
		})
		return func(x *matcher, i int) bool {
			before := x.opened[g]
			x.opened[g] = i
			ok := x.try(inner, i)
			x.opened[g] = before
			return ok
		}
	}}
}

func backReference(g, flags int) fragment {
	fold := func(u uint16) uint16 {
		if flags&ignoreCase != 0 && (u <= unicode.MaxASCII || flags&unicodeCase != 0) {
			return foldUnit(u)
		}
		return u
	}
	return fragment{longest: maxHeap, then: func(next node) node {
		return func(x *matcher, i int) bool {
			if g >= x.groups || x.bounds[2*g] < 0 {
				return false
			}
			part := x.u[x.bounds[2*g]:x.bounds[2*g+1]]
			end := i + len(part)
			return end <= len(x.u) && x.m.compareUnits(part, x.u[i:end], fold) == 0 && x.try(next, end)
		}
	}}
}

func lookAhead(f fragment, want bool) fragment {
	inner := f.then(func(*matcher, int) bool { return true })
	return assertion(func(x *matcher, i int) bool { return x.try(inner, i) == want })
}

// lookBehind compiles the positive look-behind (?<=f) if "want" is true, and otherwise the negative (?<!f). The compiled code tries to
// match f from each possible start before the current position.
func lookBehind(f fragment, want bool) fragment {
	inner := f.then(func(x *matcher, i int) bool { return i == x.behind })
	return assertion(func(x *matcher, i int) bool {
		outer, found := x.behind, false
		x.behind = i
		for from := i; from >= max(i-f.longest, 0) && !found; from-- {
			found = x.try(inner, from)
		}
		x.behind = outer
		return found == want
	})
}

// atomic compiles the atomic group (?>f), which matches f once and never backtracks into it.
func atomic(f fragment) fragment {
	inner := f.then(func(x *matcher, i int) bool { x.end = i; return true })
	return fragment{longest: f.longest, then: func(next node) node {
		return func(x *matcher, i int) bool { return x.try(inner, i) && x.try(next, x.end) }
	}}
}

// repetition is a quantifier of a regular expression, such as * or {2,5}.
type repetition struct {
	least, most int
	lazy        bool
	id          int
}

func (r repetition) of(f fragment) fragment {
	longest := min(ram.Times(f.longest, r.most), maxHeap)
	if f.set != nil {
		return fragment{longest: longest, then: func(next node) node { return r.ofChar(f.set, next) }}
	}
	return fragment{longest: longest, then: func(next node) node { return r.loop(f, next) }}
}

// ofChar repeats a single character without recursion.
func (r repetition) ofChar(set charSet, next node) node {
	return func(x *matcher, i int) bool {
		n := 0
		for ; ; n++ {
			if r.lazy && n >= r.least && x.try(next, i) {
				return true
			}
			j := x.char(set, i)
			if j < 0 || n == r.most {
				break
			}
			i = j
		}
		for ; !r.lazy && n >= r.least; n-- {
			if x.try(next, i) {
				return true
			}
			if i--; i > 0 {
				_, size := x.u.codePoint(i - 1)
				i -= size - 1
			}
		}
		return false
	}
}

// loop applies the quantifier to an arbitrary subexpression f. An iteration that matches no characters ends the repetition.
func (r repetition) loop(f fragment, next node) node {
	var body node
	decide := func(x *matcher, i, done int) bool {
		again := func() bool {
			count, began := x.counts[r.id], x.began[r.id]
			x.counts[r.id], x.began[r.id] = done+1, i
			ok := x.try(body, i)
			x.counts[r.id], x.began[r.id] = count, began
			return ok
		}
		switch {
		case done < r.least:
			return again()
		case r.lazy:
			return x.try(next, i) || done < r.most && again()
		}
		return done < r.most && again() || x.try(next, i)
	}
	body = f.then(func(x *matcher, i int) bool {
		if i == x.began[r.id] {
			return x.try(next, i)
		}
		return decide(x, i, x.counts[r.id])
	})
	return func(x *matcher, i int) bool { return decide(x, i, 0) }
}
