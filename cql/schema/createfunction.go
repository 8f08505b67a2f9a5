package schema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
)

// RoutineDef is what CREATE FUNCTION and CREATE AGGREGATE have in common.
type RoutineDef struct {
	Keyspace, Name         string
	OrReplace, IfNotExists bool
	Args                   []*TypeRef
}

// FunctionDef is CREATE FUNCTION.
type FunctionDef struct {
	RoutineDef
	ArgNames       []string
	Returns        *TypeRef
	CalledOnNull   bool
	Language, Body string
	// Enabled is the setting user_defined_functions_enabled.
	Enabled bool
	// Check returns the error for a body that cannot be compiled.
	Check func(*Keyspace, *Function) error
}

// AggregateDef is CREATE AGGREGATE.
type AggregateDef struct {
	RoutineDef
	StateFunc, FinalFunc string
	StateType            *TypeRef
	// Initial computes INITCOND. It is nil if there is none.
	Initial func(*types.Type) ([]byte, error)
}

// DropFunctionDef is DROP FUNCTION or DROP AGGREGATE. HasArgs is true if the statement lists the argument types.
type DropFunctionDef struct {
	DropDef
	Aggregate, HasArgs bool
	Args               []*TypeRef
}

// ErrFunctionsDisabled is the error for creating or calling a function while user_defined_functions_enabled is false.
var ErrFunctionsDisabled = cql.Invalidf("User-defined functions are disabled in cassandra.yaml - set user_defined_functions_enabled=true to enable")

var errBothDirectives = cql.Invalidf("Cannot use both 'OR REPLACE' and 'IF NOT EXISTS' directives")

// checkRoutineKeyspace refuses the server's own keyspaces.
func checkRoutineKeyspace(ks, verb string) error {
	if IsOwnSystem(ks) {
		return cql.Invalidf("System keyspace '%s' is not user-modifiable", ks)
	}
	if verb == "" {
		return nil
	}
	return CheckModifiable(ks, verb, "<all functions in "+ks+">")
}

func checkUnfrozen(what, keyspace string, refs ...*TypeRef) error {
	for _, r := range refs {
		if r.Frozen && !r.isTuple() && !r.isVector() {
			name := r.String()
			// Imitate Cassandra's message. For the state type of an aggregate, it qualifies user types with their keyspace. For other
			// types, it does not.
			if what == "State type" {
				name = r.written(keyspace)
			}
			return cql.Invalidf("%s '%s' cannot be frozen; remove frozen<> modifier from '%[2]s'", what, name)
		}
	}
	return nil
}

