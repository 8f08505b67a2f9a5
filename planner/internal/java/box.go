package java

import (
	"cmp"
	"errors"
	"math"
	"math/bits"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql/types"
)

var (
	cNumber    = declare("java.lang.Number")
	boxClasses = [...]*class{
		kBoolean: declare("final java.lang.Boolean : Comparable<Boolean>"),
		kByte:    declare("final java.lang.Byte : Number; Comparable<Byte>"),
		kShort:   declare("final java.lang.Short : Number; Comparable<Short>"),
		kChar:    declare("final java.lang.Character : Comparable<Character>"),
		kInt:     declare("final java.lang.Integer : Number; Comparable<Integer>"),
		kLong:    declare("final java.lang.Long : Number; Comparable<Long>"),
		kFloat:   declare("final java.lang.Float : Number; Comparable<Float>"),
		kDouble:  declare("final java.lang.Double : Number; Comparable<Double>"),
	}
	// smallBoxes caches the boxed values from -128 to 127. Java shares these objects too, and a function can observe the sharing with ==.
	smallBoxes [kLong + 1][256]box
)

// box is a Boolean, a Character or a number such as an Integer.
type box struct {
	kind kind
	n    int64
}

// number is an instance of java.lang.Number.
type number interface {
	object
	to(m *machine, k kind) int64
}

func (b *box) shared() bool { return b.kind <= kLong && b.n == int64(int8(b.n)) }

func (m *machine) box(k kind, n int64) object {
	if k <= kLong && n == int64(int8(n)) {
		return &smallBoxes[k][uint8(n)]
	}
	m.alloc(objectBytes)
	return &box{k, n}
}

func (b *box) class() *class               { return boxClasses[b.kind] }
func (b *box) text(*machine) units         { return primitiveText(b.kind, b.n) }
func (b *box) to(_ *machine, k kind) int64 { return primitiveCast(b.kind, k)(b.n) }

func (b *box) equals(_ *machine, o object) bool {
	other, ok := o.(*box)
	return ok && other.kind == b.kind && comparePrimitives(b.kind, b.n, other.n) == 0
}

func (b *box) hash(*machine) int32 {
	if b.kind == kBoolean {
		return 1237 - 6*int32(b.n)
	}
	if n := canonicalBits(b.kind, b.n); b.kind == kLong || b.kind == kDouble {
		return hashLong(n)
	}
	return int32(canonicalBits(b.kind, b.n))
}

func (b *box) compare(_ *machine, o object) int {
	other := as[*box](o)
	if other.kind != b.kind {
		badCast(o, b.class().raw)
	}
	return comparePrimitives(b.kind, b.n, other.n)
}

// canonicalBits implements floatToIntBits and doubleToLongBits, which map every NaN to the same bits. It returns an integer unchanged.
func canonicalBits(k kind, n int64) int64 {
	switch nan := math.IsNaN(floatOf(n)); {
	case k == kFloat && nan:
		return 0x7fc00000
	case k == kFloat:
		return int64(int32(math.Float32bits(float32(floatOf(n)))))
	case k == kDouble && nan:
		return 0x7ff8000000000000
	}
	return n
}

// comparePrimitives implements Integer.compare, Double.compare and the like. -0.0 sorts below 0.0, and NaN sorts above all other values.
func comparePrimitives(k kind, a, b int64) int {
	if k <= kChar {
		return int(a - b)
	}
	if a, b = canonicalBits(k, a), canonicalBits(k, b); k >= kFloat && a < 0 && b < 0 {
		a, b = b, a
	}
	return cmp.Compare(a, b)
}

func primitiveText(k kind, n int64) units {
	var buf, digits [32]byte
	switch k {
	case kBoolean:
		return ascii(strconv.FormatBool(n != 0))
	case kChar:
		return units{uint16(n)}
	case kFloat:
		return ascii(types.TFloat.AppendText(digits[:0], types.AppendFloat32(buf[:0], float32(floatOf(n)))))
	case kDouble:
		return ascii(types.TDouble.AppendText(digits[:0], types.AppendFloat64(buf[:0], floatOf(n))))
	}
	return ascii(strconv.AppendInt(digits[:0], n, 10))
}

// sizes holds the width in bits of each numeric primitive type.
var sizes = [...]int{kByte: 8, kShort: 16, kChar: 16, kInt: 32, kLong: 64, kFloat: 32, kDouble: 64}

func defineBoxes() {
	for k := kBoolean; k <= kDouble; k++ {
		defineBox(k)
		for n := range 256 {
			if k <= kLong {
				smallBoxes[k][n] = box{k, int64(int8(n))}
			}
		}
	}
	b := boxClasses[kBoolean]
	b.constant("TRUE", b.raw, ref(&smallBoxes[kBoolean][1]))
	b.constant("FALSE", b.raw, ref(&smallBoxes[kBoolean][0]))
	defineIntegerBits(kInt)
	defineIntegerBits(kLong)
	defineFloating(kFloat, math.SmallestNonzeroFloat32, math.MaxFloat32)
	defineFloating(kDouble, math.SmallestNonzeroFloat64, math.MaxFloat64)
}

