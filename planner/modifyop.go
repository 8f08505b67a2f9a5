package planner

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// OpKind is the kind of an Operation.
type OpKind uint8

// The operations. Source: the inner classes of org.apache.cassandra.cql3.Constants, Lists, Sets, Maps and UserTypes.
const (
	OpSet         OpKind = iota // writes a simple column; null deletes it
	OpOverwrite                 // replaces a whole non-frozen collection or user type
	OpAppend                    // appends elements to a list
	OpPrepend                   // prepends elements to a list
	OpAdd                       // adds elements to a set or entries to a map
	OpDiscard                   // removes elements from a set or keys from a map, given as a set
	OpDiscardList               // removes all list elements that occur in Value; reads the list
	OpSetIndex                  // sets the list element at the index Key; reads the list
	OpSetKey                    // sets the map entry whose key is Key, or the list element with that path
	OpSetField                  // sets the user type's field with the number Field
	OpDelete                    // deletes a whole column
	OpDeleteIndex               // deletes the list element at the index Key; reads the list
	OpDeleteKey                 // deletes the set element Key, or the map entry whose key is Key
	OpDeleteField               // deletes the user type's field with the number Field
	OpIncrement                 // adds Value to a counter
	OpDecrement                 // subtracts Value from a counter
	OpCompute                   // adds Value to a number or text, or subtracts it; reads the column
)

// Operation changes a column of a row or of the static row.
type Operation struct {
	Kind   OpKind
	Column *schema.Column
	Value  Term
	Key    Term
	Field  int
	// Add is set for the kind OpCompute. It computes the column's new value from its current value and the operand, which is the field
	// Value.
	Add func(current, value []byte) ([]byte, error)
	// Subtracts says that the operator of OpCompute is a minus.
	Subtracts bool
}

// NeedsRead reports whether the operation depends on stored data.
func (o *Operation) NeedsRead() bool {
	switch o.Kind {
	case OpDiscardList, OpSetIndex, OpDeleteIndex, OpCompute:
		return true
	}
	return false
}

// assignment prepares one assignment of a SET clause. The parameter "conditional" is true if the statement has an IF clause or is part of
// a transaction, and therefore may read the row. Source: org.apache.cassandra.cql3.Operation.RawUpdate.
func (s *scope) assignment(a *ast.Assignment, c *schema.Column, conditional bool) (Operation, error) {
	switch {
	case a.Key != nil:
		return s.setElement(a, c)
	case a.Field != "":
		return s.setField(a, c)
	}
	switch a.Op {
	case ast.AssignAdd:
		return s.addition(a, c, conditional)
	case ast.AssignSub:
		return s.subtraction(a, c, conditional)
	case ast.AssignPrepend:
		return s.prepend(a, c)
	}
	return s.setColumn(a.Value, c)
}

// setColumn prepares c = v in UPDATE and INSERT.
func (s *scope) setColumn(e ast.Expr, c *schema.Column) (Operation, error) {
	v, err := s.columnTerm(e, c)
	if err != nil {
		return Operation{}, err
	}
	if _, ok := e.(*ast.Tuple); ok && c.Type.Kind == types.UDT {
		// Cassandra accepts a tuple for a user type and only fails when writing it.
		return Operation{}, cql.Invalidf("Invalid tuple type literal for %s of type %s", c.Name, c.Type)
	}
	if c.Type.Kind == types.Counter {
		return Operation{}, cql.Invalidf("Cannot set the value of counter column %s "+
			"(counters can only be incremented/decremented, not set)", c.Name)
	}
	return setTo(c, v), nil
}

// setTo returns the operation that sets c to v.
func setTo(c *schema.Column, v Term) Operation {
	if c.Type.IsMultiCell() {
		return Operation{Kind: OpOverwrite, Column: c, Value: v}
	}
	return Operation{Kind: OpSet, Column: c, Value: v}
}

// refuseOp returns the error for an operation that is not possible on column c. The parameter "text" is the operation as the message
// prints it, and the parameter "what" describes the kind of column.
func refuseOp(text, what string, c *schema.Column) (Operation, error) {
	return Operation{}, cql.Invalidf("Invalid operation (%s) for %s column %s", text, what, c.Name)
}

