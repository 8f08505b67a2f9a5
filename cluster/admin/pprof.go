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

	"github.com/helenusdb/helenus/cql/backoff"
)

// sendProfile answers as net/http/pprof does. Importing that package would add its handlers to the default server of a
// program that embeds a node.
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
	_, _ = out.WriteTo(w) // the client has left
	return nil
}

// watchingLocks is held while the runtime records waits for locks. That costs time, so it is off otherwise.
var watchingLocks sync.Mutex

// sendLockProfile records waits for locks for some seconds. The profile includes those of earlier calls.
func sendLockProfile(s *Server, w http.ResponseWriter, r *http.Request) error {
	seconds, _ := strconv.Atoi(cmp.Or(r.FormValue("seconds"), "30"))
	if seconds < 1 || seconds > maxProfile {
		return Argument("seconds must be between 1 and %d", maxProfile)
	}
	if !watchingLocks.TryLock() {
		return Refused("a profile of locks is being taken")
	}
	defer watchingLocks.Unlock()
	defer runtime.SetMutexProfileFraction(runtime.SetMutexProfileFraction(1))
	_ = backoff.Sleep(r.Context(), time.Duration(seconds)*time.Second)
	return sendProfile(s, w, r)
}
