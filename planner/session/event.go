package session

import (
	"cmp"
	"strings"

	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner"
)

// eventOf classifies a statement for the audit log. The parameter "keyspace" is the keyspace in use. Source:
// CQLStatement.getAuditLogContext.
func eventOf(st ast.Statement, plan *planner.Plan, keyspace string) audit.Event {
	on := func(category, kind string, n ast.Name) audit.Event {
		return audit.Event{Category: category, Type: kind, Keyspace: cmp.Or(n.Keyspace, keyspace), Scope: n.Name}
	}
	switch st := st.(type) {
	case *ast.Select:
		return on(audit.Query, "SELECT", st.Table)
	case *ast.Insert:
		return on(audit.DML, "UPDATE", st.Table)
	case *ast.Update:
		return on(audit.DML, "UPDATE", st.Table)
	case *ast.Delete:
		return on(audit.DML, "DELETE", st.Table)
	case *ast.Batch:
		return audit.Event{Category: audit.DML, Type: "BATCH"}
	case *ast.Transaction:
		return audit.Event{Category: audit.Transaction, Type: "TRANSACTION"}
	case *ast.Use:
		return on(audit.Other, "USE_KEYSPACE", ast.Name{Keyspace: st.Keyspace})
	case *ast.ExplainChange:
		_, name := schemaType(st.Change)
		return on(audit.Other, "EXPLAIN", name)
	case *ast.Describe:
		return audit.Event{Category: audit.Other, Type: "DESCRIBE"}
	}
	if p, ok := plan.Body.(*planner.AccessPlan); ok {
		e := audit.Event{Category: audit.DCL, Type: accessType(st)}
		if _, ok := st.(*ast.Grant); ok {
			e.Keyspace, e.Scope = string(p.On), string(p.On)
			if parent, ok := p.On.Parent(); ok {
				e.Keyspace = string(parent)
			}
		}
		return e
	}
	kind, name := schemaType(st)
	return on(audit.DDL, kind, name)
}

func accessType(st ast.Statement) string {
	grants := map[bool]string{false: "GRANT", true: "REVOKE"}
	switch st := st.(type) {
	case *ast.Role:
		return map[ast.Verb]string{ast.Create: "CREATE_ROLE", ast.Alter: "ALTER_ROLE", ast.Drop: "DROP_ROLE"}[st.Verb]
	case *ast.Member:
		return grants[st.Revoke]
	case *ast.Grant:
		return grants[st.Revoke]
	case *ast.Identity:
		if st.Drop {
			return "DROP_IDENTITY"
		}
		return "CREATE_IDENTITY"
	case *ast.Level:
		return string(st.Verb) + "_SERVICE_LEVEL"
	case *ast.ListLevels:
		return "LIST_SERVICE_LEVELS"
	case *ast.ListRoles:
		return "LIST_ROLES"
	}
	return "LIST_PERMISSIONS"
}

func schemaType(st ast.Statement) (string, ast.Name) {
	switch st := st.(type) {
	case *ast.CreateKeyspace:
		return "CREATE_KEYSPACE", ast.Name{Keyspace: st.Name}
	case *ast.AlterKeyspace:
		return "ALTER_KEYSPACE", ast.Name{Keyspace: st.Name}
	case *ast.DropKeyspace:
		return "DROP_KEYSPACE", ast.Name{Keyspace: st.Name}
	case *ast.CreateTable:
		return "CREATE_TABLE", st.Table
	case *ast.CopyTable:
		return "CREATE_TABLE_LIKE", st.Table
	case *ast.Note:
		return map[bool]string{false: "COMMENT_", true: "SECURITY_LABEL_"}[st.Label] + strings.Replace(st.On, "FIELD", "TYPE", 1), st.Of
	case *ast.AlterTable:
		return "ALTER_TABLE", st.Table
	case *ast.DropTable:
		return "DROP_TABLE", st.Table
	case *ast.Truncate:
		return "TRUNCATE", st.Table
	case *ast.CreateView:
		return "CREATE_VIEW", st.View
	case *ast.AlterView:
		return "ALTER_VIEW", st.View
	case *ast.DropView:
		return "DROP_VIEW", st.View
	case *ast.CreateType:
		return "CREATE_TYPE", st.Type
	case *ast.AlterUserType:
		return "ALTER_TYPE", st.Type
	case *ast.DropType:
		return "DROP_TYPE", st.Type
	case *ast.CreateIndex:
		return "CREATE_INDEX", ast.Name{Keyspace: st.Table.Keyspace, Name: st.Name}
	case *ast.DropIndex:
		return "DROP_INDEX", st.Index
	case *ast.CreateFunction:
		return "CREATE_FUNCTION", st.Name
	case *ast.CreateAggregate:
		return "CREATE_AGGREGATE", st.Name
	case *ast.DropFunction:
		return map[bool]string{false: "DROP_FUNCTION", true: "DROP_AGGREGATE"}[st.Aggregate], st.Name
	case *ast.Feed:
		return st.Verb() + "_CHANGEFEED", ast.Name{Name: st.Name}
	case *ast.Other:
		return strings.ReplaceAll(st.What, " ", "_"), ast.Name{}
	}
	return "UNKNOWN", ast.Name{}
}