// ResolveTypes calls ResolveType for each of refs, and stops at the first error.
func ResolveTypes(s *Snapshot, keyspace string, refs []*TypeRef) (all []*types.Type, err error) {
	all = make([]*types.Type, len(refs))
	for i, r := range refs {
		if all[i], err = ResolveType(s, keyspace, r); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// maxArgs is the maximum number of parameters of a Java method.
const maxArgs = 254

// This method returns the keyspace of d, and a Function with the resolved argument and result types. The parameter "what" is the term that
// error messages use for the result type, such as "State type".
func (d *RoutineDef) resolve(s *Snapshot, what string, result *TypeRef) (*Keyspace, *Function, error) {
	if err := cmp.Or(checkUnfrozen("Argument", d.Keyspace, d.Args...), checkUnfrozen(what, d.Keyspace, result)); err != nil {
		return nil, nil, err
	}
	k := s.Keyspaces.At(d.Keyspace)
	switch {
	case k == nil:
		return nil, nil, cql.Invalidf("Keyspace '%s' doesn't exist", d.Keyspace)
	case len(d.Args) > maxArgs:
		return nil, nil, cql.Invalidf("A function cannot have more than %d arguments", maxArgs)
	}
	all, err := ResolveTypes(s, d.Keyspace, append(slices.Clone(d.Args), result))
	if err != nil {
		return nil, nil, err
	}
	n := len(d.Args)
	return k, &Function{Keyspace: d.Keyspace, Name: d.Name, Args: all[:n:n], Returns: all[n]}, nil
}

// validRoutineName reports whether name is allowed for a function or aggregate. The name must not contain the characters that separate the
// parts of an auth.Resource, and must be short enough for a schema change event.
func validRoutineName(name string) bool {
	return !strings.ContainsAny(name, "/[]") && len(name) <= 0xffff
}

// This method prints a type as it is written in the statement, but qualifies the name of each user type with the given keyspace.
func (r *TypeRef) written(keyspace string) string {
	name := r.Name
	switch {
	case r.IsUser:
		name = keyspace + "." + name
	case r.Class != "" || r.isVector():
		return r.String()
	case r.Params != nil:
		name += "<" + join(writtenTypes(keyspace, r.Params...)) + ">"
	}
	if r.Frozen && !r.isTuple() {
		return "frozen<" + name + ">"
	}
	return name
}

func writtenTypes(keyspace string, refs ...*TypeRef) []string {
	return printEach(refs, func(r *TypeRef) string { return r.written(keyspace) })
}

// This method returns the Result of a statement that creates the function f. The parameter "old" is the existing function that f replaces,
// or nil.
func (d *RoutineDef) put(old, f *Function) (Result, error) {
	e := f.Event("CREATED")
	if old != nil {
		if e.Change = "UPDATED"; f.Equal(old) {
			return noOp()
		}
	}
	r := Result{Change: &PutFunction{f}, Answer: e, Events: []Event{e}}
	r.Answer.Args = writtenTypes(d.Keyspace, d.Args...)
	return r, nil
}

// CreateFunction executes CREATE FUNCTION. Source: org.apache.cassandra.cql3.statements.schema.CreateFunctionStatement.
func CreateFunction(s *Snapshot, d FunctionDef) (Result, error) {
	switch err := checkRoutineKeyspace(d.Keyspace, "CREATE"); {
	case err != nil:
		return Result{}, err
	case d.OrReplace && d.IfNotExists:
		return Result{}, errBothDirectives
	case !d.Enabled:
		return Result{}, ErrFunctionsDisabled
	case !strings.EqualFold(d.Language, "java"):
		return Result{}, cql.Invalidf("Currently only Java UDFs are available in Cassandra. For more information - CASSANDRA-18252 and CASSANDRA-17281")
	case !validRoutineName(d.Name):
		return Result{}, cql.Invalidf("Function name '%s' is invalid", d.Name)
	case len(slices.Compact(slices.Sorted(slices.Values(d.ArgNames)))) < len(d.ArgNames):
		return Result{}, cql.Invalidf("Duplicate argument names for given function %s with argument names [%s]", d.Name, join(d.ArgNames))
	}
	k, f, err := d.resolve(s, "Return type", d.Returns)
	if err != nil {
		return Result{}, err
	}
	f.ArgNames, f.CalledOnNull, f.Body = d.ArgNames, d.CalledOnNull, d.Body
	if err := d.Check(k, f); err != nil {
		return Result{}, err
	}
	old := k.Function(f.Name, f.Args)
	switch {
	case old == nil:
	case old.Aggregate != nil:
		return Result{}, cql.Invalidf("Function '%s' cannot replace an aggregate", d.Name)
	case d.IfNotExists:
		return noOp()
	case !d.OrReplace:
		return Result{}, cql.Invalidf("Function '%s' already exists", d.Name)
	case old.CalledOnNull != f.CalledOnNull:
		return Result{}, cql.Invalidf("Function '%s' must have %s directive", d.Name, f.onNull())
	case !f.Returns.IsCompatibleWith(old.Returns):
		return Result{}, cql.Invalidf("Cannot replace function '%s', the new return type %s is not compatible with the return type %s of existing function",
			d.Name, f.Returns, old.Returns)
	// Refuse a new return type while aggregates use the function. Cassandra allows that change, but it breaks those aggregates.
	case !f.Returns.Equal(old.Returns) && k.aggregatesOn(old) != nil:
		return Result{}, cql.Invalidf("Cannot change the return type of function '%s': it is referenced by aggregates %s", d.Name, join(k.aggregatesOn(old)))
	case !f.Returns.Equal(old.Returns) && len(k.tablesMaskedBy(old)) > 0:
		return Result{}, cql.Invalidf("Cannot change the return type of function '%s': it is referenced by column masks in tables %s", d.Name, join(k.tablesMaskedBy(old)))
	}
	return d.put(old, f)
}

// CreateAggregate executes CREATE AGGREGATE. Source: org.apache.cassandra.cql3.statements.schema.CreateAggregateStatement.
func CreateAggregate(s *Snapshot, d AggregateDef) (Result, error) {
	switch err := checkRoutineKeyspace(d.Keyspace, "CREATE"); {
	case err != nil:
		return Result{}, err
	case s.Keyspaces.At(d.Keyspace) == nil:
		return Result{}, cql.Configf("Keyspace %s doesn't exist", d.Keyspace)
	case d.OrReplace && d.IfNotExists:
		return Result{}, errBothDirectives
	case !validRoutineName(d.Name):
		return Result{}, cql.Invalidf("Aggregate name '%s' is invalid", d.Name)
	}
	k, f, err := d.resolve(s, "State type", d.StateType)
	if err != nil {
		return Result{}, err
	}
	f.Aggregate = &Aggregate{StateFunc: d.StateFunc, FinalFunc: d.FinalFunc, StateType: f.Returns}
	if err := d.link(k, f); err != nil {
		return Result{}, err
	}
	old := k.Function(f.Name, f.Args)
	switch {
	case old == nil:
	case old.Aggregate == nil:
		return Result{}, cql.Invalidf("Aggregate '%s' cannot replace a function", d.Name)
	case d.IfNotExists:
		return noOp()
	case !d.OrReplace:
		return Result{}, cql.Invalidf("Aggregate '%s' already exists", d.Name)
	case !f.Returns.IsCompatibleWith(old.Returns):
		return Result{}, cql.Invalidf("Cannot replace aggregate '%s', the new return type %s isn't compatible with the return type %s of existing function",
			d.Name, f.Returns, old.Returns)
	}
	return d.put(old, f)
}

// link validates the state function and the final function of an aggregate, and sets the aggregate's return type and initial state.
func (d *AggregateDef) link(k *Keyspace, f *Function) (err error) {
	a := f.Aggregate
	state, final := k.Parts(f)
	stateName := k.Name + "." + d.StateFunc + "(" + join(writtenTypes(k.Name, append([]*TypeRef{d.StateType}, d.Args...)...)) + ")"
	finalName := k.Name + "." + d.FinalFunc + "(" + d.StateType.written(k.Name) + ")"
	switch {
	case state == nil:
		return cql.Invalidf("State function %s doesn't exist", stateName)
	case state.Aggregate != nil:
		return cql.Invalidf("State function %s isn't a scalar function", stateName)
	case !state.Returns.Equal(a.StateType):
		return cql.Invalidf("State function %s return type must be the same as the first argument type - check STYPE, argument and return types", stateName)
	case d.FinalFunc == "":
	case final == nil:
		return cql.Invalidf("Final function %s doesn't exist", finalName)
	case final.Aggregate != nil:
		return cql.Invalidf("Final function %s isn't a scalar function", finalName)
	default:
		f.Returns = final.Returns
	}
	if d.Initial != nil {
		if a.Initial, err = d.Initial(a.StateType); err != nil {
			return err
		}
	}
	switch {
	case a.Initial != nil && len(a.Initial) == 0 && a.StateType.EmptyIsNull():
		return cql.Invalidf("INITCOND must not be empty for all types except TEXT, ASCII, BLOB")
	case a.Initial == nil && !state.CalledOnNull:
		return cql.Invalidf("Cannot create aggregate '%s' without INITCOND because state function %s.%s does not accept 'null' arguments", d.Name, k.Name, d.StateFunc)
	}
	return nil
}

// DropFunction executes DROP FUNCTION and DROP AGGREGATE. Source: DropFunctionStatement, DropAggregateStatement.
func DropFunction(s *Snapshot, d DropFunctionDef) (Result, error) {
	if err := checkRoutineKeyspace(d.Keyspace, ""); err != nil {
		return Result{}, err
	}
	what, name, k := "Function", d.Keyspace+"."+d.Name, s.Keyspaces.At(d.Keyspace)
	if d.Aggregate {
		what = "Aggregate"
	}
	if d.HasArgs {
		name += "(" + join(writtenTypes(d.Keyspace, d.Args...)) + ")"
	}
	found := k.Overloads(d.Name)
	if len(found) > 1 && !d.HasArgs {
		return Result{}, cql.Invalidf("'DROP %[1]s %[2]s' matches multiple function definitions; specify the argument types by issuing a statement like "+
			"'DROP %[1]s %[2]s (type, type, ...)'. You can use cqlsh 'DESCRIBE %[1]s %[2]s' command to find all overloads", strings.ToUpper(what), d.Name)
	}
	if k != nil && d.HasArgs {
		args, err := ResolveTypes(s, d.Keyspace, d.Args)
		if err = cmp.Or(checkUnfrozen("Argument", d.Keyspace, d.Args...), err); err != nil {
			return Result{}, err
		}
		found = slices.DeleteFunc(found, func(f *Function) bool { return !f.takes(args) })
	}
	if len(found) == 0 || d.Aggregate != (found[0].Aggregate != nil) {
		return missing(d.IfExists, "%s '%s' doesn't exist", what, name)
	}
	f := found[0]
	if users := k.aggregatesOn(f); users != nil {
		return Result{}, cql.Invalidf("Function '%s' is still referenced by aggregates %s", name, join(users))
	}
	if tables := k.tablesMaskedBy(f); len(tables) > 0 {
		return Result{}, cql.Invalidf("Function '%s' is still referenced by column masks in tables %s", name, join(tables))
	}
	r, err := done(&RemoveFunction{f.Keyspace, f.Name, f.Args}, f.Event("DROPPED"))
	r.Dropped = found
	return r, err
}
