package admin

import (
	"encoding/json"
	"net/http"
)

// routes are the requests that are no verbs, by method and path. A route returns an error only before it has written anything.
var routes = map[string]func(*Server, http.ResponseWriter, *http.Request) error{
	"GET /files/snapshot": sendSnapshotFile,
	"PUT /files/staged":   receiveStagedFile,
}

// route answers a request if it has a route, and reports whether it did.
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
		return a, Argument("arguments: %v", err)
	}
	return a, nil
}
