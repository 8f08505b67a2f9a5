package request

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// maxCQL is the approximate maximum length of a read's text.
const maxCQL = 4 << 10

// CQL returns the read as a CQL statement, for warnings and the log. The parameter "key" is the key of the partition that is being read,
// and is ignored for a range. The callback "format" formats the tokens of a range. Source:
// org.apache.cassandra.db.ReadCommand.toCQLString.
func (r *Read) CQL(key []byte, format func(token.Token) string) string {
	t := r.Table
	p := cqlPrinter{b: []byte("SELECT "), token: format}
	n := 0
	for _, c := range slices.Concat(t.Static, t.Regular) {
		if slices.Contains(r.Columns, c.ID) {
			p.list(n, types.QuoteIdent(c.Name))
			n++
		}
	}
	if n == 0 {
		p.add("*")
	}
	p.add(" FROM ", types.QuoteIdent(t.Keyspace), ".", types.QuoteIdent(t.Name))
	p.joint = " WHERE "
	if r.Keys != nil {
		for i, c := range t.PartitionKey {
			p.term(c, "=", KeyComponent(t, key, i))
		}
	} else {
		p.bound(t, r.Range.Start, ">")
		p.bound(t, r.Range.End, "<")
	}
	p.slices(t, r.Slices)
	for i := range r.Filter {
		p.filter(&r.Filter[i])
	}
	if r.Reversed {
		for i, c := range t.Clustering {
			p.add([]string{" ORDER BY ", ", "}[min(i, 1)], types.QuoteIdent(c.Name), map[bool]string{false: " DESC", true: " ASC"}[c.Desc])
		}
	}
	if r.RowLimit > 0 {
		p.add(" LIMIT ", strconv.Itoa(r.RowLimit))
	}
	if r.PartitionLimit > 0 {
		p.add(" PER PARTITION LIMIT ", strconv.Itoa(r.PartitionLimit))
	}
	return string(p.b) + " ALLOW FILTERING"
}

// operators are the CQL operators of filters.
var operators = [...]string{
	OpEQ: "=", OpLT: "<", OpLE: "<=", OpGT: ">", OpGE: ">=", OpNEQ: "!=", OpIN: "IN", OpContains: "CONTAINS", OpContainsKey: "CONTAINS KEY", OpMapEntry: "=",
	OpNotIN: "NOT IN", OpNotContains: "NOT CONTAINS", OpNotContainsKey: "NOT CONTAINS KEY", OpNotMapEntry: "!=", OpLike: "LIKE",
	OpTerm: "=", OpAnalyzed: "MATCHES",
}

// cqlPrinter builds the text of a statement.
type cqlPrinter struct {
	b     []byte
	joint string // text before the next term
	token func(token.Token) string
}

func (p *cqlPrinter) add(words ...string) {
	for _, w := range words {
		p.b = append(p.b, w...)
	}
}

// This method adds the i-th word of a comma-separated list to the text.
func (p *cqlPrinter) list(i int, word string) {
	if i > 0 {
		p.add(", ")
	}
	p.add(word)
}

// This method adds the condition "column operator v" to the text. If "values" is given, that list is printed in parentheses instead of v.
func (p *cqlPrinter) term(c *schema.Column, operator string, v []byte, values ...[]byte) {
	if len(p.b) > maxCQL {
		return
	}
	p.add(p.joint, types.QuoteIdent(c.Name), " ", operator, " ")
	p.joint = " AND "
	if values == nil {
		p.value(c.Type, v)
		return
	}
	p.add("(")
	for i, v := range values {
		if len(p.b) > maxCQL {
			break
		}
		p.list(i, "")
		p.value(c.Type, v)
	}
	p.add(")")
}

// This method adds a filter's condition to the text. For CONTAINS and similar operators, the value is printed with the type of the
// collection's elements.
func (p *cqlPrinter) filter(f *Filter) {
	if f.Op == OpOr {
		p.either(f.Either)
		return
	}
	elems := f.Column.Type.Elems
	switch f.Op {
	case OpContains, OpNotContains:
		p.element(f, elems[len(elems)-1])
	case OpContainsKey, OpNotContainsKey:
		p.element(f, elems[0])
	case OpAnalyzed:
		p.term(&schema.Column{Name: f.Column.Name, Type: types.TText}, operators[f.Op], nil, f.Values...)
	case OpMapEntry, OpNotMapEntry:
		p.add(p.joint, types.QuoteIdent(f.Column.Name), "[")
		p.joint = " AND "
		p.value(elems[0], f.Key)
		p.add("] ", operators[f.Op], " ")
		p.value(elems[1], f.Value)
	default:
		p.term(f.Column, operators[f.Op], f.Value, f.Values...)
	}
}

