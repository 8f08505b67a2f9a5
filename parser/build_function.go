package parser

import (
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
)

func (s *createFunction) tree() *ast.CreateFunction {
	out := &ast.CreateFunction{
		Name: s.Name.Name, OrReplace: s.OrReplace, IfNotExists: s.IfNotExists, CalledOnNull: s.Called, Returns: s.Returns.TypeName,
		Language: s.Language.Text, Body: s.Body.Text,
	}
	for _, a := range s.Args {
		out.Args, out.Types = append(out.Args, a.Name.Name), append(out.Types, a.Type.TypeName)
	}
	return out
}

func (s *createAggregate) tree() *ast.CreateAggregate {
	out := &ast.CreateAggregate{
		Name: s.Name.Name, OrReplace: s.OrReplace, IfNotExists: s.IfNotExists, Types: typeNames(s.Args), StateFunc: s.State.Name,
		FinalFunc: s.Final.Name, StateType: s.Type.TypeName,
	}
	if s.Initial != nil {
		out.Initial = s.Initial.Expr
	}
	return out
}

func (s *droppedRoutine) tree(aggregate bool) *ast.DropFunction {
	return &ast.DropFunction{Name: s.Name.Name, Aggregate: aggregate, IfExists: s.IfExists, HasTypes: s.HasArgs, Types: typeNames(s.Args)}
}

// typeNames converts the grammar's types to the types of the syntax tree.
func typeNames(list []typeName) (out []*ast.TypeName) {
	return sliceutil.Append(nil, list, func(t typeName) *ast.TypeName { return t.TypeName })
}
