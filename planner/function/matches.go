package function

import (
	"errors"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/ram"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner/java"
)

// matcher runs regular expressions as Java does, with its steps counted.
var matcher = sync.OnceValues(func() (*java.Program, error) {
	return java.Compile(java.Signature{Names: []string{"v", "pattern"}, Args: []*types.Type{types.TText, types.TText}, Returns: types.TBoolean},
		"return v.matches(pattern);")
})

// maxMatch is how long a regular expression may look at one value.
const maxMatch = 500 * time.Millisecond

// Matches reports whether a whole text fits a regular expression.
func Matches(v, pattern []byte, memory *ram.Tab) (bool, error) {
	p, err := matcher()
	if err != nil {
		return false, err
	}
	defer memory.Rewind(memory.Mark())
	found, err := p.Call(&java.Host{Memory: memory, Limit: maxMatch}, [][]byte{v, pattern})
	if _, thrown := errors.AsType[*java.Exception](err); thrown || errors.Is(err, java.ErrTimeout) {
		err = cql.Invalidf("The regular expression '%s' cannot be applied: %v", pattern, err)
	}
	return types.Bool(found), err
}
