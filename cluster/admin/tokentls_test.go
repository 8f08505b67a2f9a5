package admin

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
)

func TestCheckToken(t *testing.T) {
	const token = "0123456789abcdef"
	endpoint := &Server{opts: Options{Token: token, TokenTLS: true}}
	genuine := func(w http.ResponseWriter, r *http.Request) {
		if !endpoint.serveProof(w, r) && w.Header().Get(proofHeader) != "" {
			t.Error("a stranger gets a proof")
		}
	}
	echo := func(w http.ResponseWriter, r *http.Request) { w.Header().Set(proofHeader, r.Header.Get(proofHeader)) }
	serve := func(h http.HandlerFunc) *httptest.Server {
		s := httptest.NewUnstartedServer(h)
		s.Config.ConnContext = withCaller
		s.StartTLS()
		t.Cleanup(s.Close)
		return s
	}
	behind := serve(genuine)
	// A proxy ends the connection, so the proofs that it passes on belong to another one.
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: behind.Listener.Addr().String()})
	proxy.Transport = behind.Client().Transport
	for name, v := range map[string]struct {
		address net.Addr
		token   string
		want    error
	}{
		"the token":     {behind.Listener.Addr(), token, nil},
		"another token": {behind.Listener.Addr(), token + "0", ErrOtherToken},
		"an echo":       {serve(echo).Listener.Addr(), token, ErrOtherToken},
		"a proxy":       {serve(proxy.ServeHTTP).Listener.Addr(), token, ErrOtherToken},
	} {
		c, err := tls.Dial("tcp", v.address.String(), &tls.Config{InsecureSkipVerify: true})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(CheckToken(c, v.token), c.Close()); !errors.Is(err, v.want) {
			t.Errorf("%s: %v, want %v", name, err, v.want)
		}
	}
}
