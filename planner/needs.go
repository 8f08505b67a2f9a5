package planner

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser/ast"
)

// needs returns the permissions that a statement requires, in Cassandra's order. Source: the authorize methods of
// org.apache.cassandra.cql3.statements. A statement that is not listed here is refused.
func (s *scope) needs(st ast.Statement, p *Plan) ([]auth.Need, error) {
	switch body := p.Body.(type) {
	case *SelectPlan:
		// Only the client of a traced request knows the id of its trace. Deviation: Cassandra lets every role list all traces, with their values.
		if p.Table.Keyspace == "system_traces" && !body.Where.KeyRange {
			return nil, nil
		}
		return []auth.Need{{Permission: auth.Select, On: readResource(p.Table)}}, nil
	case *ModificationPlan:
		return body.needs(nil), nil
	case *BatchPlan:
		var out []auth.Need
		for _, m := range body.Statements {
			out = m.needs(out)
		}
		return out, nil
	case *TransactionPlan:
		return body.needs(), nil
	case *TruncatePlan:
		ks, name, _ := s.qualify(st.(*ast.Truncate).Table)
		return []auth.Need{{Permission: auth.Modify, On: auth.Table(ks, name)}}, nil
	case *SchemaPlan:
		if n, ok := s.schemaNeed(st); ok {
			return []auth.Need{n}, nil
		}
		if needs := s.dialectNeeds(st); needs != nil {
			return needs, nil
		}
		if needs, ok := s.functionNeeds(st); ok {
			return needs, nil
		}
		switch st.(type) {
		// These statements reach this case only if the object that they name does not exist. They then need no permission.
		case *ast.AlterView, *ast.DropView, *ast.DropIndex, *ast.Other:
			return nil, nil
		}
	// Every role may run these statements, as in Cassandra.
	case *UsePlan, *DescribePlan:
		return nil, nil
	// The session lets only superusers run these statements.
	case *FeedPlan:
		return nil, nil
	// Package access checks these statements itself, because the required permissions depend on the stored roles.
	case *AccessPlan:
		return nil, nil
	}
	return nil, cql.Unauthorizedf("No permission is defined for this statement")
}

// readResource returns the resource on which a client needs a permission in order to read t. For a view, that resource is the base table.
func readResource(t *schema.Table) auth.Resource {
	if t.View != nil {
		return auth.Table(t.Keyspace, t.View.BaseName)
	}
	return auth.Table(t.Keyspace, t.Name)
}

// needs appends the permissions that m requires. A write needs MODIFY on its table, and a conditional write also needs SELECT. If the
// table has views, the write needs SELECT on the table and MODIFY on each view.
func (m *ModificationPlan) needs(out []auth.Need) []auth.Need {
	table := auth.Table(m.Table.Keyspace, m.Table.Name)
	out = append(out, auth.Need{Permission: auth.Modify, On: table})
	if m.If.Any() || len(m.Table.Views) > 0 {
		out = append(out, auth.Need{Permission: auth.Select, On: table})
	}
	for _, v := range m.Table.Views {
		out = append(out, auth.Need{Permission: auth.Modify, On: auth.Table(v.Keyspace, v.Name)})
	}
	return out
}

// schemaNeed returns the permission that a schema change requires. The result ok is false if the statement names an index or a view that
// does not exist.
func (s *scope) schemaNeed(st ast.Statement) (n auth.Need, ok bool) {
	keyspace := func(p auth.Permission, ks string) (auth.Need, bool) {
		return auth.Need{Permission: p, On: auth.Keyspace(ks)}, true
	}
	tables := func(p auth.Permission, of ast.Name) (auth.Need, bool) {
		ks, _, _ := s.qualify(of)
		return auth.Need{Permission: p, On: auth.Tables(ks)}, true
	}
	table := func(p auth.Permission, of ast.Name) (auth.Need, bool) {
		ks, name, _ := s.qualify(of)
		return auth.Need{Permission: p, On: auth.Table(ks, name)}, true
	}
	switch st := st.(type) {
	case *ast.CreateKeyspace:
		return auth.Need{Permission: auth.Create, On: auth.AllKeyspaces}, true
	case *ast.AlterKeyspace:
		return keyspace(auth.Alter, st.Name)
	case *ast.DropKeyspace:
		return keyspace(auth.Drop, st.Name)
	case *ast.CreateTable:
		return tables(auth.Create, st.Table)
	case *ast.AlterTable:
		return table(auth.Alter, st.Table)
	case *ast.DropTable:
		return table(auth.Drop, st.Table)
	case *ast.CreateType:
		return tables(auth.Create, st.Type)
	case *ast.AlterUserType:
		return tables(auth.Alter, st.Type)
	case *ast.DropType:
		return tables(auth.Drop, st.Type)
	case *ast.CreateIndex:
		return table(auth.Alter, st.Table)
	case *ast.CreateView:
		return table(auth.Alter, st.Table)
	case *ast.AlterView:
		return s.viewNeed(st.View)
	case *ast.DropView:
		return s.viewNeed(st.View)
	case *ast.DropIndex:
		return s.indexNeed(st.Index)
	}
	return n, false
}

// viewNeed returns the permission that changing a view requires, which is ALTER on the view's base table.
func (s *scope) viewNeed(of ast.Name) (n auth.Need, ok bool) {
	ks, name, _ := s.qualify(of)
	if t := s.snap.Table(ks, name); t != nil && t.View != nil {
		return auth.Need{Permission: auth.Alter, On: readResource(t)}, true
	}
	return n, false
}

// indexNeed returns the permission for dropping an index: ALTER on its table.
func (s *scope) indexNeed(of ast.Name) (n auth.Need, ok bool) {
	ks, name, _ := s.qualify(of)
	if t := s.snap.IndexTable(ks, name); t != nil {
		return auth.Need{Permission: auth.Alter, On: auth.Table(ks, t.Name)}, true
	}
	return n, false
}
