package parser

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// create returns the tree of a CREATE statement, or nil if it is not supported.
func (b *builder) create(s *createStatement) ast.Statement {
	switch {
	case s.Keyspace != nil:
		k := s.Keyspace
		return &ast.CreateKeyspace{Name: k.Name.Name.Name, IfNotExists: k.IfNotExists, With: b.properties(k.With)}
	case s.Table != nil:
		return b.createTable(s.Table)
	case s.Copy != nil:
		return b.copyTable(s.Copy)
	case s.Type != nil:
		out := &ast.CreateType{Type: s.Type.Name.Name, IfNotExists: s.Type.IfNotExists}
		for _, f := range s.Type.Fields {
			out.Fields = append(out.Fields, f.Name.Name)
			out.Types = append(out.Types, f.Type.TypeName)
		}
		return out
	case s.Index != nil:
		return b.createIndex(s.Index)
	case s.View != nil:
		return b.createView(s.View)
	case s.Function != nil:
		return s.Function.tree()
	case s.Aggregate != nil:
		return s.Aggregate.tree()
	}
	return nil
}

// createTable returns the tree of CREATE TABLE. It removes ID from the properties.
func (b *builder) createTable(s *createTable) *ast.CreateTable {
	out := &ast.CreateTable{Table: s.Table.Name, IfNotExists: s.IfNotExists}
	for _, e := range s.Entries {
		if e.Key != nil {
			out.Keys = append(out.Keys, ast.PrimaryKey{Partition: names(e.Key.Partition), Clustering: names(e.Key.Clustering)})
			continue
		}
		c := e.Column
		column := columnOf(&addedColumn{c.Name, c.Type, c.Static, c.Mask, c.Checks})
		if column.PrimaryKey = c.PrimaryKey; c.NotNull != nil {
			column.Checks = b.withNotNull(column.Checks)
		}
		out.Columns = append(out.Columns, column)
	}
	for _, p := range s.With {
		switch {
		case p.Compact:
			out.CompactStorage = true
		case p.Property != nil:
			out.With = b.addProperty(out.With, p.Property.Property)
		default:
			out.Order = append(out.Order, orderOf(p.Order)...)
		}
	}
	for i, p := range out.With {
		if id, ok := isID(p); ok {
			out.ID = id
			out.With = append(out.With[:i:i], out.With[i+1:]...)
			break
		}
	}
	return out
}

// orderOf converts the grammar's clustering orders to the form of the syntax tree.
func orderOf(list []clusteringOrder) []ast.ClusteringOrder {
	return sliceutil.Append(nil, list, func(o clusteringOrder) ast.ClusteringOrder {
		return ast.ClusteringOrder{Column: o.Column.Name, Desc: o.Desc}
	})
}

// createView returns the tree of CREATE MATERIALIZED VIEW.
func (b *builder) createView(s *createView) *ast.CreateView {
	out := &ast.CreateView{
		View: s.Name.Name, IfNotExists: s.IfNotExists, Items: s.Items.items, Table: s.Table.Name, Where: s.Where.list,
		Key: ast.PrimaryKey{Partition: names(s.Key.Partition), Clustering: names(s.Key.Clustering)},
	}
	for _, p := range s.With {
		if p.Property != nil {
			out.With = b.addProperty(out.With, p.Property.Property)
		} else {
			out.Order = append(out.Order, orderOf(p.Order)...)
		}
	}
	return out
}

// columnOf returns the tree of a column definition, which does not yet include a PRIMARY KEY clause.
func columnOf(c *addedColumn) ast.ColumnDef {
	return ast.ColumnDef{Name: c.Name.Name, Type: c.Type.TypeName, Static: c.Static, Mask: maskOf(c.Mask), Checks: c.Checks.tree()}
}

