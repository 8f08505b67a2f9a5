package types

import "math"

// parseShortFloat parses a float32 such as -0.0123, with at most 19 significant digits and no exponent. It takes a third of the time of
// strconv.ParseFloat, which matters because a vector has hundreds of floats. ok is false for any other text, and for a number that this
// function might round wrongly.
func parseShortFloat(s string) (f float32, ok bool) {
	negative := s != "" && s[0] == '-'
	if negative {
		s = s[1:]
	}
	// exactPowers is the exponent of the largest power of ten that a double holds exactly.
	const exactPowers = 22
	if s == "" || len(s) > exactPowers+2 || s[0] == '.' {
		return 0, false
	}
	var digits uint64
	decimals, dotted := 0, false
	for i := range len(s) {
		if d := s[i] - '0'; d <= 9 && digits < 1e18 {
			digits = digits*10 + uint64(d)
		} else if s[i] == '.' && !dotted {
			decimals, dotted = len(s)-1-i, true
		} else {
			return 0, false
		}
	}
	// The float64 quotient is off by at most two units in the last place. That can change the rounding to float32 only if the quotient is
	// very close to the midpoint between two float32 values.
	x := float64(digits) / math.Pow10(decimals)
	const middle = 1 << 28 // a float64 has 29 more mantissa bits than a float32
	if rest := math.Float64bits(x) % (2 * middle); rest >= middle-4 && rest <= middle+4 {
		return 0, false
	}
	if negative {
		x = -x
	}
	return float32(x), true
}
