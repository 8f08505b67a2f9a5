package admin

import (
	"errors"
	"net/http"
	"net/netip"
	"strings"
)

// Visitor is the browser at the other end of a request for the console.
type Visitor struct {
	// From is its address, and To the address of this machine that it has called.
	From, To  netip.AddrPort
	Encrypted bool
}

// Console answers the requests for / and below /console/. It bounds them itself, so that they take no place from
// nodetool.
type Console interface {
	// ServeFile answers a GET. It is called without the token, so it must tell nothing of the node.
	ServeFile(w http.ResponseWriter, r *http.Request)
	// ServeCall answers a POST of the console's own page, or of a program. The caller has the token, or is on this
	// machine if there is none. Logins are not checked.
	ServeCall(w http.ResponseWriter, r *http.Request, v Visitor)
}

// serveConsole answers a request if it is one for the console, and reports whether it did.
func (s *Server) serveConsole(w http.ResponseWriter, r *http.Request) bool {
	if s.opts.Console == nil || r.URL.Path != "/" && !strings.HasPrefix(r.URL.Path, "/console/") {
		return false
	}
	var v Visitor
	if who, known := r.Context().Value(callerKey{}).(*caller); known {
		v = Visitor{addressOf(r.RemoteAddr), addressOf(who.conn.LocalAddr().String()), who.encrypted()}
	}
	if status, err := s.admitVisitor(r, v); err != nil {
		s.refuse(w, status, &Error{KindDenied, err.Error()})
	} else if r.Method == http.MethodPost {
		s.opts.Console.ServeCall(w, r, v)
	} else {
		s.opts.Console.ServeFile(w, r)
	}
	return true
}

// admitVisitor returns why a request for the console is not let in. A page whose name was pointed at this machine (DNS
// rebinding) has the same origin as its requests. It lacks the token, or names a host that is not local.
func (s *Server) admitVisitor(r *http.Request, v Visitor) (status int, err error) {
	switch {
	case s.opts.OnlyTLS && !v.Encrypted:
		return http.StatusUpgradeRequired, errors.New("the admin endpoint requires TLS")
	case s.opts.Token == "" && (!v.From.Addr().IsLoopback() || !isLocalHost(r.Host)):
		return http.StatusForbidden, errors.New("without a token the console answers only on this machine, as localhost or a loopback address")
	case r.Method != http.MethodPost:
		return 0, nil
	case new(http.CrossOriginProtection).Check(r) != nil || !hasJSON(r):
		return http.StatusForbidden, errors.New("the console takes only application/json from its own page")
	case s.opts.Token != "" && !s.isToken(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")):
		return http.StatusUnauthorized, errors.New("the admin endpoint requires its token")
	}
	return 0, nil
}

// addressOf parses host:port. The result is invalid, and so not local, if it cannot.
func addressOf(text string) netip.AddrPort {
	a, _ := netip.ParseAddrPort(text)
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}
