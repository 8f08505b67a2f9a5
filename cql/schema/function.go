package schema

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Function is a user function or a user aggregate. It is immutable. The collections and user types in its signature are not frozen.
type Function struct {
	Keyspace, Name string
	Args           []*types.Type
	Returns        *types.Type
	// Aggregate is nil for a scalar function. ArgNames, CalledOnNull and Body are set only for a scalar function, and Body is Java source.
	Aggregate    *Aggregate
	ArgNames     []string
	CalledOnNull bool
	Body         string

	// compiled caches the compiled body. It is set only once the function belongs to a Snapshot.
	compiled *compiled
}

// Aggregate names the scalar functions that make up an aggregate. The field FinalFunc may be empty, and the field Initial may be nil.
type Aggregate struct {
	StateFunc, FinalFunc string
	StateType            *types.Type
	Initial              []byte
}

type compiled struct {
	once  sync.Once
	value any
}

// Compiled returns the compiled body of f, which must belong to a snapshot. The callback does the compiling, and its result is cached
// until the function or a user type of its keyspace changes.
func (f *Function) Compiled(compile func() any) any {
	f.compiled.once.Do(func() { f.compiled.value = compile() })
	return f.compiled.value
}

// ArgTypes returns the types of the arguments as system_schema and events show them.
func (f *Function) ArgTypes() []string { return printEach(f.Args, (*types.Type).String) }

// Signature returns the name with the types of the arguments, as DESCRIBE shows it.
func (f *Function) Signature() string { return f.Name + "(" + join(printEach(f.Args, bareType)) + ")" }

// Declaration returns the full name with the types of the arguments and of the result, as messages show it.
func (f *Function) Declaration() string {
	return types.QuoteIdent(f.Keyspace) + "." + types.QuoteIdent(f.Name) + " : " + f.Signature()[len(f.Name):] + " -> " + f.Returns.String()
}

// Event returns the event for a change of f.
func (f *Function) Event(change string) Event {
	e := event(change, strings.ToUpper(f.kind()), f.Keyspace, f.Name)
	e.Args = f.ArgTypes()
	return e
}

// FunctionEvents returns an event for each function that differs between two versions of a keyspace.
func FunctionEvents(old, next *Keyspace) (events []Event) {
	for _, f := range next.FunctionsInOrder() {
		if was := old.Function(f.Name, f.Args); was == nil {
			events = append(events, f.Event("CREATED"))
		} else if !f.Equal(was) {
			events = append(events, f.Event("UPDATED"))
		}
	}
	for _, f := range old.Functions {
		if is := next.Function(f.Name, f.Args); is == nil || is.kind() != f.kind() {
			events = append(events, f.Event("DROPPED"))
		}
	}
	return events
}

// Equal reports whether two functions have the same definition.
func (f *Function) Equal(g *Function) bool {
	return slices.Equal(appendFunction(nil, f), appendFunction(nil, g))
}

func (f *Function) kind() string {
	if f.Aggregate != nil {
		return "aggregate"
	}
	return "function"
}

func printEach[T any](list []T, print func(T) string) []string {
	return sliceutil.Map(list, print)
}

// bareType prints a tuple without frozen<>.
func bareType(t *types.Type) string {
	if t.Kind == types.Tuple {
		return unfrozen(t.String())
	}
	return t.String()
}

func unfrozen(name string) string {
	if inner, ok := strings.CutPrefix(name, "frozen<"); ok {
		return strings.TrimSuffix(inner, ">")
	}
	return name
}

// takes reports whether f has the given argument types. It ignores whether a type is frozen. Source: AbstractFunction.typesMatch.
func (f *Function) takes(args []*types.Type) bool {
	return slices.EqualFunc(f.Args, args, func(a, b *types.Type) bool { return a.Freeze().String() == b.Freeze().String() })
}

// Overloads returns all functions and aggregates that have the given name. k may be nil.
func (k *Keyspace) Overloads(name string) (all []*Function) {
	if k == nil {
		return nil
	}
	i, _ := slices.BinarySearchFunc(k.Functions, name, func(f *Function, name string) int { return strings.Compare(f.Name, name) })
	for ; i < len(k.Functions) && k.Functions[i].Name == name; i++ {
		all = append(all, k.Functions[i])
	}
	return all
}