// maskOf returns the tree of a MASKED WITH clause, or nil if m is nil.
func maskOf(m *mask) *ast.Mask {
	if m == nil {
		return nil
	}
	if m.Default {
		return &ast.Mask{Default: true}
	}
	return &ast.Mask{Func: m.Func.Name, Args: sliceutil.Append(nil, m.Args, func(t term) ast.Expr { return t.Expr })}
}

// createIndex returns the tree of CREATE INDEX. It removes OPTIONS from the properties.
func (b *builder) createIndex(s *createIndex) *ast.CreateIndex {
	out := &ast.CreateIndex{IfNotExists: s.IfNotExists, Custom: s.Custom, Table: s.Table.Name}
	if s.Name != nil {
		out.Name = s.Name.Name.Name
	}
	for _, t := range s.Targets {
		if t.Plain != nil {
			out.Targets = append(out.Targets, ast.IndexTarget{Column: t.Plain.Name})
			continue
		}
		out.Targets = append(out.Targets, ast.IndexTarget{Kind: targetKinds[t.Kind], Column: t.Inner.Name})
	}
	if s.Using != nil {
		out.HasUsing, out.Using = true, s.Using.Text
	}
	for _, p := range b.properties(s.With) {
		if p.Name != "options" || !p.IsMap {
			out.With = append(out.With, p)
			continue
		}
		out.Options = make(map[string]string, len(p.Keys))
		for i, k := range p.Keys {
			out.Options[k] = p.Values[i]
		}
	}
	return out
}

// targetKinds maps the function in an index target, such as KEYS in KEYS(c), to the value of ast.IndexTarget.Kind.
var targetKinds = map[string]string{"VALUES": "values", "KEYS": "keys", "ENTRIES": "entries", "FULL": "full"}

// alter returns the tree of an ALTER statement, or nil if it is not supported.
func (b *builder) alter(s *alterStatement, text string) ast.Statement {
	switch {
	case s.Keyspace != nil:
		k := s.Keyspace
		return &ast.AlterKeyspace{Name: k.Name.Name.Name, IfExists: k.IfExists, With: b.properties(k.With)}
	case s.Table != nil:
		return b.alterTable(s.Table, text)
	case s.Type != nil:
		return b.alterUserType(s.Type)
	case s.View != nil:
		return &ast.AlterView{View: s.View.Name.Name, IfExists: s.View.IfExists, With: b.properties(s.View.With)}
	}
	return nil
}

// alterTable returns the tree of ALTER TABLE.
func (b *builder) alterTable(s *alterTable, text string) *ast.AlterTable {
	out := &ast.AlterTable{Table: s.Table.Name, IfExists: s.IfExists}
	switch {
	case s.Type != nil:
		out.Kind, out.Column, out.Type = ast.AlterType, s.Type.Column.Name, s.Type.Type.TypeName
	case s.Mask != nil:
		out.Kind, out.ColumnIf, out.Column, out.Mask = ast.AlterMask, s.Mask.IfExists, s.Mask.Column.Name, maskOf(s.Mask.Mask)
		if out.Checks = s.Mask.Checks.tree(); s.Mask.Drop == "MASKED" {
			out.Kind = ast.AlterDropMask
		} else if out.Mask == nil {
			out.Kind = ast.AlterChecks
		}
	case s.Add != nil:
		out.Kind, out.ColumnIf = ast.AlterAdd, s.Add.IfNotExists
		for i := range s.Add.Columns {
			out.Add = append(out.Add, columnOf(&s.Add.Columns[i]))
		}
	case s.Compact:
		out.Kind = ast.AlterDropCompact
	case s.Drop != nil:
		out.Kind, out.ColumnIf, out.Drop = ast.AlterDrop, s.Drop.IfExists, names(s.Drop.Columns)
		out.Timestamp = b.long(s.Drop.Timestamp, text)
	case s.Rename != nil:
		out.Kind, out.ColumnIf, out.Renames = ast.AlterRename, s.Rename.IfExists, renames(s.Rename)
	default:
		out.Kind, out.With = ast.AlterWith, b.properties(s.With)
	}
	return out
}

