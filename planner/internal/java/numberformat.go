package java

import (
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

var (
	cNumberFormatter = declare("java.text.NumberFormat")
	cDecimalFormat   = declare("java.text.DecimalFormat : NumberFormat")
	cSymbols         = declare("java.text.DecimalFormatSymbols")
)

// symbols is a DecimalFormatSymbols.
type symbols struct{ point, comma uint16 }

var englishSymbols = symbols{'.', ','}

func (*symbols) class() *class { return cSymbols }

// affixes are the texts around a number.
type affixes struct{ prefix, suffix units }

// digitRange is the minimum and the maximum number of digits to print.
type digitRange struct{ least, most int }

// numberFormat is a DecimalFormat. numberpattern.go reads its pattern.
type numberFormat struct {
	symbols            symbols
	positive, negative affixes
	whole, fraction    digitRange
	exponentDigits     int // 0 for a number without an exponent
	multiplier         int64
	groupSize, mode    int
	groups, showsPoint bool
	// wholeOnly makes parse stop at the decimal point.
	wholeOnly bool
}

func (*numberFormat) class() *class       { return cDecimalFormat }
func (*numberFormat) text(*machine) units { panic(unsupported("a DecimalFormat as text")) }

func (f *numberFormat) held(func(object)) int {
	return 4*objectBytes + 2*(len(f.positive.prefix)+len(f.positive.suffix)+len(f.negative.prefix)+len(f.negative.suffix))
}

func (m *machine) newNumberFormat(pattern units) *numberFormat {
	m.alloc(5 * objectBytes)
	f := &numberFormat{symbols: englishSymbols, mode: halfEven}
	f.apply(m, pattern)
	return f
}

// maxWholeDigits and maxFractionDigits are the most digits that Java prints before and after the decimal point of a double or a long.
const maxWholeDigits, maxFractionDigits = 309, 340

func (f *numberFormat) primitive() *numberFormat {
	g := *f
	g.whole = digitRange{min(f.whole.least, maxWholeDigits), min(f.whole.most, maxWholeDigits)}
	g.fraction = digitRange{min(f.fraction.least, maxFractionDigits), min(f.fraction.most, maxFractionDigits)}
	return &g
}

// formatDouble formats x with the digits that Double.toString yields. If the format allows fewer digits, it rounds the exact binary value
// of x instead.
func (f *numberFormat) formatDouble(m *machine, x float64) value {
	if math.IsNaN(x) {
		return m.text("NaN")
	}
	negative := math.Signbit(x)
	if x *= float64(f.multiplier); math.IsInf(x, 0) {
		return f.around(m, negative, units{'∞'})
	}
	g, d := f.primitive(), m.stripZeros(m.decimalOfDouble(x), 0)
	switch half := g.mode >= halfUp && g.mode <= halfEven; {
	case g.rounded(m, d, towardZero).compare(m, d) == 0:
	case half && d.Scale > 3 && int(d.Scale) == g.fraction.most+1 && d.Unscaled.CmpAbs(big.NewInt(5)) == 0 && !g.isUsual():
		// Imitate a bug of Java 17. Java counts the trailing 0 in a number such as 5.0E-4 as a further digit. So it treats an exact half
		// as more than a half, and rounds up.
		if g.mode == halfDown {
			g.mode = halfUp
		}
	default:
		d = m.exactDecimal(x)
		// Imitate Java, which rounds a whole number half up even in the modes HALF_DOWN and HALF_EVEN.
		if d.Scale == 0 && math.Abs(x) < 1<<63 && half {
			g.mode = halfUp
		}
		// Java turns a number this small into zero in every rounding mode.
		if g.exponentDigits == 0 && int(d.Scale)-m.precision(d) > g.fraction.most {
			d = m.newDecimal(new(big.Int), 0)
		}
	}
	return g.print(m, d, negative)
}

// isUsual reports whether f rounds and groups digits as NumberFormat.getInstance does. Java formats numbers with separate code in that
// case.
func (f *numberFormat) isUsual() bool {
	return f.mode == halfEven && f.groups && f.groupSize == 3 && f.multiplier == 1 && !f.showsPoint && f.exponentDigits == 0 &&
		f.whole.least == 1 && f.whole.most >= 10 && f.fraction == digitRange{0, 3}
}

func (f *numberFormat) formatDecimal(m *machine, d *decimal) value {
	d = m.product(d, m.newDecimal(big.NewInt(f.multiplier), 0))
	negative := d.Unscaled.Sign() < 0
	// Java turns a number this small into zero in every rounding mode, as it does with a double.
	if f.exponentDigits == 0 && int(d.Scale)-m.precision(d) > f.fraction.most {
		d = m.newDecimal(new(big.Int), 0)
	}
	return f.print(m, d, negative)
}

func (f *numberFormat) formatObject(m *machine, o object) value {
	switch x := o.(type) {
	case *decimal:
		return f.formatDecimal(m, x)
	case *bigInteger:
		return f.formatDecimal(m, m.newDecimal(x.Int, 0))
	case *box:
		if x.kind >= kFloat {
			return f.formatDouble(m, floatOf(x.n))
		} else if x.kind != kBoolean && x.kind != kChar {
			return f.primitive().formatDecimal(m, m.newDecimal(big.NewInt(x.n), 0))
		}
	}
	throw(cIllegalArgument, "Cannot format given Object as a Number")
	return value{}
}

func (f *numberFormat) rounded(m *machine, d *decimal, mode int) *decimal {
	switch {
	case f.exponentDigits > 0 && f.whole.most == 0 && f.fraction.most == 0:
		panic(unsupported("an exponent without any digit before it"))
	case f.exponentDigits > 0:
		return m.roundDigits(d, int(min(int64(f.whole.most)+int64(f.fraction.most), math.MaxInt32)), mode)
	case int(d.Scale) > f.fraction.most:
		return m.setScale(d, f.fraction.most, mode)
	}
	return d
}

func (f *numberFormat) around(m *machine, negative bool, number units) value {
	if negative {
		return m.join(f.negative.prefix, number, f.negative.suffix)
	}
	return m.join(f.positive.prefix, number, f.positive.suffix)
}

// digitRun is a decimal number. The field "digits" holds the number's digits without trailing zeros. The field "point" is the number of
// places before the decimal point.
type digitRun struct {
	digits string
	point  int
}

// This method returns the digits at the positions [from, to), with zeros where the number has no digit.
func (r digitRun) between(m *machine, from, to int) units {
	out := m.repeat(units{'0'}, to-from)
	for i := max(from, 0); i < min(to, len(r.digits)); i++ {
		out[i-from] = uint16(r.digits[i])
	}
	return out
}

func (f *numberFormat) print(m *machine, d *decimal, negative bool) value {
	var r digitRun
	if d = f.rounded(m, d, f.mode); d.Unscaled.Sign() != 0 {
		all := strings.TrimPrefix(m.digitsOf(d.Unscaled, 10), "-")
		r = digitRun{strings.TrimRight(all, "0"), len(all) - int(d.Scale)}
	}
	if f.exponentDigits > 0 {
		return f.around(m, negative, f.scientific(m, r))
	}
	whole := r.between(m, r.point-min(max(r.point, f.whole.least), f.whole.most), r.point)
	fraction := r.between(m, r.point, max(len(r.digits), r.point+f.fraction.least))
	out := grow(m, units(nil), 2*len(whole), 2)
	for i, u := range whole {
		if f.groups && f.groupSize > 0 && i > 0 && (len(whole)-i)%f.groupSize == 0 {
			out = append(out, f.symbols.comma)
		}
		out = append(out, u)
	}
	if len(whole)+len(fraction) == 0 {
		out = units{'0'}
	}
	return f.around(m, negative, f.withFraction(m, out, fraction))
}

func (f *numberFormat) withFraction(m *machine, whole, fraction units) units {
	if len(fraction) == 0 && !f.showsPoint {
		return whole
	}
	return m.add(whole, units{f.symbols.point}, fraction)
}

// scientific formats a number with an exponent. If the pattern lets the number of integer digits vary, the exponent is a multiple of the
// maximum number of integer digits.
func (f *numberFormat) scientific(m *machine, r digitRun) units {
	exponent, whole := r.point-f.whole.least, f.whole.least
	if step := int64(f.whole.most); step > 1 && f.whole.most > f.whole.least {
		exponent = int(floorDiv(int64(r.point-1), step) * step)
		if whole = r.point - exponent; r.digits == "" {
			whole = 1
		}
	}
	if r.digits == "" {
		exponent = 0
	}
	out := f.withFraction(m, r.between(m, 0, whole), r.between(m, whole, max(len(r.digits), f.whole.least+f.fraction.least)))
	if out = m.add(out, units{'E'}); exponent < 0 {
		out = m.add(out, units{'-'})
	}
	digits := ascii(strconv.Itoa(max(exponent, -exponent)))
	return m.add(out, m.repeat(units{'0'}, f.exponentDigits-len(digits)), digits)
}

// parse reads a number from the beginning of text. It returns a Long if the number fits in one, and otherwise a Double.
func (f *numberFormat) parse(m *machine, text units) value {
	begins := func(u, with units) bool { return len(u) >= len(with) && slices.Equal(u[:len(with)], with) }
	if m.step(100 + 4*len(text)); begins(text, ascii("NaN")) {
		return ref(m.box(kDouble, bitsOf(math.NaN())))
	}
	// The flag "plus" says whether the number may still be positive, and "minus" whether it may still be negative. The function "longer"
	// rules out a sign whose prefix or suffix does not match the text. If both signs match, the longer match wins.
	plus, minus := true, true
	longer := func(rest, positive, negative units) units {
		plus, minus = plus && begins(rest, positive), minus && begins(rest, negative)
		plus, minus = plus && (!minus || len(positive) >= len(negative)), minus && (!plus || len(negative) >= len(positive))
		if plus {
			return rest[len(positive):]
		}
		return rest[min(len(negative), len(rest)):]
	}
	number, rest := f.readDigits(m, longer(text, f.positive.prefix, f.negative.prefix))
	if longer(rest, f.positive.suffix, f.negative.suffix); plus == minus || number == "" {
		throwf(cParse, `Unparseable number: "%s"`, text)
	}
	if minus {
		number = "-" + number
	}
	// The error is ignored, because a number that is out of range becomes infinity.
	x, _ := strconv.ParseFloat(number, 64)
	if math.Abs(x) < 1e19 && x != 0 {
		d := m.parseDecimal(ascii(number))
		whole := m.setScale(d, 0, towardZero)
		if n := whole.Unscaled; whole.compare(m, d) == 0 && n.IsInt64() && n.Int64()%f.multiplier == 0 {
			return ref(m.box(kLong, n.Int64()/f.multiplier))
		}
	}
	x /= float64(f.multiplier)
	if n := truncate(kLong, x); x == 0 && (plus || f.wholeOnly) || f.multiplier != 1 && x != 0 && (float64(n) == x || f.wholeOnly) {
		return ref(m.box(kLong, n))
	}
	return ref(m.box(kDouble, bitsOf(x)))
}

// readDigits reads an unsigned number from the beginning of text, and returns it in Go's syntax. The result is "" if there is no number.
func (f *numberFormat) readDigits(m *machine, text units) (number string, rest units) {
	if len(text) > 0 && text[0] == '∞' {
		return "Inf", text[1:]
	}
	m.alloc(2 * len(text))
	var out []byte
	isDigit := func(i int) bool {
		if i < len(text) && text[i] > unicode.MaxASCII && unicode.IsDigit(rune(text[i])) {
			panic(unsupported("parsing the digits of other scripts"))
		}
		return i < len(text) && text[i] >= '0' && text[i] <= '9'
	}
	// The variable "commas" is the position of a grouping separator that no digit has followed yet, or -1 if there is none.
	digits, point, end, commas := 0, false, 0, -1
	for ; end < len(text); end++ {
		if u := text[end]; isDigit(end) {
			out, digits, commas = append(out, byte(u)), digits+1, -1
		} else if u == f.symbols.point && !point && !f.wholeOnly {
			out, point = append(out, '.'), true
		} else if u == f.symbols.comma && u != f.symbols.point && f.groups && !point {
			commas = end
		} else {
			break
		}
	}
	if end+1 < len(text) && text[end] == 'E' {
		from := end + 1 + int(boolean(text[end+1] == '-').n)
		to := from
		for isDigit(to) {
			to++
		}
		if to-from > 4 {
			panic(unsupported("parsing so long an exponent"))
		} else if to > from {
			out, end = text[end:to].appendUTF8(out), to
		}
	}
	if commas >= 0 {
		end = commas
	}
	if digits == 0 {
		return "", text
	}
	return string(out), text[end:]
}

func defineNumberFormat() {
	c := cNumberFormatter
	for name, pattern := range map[string]string{"": "#,##0.###", "Number": "#,##0.###", "Integer": "#,##0", "Percent": "#,##0%"} {
		c.def("static NumberFormat get"+name+"Instance(); static NumberFormat get"+name+"Instance(Locale)", func(m *machine, a args) value {
			// isRoot is called only because it throws for a null Locale.
			a.isRoot(0)
			f := m.newNumberFormat(ascii(pattern))
			f.wholeOnly = name == "Integer"
			return ref(f)
		})
	}
	c.def("static NumberFormat getCurrencyInstance(Locale)", func(m *machine, a args) value {
		if as[*enum](a[0].o).name != "en_US" {
			panic(unsupported("other currencies than that of Locale.US"))
		}
		return ref(m.newNumberFormat(ascii("$#,##0.00")))
	})
	vet := func(m *machine, pattern *str) { m.newNumberFormat(pattern.u) }
	cDecimalFormat.def("new()", c.methods["getInstance"][0].run)
	cDecimalFormat.def("new(String); new(String, DecimalFormatSymbols)", func(m *machine, a args) value {
		f := m.newNumberFormat(a.units(0))
		if len(a) > 1 {
			f.symbols = *as[*symbols](a[1].o)
		}
		return ref(f)
	}).vetted(vet)
	of := func(a args) *numberFormat { return a[0].o.(*numberFormat) }
	cDecimalFormat.def("void applyPattern(String)", func(m *machine, a args) value { of(a).apply(m, a.units(1)); return value{} }).vetted(vet)
	c.def("String format(double)", func(m *machine, a args) value { return of(a).formatDouble(m, a.float(1)) })
	c.def("String format(long)", func(m *machine, a args) value { return of(a).formatObject(m, &box{kLong, a[1].n}) })
	c.def("String format(Object)", func(m *machine, a args) value { return of(a).formatObject(m, a[1].o) })
	c.def("Number parse(String) throws ParseException", func(m *machine, a args) value { return of(a).parse(m, a.units(1)) })
	defineNumberSettings()
}

func defineNumberSettings() {
	set := func(c *class, signature string, change func(f *numberFormat, a args)) {
		c.def("void set"+signature, func(_ *machine, a args) value { change(a[0].o.(*numberFormat), a); return value{} })
	}
	for name, of := range map[string]func(f *numberFormat) *digitRange{
		"IntegerDigits(int)":  func(f *numberFormat) *digitRange { return &f.whole },
		"FractionDigits(int)": func(f *numberFormat) *digitRange { return &f.fraction },
	} {
		set(cNumberFormatter, "Minimum"+name, func(f *numberFormat, a args) { *of(f) = digitRange{max(a.int(1), 0), max(a.int(1), of(f).most)} })
		set(cNumberFormatter, "Maximum"+name, func(f *numberFormat, a args) {
			*of(f) = digitRange{min(max(a.int(1), 0), of(f).least), max(a.int(1), 0)}
		})
	}
	set(cNumberFormatter, "GroupingUsed(boolean)", func(f *numberFormat, a args) { f.groups = a[1].n != 0 })
	set(cNumberFormatter, "RoundingMode(RoundingMode)", func(f *numberFormat, a args) { f.mode = a.roundingMode(1, false) })
	set(cDecimalFormat, "DecimalSeparatorAlwaysShown(boolean)", func(f *numberFormat, a args) { f.showsPoint = a[1].n != 0 })
	set(cDecimalFormat, "DecimalFormatSymbols(DecimalFormatSymbols)", func(f *numberFormat, a args) {
		if s, ok := a[1].o.(*symbols); ok { // Java ignores null
			f.symbols = *s
		}
	})
	set(cDecimalFormat, "GroupingSize(int)", func(f *numberFormat, a args) {
		if a.int(1) < 0 || a.int(1) > math.MaxInt8 {
			throwf(cIllegalArgument, "newValue is out of valid range. value: %d", a.int(1))
		}
		f.groupSize = a.int(1)
	})
	cSymbols.def("new(); new(Locale); static DecimalFormatSymbols getInstance(); static DecimalFormatSymbols getInstance(Locale)", func(m *machine, a args) value {
		m.alloc(objectBytes)
		// isRoot is called only because it throws for a null Locale.
		a.isRoot(0)
		return ref(new(englishSymbols))
	})
	cSymbols.def("void setDecimalSeparator(char)", func(_ *machine, a args) value { a[0].o.(*symbols).point = uint16(a[1].n); return value{} })
	cSymbols.def("void setGroupingSeparator(char)", func(_ *machine, a args) value { a[0].o.(*symbols).comma = uint16(a[1].n); return value{} })
}