func (s *scope) setElement(a *ast.Assignment, c *schema.Column) (Operation, error) {
	text := func() string { return c.Name + "[" + termText(a.Key) + "] = " + termText(a.Value) }
	switch {
	case !c.Type.IsCollection():
		return refuseOp(text(), "non collection", c)
	case c.Type.Frozen:
		return refuseOp(text(), "frozen collection", c)
	case c.Type.Kind == types.Set:
		return refuseOp(text(), "set", c)
	}
	o := Operation{Kind: OpSetIndex, Column: c}
	key := indexOf(specOf(c))
	keyTerm := a.Key
	if c.Type.Kind == types.Map {
		o.Kind, key = OpSetKey, keyOf(specOf(c))
	} else if path := listPathOf(a.Key); path != nil {
		o.Kind, key.Type, keyTerm = OpSetKey, types.TTimeuuid, path
	}
	var err error
	if o.Key, err = s.term(keyTerm, key); err != nil {
		return o, err
	}
	o.Value, err = s.term(a.Value, valueOf(specOf(c)))
	return o, err
}

func (s *scope) setField(a *ast.Assignment, c *schema.Column) (Operation, error) {
	text := func() string { return c.Name + "." + a.Field + " = " + termText(a.Value) }
	switch {
	case c.Type.Kind != types.UDT:
		return refuseOp(text(), "non-UDT", c)
	case c.Type.Frozen:
		return refuseOp(text(), "frozen UDT", c)
	}
	o := Operation{Kind: OpSetField, Column: c, Field: slices.Index(c.Type.Fields, a.Field)}
	if o.Field < 0 {
		return o, noField(c, a.Field)
	}
	var err error
	o.Value, err = s.term(a.Value, fieldOf(specOf(c), o.Field))
	return o, err
}

func noField(c *schema.Column, field string) error {
	return cql.Invalidf("UDT column %s does not have a field named %s", c.Name, field)
}

func (s *scope) addition(a *ast.Assignment, c *schema.Column, conditional bool) (Operation, error) {
	text := func() string { return c.Name + " = " + c.Name + " + " + termText(a.Value) }
	if !c.Type.IsCollection() {
		return s.scalarAddition(a, c, conditional, text)
	}
	if c.Type.Frozen {
		return refuseOp(text(), "frozen collection", c)
	}
	o := Operation{Kind: OpAdd, Column: c}
	if c.Type.Kind == types.List {
		o.Kind = OpAppend
	}
	var err error
	o.Value, err = s.columnTerm(a.Value, c)
	if err != nil && c.Type.Kind == types.Map {
		err = cql.Invalidf("Value for a map addition has to be a map, but was: '%s'", termText(a.Value))
	}
	return o, err
}

// scalarAddition prepares n = n + v, for counters and, in a conditional statement, for numbers and text.
func (s *scope) scalarAddition(a *ast.Assignment, c *schema.Column, conditional bool, text func() string) (Operation, error) {
	counter := c.Type.Kind == types.Counter
	switch {
	case isTuple(c.Type):
		return refuseOp(text(), "tuple", c)
	case conditional && !c.Type.IsNumeric() && !c.Type.IsString():
		return Operation{}, cql.Invalidf("Invalid operation (%s) for non-numeric and non-text type %s", text(), c.Name)
	case !conditional && !counter:
		return refuseOp(text(), "non counter", c)
	}
	v, err := s.columnTerm(a.Value, c)
	if err != nil || counter {
		return Operation{Kind: OpIncrement, Column: c, Value: v}, err
	}
	add, err := operator('+', c.Type)
	return Operation{Kind: OpCompute, Column: c, Value: v, Add: add}, err
}

