package parser

import (
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// builder converts the structs of the grammar to the syntax tree. err is the first error that it found.
type builder struct{ err error }

// refuse records the first error.
func (b *builder) refuse(err *cql.Error) {
	if b.err == nil {
		b.err = err
	}
}

// statement returns the tree of any statement.
func (b *builder) statement(s *statement, text string, toks []Token) ast.Statement {
	switch {
	case s.Select != nil:
		return b.selectStatement(s.Select)
	case s.Insert != nil:
		return b.insert(s.Insert)
	case s.Update != nil:
		return b.update(s.Update)
	case s.Delete != nil:
		return b.delete(s.Delete)
	case s.Batch != nil:
		return b.batch(s.Batch)
	case s.Use != nil:
		return &ast.Use{Keyspace: s.Use.Name.Name}
	case s.Truncate != nil:
		return &ast.Truncate{Table: s.Truncate.Name, Timeout: s.Timeout.value()}
	case s.Feed != nil:
		return b.feed(s.Feed)
	case s.Note != nil:
		return b.note(s.Note)
	case s.Describe != nil:
		return b.describe(s.Describe)
	case s.Create != nil:
		if out := b.create(s.Create); out != nil {
			return out
		}
	case s.Alter != nil:
		if out := b.alter(s.Alter, text); out != nil {
			return out
		}
	case s.Drop != nil:
		if out := b.drop(s.Drop); out != nil {
			return out
		}
	}
	if out := b.access(s); out != nil {
		return out
	}
	return b.other(s, text, toks)
}

// selectStatement returns the tree of SELECT.
func (b *builder) selectStatement(s *selectStatement) *ast.Select {
	out := &ast.Select{
		JSON: s.Clause.json, Distinct: s.Clause.distinct, Items: s.Clause.items, Table: s.Table.Name,
		AllowFiltering: s.Filtering, BypassCache: s.Bypass, Timeout: s.Timeout.value(),
	}
	if s.Hints != nil {
		b.hints(out, s.Hints)
	}
	out.Where = s.Where.list
	out.GroupBy = sliceutil.Append(out.GroupBy, s.GroupBy, func(g selector) ast.Expr { return g.Expr })
	for _, o := range s.OrderBy {
		order := o.Head.Order
		if order.Desc = o.Desc; o.ANN != nil {
			order.ANN = o.ANN.Expr
		}
		out.OrderBy = append(out.OrderBy, order)
	}
	out.PerPartitionLimit = intOrNil(s.PerPartition)
	out.Limit = intOrNil(s.Limit)
	return out
}

// intOrNil returns the value of an optional clause.
func intOrNil(v *intValue) ast.Expr {
	if v == nil {
		return nil
	}
	return v.Expr
}

// names converts the grammar's identifiers to strings.
func names(in []ident) []string {
	return sliceutil.Append(nil, in, func(n ident) string { return n.Name })
}

// insert returns the tree of INSERT.
func (b *builder) insert(s *insertStatement) *ast.Insert {
	out := &ast.Insert{Table: s.Table.Name, IfNotExists: s.IfNotExists, Using: using(s.Using)}
	if s.JSON != nil {
		out.JSON, out.JSONUnset = s.JSON.Document.Expr, s.JSON.Unset
		return out
	}
	out.Columns, out.Values = s.Values.Columns.names, s.Values.Values.items
	return out
}

// This function returns the parts of a USING clause. If a part is repeated, the last one counts.
func using(u *usingClause) (out ast.Using) {
	if u == nil {
		return out
	}
	for _, p := range u.Parts {
		switch {
		case p.Timestamp != nil:
			out.Timestamp = p.Timestamp.Expr
		case p.Timeout != nil:
			out.Timeout = p.Timeout.Expr
		default:
			out.TTL = p.TTL.Expr
		}
	}
	return out
}

// update returns the tree of UPDATE.
func (b *builder) update(s *updateStatement) *ast.Update {
	out := &ast.Update{Table: s.Table.Name, Using: using(s.Using), Set: s.Set.list, Where: s.Where.list}
	out.IfExists, out.If = conditions(s.If)
	return out
}

// This function returns the content of the IF clause c, which may be nil. The result "exists" is true for IF EXISTS, and "out" holds the
// clause's conditions.
func conditions(c *ifClause) (exists bool, out []ast.Condition) {
	if c == nil {
		return false, nil
	}
	out = sliceutil.Append(out, c.Conditions, func(d condition) ast.Condition { return d.Condition })
	return c.Exists, out
}

// delete returns the tree of DELETE.
func (b *builder) delete(s *deleteStatement) *ast.Delete {
	out := &ast.Delete{Table: s.Table.Name, Where: s.Where.list}
	if out.Using.Timestamp = intOrNil(s.Timestamp); s.Using != nil {
		out.Using = s.Using.tree()
	}
	out.Columns = sliceutil.Append(out.Columns, s.Columns, func(d deletion) ast.Assignment { return d.Assignment })
	out.IfExists, out.If = conditions(s.If)
	return out
}

// batch returns the tree of BATCH.
func (b *builder) batch(s *batchStatement) *ast.Batch {
	out := &ast.Batch{Using: using(s.Using)}
	switch s.Kind {
	case "UNLOGGED":
		out.Kind = cql.UnloggedBatch
	case "COUNTER":
		out.Kind = cql.CounterBatch
	}
	out.Statements = sliceutil.Append(out.Statements, s.Statements, b.modification)
	return out
}

// modification returns the tree of a write in a batch or a transaction.
func (b *builder) modification(e batchEntry) ast.Statement {
	switch {
	case e.Insert != nil:
		return b.insert(e.Insert)
	case e.Update != nil:
		return b.update(e.Update)
	}
	return b.delete(e.Delete)
}

// properties returns the properties, and records an error if one is given twice. Source:
// org.apache.cassandra.cql3.statements.PropertyDefinitions.
func (b *builder) properties(in []property) []ast.Property {
	var out []ast.Property
	for _, p := range in {
		out = b.addProperty(out, p.Property)
	}
	return out
}

// addProperty appends p to list unless its name is already there.
func (b *builder) addProperty(list []ast.Property, p ast.Property) []ast.Property {
	for _, before := range list {
		if before.Name == p.Name {
			b.refuse(syntaxError("Multiple definitions for property '" + p.Name + "'"))
		}
	}
	return append(list, p)
}

// This method returns the text of the integer v, or "" if v is nil. It records an error if the integer does not fit into 64 bits.
func (b *builder) long(v *integer, text string) string {
	if v == nil {
		return ""
	}
	if _, err := strconv.ParseInt(v.Text, 10, 64); err != nil {
		b.refuse(numberFormat(text, v.Text))
	}
	return v.Text
}

// This method returns the tree of a statement that is recognised but not supported. The tree holds the statement's text.
func (b *builder) other(s *statement, text string, toks []Token) ast.Statement {
	last := len(toks) - 1
	for toks[last].Kind == kindSemicolon {
		last--
	}
	what := "DROP TRIGGER"
	if s.Create != nil {
		what = "CREATE TRIGGER"
	}
	return &ast.Other{What: what, Text: text[toks[0].Start:toks[last].End]}
}

// isID reports whether p is the property "ID = uuid" of CREATE TABLE. If so, it also returns the UUID's text.
func isID(p ast.Property) (string, bool) {
	l, ok := p.Value.(*ast.Literal)
	if !ok || p.Name != "id" {
		return "", false
	}
	return strings.ToLower(l.Text), true
}