// definer returns a function that adds methods to class c, as c.def does. In the signatures, $ stands for the primitive type k, and # for
// the class that boxes k.
func definer(c *class, k kind) func(string, builtin) {
	names := strings.NewReplacer("$", primitives[k].name, "#", boxClasses[k].simple)
	return func(signatures string, run builtin) { c.def(names.Replace(signatures), run) }
}

func defineBox(k kind) {
	c, name := boxClasses[k], primitives[k].name
	def := definer(c, k)
	def("static # valueOf($)", func(m *machine, a args) value { return ref(m.box(k, a[0].n)) })
	def("new($)", func(m *machine, a args) value { m.alloc(objectBytes); return ref(&box{k, a[0].n}) })
	def("static String toString($)", func(m *machine, a args) value { return m.join(primitiveText(k, a[0].n)) })
	def("static int compare($, $)", func(_ *machine, a args) value { return integer(comparePrimitives(k, a[0].n, a[1].n)) })
	def("static int hashCode($)", func(m *machine, a args) value { return integer(int((&box{k, a[0].n}).hash(m))) })
	if k == kBoolean || k == kChar {
		def("$ $Value()", func(_ *machine, a args) value { return value{n: a[0].o.(*box).n} })
	} else {
		definer(cNumber, k)("$ $Value()", func(m *machine, a args) value { return value{n: as[number](a[0].o).to(m, k)} })
	}
	if k != kBoolean {
		c.constant("SIZE", tInt, integer(sizes[k]))
		c.constant("BYTES", tInt, integer(sizes[k]/8))
	}
	if k.isIntegral() {
		lowest := int64(-1) << (sizes[k] - 1)
		if k == kChar {
			lowest = 0
		}
		c.constant("MIN_VALUE", primitives[k], value{n: lowest})
		c.constant("MAX_VALUE", primitives[k], value{n: narrow(k, ^lowest)})
	}
	if k == kChar {
		return
	}
	parse, valueOf := "static $ parse"+strings.ToUpper(name[:1])+name[1:], "static # valueOf"
	if k.isIntegral() {
		parse, valueOf = parse+"(String, int); "+parse, valueOf+"(String, int); "+valueOf
	}
	def(parse+"(String)", func(m *machine, a args) value { return value{n: m.parsePrimitive(k, a)} })
	def(valueOf+"(String)", func(m *machine, a args) value { return ref(m.box(k, m.parsePrimitive(k, a))) })
	def("new(String)", func(m *machine, a args) value { m.alloc(objectBytes); return ref(&box{k, m.parsePrimitive(k, a)}) })
	if k == kByte || k == kShort {
		def("static int toUnsignedInt($)", func(_ *machine, a args) value { return value{n: a[0].n & (1<<sizes[k] - 1)} })
	}
	if k >= kInt {
		def("static $ max($, $)", extreme(k, 1))
		def("static $ min($, $)", extreme(k, -1))
		def("static $ sum($, $)", func(_ *machine, a args) value {
			if k >= kFloat {
				return value{n: primitiveCast(kDouble, k)(bitsOf(a.float(0) + a.float(1)))}
			}
			return value{n: narrow(k, a[0].n+a[1].n)}
		})
	}
}

// This function returns the implementation of the Java method max if sign is 1, and of min if sign is -1.
func extreme(k kind, sign int) builtin {
	return func(_ *machine, a args) value {
		switch {
		case k >= kFloat && (math.IsNaN(a.float(0)) || math.IsNaN(a.float(1))):
			return float(math.NaN())
		case comparePrimitives(k, a[0].n, a[1].n)*sign >= 0:
			return a[0]
		}
		return a[1]
	}
}

