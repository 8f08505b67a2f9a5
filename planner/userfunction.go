package planner

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
)

// resolveFunction chooses the function for a call among the native functions and the user functions of keyspace ks. If ks is "", it uses
// the keyspace of the statement's table.
func (s *scope) resolveFunction(ks, name string, args []function.Arg, recv *types.Type) (*function.Function, error) {
	var users []*function.Function
	if s.table != nil {
		users = function.Users(s.snap.Keyspaces.At(cmp.Or(ks, s.table.Keyspace)), name)
	}
	if s.env.Dialect == cql.Dialect6 {
		added, err := function.Added(ks, name, args, recv)
		if err != nil && users == nil {
			return nil, err
		}
		users = append(users, added...)
	}
	return function.Resolve(ks, name, args, recv, users...)
}

// calls notes that the statement calls f.
func (s *scope) calls(f *function.Function) {
	if f.User == nil {
		return
	}
	for _, u := range []*function.User{f.User, f.User.State, f.User.Final} {
		if u != nil && !slices.Contains(s.called, u.Function) {
			s.called = append(s.called, u.Function)
		}
	}
}

func functionNeed(p auth.Permission, f *schema.Function) auth.Need {
	return auth.Need{Permission: p, On: auth.Function(f.Keyspace, f.Name, f.Args)}
}

func typeRefs(list []*ast.TypeName) []*schema.TypeRef {
	return sliceutil.Map(list, typeRef)
}

func (s *scope) routine(n ast.Name, orReplace, ifNotExists bool, args []*ast.TypeName) (schema.RoutineDef, error) {
	ks, name, err := s.qualify(n)
	return schema.RoutineDef{Keyspace: ks, Name: name, OrReplace: orReplace, IfNotExists: ifNotExists, Args: typeRefs(args)}, err
}

func (s *scope) createFunction(st *ast.CreateFunction) (definition, error) {
	r, err := s.routine(st.Name, st.OrReplace, st.IfNotExists, st.Types)
	def := schema.FunctionDef{
		RoutineDef: r, ArgNames: st.Args, Returns: typeRef(st.Returns), CalledOnNull: st.CalledOnNull, Language: st.Language, Body: st.Body,
		Enabled: s.env.UserFunctions, Check: function.CheckBody,
	}
	return func(n *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return schema.CreateFunction(n, def) }, err
}

func (s *scope) createAggregate(st *ast.CreateAggregate) (definition, error) {
	r, err := s.routine(st.Name, st.OrReplace, st.IfNotExists, st.Types)
	def := schema.AggregateDef{RoutineDef: r, StateFunc: st.StateFunc, FinalFunc: st.FinalFunc, StateType: typeRef(st.StateType)}
	if st.Initial != nil && s.hasMarker(st.Initial) {
		return nil, errInitial
	}
	return func(n *schema.Snapshot, _ *schema.Env) (schema.Result, error) {
		def := def
		if st.Initial != nil {
			def.Initial = func(t *types.Type) ([]byte, error) {
				return (&scope{snap: n, keyspace: r.Keyspace, env: s.env}).initialState(st.Initial, t)
			}
		}
		return schema.CreateAggregate(n, def)
	}, err
}

var errInitial = cql.Invalidf("INITCOND must be a constant")

// initialState computes INITCOND. Source: org.apache.cassandra.cql3.Terms.asBytes.
func (s *scope) initialState(e ast.Expr, t *types.Type) ([]byte, error) {
	return s.constant(e, Spec{Keyspace: s.keyspace, Table: "--dummy--", Name: "(dummy)", Type: t}, errInitial)
}

// This method evaluates e to a constant that will be stored in the schema. If the value of e could change over time, the method returns
// the error in the parameter "varies".
func (s *scope) constant(e ast.Expr, recv Spec, varies error) ([]byte, error) {
	term, err := s.term(e, recv)
	if err != nil {
		return nil, err
	}
	if !isFixed(term) {
		return nil, varies
	}
	v, _, err := term.Eval(&Env{Partitioner: s.env.Partitioner, Functions: &function.Env{}, Memory: s.env.Memory})
	return v, err
}

func (s *scope) dropFunction(st *ast.DropFunction) (definition, error) {
	ks, name, err := s.qualify(st.Name)
	def := schema.DropFunctionDef{
		DropDef: schema.DropDef{Keyspace: ks, Name: name, IfExists: st.IfExists}, Aggregate: st.Aggregate, HasArgs: st.HasTypes, Args: typeRefs(st.Types),
	}
	return func(n *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return schema.DropFunction(n, def) }, err
}

// This method returns the existing function or aggregate that a statement names, or nil.
func (s *scope) existing(ks, name string, args ...*ast.TypeName) *schema.Function {
	resolved, err := schema.ResolveTypes(s.snap, ks, typeRefs(args))
	if err != nil {
		return nil
	}
	return s.snap.Keyspaces.At(ks).Function(name, resolved)
}

// functionNeeds returns the permissions that a statement about a function or aggregate requires. The result ok is false for any other
// statement.
func (s *scope) functionNeeds(st ast.Statement) (needs []auth.Need, ok bool) {
	add := func(p auth.Permission, f *schema.Function) {
		if f != nil {
			needs = append(needs, functionNeed(p, f))
		}
	}
	create := func(n ast.Name, orReplace bool, args []*ast.TypeName) (ks string) {
		ks, name, _ := s.qualify(n)
		if old := s.existing(ks, name, args...); old != nil && orReplace {
			add(auth.Alter, old)
		} else {
			needs = append(needs, auth.Need{Permission: auth.Create, On: auth.FunctionsIn(ks)})
		}
		return ks
	}
	switch st := st.(type) {
	case *ast.CreateFunction:
		create(st.Name, st.OrReplace, st.Types)
	case *ast.CreateAggregate:
		ks := create(st.Name, st.OrReplace, st.Types)
		add(auth.Execute, s.existing(ks, st.StateFunc, append([]*ast.TypeName{st.StateType}, st.Types...)...))
		add(auth.Execute, s.existing(ks, st.FinalFunc, st.StateType))
	case *ast.DropFunction:
		ks, name, _ := s.qualify(st.Name)
		for _, f := range s.snap.Keyspaces.At(ks).Overloads(name) {
			if !st.HasTypes || f == s.existing(ks, name, st.Types...) {
				add(auth.Drop, f)
			}
		}
	default:
		return nil, false
	}
	return needs, true
}
