// Package linearizable checks whether a History of reads and compare-and-set operations on registers is linearizable.
//
// Only tests use the package. The library Porcupine does the search. Within this module, the package may import only small utilities such
// as internal/sliceutil.
package linearizable

import (
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// Step is one operation on the register that the field Key names. It is either a read or a compare-and-set. A compare-and-set writes the
// value Step.To if the register holds the value Step.From. The written value must be unique. It must not be 0, which is the initial value
// of every register. A step with the flag Plain writes without a condition.
type Step struct {
	Key         string
	Read, Plain bool
	From, To    int
}

// Result says whether a step wrote, and which value it found.
type Result struct {
	Applied bool
	Value   int
	unknown bool
}

// Failed is the result of a step that has ended with an error. Such a step may still have taken effect. Once a later step on the same
// register has succeeded, the failed step must not take effect any more, because clients read the register to learn the outcome.
var Failed = Result{unknown: true}

// History records the steps that clients have run, with their times and results. It is safe for concurrent use.
type History struct {
	mu  sync.Mutex // guards ops
	ops []*porcupine.Operation
}

// Begin records the start of a step. Call the returned function with the step's result, or with Failed after an error. If the client never
// gets an answer, do not call the function.
func (h *History) Begin(s Step, at int64) (end func(r Result, at int64)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	op := &porcupine.Operation{ClientId: len(h.ops), Input: s, Call: at, Output: Result{unknown: true}, Return: math.MaxInt64}
	h.ops = append(h.ops, op)
	return func(r Result, at int64) {
		h.mu.Lock()
		defer h.mu.Unlock()
		op.Output, op.Return = r, at
	}
}

// Check searches for an order of the steps that explains all results. It returns an error if there is no such order, or if none was found
// within the given time limit.
func (h *History) Check(limit time.Duration) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r := porcupine.CheckOperationsTimeout(model, h.known(), limit); r != porcupine.Ok {
		return fmt.Errorf("linearizability check of %d steps: %s", len(h.ops), r)
	}
	return nil
}

// This method returns the steps that the search has to explain. It drops failed reads. It also drops a failed write if no other step has
// seen the written value. That is safe because values are unique: such a write either had no effect or was the last one.
func (h *History) known() []porcupine.Operation {
	type place struct {
		key   string
		value int
	}
	seen := map[place]bool{}
	var list []porcupine.Operation
	open := h.ops
	for again := true; again; {
		again = false
		var left []*porcupine.Operation
		for _, op := range open {
			in, out := op.Input.(Step), op.Output.(Result)
			if out.unknown && (in.Read || !seen[place{in.Key, in.To}]) {
				left = append(left, op)
				continue
			}
			again = true
			if seen[place{in.Key, out.Value}] = true; !in.Read && (out.unknown || out.Applied) {
				seen[place{in.Key, in.From}] = true
			}
			list = append(list, *op)
		}
		open = left
	}
	for i := range list {
		if list[i].Output.(Result).unknown {
			list[i].Return = h.knownAt(&list[i])
		}
	}
	return list
}

// knownAt returns a deadline for a failed step: if the step ever took effect, it did so before the deadline. The method looks at the
// successful steps on the same register that began after the failure. The deadline is the earliest end among them.
func (h *History) knownAt(op *porcupine.Operation) int64 {
	at := int64(math.MaxInt64)
	for _, later := range h.ops {
		if later.Call > op.Return && !later.Output.(Result).unknown && later.Input.(Step).Key == op.Input.(Step).Key {
			at = min(at, later.Return)
		}
	}
	return at
}

// model is an atomic register.
var model = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		index := map[string]int{}
		var out [][]porcupine.Operation
		for _, o := range history {
			k := o.Input.(Step).Key
			i, ok := index[k]
			if !ok {
				i = len(out)
				index[k], out = i, append(out, nil)
			}
			out[i] = append(out[i], o)
		}
		return out
	},
	Init: func() any { return 0 },
	Step: func(state, input, output any) (bool, any) {
		v, in, out := state.(int), input.(Step), output.(Result)
		switch {
		case in.Plain:
			return true, in.To
		case out.unknown && !in.Read && v == in.From:
			return true, in.To
		case out.unknown:
			return true, v
		case in.Read:
			return out.Value == v, v
		case out.Applied:
			return v == in.From, in.To
		}
		return v != in.From && out.Value == v, v
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v: %+v", input, output) },
}