var floatForm = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[+-]?(?:NaN|Infinity|(?:(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?|0[xX](?:[[:xdigit:]]+\.?|[[:xdigit:]]*\.[[:xdigit:]]+)[pP][+-]?\d+)[fFdD]?)$`)
})

// parsePrimitive parses the first argument as a primitive of kind k. For an integer, a second argument may give the radix.
func (m *machine) parsePrimitive(k kind, a args) int64 {
	switch {
	case k == kBoolean:
		return boolean(a[0].o != nil && strings.EqualFold(m.goText(a.units(0)), "true")).n
	case k >= kFloat:
		s := strings.TrimFunc(m.goText(a.units(0)), func(r rune) bool { return r <= ' ' })
		if m.step(8 * len(s)); s == "" {
			throw(cNumberFormat, "empty String")
		}
		if !floatForm().MatchString(s) {
			throwf(cNumberFormat, `For input string: "%s"`, s)
		}
		if strings.HasSuffix(s, "NaN") {
			return bitsOf(math.NaN())
		}
		// The error is ignored, because a number that is out of range becomes infinity.
		f, _ := strconv.ParseFloat(strings.TrimRight(s, "fFdD"), sizes[k])
		return bitsOf(f)
	case a[0].o == nil:
		throw(cNumberFormat, "Cannot parse null string")
	}
	s, radix := m.goText(a.units(0)), a.or(1, 10)
	checkRadix(radix)
	n, err := strconv.ParseInt(s, radix, max(sizes[k], 32))
	if _, bad := errors.AsType[*strconv.NumError](err); bad && radix != 10 {
		throwf(cNumberFormat, `For input string: "%s" under radix %d`, s, radix)
	} else if bad {
		throwf(cNumberFormat, `For input string: "%s"`, s)
	}
	if narrow(k, n) != n {
		throwf(cNumberFormat, `Value out of range. Value:"%s" Radix:%d`, s, radix)
	}
	return n
}

func checkRadix(radix int) {
	if radix < 2 || radix > 36 {
		throwf(cNumberFormat, "radix %d out of range", radix)
	}
}

// printRadix returns the radix that Java's toString uses: the given radix if it is valid, and otherwise 10.
func printRadix(radix int) int {
	if radix < 2 || radix > 36 {
		return 10
	}
	return radix
}

func unsigned(k kind, n int64) uint64 { return uint64(n) << (64 - sizes[k]) >> (64 - sizes[k]) }

func defineIntegerBits(k kind) {
	def, size := definer(boxClasses[k], k), sizes[k]
	def("static String toString($, int)", func(m *machine, a args) value { return m.text(strconv.FormatInt(a[0].n, printRadix(a.int(1)))) })
	for name, radix := range map[string]int{"Binary": 2, "Octal": 8, "Unsigned": 10, "Hex": 16} {
		def("static String to"+name+"String($)", func(m *machine, a args) value { return m.text(strconv.FormatUint(unsigned(k, a[0].n), radix)) })
	}
	for signature, f := range map[string]func(u uint64) uint64{
		"int bitCount":              func(u uint64) uint64 { return uint64(bits.OnesCount64(u)) },
		"int numberOfLeadingZeros":  func(u uint64) uint64 { return uint64(size - bits.Len64(u)) },
		"int numberOfTrailingZeros": func(u uint64) uint64 { return uint64(min(bits.TrailingZeros64(u), size)) },
		"$ highestOneBit":           func(u uint64) uint64 { return u & (1 << max(bits.Len64(u)-1, 0)) },
		"$ lowestOneBit":            func(u uint64) uint64 { return u & -u },
		"$ reverse":                 func(u uint64) uint64 { return bits.Reverse64(u) >> (64 - size) },
		"$ reverseBytes":            func(u uint64) uint64 { return bits.ReverseBytes64(u) >> (64 - size) },
	} {
		def("static "+signature+"($)", func(_ *machine, a args) value { return value{n: narrow(k, int64(f(unsigned(k, a[0].n))))} })
	}
	for name, sign := range map[string]int{"Left": 1, "Right": -1} {
		def("static $ rotate"+name+"($, int)", func(_ *machine, a args) value {
			u, by := unsigned(k, a[0].n), sign*a.int(1)&(size-1)
			return value{n: narrow(k, int64(u<<by|u>>(size-by)))}
		})
	}
	def("static int signum($)", func(_ *machine, a args) value { return integer(cmp.Compare(a[0].n, 0)) })
	def("static int compareUnsigned($, $)", func(_ *machine, a args) value { return integer(cmp.Compare(uint64(a[0].n), uint64(a[1].n))) })
	if k == kInt {
		def("static long toUnsignedLong($)", func(_ *machine, a args) value { return value{n: int64(unsigned(k, a[0].n))} })
	}
}

func defineFloating(k kind, least, greatest float64) {
	c := boxClasses[k]
	def := definer(c, k)
	for name, f := range map[string]float64{
		"MIN_VALUE": least, "MAX_VALUE": greatest, "NaN": math.NaN(), "POSITIVE_INFINITY": math.Inf(1), "NEGATIVE_INFINITY": math.Inf(-1),
	} {
		c.constant(name, primitives[k], float(f))
	}
	for name, is := range map[string]func(float64) bool{"isNaN": math.IsNaN, "isInfinite": func(f float64) bool { return math.IsInf(f, 0) }} {
		def("static boolean "+name+"($)", func(_ *machine, a args) value { return boolean(is(a.float(0))) })
		def("boolean "+name+"()", func(_ *machine, a args) value { return boolean(is(floatOf(a[0].o.(*box).n))) })
	}
	def("static boolean isFinite($)", func(_ *machine, a args) value { return boolean(isFinite(a.float(0))) })
	toBits := func(_ *machine, a args) value { return value{n: canonicalBits(k, a[0].n)} }
	if k == kFloat {
		def("static int floatToIntBits($)", toBits)
		def("static $ intBitsToFloat(int)", func(_ *machine, a args) value { return float(float64(math.Float32frombits(uint32(a[0].n)))) })
	} else {
		def("static long doubleToLongBits($)", toBits)
		def("static $ longBitsToDouble(long)", func(_ *machine, a args) value { return a[0] })
	}
}

func isFinite(f float64) bool { return math.Abs(f) <= math.MaxFloat64 }
