// Package function implements the functions and aggregates of CQL. It finds the function for a call and computes
// its value. Values are encoded as everywhere in the server, nil for null. Main types: Function, Arg and Accumulator.
//
// token, writetime, maxwritetime and ttl depend on the table and the row, so the planner implements them. Source:
// org.apache.cassandra.cql3.functions.
package function

import (
	"strings"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
)

// Env holds the services of the node that functions need. The function now() and its relatives need Timeuuid and NowMillis, and uuid()
// needs Random. A field may be nil if no function needs it.
type Env struct {
	// NowMillis returns the current time in Unix milliseconds.
	NowMillis func() int64
	// Timeuuid returns a version 1 UUID for the current time that is unique in the cluster.
	Timeuuid func() [16]byte
	// Random returns random bytes.
	Random func() [16]byte
}

// Function is a function with certain argument types. It is immutable and safe for concurrent use.
type Function struct {
	// Name is the name used in the call, in lower case and without the keyspace, such as "to_date", "todate" or "_add".
	Name   string
	Args   []*types.Type
	Return *types.Type
	// User is set for a user-defined function or aggregate. Such a function is run by a value of type Calls, and the fields Call and New
	// are nil.
	User *User
	// Call computes the value of a scalar function. It is nil for an aggregate. It takes one value for each parameter of the function. The
	// result may share memory with those values. Errors are *cql.Error.
	Call func(env *Env, args [][]byte) ([]byte, error)
	// cost overrides the default estimate of the method Cost, and may be nil. It is set for functions that need more memory than two
	// copies of their arguments.
	cost func(args [][]byte) int
	// New starts an aggregation. It is nil for a scalar function.
	New func() Accumulator
	// Monotonic says that the result never decreases if the first argument increases, as GROUP BY requires.
	Monotonic bool
	// Pure says that equal arguments always give equal results.
	Pure bool
	// Check, if set, validates constant arguments before any row is read. Arguments that depend on a row are nil.
	Check func(args [][]byte) error
}

// Accumulator aggregates the rows of a group. It is not safe for concurrent use. It keeps no references to its arguments.
type Accumulator interface {
	// Add receives the arguments for one row.
	Add(args [][]byte) error
	// Result returns the encoded value, nil for null. It can be called without any rows.
	Result() ([]byte, error)
}

// Cost returns an upper bound for the memory that a call with these arguments takes, in bytes. The bound includes the result.
func (f *Function) Cost(args [][]byte) int {
	if f.cost != nil {
		return f.cost(args)
	}
	n := 0
	for i, v := range args {
		if n += 2 * len(v); len(v) > 256 && len(f.Args[i].Elems) > 0 {
			n += ram.Times(f.Args[i].Measure(v).Parts, 24) // a slice for each element
		}
	}
	return n
}

// IsAggregate reports whether f is an aggregate.
func (f *Function) IsAggregate() bool {
	return f.New != nil || f.User != nil && f.User.Aggregate != nil
}

// FullName returns the function's name with its keyspace, as printed in error messages: system."_add".
func (f *Function) FullName() string {
	if f.User != nil {
		return f.PlainName()
	}
	return "system." + types.QuoteIdent(f.Name)
}

// PlainName returns the name with its keyspace and without quotes, as printed in result columns.
func (f *Function) PlainName() string {
	if f.User != nil {
		return f.User.Keyspace + "." + f.Name
	}
	return "system." + f.Name
}

// String returns the signature as printed in error messages: system.abs : (int) -> int.
func (f *Function) String() string {
	if f.User != nil {
		return f.User.Declaration()
	}
	var b strings.Builder
	b.WriteString(f.FullName())
	b.WriteString(" : (")
	for i, t := range f.Args {
		if i > 0 {
			b.WriteString(", ")
		}
		name := t.String()
		if t.Kind == types.Tuple {
			name = strings.TrimSuffix(strings.TrimPrefix(name, "frozen<"), ">")
		}
		b.WriteString(name)
	}
	b.WriteString(") -> ")
	b.WriteString(f.Return.String())
	return b.String()
}

// isNull reports whether v counts as null for a parameter of type t. That is so if v is null, or if v is empty and an empty value has no
// meaning for t.
func isNull(t *types.Type, v []byte) bool { return v == nil || len(v) == 0 && t.EmptyIsNull() }

// scalar wraps f as a pure function that returns null if any argument is null. Stored data may contain invalid values, but f only receives
// valid ones.
func scalar(name string, args []*types.Type, ret *types.Type, f func(args [][]byte) ([]byte, error)) *Function {
	call := func(_ *Env, values [][]byte) ([]byte, error) {
		for i, v := range values {
			if isNull(args[i], v) {
				return nil, nil
			}
		}
		for i, v := range values {
			if err := args[i].Validate(v); err != nil {
				return nil, err
			}
		}
		return f(values)
	}
	return &Function{Name: name, Args: args, Return: ret, Call: call, Pure: true}
}

// list returns its arguments as a slice.
func list(t ...*types.Type) []*types.Type { return t }
