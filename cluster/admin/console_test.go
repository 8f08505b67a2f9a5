package admin

import (
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// teapot is a console that answers everything with its own status.
type teapot struct{}

func (teapot) ServeFile(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) }

func (teapot) ServeCall(w http.ResponseWriter, _ *http.Request, _ Visitor) {
	w.WriteHeader(http.StatusTeapot)
}

func TestWhoGetsToConsole(t *testing.T) {
	const (
		token  = "0123456789abcdef"
		local  = "127.0.0.1:5555"
		remote = "192.0.2.1:5555"
		call   = "POST http://localhost:7199/console/query"
		json   = "Content-Type=application/json;"
		bearer = "Authorization=Bearer " + token + ";"
		in     = http.StatusTeapot
	)
	for _, c := range []struct {
		what                   string
		options                Options
		from, request, headers string
		want                   int
	}{
		{"its own page", Options{}, local, call, json + "Origin=http://localhost:7199;Sec-Fetch-Site=same-origin", in},
		{"a link on another site", Options{}, local, "GET http://127.0.0.1:7199/", "Sec-Fetch-Site=cross-site", in},
		{"another site", Options{}, local, call, json + "Origin=http://example.org;Sec-Fetch-Site=cross-site", http.StatusForbidden},
		{"another port", Options{}, local, call, json + "Origin=http://localhost:8080;Sec-Fetch-Site=same-site", http.StatusForbidden},
		{"another port, in an old browser", Options{}, local, call, json + "Origin=http://localhost:8080", http.StatusForbidden},
		{"a sandboxed frame", Options{}, local, call, json + "Origin=null", http.StatusForbidden},
		{"a form", Options{}, local, call, "Content-Type=text/plain", http.StatusForbidden},
		{"DNS rebinding", Options{}, local, "POST http://example.org:7199/console/query", json + "Sec-Fetch-Site=same-origin", http.StatusForbidden},
		{"another machine", Options{}, remote, call, json, http.StatusForbidden},
		{"the page calls a verb", Options{}, local, "POST http://localhost:7199/v1/drain", json + "Origin=http://localhost:7199", http.StatusForbidden},
		{"the page before its token", Options{Token: token}, remote, "GET http://example.org:7199/", "", in},
		{"the token", Options{Token: token}, remote, call, json + bearer, in},
		{"no token", Options{Token: token}, local, call, json, http.StatusUnauthorized},
		{"a wrong token", Options{Token: token}, local, call, json + "Authorization=Bearer x", http.StatusUnauthorized},
		{"another site with the token", Options{Token: token}, remote, call, json + bearer + "Origin=http://example.org", http.StatusForbidden},
		{"no TLS", Options{TLS: true, OnlyTLS: true}, local, call, json, http.StatusUpgradeRequired},
	} {
		c.options.Console, c.options.Log = teapot{}, slog.New(slog.DiscardHandler)
		method, url, _ := strings.Cut(c.request, " ")
		conn, _ := net.Pipe()
		r, w := httptest.NewRequestWithContext(withCaller(t.Context(), conn), method, url, nil), httptest.NewRecorder()
		r.RemoteAddr = c.from
		for header := range strings.SplitSeq(c.headers, ";") {
			if name, value, ok := strings.Cut(header, "="); ok {
				r.Header.Set(name, value)
			}
		}
		if New(newFake(), c.options).ServeHTTP(w, r); w.Code != c.want {
			t.Errorf("%s: %d %s, want %d", c.what, w.Code, w.Body, c.want)
		}
	}
}
