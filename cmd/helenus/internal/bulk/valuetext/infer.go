package valuetext

import (
	"cmp"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Infer proposes a type that holds all samples without loss. That is text if no other type does.
func (c *Converter) Infer(samples []Datum) *types.Type {
	samples = sliceutil.Filter(samples, func(d Datum) bool { return !d.IsNullFor(types.TInt) })
	if len(samples) == 0 {
		return types.TText
	}
	candidates := []*types.Type{types.TBigint, types.TVarint, types.TDouble, types.TDecimal, types.TBoolean, types.TUUID, types.TDate, types.TTimestamp, types.TTime}
	if t := c.inferCollection(samples); t != nil {
		candidates = []*types.Type{t}
	}
	for _, t := range candidates {
		if sliceutil.All(samples, func(d Datum) bool { return c.suits(t, d) }) {
			return t
		}
	}
	return types.TText
}

// suits reports whether a datum looks like a value of type t. That is stricter than whether it can be converted.
func (c *Converter) suits(t *types.Type, d Datum) bool {
	if _, err := c.Append(nil, t, d); err != nil {
		return false
	}
	switch s := strings.TrimSpace(d.String()); {
	case t.IsNumeric():
		const doubleDigits = 17
		isCode := len(s) > 1 && (s[0] == '+' || s[0] == '0' && isDigit(s[1])) || strings.Contains(s, "_") // such as a postal code
		mantissa, _, _ := strings.Cut(strings.ToLower(s), "e")
		tooLong := t.Kind == types.Double && sliceutil.Count([]byte(strings.Trim(mantissa, "-0.")), isDigit) > doubleDigits
		return !isCode && !tooLong && (!t.IsInteger() || !strings.Contains(s, c.local.DecimalSep))
	case t.Kind == types.Boolean:
		return strings.EqualFold(s, "true") || strings.EqualFold(s, "false")
	case t.Kind == types.UUID:
		return strings.Contains(s, "-")
	case t.Kind == types.Date || t.Kind == types.Timestamp:
		return strings.ContainsAny(s, "-/. ") && (t.Kind == types.Timestamp || !strings.Contains(s, ":"))
	}
	return true
}

// inferCollection proposes a list or a map if the samples are arrays or objects of JSON. Otherwise it returns nil.
func (c *Converter) inferCollection(samples []Datum) *types.Type {
	var parts []Datum
	kind, strict := Null, Scanner{Limit: c.scanner.Limit}
	for _, d := range samples {
		var err error
		if d.Kind == Text {
			d, err = strict.Parse(d.Text)
		}
		if kind = cmp.Or(kind, d.Kind); err != nil || d.Kind != kind || kind != List && kind != Object {
			return nil
		}
		for i, item := range d.Items {
			if kind == List || i%2 == 1 {
				parts = append(parts, item)
			}
		}
	}
	if kind == List {
		return types.ListOf(c.Infer(parts).Freeze(), false)
	}
	return types.MapOf(types.TText, c.Infer(parts).Freeze(), false)
}
