package bulk

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/clause"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/types"
)

// Cassandra lets the arithmetic of integers wrap around. So such a value is computed a second time as a varint, and both are compared.

// addExact selects the value of an expression as a varint, and returns its position in a row. It returns 0 if the expression is no
// arithmetic with integer columns.
func (q *selection) addExact(ctx context.Context, e clause.Expression) (int, error) {
	if !e.HasArithmetic() {
		return 0, nil
	}
	exact := e.Replace(func(name string) string {
		if i := q.find(name); i < 0 || !q.columns[i].of.IsInteger() {
			return ""
		}
		return "CAST(" + tableio.Quoted(name) + " AS varint)"
	})
	specs, err := q.load.resultColumns(ctx, "SELECT "+exact+" AS c FROM "+q.String())
	if isRefusal(err) { // a function in the expression takes no varint
		return 0, nil
	}
	if err != nil || specs[0].Type.Kind != types.Varint {
		return 0, err
	}
	return q.add(exact), nil
}

// overflow returns the first of some values that has wrapped around in a row, or nil.
func (q *selection) overflow(row [][]byte, all []derived) *derived {
	text := func(at int) []byte { return valuetext.AppendField(nil, q.specs[at].Type, row[at]) }
	i := slices.IndexFunc(all, func(d derived) bool { return d.exact > 0 && !isSame(text(d.at), text(d.exact)) })
	if i < 0 {
		return nil
	}
	return &all[i]
}

func overflowReason(c *column) string {
	return "the value for column " + c.Name + " does not fit the type " + c.Type
}
