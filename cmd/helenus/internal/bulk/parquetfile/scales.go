package parquetfile

import (
	"math/big"
	"slices"

	"github.com/parquet-go/parquet-go"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A DECIMAL has one scale for a whole column, so 5 beside 9.99 becomes 5.00. A further column then has the scale that each value had. For a
// compound value it has a list, with an element for each decimal and varint inside.

// ScalesName returns the name of the column that has the scales of another one.
func ScalesName(column string) string { return "scale(" + column + ")" }

func hasFractions(t *types.Type) bool {
	return t.Kind == types.Decimal || slices.ContainsFunc(t.Elems, hasFractions)
}

// needsScales reports whether the column with the given position gets a column of scales.
func (l Layout) needsScales(i int) bool {
	isUniform := l.Uniform != nil && l.Uniform[i]
	return !isUniform && l.ofColumn(i).Scale >= 0 && hasFractions(l.Columns[i].Type)
}

var scaleListType = types.ListOf(types.TInt, false)

func scalesColumn(c wire.ColumnSpec) wire.ColumnSpec {
	if c.Type.Kind == types.Decimal {
		return wire.ColumnSpec{Name: ScalesName(c.Name), Type: types.TInt}
	}
	return wire.ColumnSpec{Name: ScalesName(c.Name), Type: scaleListType}
}

// scalesOf returns what the column of scales has for a valid value.
func scalesOf(t *types.Type, v []byte) []byte {
	var scales [][]byte
	eachNumber(t, v, func(_ *types.Type, n types.BigDecimal) { scales = append(scales, types.AppendInt32(nil, n.Scale)) })
	switch {
	case scales == nil:
		return nil
	case t.Kind == types.Decimal:
		return scales[0]
	}
	return scaleListType.AppendCollection(nil, scales)
}

// scalesByColumn returns the columns of scales in a file, by the names of their columns. An unload declares no CQL type for them.
func scalesByColumn(root *parquet.Column, declared map[string]string) map[string]*node {
	all := map[string]*node{}
	for _, c := range root.Columns() {
		name := ScalesName(c.Name())
		if root.Column(name) == nil || declared[name] != "" {
			continue
		}
		values, unread := newNode(c, nil)
		scales, err := newNode(root.Column(name), nil)
		if unread == nil && err == nil && hasFractions(values.cqlType()) {
			all[c.Name()] = scales
		}
	}
	return all
}

// restoreScales gives the numbers in a datum the scales that its column of scales has.
func restoreScales(d *valuetext.Datum, scales valuetext.Datum) {
	rest := scales.Items
	if scales.Kind == valuetext.Typed {
		rest = []valuetext.Datum{scales}
	}
	rest = sliceutil.Filter(rest, func(s valuetext.Datum) bool { return s.Kind == valuetext.Typed && s.Type.Kind == types.Int })
	var visit func(*valuetext.Datum)
	visit = func(d *valuetext.Datum) {
		if d.Kind == valuetext.Typed && d.Type.Kind == types.Decimal && len(rest) > 0 {
			n := withScale(decimalOf(d.Type, []byte(d.Text)), types.Int32([]byte(rest[0].Text)))
			d.Text, rest = string(types.AppendDecimal(nil, n)), rest[1:]
		}
		for i := range d.Items {
			visit(&d.Items[i])
		}
	}
	visit(d)
}

// withScale returns the same number with another scale. It keeps a number that does not fit that scale, because another tool has changed it.
func withScale(n types.BigDecimal, scale int32) types.BigDecimal {
	const mostZeros = 1000 // bounds the work for a damaged file
	shift := int64(scale) - int64(n.Scale)
	zeros := max(shift, -shift)
	if n.Unscaled.Sign() == 0 {
		zeros = 0
	}
	if zeros > mostZeros {
		return n
	}
	power := new(big.Int).Exp(big.NewInt(10), big.NewInt(zeros), nil)
	if shift >= 0 {
		return types.BigDecimal{Unscaled: power.Mul(power, n.Unscaled), Scale: scale}
	}
	quotient, rest := new(big.Int).QuoRem(n.Unscaled, power, new(big.Int))
	if rest.Sign() != 0 {
		return n
	}
	return types.BigDecimal{Unscaled: quotient, Scale: scale}
}
