package console

import (
	"embed"
	"io/fs"
	"net/http"
	"strings"
)

//go:embed dist
var files embed.FS

// This is the Content-Security-Policy, which lets the page load only its own files. Style attributes are allowed, because the editor's
// list of completions needs them.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; style-src-attr 'unsafe-inline'; img-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// This function sets the security headers. They keep other sites from reading or framing an answer, and keep foreign scripts out of the
// page.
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
	// The MIME types are listed here, because the system's table of types may be wrong, and loading it takes memory.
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
