package planner

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/parser/ast"
)

// AccessPlan is the body of a statement about roles, permissions, identities or service levels. Package access executes it. The fields On
// and Permissions are set for the statements that grant, revoke or list permissions. For a LIST without a resource, the field On is "".
type AccessPlan struct {
	Statement   ast.Statement
	On          auth.Resource
	Permissions auth.Permissions
}

func (*AccessPlan) planBody() {}

// prepareAccess plans a statement about roles, permissions, identities or service levels; ok is false for other statements.
func (s *scope) prepareAccess(st ast.Statement) (p *AccessPlan, ok bool, err error) {
	p = &AccessPlan{Statement: st, Permissions: auth.AllPermissions}
	switch st := st.(type) {
	case *ast.Role, *ast.Member, *ast.ListRoles, *ast.Identity, *ast.ListLevels:
		return p, true, nil
	case *ast.Level:
		_, err = WithLevelOptions(auth.Level{}, st.With)
		return p, true, err
	case *ast.Grant:
		if len(st.Permissions) > 0 {
			p.Permissions = auth.ParsePermissions(st.Permissions)
		}
		p.On, err = s.resource(&st.On)
		if err == nil && st.On.Kind == ast.OneFunction && len(st.Permissions) > 0 && p.Permissions&p.On.Applicable() == 0 {
			err = cql.Syntaxf("Resource type FunctionResource does not support any of the requested permissions")
		}
		return p, true, err
	case *ast.ListPermissions:
		if len(st.Permissions) > 0 {
			p.Permissions = auth.ParsePermissions(st.Permissions)
		}
		if st.On != nil {
			p.On, err = s.resource(st.On)
		}
		return p, true, err
	}
	return nil, false, nil
}

// resource converts the resource that a statement names. If the statement gives no keyspace, the session's current keyspace is used.
func (s *scope) resource(r *ast.Resource) (auth.Resource, error) {
	switch r.Kind {
	case ast.AllKeyspaces:
		return auth.AllKeyspaces, nil
	case ast.OneKeyspace:
		return auth.Keyspace(r.Name.Name), nil
	case ast.AllTables:
		return auth.Tables(r.Name.Name), nil
	case ast.AllRoles:
		return auth.AllRoles, nil
	case ast.OneRole:
		return auth.RoleNamed(r.Name.Name), nil
	case ast.AllFunctions:
		if r.Name.Name != "" {
			if r.Name.Name == "system" {
				return "", errBuiltin
			}
			return auth.FunctionsIn(r.Name.Name), nil
		}
		return auth.AllFunctions, nil
	case ast.AllMBeans:
		return auth.AllMBeans, nil
	case ast.OneMBean:
		return auth.MBean(r.Name.Name)
	case ast.OneFunction:
		return s.functionResource(r)
	}
	ks, name, err := s.qualify(r.Name)
	if err != nil {
		return "", err
	}
	return auth.Table(ks, name), nil
}

// errBuiltin is the error for GRANT and REVOKE on built-in functions.
var errBuiltin = cql.Invalidf("Altering permissions on builtin functions is not supported")

// functionResource returns the resource that stands for a function. It returns an error for a built-in function, because everybody may use
// those.
func (s *scope) functionResource(r *ast.Resource) (auth.Resource, error) {
	ks := r.Name.Keyspace
	switch {
	case ks == "":
		return "", cql.Invalidf("In this context function name must be explictly qualified by a keyspace") //nolint:misspell // Cassandra's text
	case ks == "system":
		return "", errBuiltin
	case s.snap.Keyspaces.At(ks) == nil:
		return "", cql.Configf("Keyspace %s doesn't exist", ks)
	}
	args, err := schema.ResolveTypes(s.snap, ks, typeRefs(r.Args))
	if f := s.existing(ks, r.Name.Name, r.Args...); f != nil {
		// Use the function's own argument types, because the statement may spell them as frozen.
		args = f.Args
	}
	return auth.Function(ks, r.Name.Name, args), err
}
