package admin

import (
	"bytes"
	"context"
	"runtime/pprof"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/backoff"
)

// ProfileVerb takes a CPU profile of the process. It needs no method of the node.
var ProfileVerb = query("profile", lasting, profile)

// maxProfile bounds how long a profile may take, in seconds.
const maxProfile = 60

// Profile holds the arguments of the operation "profile".
type Profile struct {
	Seconds int `json:"seconds"`
}

// Profiled is the answer to the operation "profile". It holds a CPU profile for go tool pprof.
type Profiled struct {
	CPU []byte `json:"cpu"`
}

func profile(ctx context.Context, _ any, a Profile) (Profiled, error) { return TakeProfile(ctx, a) }

// TakeProfile takes a CPU profile of the process.
func TakeProfile(ctx context.Context, a Profile) (Profiled, error) {
	if a.Seconds < 1 || a.Seconds > maxProfile {
		return Profiled{}, operations.Argument("seconds must be between 1 and %d", maxProfile)
	}
	var out bytes.Buffer
	if err := pprof.StartCPUProfile(&out); err != nil {
		return Profiled{}, operations.Refused("%v", err)
	}
	_ = backoff.Sleep(ctx, time.Duration(a.Seconds)*time.Second)
	pprof.StopCPUProfile()
	return Profiled{out.Bytes()}, ctx.Err()
}
