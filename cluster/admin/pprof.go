package admin

import (
	"bytes"
	"cmp"
	"net/http"
	"path"
	"runtime/pprof"
	"strconv"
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
		out.Write(cpu.(Profiled).CPU)
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	_, _ = out.WriteTo(w) // the client has left
	return nil
}
