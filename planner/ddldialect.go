package planner

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser/ast"
)

func (s *scope) copyTable(st *ast.CopyTable) (_ definition, err error) {
	def := schema.CopyDef{IfNotExists: st.IfNotExists, Indexes: st.Indexes, Notes: [...]bool{schema.Comment: st.Comments, schema.Label: st.Labels}}
	if def.FromKeyspace, def.From, err = s.qualify(st.From); err == nil {
		def.Keyspace, def.Name, err = s.qualify(st.Table)
	}
	if err == nil {
		def.With, err = s.tableProperties(st.With)
	}
	return func(n *schema.Snapshot, e *schema.Env) (schema.Result, error) { return schema.CopyTable(n, e, def) }, err
}

func (s *scope) note(st *ast.Note) (_ definition, err error) {
	def := schema.NoteDef{On: st.On, Part: st.Part, Provider: st.Provider, Text: st.Text}
	if def.Keyspace, def.Name, err = s.qualify(st.Of); st.Label {
		def.Kind = schema.Label
	}
	return func(n *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return schema.SetNote(n, def) }, err
}

// dialectNeeds returns the permissions for the schema statements that exist only in the dialect 6.0. It returns nil for any other
// statement.
func (s *scope) dialectNeeds(st ast.Statement) []auth.Need {
	switch st := st.(type) {
	case *ast.CopyTable:
		ks, _, _ := s.qualify(st.Table)
		fromKs, from, _ := s.qualify(st.From)
		return []auth.Need{{Permission: auth.Select, On: auth.Table(fromKs, from)}, {Permission: auth.Create, On: auth.Tables(ks)}}
	case *ast.Note:
		ks, name, _ := s.qualify(st.Of)
		on := auth.Table(ks, name)
		switch st.On {
		case "KEYSPACE":
			on = auth.Keyspace(ks)
		case "TYPE", "FIELD":
			on = auth.Tables(ks)
		}
		return []auth.Need{{Permission: auth.Alter, On: on}}
	}
	return nil
}

// accordOptions lists the table options that configure Accord in Cassandra 6.0, each with the values that Helenus accepts and ignores.
var accordOptions = map[string][]string{"transactional_migration_from": {"none"}, "fast_path": {"keyspace", "simple"}}

// tableProperties converts the options of a table or view. In the dialect 6.0 it accepts every option that DESCRIBE prints in Cassandra
// 6.0, and drops the options that Helenus does not use.
func (s *scope) tableProperties(list []ast.Property) (kept []schema.Property, err error) {
	six := s.env.Dialect == cql.Dialect6
	for _, p := range properties(list) {
		switch ignored := accordOptions[p.Name]; {
		case p.Name == schema.ModeOption && !six:
			return nil, cql.Syntaxf("Unknown property '%s'. It needs cql_dialect: 6.0", p.Name)
		case ignored == nil || !six:
			kept = append(kept, p)
		case !slices.Contains(ignored, strings.ToLower(p.Value)):
			return nil, cql.Invalidf("%s is not used by Helenus, so it must be '%s'", p.Name, strings.Join(ignored, "' or '"))
		}
	}
	return kept, nil
}

// keyspaceProperties converts the options of a keyspace. In the dialect 6.0 it ignores fast_path = 'simple', which DESCRIBE prints in
// Cassandra 6.0.
func (s *scope) keyspaceProperties(list []ast.Property) []schema.Property {
	return slices.DeleteFunc(properties(list), func(p schema.Property) bool {
		return s.env.Dialect == cql.Dialect6 && p.Name == "fast_path" && strings.EqualFold(p.Value, "simple")
	})
}
