package admin

import (
	"context"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"fmt"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// UpgradeTLS is in the Upgrade header of each answer if the port also speaks TLS.
const UpgradeTLS = "TLS/1.2"

var monitorPaths = []string{"/metrics", "/health", "/ready"}

// caller is the other end of a connection.
type caller struct{ conn net.Conn }

type callerKey struct{}

func withCaller(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, callerKey{}, &caller{c})
}

func (c *caller) encrypted() bool {
	t, ok := c.conn.(interface{ ConnectionState() tls.ConnectionState })
	return ok && t.ConnectionState().HandshakeComplete
}

// admit returns why a request is not let in. With a token, each request needs it or a superuser's login. Without one,
// only local programs may call; if the node has logins, most requests then need the pass or a superuser's login.
func (s *Server) admit(r *http.Request) (status int, err error) {
	who, known := r.Context().Value(callerKey{}).(*caller)
	monitors := slices.Contains(monitorPaths, r.URL.Path)
	if s.opts.OnlyTLS && !monitors && (!known || !who.encrypted()) {
		return http.StatusUpgradeRequired, errors.New("the admin endpoint requires TLS")
	}
	from, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid one is not local
	role, password, _ := r.BasicAuth()
	need := "the admin endpoint requires its token: give it as the password"
	if s.opts.Token != "" {
		given, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		if !ok {
			given = password
		}
		if s.isToken(given) {
			return 0, nil
		}
	} else {
		if err := checkLocal(r, from.Addr().Unmap()); err != nil {
			return http.StatusForbidden, err
		}
		verb, isVerb := strings.CutPrefix(r.URL.Path, "/v1/")
		v, exists := s.verbs[verb]
		if s.opts.Login == nil || monitors || isVerb && (verb == "" || exists && v.traits&harmless != 0) || s.desk.isPass(r.Header.Get(PassHeader)) {
			return 0, nil
		}
		need = "this node has logins: run nodetool on its machine as root or as the node's user, or give a superuser's login with -u and -pw"
	}
	if s.opts.Login == nil || role == "" {
		return http.StatusUnauthorized, errors.New(need)
	}
	if err := s.opts.Login(r.Context(), role, password, from.Addr().Unmap()); err != nil {
		return http.StatusUnauthorized, fmt.Errorf("%s (%w)", need, err)
	}
	return 0, nil
}

// checkLocal lets programs of this machine call, but not web pages. A request must come from a loopback address, name
// one as its host, and have no Origin header. Verbs also need a content type that forms cannot send.
func checkLocal(r *http.Request, from netip.Addr) error {
	if !from.IsLoopback() {
		return errors.New("without a token only this machine may call the admin endpoint")
	}
	if site := r.Header.Get("Sec-Fetch-Site"); !isLocalHost(r.Host) || r.Header.Get("Origin") != "" || site != "" && site != "none" {
		return errors.New("web pages may not call the admin endpoint")
	}
	return nil
}

// isLocalHost reports whether a Host header is localhost or a loopback address.
func isLocalHost(host string) bool {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	a, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return host == "localhost" || err == nil && a.IsLoopback()
}

func (s *Server) isToken(given string) bool {
	return subtle.ConstantTimeCompare([]byte(given), []byte(s.opts.Token)) == 1
}

// hasJSON reports whether a request's body is declared as JSON, which a form cannot do.
func hasJSON(r *http.Request) bool {
	t, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && t == "application/json"
}
