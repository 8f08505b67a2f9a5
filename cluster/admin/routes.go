package admin

import (
	"encoding/json"
	"net/http"

	"github.com/helenusdb/helenus/cluster/operations"
)

// routes holds the handlers for requests that are not verbs, by method and path. A handler may return an error only if it has not written
// anything yet.
var routes = map[string]func(*Server, http.ResponseWriter, *http.Request) error{
	"GET /files/snapshot": sendSnapshotFile,
	"PUT /files/staged":   receiveStagedFile,
	"GET /cdc/changes":    sendChanges,

	"GET /metrics": monitor,
	"GET /health":  monitor,
	"GET /ready":   monitor,

	"GET /debug/pprof/profile":   sendProfile,
	"GET /debug/pprof/mutex":     sendLockProfile,
	"GET /debug/pprof/heap":      sendProfile,
	"GET /debug/pprof/allocs":    sendProfile,
	"GET /debug/pprof/goroutine": sendProfile,
}

// This method answers a request if the map "routes" has a handler for it, and reports whether there was one.
func (s *Server) route(w http.ResponseWriter, r *http.Request) bool {
	f := routes[r.Method+" "+r.URL.Path]
	if f == nil {
		return false
	}
	if err := f(s, w, r); err != nil {
		s.fail(w, err)
	}
	return true
}

// queryArguments decodes the JSON object in the query parameter "arguments".
func queryArguments[A any](r *http.Request) (a A, err error) {
	if err := json.Unmarshal([]byte(r.URL.Query().Get("arguments")), &a); err != nil {
		return a, operations.Argument("arguments: %v", err)
	}
	return a, nil
}

func monitor(s *Server, w http.ResponseWriter, r *http.Request) error {
	if s.opts.Monitor == nil {
		return operations.Unsupported("this node has no metrics")
	}
	s.opts.Monitor.ServeHTTP(w, r)
	return nil
}