// either adds the branches of an OR.
func (p *cqlPrinter) either(branches [][]Filter) {
	p.add(p.joint, "(")
	p.joint = ""
	for _, branch := range branches {
		for i := 0; i < len(branch) && len(p.b) <= maxCQL; i++ {
			p.filter(&branch[i])
		}
		p.joint = " OR "
	}
	p.add(")")
	p.joint = " AND "
}

// element adds "column CONTAINS value".
func (p *cqlPrinter) element(f *Filter, t *types.Type) {
	p.add(p.joint, types.QuoteIdent(f.Column.Name), " ", operators[f.Op], " ")
	p.joint = " AND "
	p.value(t, f.Value)
}

// This method prints the slices as a relation on the tuple of clustering columns. That requires that each slice is a single row, and that
// the table has more than one clustering column. Otherwise the method prints nothing and returns false.
func (p *cqlPrinter) rows(t *schema.Table, all []row.Slice) bool {
	n := len(t.Clustering)
	if n < 2 || slices.ContainsFunc(all, func(s row.Slice) bool {
		return len(s.Start.Values) != n || !slices.EqualFunc(s.Start.Values, s.End.Values, bytes.Equal)
	}) {
		return false
	}
	p.add(p.joint, "(")
	p.joint = " AND "
	for i, c := range t.Clustering {
		p.list(i, types.QuoteIdent(c.Name))
	}
	p.add([]string{") = ", ") IN ("}[min(len(all)-1, 1)])
	for i := range all {
		if len(p.b) > maxCQL {
			break
		}
		p.list(i, "(")
		for j, c := range t.Clustering {
			p.list(j, "")
			p.value(c.Type, all[i].Start.Values[j])
		}
		p.add(")")
	}
	if len(all) > 1 {
		p.add(")")
	}
	return true
}

// value adds a literal.
func (p *cqlPrinter) value(t *types.Type, v []byte) {
	v = v[:min(len(v), maxCQL)]
	switch t.Kind {
	case types.Text, types.Ascii, types.Timestamp, types.Date, types.Time, types.Inet:
		p.add("'")
		for _, c := range t.AppendText(nil, v) {
			if c == '\'' {
				p.add("'")
			}
			p.b = append(p.b, c)
		}
		p.add("'")
	case types.Blob:
		p.add("0x")
		p.b = t.AppendText(p.b, v)
	default:
		p.b = t.AppendText(p.b, v)
	}
}

// bound adds one end of a token range.
func (p *cqlPrinter) bound(t *schema.Table, b KeyBound, operator string) {
	if b.Open {
		return
	}
	p.add(p.joint, "token(")
	p.joint = " AND "
	for i, c := range t.PartitionKey {
		p.list(i, types.QuoteIdent(c.Name))
	}
	if b.Inclusive {
		operator += "="
	}
	p.add(") ", operator, " ", p.token(b.Token))
}

// This method prints the restrictions on the clustering columns. If each slice is a single row, the method lists all these rows. Otherwise
// it prints the first and the last bound.
func (p *cqlPrinter) slices(t *schema.Table, all []row.Slice) {
	if len(all) == 0 || p.rows(t, all) {
		return
	}
	if first := all[0].Start.Values; len(all) > 1 && len(first) > 0 {
		single := !slices.ContainsFunc(all, func(s row.Slice) bool {
			n := len(first)
			return len(s.Start.Values) != n || !slices.EqualFunc(s.Start.Values, s.End.Values, bytes.Equal) || !slices.EqualFunc(s.Start.Values[:n-1], first[:n-1], bytes.Equal)
		})
		if n := len(first) - 1; single {
			values := make([][]byte, len(all))
			for i := range all {
				values[i] = all[i].Start.Values[n]
			}
			for i, v := range first[:n] {
				p.term(t.Clustering[i], "=", v)
			}
			p.term(t.Clustering[n], "IN", nil, values...)
			return
		}
	}
	start, end := all[0].Start, all[len(all)-1].End
	same := 0
	for ; same < min(len(start.Values), len(end.Values)) && bytes.Equal(start.Values[same], end.Values[same]); same++ {
		p.term(t.Clustering[same], "=", start.Values[same])
	}
	for _, b := range []struct {
		row.Bound
		operator, reversed string
	}{{start, ">", "<"}, {end, "<", ">"}} {
		for i := same; i < len(b.Values); i++ {
			operator := b.operator
			if t.Clustering[i].Desc {
				operator = b.reversed
			}
			if b.Inclusive {
				operator += "="
			}
			p.term(t.Clustering[i], operator, b.Values[i])
		}
	}
}
