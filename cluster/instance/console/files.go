package console

import (
	"embed"
	"io/fs"
	"net/http"
	"strings"
)

//go:embed dist
var files embed.FS

// policy allows the page's own files and nothing else. The editor's list of completions needs style attributes.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; style-src-attr 'unsafe-inline'; img-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// guard sets the headers that keep other sites and foreign scripts away from an answer.
func guard(h http.Header) {
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}

// ServeFile implements admin.Console.
func (c *Console) ServeFile(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, "/console/")
	if name == "/" {
		name = "index.html"
	}
	// The types are named here, because the system's table may be wrong and takes memory.
	kind := map[string]string{"index.html": "text/html", "console.js": "text/javascript", "console.css": "text/css", "icon.svg": "image/svg+xml", "LICENSES.txt": "text/plain"}[name]
	data, err := fs.ReadFile(files, "dist/"+name)
	switch guard(w.Header()); {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD, POST")
		http.Error(w, "files are read by GET", http.StatusMethodNotAllowed)
	case kind == "" || err != nil:
		http.NotFound(w, r)
	default:
		w.Header().Set("Content-Type", kind+"; charset=utf-8")
		w.Header().Set("Cache-Control", "no-cache")
		w.Write(data)
	}
}
