package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestFiles(t *testing.T) {
	get := func(path string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		New(Options{}).ServeFile(w, httptest.NewRequest(http.MethodGet, path, nil))
		return w
	}
	entries, err := files.ReadDir("dist")
	if err != nil {
		t.Fatal(err)
	}
	size := 0
	for _, e := range entries {
		w := get("/console/" + e.Name())
		if size += w.Body.Len(); w.Code != http.StatusOK || !strings.Contains(w.Header().Get("Content-Security-Policy"), "script-src 'self';") {
			t.Errorf("%s: %d %v", e.Name(), w.Code, w.Header())
		}
	}
	if size > 300_000 {
		t.Errorf("the page has %d bytes", size)
	}
	for _, path := range []string{"/console/", "/console/../files.go", "/console/query"} {
		if w := get(path); w.Code != http.StatusNotFound {
			t.Errorf("%s: %d", path, w.Code)
		}
	}
}