// renames converts the grammar's RENAME pairs to the form of the syntax tree.
func renames(r *alterRename) []ast.Rename {
	return sliceutil.Append(nil, r.Renames, func(p renamePair) ast.Rename { return ast.Rename{From: p.From.Name, To: p.To.Name} })
}

// alterUserType returns the tree of ALTER TYPE.
func (b *builder) alterUserType(s *alterUserType) *ast.AlterUserType {
	out := &ast.AlterUserType{Type: s.Name.Name, IfExists: s.IfExists}
	switch {
	case s.Alter != nil:
		out.Kind, out.Field, out.NewType = cql.TypeAlter, s.Alter.Name.Name, s.Alter.Type.TypeName
	case s.Add != nil:
		out.Kind, out.FieldIf = cql.TypeAdd, s.Add.IfNotExists
		out.Field, out.NewType = s.Add.Field.Name.Name, s.Add.Field.Type.TypeName
	default:
		out.Kind, out.FieldIf, out.Renames = cql.TypeRename, s.Rename.IfExists, renames(s.Rename)
	}
	return out
}

// drop returns the tree of a DROP statement, or nil if it is not supported.
func (b *builder) drop(s *dropStatement) ast.Statement {
	switch {
	case s.Keyspace != nil:
		return &ast.DropKeyspace{Name: s.Keyspace.Name.Name.Name, IfExists: s.Keyspace.IfExists}
	case s.Table != nil:
		return &ast.DropTable{Table: s.Table.Table.Name, IfExists: s.Table.IfExists}
	case s.View != nil:
		return &ast.DropView{View: s.View.Table.Name, IfExists: s.View.IfExists}
	case s.Index != nil:
		return &ast.DropIndex{Index: s.Index.Index.Name, IfExists: s.Index.IfExists}
	case s.Type != nil:
		return &ast.DropType{Type: s.Type.Type.Name, IfExists: s.Type.IfExists}
	case s.Function != nil:
		return s.Function.tree(false)
	case s.Aggregate != nil:
		return s.Aggregate.tree(true)
	}
	return nil
}

// describe returns the tree of DESCRIBE. The name after KEYSPACE is in Target.Keyspace.
func (b *builder) describe(s *describeStatement) *ast.Describe {
	out := &ast.Describe{Internals: s.Internals}
	w := &s.What
	switch {
	case w.Cluster:
		out.Kind = cql.DescribeCluster
	case w.Schema != nil:
		out.Kind, out.Full = cql.DescribeSchema, w.Schema.Full
	case w.Keyspaces:
		out.Kind = cql.DescribeKeyspaces
	case w.Keyspace != nil:
		out.Kind, out.Only = cql.DescribeKeyspace, w.Keyspace.Only
		if w.Keyspace.Name != nil {
			out.Target.Keyspace = w.Keyspace.Name.Name.Name
		}
	case w.Tables:
		out.Kind = cql.DescribeTables
	case w.Table != nil:
		out.Kind, out.Target = cql.DescribeTable, w.Table.Name
	case w.Index != nil:
		out.Kind, out.Target = cql.DescribeIndex, w.Index.Name
	case w.View != nil:
		out.Kind, out.Target = cql.DescribeView, w.View.Name
	case w.Types:
		out.Kind = cql.DescribeTypes
	case w.Type != nil:
		out.Kind, out.Target = cql.DescribeType, w.Type.Name
	case w.Functions:
		out.Kind = cql.DescribeFunctions
	case w.Function != nil:
		out.Kind, out.Target = cql.DescribeFunction, w.Function.Name
	case w.Aggregates:
		out.Kind = cql.DescribeAggregates
	case w.Aggregate != nil:
		out.Kind, out.Target = cql.DescribeAggregate, w.Aggregate.Name
	default:
		out.Kind, out.Target = cql.DescribeGeneric, w.Generic.Name
	}
	return out
}
