package java

import "unicode"

// isWhitespace implements Character.isWhitespace, which excludes non-breaking spaces.
func isWhitespace(r rune) bool {
	return r >= '\t' && r <= '\r' || r >= 0x1c && r <= ' ' || r > 0xff && r != 0x2007 && r != 0x202f && unicode.Is(unicode.Z, r)
}

func isLetterOrDigit(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
func isUpperCase(r rune) bool     { return unicode.In(r, unicode.Lu, unicode.Other_Uppercase) }
func isLowerCase(r rune) bool     { return unicode.In(r, unicode.Ll, unicode.Other_Lowercase) }
func isAlphabetic(r rune) bool    { return unicode.In(r, unicode.L, unicode.Nl, unicode.Other_Alphabetic) }

// digit implements Java's Character.digit.
func digit(r rune, radix int) int {
	d := -1
	switch lower := unicode.ToLower(r); {
	case r < unicode.MaxASCII && lower >= 'a' && lower <= 'z':
		d = int(lower-'a') + 10
	case lower >= 'ａ' && lower <= 'ｚ':
		d = int(lower-'ａ') + 10
	case unicode.IsDigit(r):
		zero := r
		for unicode.IsDigit(zero - 1) {
			zero--
		}
		d = int(r-zero) % 10
	}
	if d >= radix || radix != printRadix(radix) {
		return -1
	}
	return d
}

func defineCharacter() {
	c := boxClasses[kChar]
	for name, is := range map[string]func(rune) bool{
		"isDigit": unicode.IsDigit, "isLetter": unicode.IsLetter, "isLetterOrDigit": isLetterOrDigit, "isUpperCase": isUpperCase,
		"isLowerCase": isLowerCase, "isWhitespace": isWhitespace, "isAlphabetic": isAlphabetic,
		"isSpaceChar": func(r rune) bool { return unicode.Is(unicode.Z, r) },
	} {
		c.def("static boolean "+name+"(int)", func(_ *machine, a args) value { return boolean(is(rune(a[0].n))) })
	}
	for name, to := range map[string]func(rune) rune{"toUpperCase": unicode.ToUpper, "toLowerCase": unicode.ToLower} {
		c.def("static char "+name+"(char); static int "+name+"(int)", func(_ *machine, a args) value { return integer(int(to(rune(a[0].n)))) })
	}
	c.def("static int digit(int, int); static int getNumericValue(char)", func(_ *machine, a args) value {
		r := rune(a[0].n)
		if len(a) == 1 && unicode.In(r, unicode.Nl, unicode.No) {
			panic(unsupported("Character.getNumericValue of numerals that are not digits"))
		}
		return integer(digit(r, a.or(1, 36)))
	})
	c.def("static char forDigit(int, int)", func(_ *machine, a args) value {
		if d, radix := a.int(0), a.int(1); d >= 0 && d < radix && radix == printRadix(radix) {
			return integer(int("0123456789abcdefghijklmnopqrstuvwxyz"[d]))
		}
		return value{}
	})
	c.def("static String toString(int)", func(m *machine, a args) value { return m.join(codePointUnits(a.int(0))) })
}
