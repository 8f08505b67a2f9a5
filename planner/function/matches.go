package function

import (
	"errors"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner/internal/java"
)

// matcher returns a compiled Java function that matches a text against a regular expression. The function runs in Helenus's Java
// interpreter. That gives the expression Java's semantics, and the interpreter counts its steps so that the work can be limited.
var matcher = sync.OnceValues(func() (*java.Program, error) {
	return java.Compile(java.Signature{Names: []string{"v", "pattern"}, Args: []*types.Type{types.TText, types.TText}, Returns: types.TBoolean},
		"return v.matches(pattern);")
})

// These constants limit the work that a regular expression may do on one value. The matcher pauses after a fixed number of steps, and the
// work is measured by counting these pauses. Each value is allowed maxPauses, which corresponds to about a second. A long value is allowed
// one more pause for every bytesPerPause bytes. The limit is not a time, because the validity of a value must not depend on the load of
// the node.
const maxPauses, bytesPerPause = 5000, 256

var errTooManySteps = errors.New("it takes too many steps")

// Matches reports whether a whole text matches a regular expression. The callback "overdue", which may be nil, returns an error once the
// request has timed out.
func Matches(v, pattern []byte, memory *ram.Tab, overdue func() error) (bool, error) {
	p, err := matcher()
	if err != nil {
		return false, err
	}
	// Check the timeout before each value too. The matcher checks it only during a long match, and a batch may have many short values.
	if overdue != nil {
		if err := overdue(); err != nil {
			return false, err
		}
	}
	defer memory.Rewind(memory.Mark())
	left := maxPauses + len(v)/bytesPerPause
	found, err := p.Call(&java.Host{Memory: memory, Pause: func(time.Duration) error {
		if left--; left < 0 {
			return errTooManySteps
		}
		if overdue != nil {
			return overdue()
		}
		return nil
	}}, [][]byte{v, pattern})
	if _, thrown := errors.AsType[*java.Exception](err); thrown || errors.Is(err, errTooManySteps) {
		err = cql.Invalidf("The regular expression '%s' cannot be applied: %v", pattern, err)
	}
	return types.Bool(found), err
}