func (s *scope) subtraction(a *ast.Assignment, c *schema.Column, conditional bool) (Operation, error) {
	text := func() string { return c.Name + " = " + c.Name + " - " + termText(a.Value) }
	switch {
	case !c.Type.IsCollection() && conditional && c.Type.Kind != types.Counter && s.env.Dialect == cql.Dialect6:
		if !c.Type.IsNumeric() {
			return Operation{}, cql.Invalidf("Invalid operation (%s) for non-numeric type %s", text(), c.Name)
		}
		v, err := s.columnTerm(a.Value, c)
		subtract, unknown := operator('-', c.Type)
		return Operation{Kind: OpCompute, Column: c, Value: v, Add: subtract, Subtracts: true}, cmp.Or(err, unknown)
	case !c.Type.IsCollection():
		if c.Type.Kind != types.Counter {
			return refuseOp(text(), "non counter", c)
		}
		v, err := s.columnTerm(a.Value, c)
		return Operation{Kind: OpDecrement, Column: c, Value: v}, err
	case c.Type.Frozen:
		return refuseOp(text(), "frozen collection", c)
	case c.Type.Kind == types.List:
		v, err := s.columnTerm(a.Value, c)
		return Operation{Kind: OpDiscardList, Column: c, Value: v}, err
	case c.Type.Kind == types.Set:
		v, err := s.columnTerm(a.Value, c)
		return Operation{Kind: OpDiscard, Column: c, Value: v}, err
	}
	recv := specOf(c)
	recv.Type = types.SetOf(c.Type.Elems[0], false)
	v, err := s.term(a.Value, recv)
	// Refuse a value with a type hint, such as (set<int>){1}. Cassandra refuses such a value too, because its type check always fails at
	// this point.
	if _, hint := a.Value.(*ast.TypeHint); hint || err != nil {
		err = cql.Invalidf("Value for a map substraction has to be a set, but was: '%s'", termText(a.Value))
	}
	return Operation{Kind: OpDiscard, Column: c, Value: v}, err
}

// prepend prepares c = v + c. As in Cassandra, the error message prints the operation with a minus instead of the plus.
func (s *scope) prepend(a *ast.Assignment, c *schema.Column) (Operation, error) {
	text := func() string { return c.Name + " = " + termText(a.Value) + " - " + c.Name }
	v, err := s.columnTerm(a.Value, c)
	switch {
	case err != nil:
		return Operation{}, err
	case c.Type.Kind != types.List:
		return refuseOp(text(), "non list", c)
	case c.Type.Frozen:
		return refuseOp(text(), "frozen list", c)
	}
	return Operation{Kind: OpPrepend, Column: c, Value: v}, nil
}

// deletion prepares an item in the list of a DELETE. Source: org.apache.cassandra.cql3.Operation.RawDeletion.
func (s *scope) deletion(a *ast.Assignment, c *schema.Column) (Operation, error) {
	switch {
	case a.Field != "":
		switch {
		case c.Type.Kind != types.UDT:
			return Operation{}, cql.Invalidf("Invalid field deletion operation for non-UDT column %s", c.Name)
		case c.Type.Frozen:
			return Operation{}, cql.Invalidf("Frozen UDT column %s does not support field deletions", c.Name)
		}
		i := slices.Index(c.Type.Fields, a.Field)
		if i < 0 {
			return Operation{}, noField(c, a.Field)
		}
		return Operation{Kind: OpDeleteField, Column: c, Field: i}, nil
	case a.Key == nil:
		return Operation{Kind: OpDelete, Column: c}, nil
	case !c.Type.IsCollection():
		return Operation{}, cql.Invalidf("Invalid deletion operation for non collection column %s", c.Name)
	case c.Type.Frozen:
		return Operation{}, cql.Invalidf("Invalid deletion operation for frozen collection column %s", c.Name)
	}
	o := Operation{Kind: OpDeleteKey, Column: c}
	var key Spec
	switch c.Type.Kind {
	case types.List:
		o.Kind, key = OpDeleteIndex, indexOf(specOf(c))
	case types.Map:
		key = keyOf(specOf(c))
	default:
		key = valueOf(specOf(c))
	}
	var err error
	o.Key, err = s.term(a.Key, key)
	return o, err
}
