package planner

import (
	"cmp"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

// SchemaPlan is the body of a statement that changes the schema. The function Change has no side effects. The component that owns the
// schema calls Change on the newest snapshot, so that the statement's checks and its change are atomic.
type SchemaPlan struct {
	Change func(*schema.Snapshot, *schema.Env) (schema.Result, error)
	// Explained is set only for EXPLAIN. It holds the plan of the explained change, and Change then changes nothing.
	Explained *SchemaPlan

	// The following fields let the method Guarded plan the statement again. That is needed because guardrails can remove properties from
	// the statement.
	statement ast.Statement
	keyspace  string
	env       PrepareEnv
}

// UsePlan is the body of USE.
type UsePlan struct{ Keyspace string }

// TruncatePlan is the body of TRUNCATE. If Refusal is not nil, the statement can be prepared, but executing it returns that error. The
// flag Forgets is true for a virtual table that shows cached roles or permissions. Truncating such a table only clears those caches.
type TruncatePlan struct {
	Table   *schema.Table
	Refusal error
	Forgets bool
}

// DescribePlan is the body of DESCRIBE.
type DescribePlan struct{ Def schema.DescribeDef }

func (*SchemaPlan) planBody()   {}
func (*UsePlan) planBody()      {}
func (*TruncatePlan) planBody() {}
func (*DescribePlan) planBody() {}

// errNoKeyspace is the error for an unqualified name if no keyspace is in use.
var errNoKeyspace = cql.Invalidf("No keyspace has been specified. USE a keyspace, or explicitly specify keyspace.tablename")

// qualify adds the keyspace in use to an unqualified name.
func (s *scope) qualify(n ast.Name) (ks, name string, err error) {
	ks = n.Keyspace
	ks = cmp.Or(ks, s.keyspace)
	if ks == "" {
		return "", "", errNoKeyspace
	}
	return ks, n.Name, nil
}

// definition is a schema statement whose names are qualified.
type definition func(*schema.Snapshot, *schema.Env) (schema.Result, error)

// prepareSchema plans a statement that changes the schema; ok is false for other statements.
func (s *scope) prepareSchema(st ast.Statement) (d definition, ok bool, err error) {
	switch st := st.(type) {
	case *ast.CreateKeyspace:
		def := schema.KeyspaceDef{Name: st.Name, If: st.IfNotExists, With: s.keyspaceProperties(st.With)}
		return func(n *schema.Snapshot, e *schema.Env) (schema.Result, error) {
			return schema.CreateKeyspace(n, e, def)
		}, true, nil
	case *ast.AlterKeyspace:
		def := schema.KeyspaceDef{Name: st.Name, If: st.IfExists, With: s.keyspaceProperties(st.With)}
		return func(n *schema.Snapshot, e *schema.Env) (schema.Result, error) { return schema.AlterKeyspace(n, e, def) }, true, nil
	case *ast.DropKeyspace:
		def := schema.DropDef{Keyspace: st.Name, IfExists: st.IfExists}
		return func(n *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return schema.DropKeyspace(n, def) }, true, nil
	case *ast.CreateTable:
		d, err = s.createTable(st)
	case *ast.CopyTable:
		d, err = s.copyTable(st)
	case *ast.Note:
		d, err = s.note(st)
	case *ast.AlterTable:
		d, err = s.alterTable(st)
	case *ast.DropTable:
		d, err = s.drop(st.Table, st.IfExists, schema.DropTable)
	case *ast.CreateView:
		d, err = s.createView(st)
	case *ast.AlterView:
		var ks, name string
		ks, name, err = s.qualify(st.View)
		def := schema.ViewAlter{Keyspace: ks, Name: name, IfExists: st.IfExists}
		if err == nil {
			def.With, err = s.tableProperties(st.With)
		}
		d = func(n *schema.Snapshot, e *schema.Env) (schema.Result, error) { return schema.AlterView(n, e, def) }
	case *ast.DropView:
		d, err = s.drop(st.View, st.IfExists, schema.DropView)
	case *ast.CreateType:
		d, err = s.createType(st)
	case *ast.AlterUserType:
		d, err = s.alterType(st)
	case *ast.DropType:
		d, err = s.drop(st.Type, st.IfExists, schema.DropType)
	case *ast.CreateIndex:
		d, err = s.createIndex(st)
	case *ast.DropIndex:
		d, err = s.drop(st.Index, st.IfExists, schema.DropIndex)
	case *ast.CreateFunction:
		d, err = s.createFunction(st)
	case *ast.CreateAggregate:
		d, err = s.createAggregate(st)
	case *ast.DropFunction:
		d, err = s.dropFunction(st)
	default:
		return nil, false, nil
	}
	return d, true, err
}

// dropper is a function of package schema that drops an object.
type dropper func(*schema.Snapshot, schema.DropDef) (schema.Result, error)

func (s *scope) drop(n ast.Name, ifExists bool, f dropper) (definition, error) {
	ks, name, err := s.qualify(n)
	def := schema.DropDef{Keyspace: ks, Name: name, IfExists: ifExists}
	return func(n *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return f(n, def) }, err
}

func (s *scope) createTable(st *ast.CreateTable) (definition, error) {
	ks, name, err := s.qualify(st.Table)
	def := schema.TableDef{
		Keyspace: ks, Name: name, Unqualified: st.Table.Keyspace == "", IfNotExists: st.IfNotExists,
		CompactStorage: st.CompactStorage, ID: st.ID,
	}
	if err == nil {
		def.Columns, err = s.columnDefs(st.Columns)
	}
	if err == nil {
		def.With, err = s.tableProperties(st.With)
	}
	def.Keys = sliceutil.Append(def.Keys, st.Keys, func(k ast.PrimaryKey) schema.KeyDef { return schema.KeyDef(k) })
	def.Order = sliceutil.Append(def.Order, st.Order, func(o ast.ClusteringOrder) schema.OrderDef { return schema.OrderDef(o) })
	return func(n *schema.Snapshot, e *schema.Env) (schema.Result, error) { return schema.CreateTable(n, e, def) }, err
}

func (s *scope) alterTable(st *ast.AlterTable) (definition, error) {
	ks, name, err := s.qualify(st.Table)
	def := schema.TableAlter{
		Keyspace: ks, Name: name, IfExists: st.IfExists, ColumnIf: st.ColumnIf, Kind: schema.AlterKind(st.Kind),
		Drop: st.Drop, Timestamp: st.Timestamp, Renames: renames(st.Renames), Column: st.Column, Mask: s.maskDef(st.Mask),
	}
	if err == nil {
		def.Add, err = s.columnDefs(st.Add)
	}
	if err == nil {
		def.Checks, err = checkDefs(st.Column, st.Checks)
	}
	if err == nil {
		def.With, err = s.tableProperties(st.With)
	}
	return func(n *schema.Snapshot, e *schema.Env) (schema.Result, error) { return schema.AlterTable(n, e, def) }, err
}

func (s *scope) createType(st *ast.CreateType) (definition, error) {
	ks, name, err := s.qualify(st.Type)
	def := schema.TypeDef{Keyspace: ks, Name: name, IfNotExists: st.IfNotExists, Fields: st.Fields}
	def.Types = sliceutil.Append(def.Types, st.Types, typeRef)
	return func(n *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return schema.CreateType(n, def) }, err
}

func (s *scope) alterType(st *ast.AlterUserType) (definition, error) {
	ks, name, err := s.qualify(st.Type)
	def := schema.TypeAlterDef{
		Keyspace: ks, Name: name, IfExists: st.IfExists, FieldIf: st.FieldIf, Kind: st.Kind,
		Field: st.Field, Type: typeRef(st.NewType), Renames: renames(st.Renames),
	}
	return func(n *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return schema.AlterType(n, def) }, err
}

func (s *scope) createIndex(st *ast.CreateIndex) (definition, error) {
	ks, name, err := s.qualify(st.Table)
	def := schema.IndexDef{
		Keyspace: ks, Table: name, Name: st.Name, IfNotExists: st.IfNotExists, Custom: st.Custom,
		Using: st.Using, HasUsing: st.HasUsing, Options: st.Options,
	}
	def.Targets = sliceutil.Append(def.Targets, st.Targets, func(t ast.IndexTarget) schema.TargetDef { return schema.TargetDef(t) })
	return func(n *schema.Snapshot, e *schema.Env) (schema.Result, error) { return schema.CreateIndex(n, e, def) }, err
}

func (s *scope) columnDefs(cols []ast.ColumnDef) ([]schema.ColumnDef, error) {
	defs := make([]schema.ColumnDef, len(cols))
	for i, c := range cols {
		checks, err := checkDefs(c.Name, c.Checks)
		if err != nil {
			return nil, err
		}
		defs[i] = schema.ColumnDef{Name: c.Name, Type: typeRef(c.Type), Static: c.Static, PrimaryKey: c.PrimaryKey, Mask: s.maskDef(c.Mask), Checks: checks}
	}
	return defs, nil
}

func renames(list []ast.Rename) []schema.Rename {
	return sliceutil.Map(list, func(r ast.Rename) schema.Rename { return schema.Rename(r) })
}

func properties(list []ast.Property) []schema.Property {
	out := make([]schema.Property, len(list))
	for i, p := range list {
		out[i] = schema.Property{Name: p.Name, IsMap: p.IsMap, Keys: p.Keys, Values: p.Values}
		switch v := p.Value.(type) {
		case *ast.Literal:
			out[i].Value = literalRaw(v)
		case *ast.Column:
			out[i].Value = v.Name
		}
	}
	return out
}

// typeRef converts a type of the syntax tree to the form that package schema uses. It returns nil for nil.
func typeRef(t *ast.TypeName) *schema.TypeRef {
	if t == nil {
		return nil
	}
	r := &schema.TypeRef{Keyspace: t.Keyspace, Name: t.Name, IsUser: t.IsUser, Frozen: t.Frozen, Dim: t.Dim, Class: t.Class}
	r.Params = sliceutil.Append(r.Params, t.Params, typeRef)
	return r
}

// resolveType returns the type named in a hint or cast. User types are looked up in the keyspace of the statement's
// table.
func (s *scope) resolveType(t *ast.TypeName) (*types.Type, error) {
	ks := s.keyspace
	if s.table != nil {
		ks = s.table.Keyspace
	}
	return schema.ResolveType(s.snap, ks, typeRef(t))
}

// prepareOther plans all statements except SELECT.
func (s *scope) prepareOther(st ast.Statement) (*Plan, error) {
	d, ok, err := s.prepareSchema(st)
	if err != nil {
		return nil, err
	}
	s.shapeSafe = false
	if ok {
		return &Plan{Kind: KindOther, Body: &SchemaPlan{Change: d, statement: st, keyspace: s.keyspace, env: s.env}}, nil
	}
	if p, ok, err := s.prepareAccess(st); ok {
		return &Plan{Kind: KindOther, Body: p}, err
	}
	switch st := st.(type) {
	case *ast.Use:
		if s.snap.Keyspaces.At(st.Keyspace) == nil {
			return nil, cql.Invalidf("Keyspace '%s' does not exist", st.Keyspace)
		}
		return &Plan{Kind: KindOther, Body: &UsePlan{st.Keyspace}}, nil
	case *ast.Truncate:
		if _, _, err := s.qualify(st.Table); err != nil {
			return nil, err
		}
		t, err := s.tableOf(st.Table)
		if err == nil {
			err = checkTruncate(t)
		}
		s.table = t
		if err := s.useTimeout(st.Timeout); err != nil {
			return nil, err
		}
		return &Plan{Kind: KindOther, Table: t, Body: &TruncatePlan{t, err, remembersRoles(t)}}, nil
	case *ast.Describe:
		def := schema.DescribeDef{
			Kind: st.Kind, Full: st.Full, Only: st.Only, Internals: st.Internals,
			Keyspace: st.Target.Keyspace, Name: st.Target.Name, Current: s.keyspace,
		}
		s.shapeSafe = true
		return &Plan{Kind: KindOther, Body: &DescribePlan{def}}, nil
	case *ast.Feed:
		return s.prepareFeed(st)
	case *ast.Other:
		return s.prepareAbsent(st)
	}
	s.shapeSafe = true
	return s.prepareModification(st)
}

// checkTruncate rejects truncating the node's own tables.
func checkTruncate(t *schema.Table) error {
	switch {
	case t.View != nil:
		return cql.Invalidf("Cannot TRUNCATE materialized view directly; must truncate base table instead")
	case remembersRoles(t):
		return nil
	case t.Virtual:
		return cql.Invalidf("Truncation is not supported by table %s.%s", t.Keyspace, t.Name)
	case t.Keyspace == "system" || t.Keyspace == "system_schema":
		// Deviation: Cassandra allows truncating its own tables, and then fails.
		return cql.Unauthorizedf("%s keyspace is not user-modifiable.", t.Keyspace)
	}
	return nil
}
