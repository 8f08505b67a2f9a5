package parser

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// timeoutClause is the grammar rule for the USING TIMEOUT clause of SELECT and TRUNCATE.
type timeoutClause struct {
	Gate    timed         `parser:"@@"`
	Timeout durationValue `parser:"'USING' '#TIMEOUT' @@"`
}

func (t *timeoutClause) value() ast.Expr {
	if t == nil {
		return nil
	}
	return t.Timeout.Expr
}

// deleteUsing is the grammar rule for the USING clause of DELETE, which takes no TTL.
type deleteUsing struct {
	Gate  timed             `parser:"@@"`
	Parts []deleteUsingPart `parser:"'USING' @@ ( 'AND' @@ )*"`
}

type deleteUsingPart struct {
	Timestamp *intValue      `parser:"  'TIMESTAMP' @@"`
	Timeout   *durationValue `parser:"| '#TIMEOUT' @@"`
}

func (u *deleteUsing) tree() ast.Using {
	var all usingClause
	all.Parts = sliceutil.Append(all.Parts, u.Parts, func(p deleteUsingPart) usingPart { return usingPart{Timestamp: p.Timestamp, Timeout: p.Timeout} })
	return using(&all)
}

// indexHints is the grammar rule for the WITH clause of SELECT, which names indexes to include or exclude.
type indexHints struct {
	Gate  six         `parser:"@@"`
	Hints []indexHint `parser:"'WITH' @@ ( 'AND' @@ )*"`
}

type indexHint struct {
	Kind  string        `parser:"@( '#INCLUDED_INDEXES' | '#EXCLUDED_INDEXES' )"`
	Names []hintedIndex `parser:"'=' '{' ( @@ ( ',' @@ )* )? '}'"`
}

type hintedIndex struct {
	First  ident  `parser:"@@"`
	Second *ident `parser:"( '.' @@ )?"`
}

func (n hintedIndex) tree() ast.Name {
	if n.Second == nil {
		return ast.Name{Name: n.First.Name}
	}
	return ast.Name{Keyspace: n.First.Name, Name: n.Second.Name}
}

func (b *builder) hints(out *ast.Select, s *indexHints) {
	into := map[string]*[]ast.Name{"#INCLUDED_INDEXES": &out.Included, "#EXCLUDED_INDEXES": &out.Excluded}
	for _, h := range s.Hints {
		if into[h.Kind] == nil {
			b.refuse(syntaxError("Multiple definitions for property '" + strings.ToLower(h.Kind[1:]) + "'"))
			return
		}
		*into[h.Kind] = sliceutil.Append(nil, h.Names, hintedIndex.tree)
		delete(into, h.Kind)
	}
}

// notNull is the grammar rule for NOT NULL in a column definition of CREATE TABLE.
type notNull struct {
	Gate six `parser:"@@ 'NOT' 'NULL'"`
}

func (b *builder) withNotNull(list []ast.Check) []ast.Check {
	if slices.Contains(list, notNullCheck) {
		b.refuse(cql.Invalidf("Duplicate definition of NOT NULL constraint"))
	}
	return append(list, notNullCheck)
}

// copyTable is the grammar rule for "TABLE [IF NOT EXISTS] name LIKE name [WITH options]", which follows CREATE.
type copyTable struct {
	Gate        six          `parser:"@@ 'COLUMNFAMILY'"`
	IfNotExists bool         `parser:"( 'IF' 'NOT' @'EXISTS' )?"`
	Table       tableName    `parser:"@@"`
	From        tableName    `parser:"'LIKE' @@"`
	With        []copyOption `parser:"( 'WITH' @@ ( 'AND' @@ )* )?"`
}

type copyOption struct {
	Part     string    `parser:"  @( '#INDEXES' | '#COMMENTS' ) | '#SECURITY' @'#LABELS'"`
	Property *property `parser:"| @@"`
}

func (b *builder) copyTable(s *copyTable) *ast.CopyTable {
	out := &ast.CopyTable{Table: s.Table.Name, From: s.From.Name, IfNotExists: s.IfNotExists}
	parts := map[string]*bool{"#INDEXES": &out.Indexes, "#COMMENTS": &out.Comments, "#LABELS": &out.Labels}
	for _, o := range s.With {
		if o.Property != nil {
			out.With = b.addProperty(out.With, o.Property.Property)
		} else {
			*parts[o.Part] = true
		}
	}
	return out
}

// noteStatement is the grammar rule for the statements "COMMENT ON .." and "SECURITY LABEL [FOR provider] ON ..".
type noteStatement struct {
	Label    bool    `parser:"( '#COMMENT' | '#SECURITY' @'#LABEL'"`
	Provider *ident  `parser:"( '#FOR' ( @@"`
	Quoted   *text   `parser:"| @@ ) )? )"`
	On       string  `parser:"'ON' @( 'KEYSPACE' | 'COLUMNFAMILY' | '#COLUMN' | 'TYPE' | '#FIELD' )"`
	Path     []ident `parser:"@@ ( '.' @@ )*"`
	Text     *text   `parser:"'IS' ( @@ | 'NULL' )"`
}

var noteTargets = map[string]struct {
	on, form string
	// The field "names" is the number of parts in the object's name, including the keyspace.
	names int
}{
	"KEYSPACE": {"KEYSPACE", "keyspace", 1}, "COLUMNFAMILY": {"TABLE", "[keyspace.]table", 2}, "TYPE": {"TYPE", "[keyspace.]type", 2},
	"#COLUMN": {"COLUMN", "[keyspace.]table.column", 3}, "#FIELD": {"FIELD", "[keyspace.]type.field", 3},
}

func (b *builder) note(s *noteStatement) *ast.Note {
	target, path := noteTargets[s.On], names(s.Path)
	if len(path) == target.names-1 {
		path = slices.Insert(path, 0, "")
	}
	if len(path) != target.names {
		b.refuse(syntaxError("Expected " + target.form + " after ON " + target.on))
	}
	path = append(path, "", "")
	out := &ast.Note{Label: s.Label, On: target.on, Of: ast.Name{Keyspace: path[0], Name: path[1]}, Part: path[2]}
	if s.Provider != nil {
		out.Provider = s.Provider.Name
	} else if s.Quoted != nil {
		out.Provider = s.Quoted.Text
	}
	if s.Text != nil {
		out.Text = &s.Text.Text
	}
	return out
}
