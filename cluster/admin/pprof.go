package admin

import (
	"bytes"
	"cmp"
	"net/http"
	"path"
	"runtime"
	"runtime/pprof"
	"strconv"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/backoff"
)

// sendProfile serves a profile in the same way as net/http/pprof. That package is not imported, because it would add its handlers to the
// default HTTP server of any program that embeds a node.
func sendProfile(_ *Server, w http.ResponseWriter, r *http.Request) error {
	var out bytes.Buffer
	if p := pprof.Lookup(path.Base(r.URL.Path)); p != nil {
		debug, _ := strconv.Atoi(r.FormValue("debug"))
		if err := p.WriteTo(&out, debug); err != nil {
			return err
		}
	} else {
		seconds, _ := strconv.Atoi(cmp.Or(r.FormValue("seconds"), "30"))
		cpu, err := profile(r.Context(), nil, Profile{seconds})
		if err != nil {
			return err
		}
		out.Write(cpu.CPU)
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	// An error only means that the client has gone.
	_, _ = out.WriteTo(w)
	return nil
}

// watchingLocks is a mutex that is held while the runtime records lock contention. Recording slows the node down, so it is on only during
// a request for that profile.
var watchingLocks sync.Mutex

// sendLockProfile records lock contention for the requested number of seconds, and sends the profile. The profile also includes the
// contention that earlier requests have recorded.
func sendLockProfile(s *Server, w http.ResponseWriter, r *http.Request) error {
	seconds, _ := strconv.Atoi(cmp.Or(r.FormValue("seconds"), "30"))
	if seconds < 1 || seconds > maxProfile {
		return operations.Argument("seconds must be between 1 and %d", maxProfile)
	}
	if !watchingLocks.TryLock() {
		return operations.Refused("a profile of locks is being taken")
	}
	defer watchingLocks.Unlock()
	defer runtime.SetMutexProfileFraction(runtime.SetMutexProfileFraction(1))
	_ = backoff.Sleep(r.Context(), time.Duration(seconds)*time.Second)
	return sendProfile(s, w, r)
}
