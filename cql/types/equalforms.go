package types

import (
	"math"
	"math/big"
	"slices"
	"strings"
)

// Equal values can have different bytes. A value of a user type lacks the fields that were added after it was written, and the decimals
// 1.0 and 1.00 differ in their scale. The functions here take valid values.

// WithAllFields returns v with a null for each field that its user types lack, at any depth.
func (t *Type) WithAllFields(v []byte) []byte {
	if t.FirstUserType() == nil {
		return v
	}
	return t.mapElements(v, t.Kind == UDT, (*Type).WithAllFields)
}

// HasEqualForms reports whether equal values of t can have different bytes.
func (t *Type) HasEqualForms() bool {
	switch t.Kind {
	case Boolean, Varint, Decimal, Float, Double, Tuple, UDT:
		return true
	}
	return slices.ContainsFunc(t.Elems, (*Type).HasEqualForms)
}

// OneForm returns the same bytes for all values that are equal to v.
func (t *Type) OneForm(v []byte) []byte {
	switch {
	case len(v) == 0 || !t.HasEqualForms():
		return v
	case t.Kind == Decimal:
		return shortestDecimal(v)
	case t.Kind == Float && math.IsNaN(float64(Float32(v))):
		return AppendFloat32(nil, float32(math.NaN()))
	case t.Kind == Double && math.IsNaN(Float64(v)):
		return AppendFloat64(nil, math.NaN())
	case len(t.Elems) == 0:
		return t.canonical(v)
	}
	return t.mapElements(v, t.Kind == UDT || t.Kind == Tuple, (*Type).OneForm)
}

// mapElements converts each element or field of a value. With "pad", it appends a null for each missing field.
func (t *Type) mapElements(v []byte, pad bool, convert func(*Type, []byte) []byte) []byte {
	if len(v) == 0 {
		return v
	}
	var out []byte
	switch t.Kind {
	case Vector:
		for item, rest, ok := t.NextItem(v); ok; item, rest, ok = t.NextItem(rest) {
			out = t.AppendItem(out, convert(t.Elems[0], item))
		}
		return out
	case List, Set, Map:
		n, rest, _ := Elements(v)
		out, v = AppendCount(out, n), rest
	}
	count := 0
	for elem, rest, ok := cutValue(v); ok; elem, rest, ok = cutValue(rest) {
		out = AppendElement(out, convert(t.Elems[count%len(t.Elems)], elem))
		count++
	}
	for ; pad && count < len(t.Elems); count++ {
		out = AppendElement(out, nil)
	}
	return out
}

// mostWholeZeros is how many zeros before the decimal point shortestDecimal writes out, so that 100 does not become 1E+2.
const mostWholeZeros = 40

// shortestDecimal returns a decimal without trailing zeros after its point.
func shortestDecimal(v []byte) []byte {
	d, ok := ParseDecimalBytes(v)
	if !ok {
		return v
	}
	if d.Unscaled.Sign() == 0 {
		return AppendDecimal(nil, BigDecimal{d.Unscaled, 0})
	}
	digits := d.Unscaled.String()
	significant := strings.TrimRight(digits, "0")
	scale := int64(d.Scale) - int64(len(digits)-len(significant))
	written := scale
	if scale < 0 && scale >= -mostWholeZeros {
		written = 0
	}
	written = max(written, math.MinInt32)
	unscaled, _ := new(big.Int).SetString(significant+strings.Repeat("0", int(written-scale)), 10) // these are digits
	return AppendDecimal(nil, BigDecimal{unscaled, int32(written)})
}
