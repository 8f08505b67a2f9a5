package clientmemory

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

func TestClientFollowsContainer(t *testing.T) {
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	limit := func(verb string, container int64) int64 {
		defer Bound(verb, container)()
		return debug.SetMemoryLimit(-1)
	}
	if limit("cqlsh", 60<<30) != 10<<30 || limit("cqlsh", 0) != math.MaxInt64 || limit("start", 60<<30) != math.MaxInt64 {
		t.Error("only a client in a container must get a limit")
	}
	runtime.GC()
	defer Bound("backup", 1<<20)()
	needed := make([]byte, debug.SetMemoryLimit(-1))
	harness.Await(t, "the limit makes room for the live heap", func() bool {
		runtime.GC()
		return debug.SetMemoryLimit(-1) > int64(len(needed))
	})
	runtime.KeepAlive(needed)
}