// Function returns a function or aggregate, or nil. k may be nil.
func (k *Keyspace) Function(name string, args []*types.Type) *Function {
	return sliceutil.Find(k.Overloads(name), func(f *Function) bool { return f.takes(args) })
}

// Parts returns the state function of an aggregate, and its final function or nil.
func (k *Keyspace) Parts(f *Function) (state, final *Function) {
	a := f.Aggregate
	return k.Function(a.StateFunc, append([]*types.Type{a.StateType}, f.Args...)), k.Function(a.FinalFunc, []*types.Type{a.StateType})
}

// This method reports whether k contains the state function and the final function that the aggregate f names. It returns true if f is a
// scalar function.
func (k *Keyspace) complete(f *Function) bool {
	if f.Aggregate == nil {
		return true
	}
	state, final := k.Parts(f)
	return state != nil && state.Aggregate == nil && (f.Aggregate.FinalFunc == "" || final != nil && final.Aggregate == nil)
}

// aggregatesOn returns the full names of the aggregates that use a function.
func (k *Keyspace) aggregatesOn(f *Function) (names []string) {
	for _, a := range k.Functions {
		if a.Aggregate != nil {
			if state, final := k.Parts(a); state == f || final == f {
				names = append(names, a.Keyspace+"."+a.Name)
			}
		}
	}
	return names
}

// FunctionsInOrder returns the scalar functions of k first and the aggregates last, because aggregates depend on scalar functions.
func (k *Keyspace) FunctionsInOrder() []*Function {
	return append(k.functionsOf("function"), k.functionsOf("aggregate")...)
}

func (k *Keyspace) functionsOf(kind string) []*Function {
	return slices.DeleteFunc(slices.Clone(k.Functions), func(f *Function) bool { return f.kind() != kind })
}

// allTypes returns the argument types and the return type of f, and the state type if f is an aggregate.
func (f *Function) allTypes() []*types.Type {
	all := append(slices.Clone(f.Args), f.Returns)
	if f.Aggregate != nil {
		all = append(all, f.Aggregate.StateType)
	}
	return all
}

func (f *Function) uses(u *UserType) bool {
	return slices.ContainsFunc(f.allTypes(), func(t *types.Type) bool { return t.ReferencesUserType(u.Keyspace, u.Name) })
}

// This method returns a copy of f without its compiled body. If u is not nil, u is the new version of a user type, and replaces the old
// version in the copy's types.
func (f *Function) renewed(u *UserType) *Function {
	g := *f
	if g.compiled = new(compiled); u == nil {
		return &g
	}
	all := f.allTypes()
	for i, t := range all {
		all[i] = replaceUDT(t, u)
	}
	g.Args, g.Returns = all[:len(f.Args):len(f.Args)], all[len(f.Args)]
	if f.Aggregate != nil {
		a := *f.Aggregate
		a.StateType, g.Aggregate = all[len(all)-1], &a
	}
	return &g
}

// renewFunctions replaces all functions of k with uncompiled copies, after the user type u has changed. All are replaced, because a
// function's body can name any type of its keyspace.
func (k *Keyspace) renewFunctions(u *UserType) {
	k.Functions = slices.Clone(k.Functions)
	for i, f := range k.Functions {
		k.Functions[i] = f.renewed(u)
	}
}

// removeFunction removes a function if there is one.
func (k *Keyspace) removeFunction(name string, args []*types.Type) {
	old := k.Function(name, args)
	k.Functions = slices.DeleteFunc(slices.Clone(k.Functions), func(f *Function) bool { return f == old })
}

func (k *Keyspace) putFunction(f *Function) {
	k.removeFunction(f.Name, f.Args)
	i, _ := slices.BinarySearchFunc(k.Functions, f, func(a, b *Function) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), slices.Compare(a.ArgTypes(), b.ArgTypes()))
	})
	k.Functions = slices.Insert(k.Functions, i, f.renewed(nil))
}
