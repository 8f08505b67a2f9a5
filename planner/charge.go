package planner

import (
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner/function"
)

// Code that computes a value must first charge the value's size to Env.Memory. That memory counts as used until the caller resets
// Env.Memory to an earlier level.

const (
	// sliceBytes is the size of a slice header.
	sliceBytes = 24
	// partBytes is the memory that is charged for each element when a value is split into its elements. It allows for the growth of the
	// slice that holds them.
	partBytes = 2 * sliceBytes
	// smallValue is a size in bytes. A value of at most this size is not measured for the memory account, because that would not be worth
	// the time.
	smallValue = 256
)

// chargeJoined charges the memory for joining several values into one. The parameter "copies" says how many copies of the result will
// exist.
func (env *Env) chargeJoined(values [][]byte, copies int) error {
	n := 0
	for _, v := range values {
		n = min(n+len(v)+4, ram.Huge)
	}
	return env.Memory.Take(copies*n + partBytes*len(values))
}

// chargeParts charges the memory for splitting v into its elements and encoding them again.
func (env *Env) chargeParts(t *types.Type, v []byte) error {
	if len(t.Elems) == 0 || len(v) <= smallValue || t.Kind == types.Vector && len(t.Elems[0].Elems) == 0 {
		return nil
	}
	return env.Memory.Take(len(v) + ram.Times(t.Measure(v).Parts, partBytes))
}

// call charges the memory for the result of the function f, and then calls f.
func (env *Env) call(f *function.Function, args [][]byte) ([]byte, error) {
	if f.User != nil {
		return env.Calls.Call(f.User, args)
	}
	if err := env.Memory.Take(f.Cost(args)); err != nil {
		return nil, err
	}
	return f.Call(env.Functions, args)
}

// chargeProduct charges the memory for the cartesian product of the two given lists of key values. The charge allows for two copies of
// each combination, because a combination may become both bounds of a slice.
func (env *Env) chargeProduct(lists, more [][][]byte) error {
	bytes := func(all [][][]byte) (n int) {
		for _, values := range all {
			for _, v := range values {
				n = min(n+2*len(v)+partBytes, ram.Huge)
			}
		}
		return n
	}
	const combinationBytes = 4 * sliceBytes
	return env.Memory.Take(ram.Times(bytes(lists)+combinationBytes*len(lists), len(more)) + ram.Times(bytes(more), len(lists)))
}
