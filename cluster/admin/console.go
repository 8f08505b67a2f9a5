package admin

import (
	"errors"
	"net/http"
	"net/netip"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
)

// Visitor describes the browser that has sent a request to the web console.
type Visitor struct {
	// From is the browser's address. The field To holds the local address that the browser has connected to.
	From, To  netip.AddrPort
	Encrypted bool
}

// Console answers the requests for / and for the paths below /console/. These requests do not count against the endpoint's limit on
// concurrent requests, so that they cannot crowd out nodetool. The Console must limit them itself.
type Console interface {
	// ServeFile answers a GET request. The caller has not shown the admin token, so the answer must reveal nothing about the node.
	ServeFile(w http.ResponseWriter, r *http.Request)
	// ServeCall answers a POST request from the console's own page or from a program. The server has already checked the caller's admin
	// token. If no token is configured, it has checked that the caller is on this machine. It has not checked any login.
	ServeCall(w http.ResponseWriter, r *http.Request, v Visitor)
}

// serveConsole answers a request if its path belongs to the web console, and reports whether it did.
func (s *Server) serveConsole(w http.ResponseWriter, r *http.Request) bool {
	if s.opts.Console == nil || r.URL.Path != "/" && !strings.HasPrefix(r.URL.Path, "/console/") {
		return false
	}
	var v Visitor
	if who, known := r.Context().Value(callerKey{}).(*caller); known {
		v = Visitor{addressOf(r.RemoteAddr), addressOf(who.conn.LocalAddr().String()), who.encrypted()}
	}
	if status, err := s.admitVisitor(r, v); err != nil {
		s.refuse(w, status, &operations.Error{Kind: operations.KindDenied, Message: err.Error()})
	} else if r.Method == http.MethodPost {
		s.opts.Console.ServeCall(w, r, v)
	} else {
		s.opts.Console.ServeFile(w, r)
	}
	return true
}

// admitVisitor returns an HTTP status and an error if a request for the console must be refused.
//
// A check of the Origin header alone would not stop DNS rebinding. In that attack, a foreign page points its own host name at this
// machine, and so passes as same-origin. Such a page is refused because it lacks the admin token. If no token is configured, the page is
// refused because its Host header is not local.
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

// addressOf parses host:port. If the text cannot be parsed, the result is an invalid address, which never counts as local.
func addressOf(text string) netip.AddrPort {
	a, _ := netip.ParseAddrPort(text)
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}
