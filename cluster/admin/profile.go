package admin

import (
	"bytes"
	"context"
	"runtime/pprof"
	"time"
)

// maxProfile bounds how long a profile may take, in seconds.
const maxProfile = 60

// Profile is the arguments of profile.
type Profile struct {
	Seconds int `json:"seconds"`
}

// Profiled is the answer to profile: a CPU profile for go tool pprof.
type Profiled struct {
	CPU []byte `json:"cpu"`
}

func profile(ctx context.Context, _ Node, a Profile) (any, error) {
	if a.Seconds < 1 || a.Seconds > maxProfile {
		return nil, Argument("seconds must be between 1 and %d", maxProfile)
	}
	var out bytes.Buffer
	if err := pprof.StartCPUProfile(&out); err != nil {
		return nil, Refused("%v", err)
	}
	select {
	case <-time.After(time.Duration(a.Seconds) * time.Second):
	case <-ctx.Done():
	}
	pprof.StopCPUProfile()
	return Profiled{out.Bytes()}, ctx.Err()
}
