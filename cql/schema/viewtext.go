package schema

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// text returns the CQL text after the term's columns. Values of user types are printed anew, because their fields may have been renamed.
func (x ViewTerm) text(columns []*Column) string {
	hasUserType := func(c *Column) bool { return c.Type != nil && c.Type.FirstUserType() != nil }
	if len(x.Filters) == 0 || !slices.ContainsFunc(columns, hasUserType) {
		return x.Text
	}
	of := sliceutil.Map(columns, func(c *Column) *types.Type { return c.Type })
	operator, _, _ := strings.Cut(x.Text, " ")
	switch elems := of[0].Elems; {
	case strings.HasPrefix(x.Text, "CONTAINS KEY "):
		operator, of = "CONTAINS KEY", elems[:1]
	case operator == "CONTAINS":
		of = elems[len(elems)-1:]
	}
	var values [][]byte
	for _, f := range x.Filters {
		values = append(values, f.Values...)
		if len(f.Values) == 0 {
			values = append(values, f.Value)
		}
	}
	var operands []string
	for tuple := range slices.Chunk(values, len(of)) {
		texts := make([]string, len(tuple))
		for i, v := range tuple {
			texts[i] = string(of[i].AppendCQL(nil, v))
		}
		operands = append(operands, enclosedIf(x.Tuple, strings.Join(texts, ", ")))
	}
	if operator == "IN" {
		return "IN (" + strings.Join(operands, ", ") + ")"
	}
	return operator + " " + strings.Join(operands, " AND ")
}

func enclosedIf(enclosed bool, text string) string {
	if enclosed {
		return "(" + text + ")"
	}
	return text
}
