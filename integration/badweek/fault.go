package main

import (
	"fmt"
	"time"
)

// The kinds of faults. A shorter sequence counts as the same failure if its fault is of the same kind.
const (
	lost     = "lost"    // an acknowledged write is missing
	back     = "back"    // something deleted is there again
	stuck    = "stuck"   // something does not end, or a node refuses without advice
	wrong    = "wrong"   // any other wrong answer, or a node that ends by itself
	ownFault = "harness" // the generator itself cannot go on
)

// fault is why a week fails. A step ends the week by a panic with one, as a test does by t.Fatal.
type fault struct{ kind, text string }

func faultf(kind, format string, args ...any) *fault {
	return &fault{kind, fmt.Sprintf(format, args...)}
}

func (f *fault) Error() string { return f.kind + ": " + f.text }

// must ends the week if the generator's own work fails.
func must(err error) {
	if err != nil {
		panic(faultf(ownFault, "%v", err))
	}
}

// patience is how long anything may take before it counts as stuck.
var patience = 90 * time.Second

// await calls try until it succeeds. If patience runs out first, it ends the week with the last error.
func await(what string, try func() error) { awaitFor(patience, what, try) }

func awaitFor(patience time.Duration, what string, try func() error) {
	begun := time.Now()
	for err := try(); err != nil; err = try() {
		if time.Since(begun) > patience {
			if f, ok := err.(*fault); ok { //nolint:errorlint // faults are never wrapped
				panic(faultf(f.kind, "%s, for %v: %s", what, patience, f.text))
			}
			panic(faultf(stuck, "%s, for %v: %v", what, patience, err))
		}
		time.Sleep(min(20*time.Millisecond+time.Since(begun)/4, time.Second))
	}
}
