package parquetfile

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
)

// HasDecimals reports whether Layout.Scale changes how a column of type t is written.
func HasDecimals(t *types.Type) bool {
	return t.Kind == types.Decimal || t.Kind == types.Varint || slices.ContainsFunc(t.Elems, HasDecimals)
}

// Digits says what a DECIMAL needs to hold some values. The zero value stands for no values.
type Digits struct {
	// Whole and Fraction are the most digits before and after the point.
	Whole, Fraction int64
	// Mixed says that some decimal would come back from the DECIMAL with further zeros.
	Mixed       bool
	hasDecimals bool
}

// Add takes in each decimal and varint of a valid value.
func (d *Digits) Add(t *types.Type, v []byte) {
	eachNumber(t, v, func(t *types.Type, n types.BigDecimal) {
		scale := int64(n.Scale)
		if t.Kind == types.Decimal {
			d.Mixed = d.Mixed || scale < 0 || (d.hasDecimals && scale != d.Fraction)
			d.hasDecimals = true
		}
		length := n.Unscaled.BitLen() * 3 / 10 // that is exact enough for a number that is far too long
		if length < 2*MaxDigits {
			length = len(strings.TrimLeft(n.Unscaled.String(), "-0"))
		}
		d.Whole, d.Fraction = max(d.Whole, int64(length)-scale), max(d.Fraction, scale)
	})
}

// eachNumber visits each decimal and varint of a valid value, in their order.
func eachNumber(t *types.Type, v []byte, visit func(*types.Type, types.BigDecimal)) {
	switch {
	case valuetext.IsNull(t, v):
	case t.Kind == types.Decimal || t.Kind == types.Varint:
		visit(t, decimalOf(t, v))
	case len(t.Elems) > 0:
		for i, part := range valuetext.Parts(t, v) {
			eachNumber(t.Elems[i%len(t.Elems)], part, visit)
		}
	}
}

// decimalOf returns the number of a valid decimal or varint.
func decimalOf(t *types.Type, v []byte) types.BigDecimal {
	if t.Kind == types.Varint {
		return types.BigDecimal{Unscaled: types.ParseVarintBytes(v)}
	}
	d, _ := types.ParseDecimalBytes(v)
	return d
}
