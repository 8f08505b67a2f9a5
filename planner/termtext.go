package planner

import (
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// termText returns e as printed in Cassandra's error messages, which may differ from the statement: operators are
// printed as function calls. Source: org.apache.cassandra.cql3.Term.Raw.getText.
func termText(e ast.Expr) string {
	var b strings.Builder
	appendTerm(&b, e)
	return b.String()
}

// operatorFunctions maps operators to their function names. Source: org.apache.cassandra.cql3.functions.OperationFcts.
var operatorFunctions = map[byte]string{'+': "_add", '-': "_substract", '*': "_multiply", '/': "_divide", '%': "_modulo"}

func appendTerm(b *strings.Builder, e ast.Expr) {
	switch e := e.(type) {
	case *ast.Literal:
		appendLiteral(b, e)
	case *ast.Marker:
		b.WriteByte('?')
	case *ast.Column:
		b.WriteString(types.QuoteIdent(e.Name))
	case *ast.Reference:
		b.WriteString(ast.Print(e))
	case *ast.Call:
		if e.Func.Keyspace != "" {
			b.WriteString(types.QuoteIdent(e.Func.Keyspace) + ".")
		}
		if e.Func.Name == "token" { // token is a reserved word, but is never printed with quotes
			b.WriteString(e.Func.Name)
		} else {
			b.WriteString(types.QuoteIdent(e.Func.Name))
		}
		appendTerms(b, "(", e.Args, ")")
	case *ast.TypeHint:
		b.WriteString("(" + typeText(e.Type) + ")")
		appendTerm(b, e.Of)
	case *ast.Cast:
		appendTerms(b, "system.cast_as_"+typeText(e.Type)+"(", []ast.Expr{e.Of}, ")")
	case *ast.Binary:
		appendTerms(b, `system."`+operatorFunctions[e.Op]+`"(`, []ast.Expr{e.L, e.R}, ")")
	case *ast.Negate:
		appendTerms(b, `system."_negate"(`, []ast.Expr{e.Of}, ")")
	case *ast.List:
		appendTerms(b, "[", e.Items, "]")
	case *ast.Set:
		appendTerms(b, "{", e.Items, "}")
	case *ast.Tuple:
		appendTerms(b, "(", e.Items, ")")
	case *ast.Map:
		b.WriteByte('{')
		for i, k := range e.Keys {
			if i > 0 {
				b.WriteString(", ")
			}
			appendTerm(b, k)
			b.WriteString(": ")
			appendTerm(b, e.Values[i])
		}
		b.WriteByte('}')
	case *ast.UDT:
		b.WriteByte('{')
		for n, i := range hashOrder(e.Fields) {
			if n > 0 {
				b.WriteString(", ")
			}
			b.WriteString(e.Fields[i] + ": ")
			appendTerm(b, e.Values[i])
		}
		b.WriteByte('}')
	}
}

// hashOrder returns the order in which Cassandra prints the fields of a literal: the iteration order of a Java HashMap.
func hashOrder(fields []string) []int {
	buckets := uint32(16)
	for len(fields)*4 > int(buckets)*3 {
		buckets *= 2
	}
	at := make([]uint32, len(fields))
	order := make([]int, len(fields))
	for i, f := range fields {
		h := uint32(1)
		for n := len(f) - 1; n >= 0; n-- {
			h = 31*h + uint32(int8(f[n]))
		}
		at[i], order[i] = (h^h>>16)&(buckets-1), i
	}
	slices.SortStableFunc(order, func(a, b int) int { return int(at[a]) - int(at[b]) })
	return order
}

func appendTerms(b *strings.Builder, open string, items []ast.Expr, end string) {
	b.WriteString(open)
	for i, e := range items {
		if i > 0 {
			b.WriteString(", ")
		}
		appendTerm(b, e)
	}
	b.WriteString(end)
}

func appendLiteral(b *strings.Builder, e *ast.Literal) {
	switch e.Kind {
	case ast.NullLiteral:
		b.WriteString("NULL")
	case ast.StringLiteral:
		b.WriteString("'" + e.Text + "'")
	default:
		b.WriteString(literalRaw(e))
	}
}

// typeText returns a type as written, in Cassandra's spelling. Source: CQL3Type.Raw.toString.
func typeText(t *ast.TypeName) string { return typeTextIn(t, "", false) }

// typeTextIn prints a type as Cassandra does after resolving it, so user types are qualified with their keyspace. Types within a frozen
// type or a tuple are printed as frozen too. Tuples and vectors themselves are printed without frozen<>.
func typeTextIn(t *ast.TypeName, keyspace string, frozen bool) string {
	frozen = frozen || t.Frozen
	var s string
	switch {
	case t.Class != "":
		return "'" + t.Class + "'"
	case t.IsUser:
		if t.Keyspace != "" {
			keyspace = t.Keyspace
		}
		if s = types.QuoteIdent(t.Name); keyspace != "" {
			s = types.QuoteIdent(keyspace) + "." + s
		}
	case len(t.Params) == 0:
		return t.Name
	default:
		params := make([]string, len(t.Params))
		for i, p := range t.Params {
			freezes := t.Name == "tuple" || frozen && t.Name != "vector"
			params[i] = typeTextIn(p, keyspace, freezes && (p.IsUser || len(p.Params) > 0))
		}
		if t.Name == "vector" {
			params = append(params, strconv.Itoa(t.Dim))
		}
		s = t.Name + "<" + strings.Join(params, ", ") + ">"
	}
	if frozen && t.Name != "tuple" && t.Name != "vector" {
		return "frozen<" + s + ">"
	}
	return s
}
