package admin

import (
	"context"
	"crypto/subtle"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// UpgradeTLS is a value of the HTTP header Upgrade. If the port also accepts TLS, every answer carries this header.
const UpgradeTLS = "TLS/1.2"

var monitorPaths = []string{"/metrics", "/health", "/ready"}

// Guests holds the rules that Cassandra's settings for JMX make for callers. Each function reports whether it admits a user and a
// password, which may be empty. The zero value has no effect.
type Guests struct {
	// Remote, unless nil, lets other machines call.
	Remote func(user, password string) bool
	// RemoteAt, if valid, is the only address of this machine at which other machines may call.
	RemoteAt netip.Addr
	// Local, unless nil, makes the users of this machine log in for all verbs. Root and the node's user still need no login.
	Local func(user, password string) bool
	// Exclusive keeps a caller whom Remote or Local does not admit from logging in as a superuser.
	Exclusive bool
}

// mayCallAt reports whether other machines may call at an address of this machine.
func (g *Guests) mayCallAt(own netip.Addr) bool {
	return g.Remote != nil && (!g.RemoteAt.IsValid() || g.RemoteAt == own)
}

// caller is the other end of a connection.
type caller struct{ conn net.Conn }

type callerKey struct{}

func withCaller(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, callerKey{}, &caller{c})
}

func (c *caller) encrypted() bool { return c.state().HandshakeComplete }

// state returns the zero value for a connection without TLS.
func (c *caller) state() tls.ConnectionState {
	if t, ok := c.conn.(interface{ ConnectionState() tls.ConnectionState }); ok {
		return t.ConnectionState()
	}
	return tls.ConnectionState{}
}

// origin describes the caller of a request. A node that relays the request sends the exported fields along.
type origin struct {
	// Address is invalid if it is not known, and then does not count as local.
	Address   netip.AddrPort `json:"address"`
	Encrypted bool           `json:"encrypted"`
	// Owner says that the caller is root or the user of the node that it has called.
	Owner bool `json:"owner"`
	// relay is the address of the node that has relayed the request. It is invalid for a direct call.
	relay netip.AddrPort
	// called is the address of this machine that a direct caller has connected to.
	called netip.Addr
}

func (o origin) isRelayed() bool { return o.relay.IsValid() }

func (s *Server) originOf(r *http.Request) (o origin) {
	if who, known := r.Context().Value(callerKey{}).(*caller); known {
		if c, fromPeer := who.conn.(peerConn); fromPeer {
			_ = json.Unmarshal([]byte(r.Header.Get(originHeader)), &o) // a caller without a description has the fewest rights
			o.relay = c.peer
			return o
		}
		o.Encrypted, o.called = who.encrypted(), addressOf(who.conn.LocalAddr().String()).Addr()
	}
	o.Address, o.Owner = addressOf(r.RemoteAddr), s.desk.isPass(r.Header.Get(PassHeader))
	return o
}

// admit returns an HTTP status and an error if a request must be refused.
//
// If an admin token is configured, each request needs the token or a superuser's login. Without a token, only programs on this machine may
// call. If there is no token but the node requires logins, most requests also need a superuser's login. Root and the node's user can send
// a secret instead of that login (see pass.go).
//
// The caller of a relayed request counts as a program on this machine. If this endpoint restricts its callers, it believes a relaying node
// only if that node had to authenticate.
func (s *Server) admit(r *http.Request, o origin) (loggedIn string, status int, _ error) {
	verb, isVerb := strings.CutPrefix(r.URL.Path, "/v1/")
	v, exists := s.verbs[verb]
	monitors := slices.Contains(monitorPaths, r.URL.Path)
	needsLogin := s.opts.Login != nil && !monitors && (!isVerb || verb != "" && (!exists || !v.Harmless()))
	guests := &s.opts.Guests
	guardsRemote := guests.Remote != nil && !guests.Remote("", "")
	if o.isRelayed() && !s.opts.GuardedPeers && (needsLogin || s.opts.Token != "" || s.opts.OnlyTLS || guardsRemote) {
		return "", http.StatusForbidden, errors.New("the node restricts its admin endpoint, but anybody could pose as its peer: " +
			"set internode_secret_file on all nodes, without internode_secret_optional")
	}
	if s.opts.OnlyTLS && !monitors && !o.Encrypted {
		return "", http.StatusUpgradeRequired, errors.New("the admin endpoint requires TLS")
	}
	from := o.Address.Addr()
	role, password, _ := r.BasicAuth()
	need := "the admin endpoint requires its token: give it as the password"
	if s.opts.Token != "" {
		given, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		if !ok {
			given = password
		}
		if s.isToken(given) {
			return "", 0, nil
		}
	} else if guests.mayCallAt(o.called) && !o.isRelayed() && !from.IsLoopback() && !isFromPage(r) {
		if guests.Remote(role, password) {
			return role, 0, nil
		}
		if guests.Exclusive {
			return "", http.StatusUnauthorized, errors.New("the admin endpoint requires a login of jmxremote.password from other machines: give it with -u and -pw")
		}
		need = "the admin endpoint requires a login from other machines: give it with -u and -pw"
	} else {
		if err := checkLocal(r, from); err != nil && !o.isRelayed() {
			return "", http.StatusForbidden, err
		}
		// The node that has relayed a request has applied its own rules for guests.
		asksGuests := guests.Local != nil && !monitors && !o.isRelayed()
		if o.Owner || (!needsLogin && !asksGuests) {
			return "", 0, nil
		}
		need = "this node has logins: run nodetool on its machine as root or as the node's user, or give a superuser's login with -u and -pw"
		if asksGuests {
			if guests.Local(role, password) {
				return role, 0, nil
			}
			need = "JMX asks for a login: run nodetool on the node's machine as root or as the node's user, or give a login with -u and -pw"
			if guests.Exclusive {
				return "", http.StatusUnauthorized, errors.New(need)
			}
		}
	}
	if s.opts.Login == nil || role == "" {
		return "", http.StatusUnauthorized, errors.New(need)
	}
	if err := s.opts.Login(r.Context(), role, password, from); err != nil {
		return "", http.StatusUnauthorized, fmt.Errorf("%s (%w)", need, err)
	}
	return role, 0, nil
}

// checkLocal admits programs on this machine, but not web pages in a local browser. The request must come from a loopback address, and its
// Host header must be localhost or a loopback address. It must have no Origin header. As a further guard, ServeHTTP requires the content
// type JSON, which an HTML form cannot send.
func checkLocal(r *http.Request, from netip.Addr) error {
	if !from.IsLoopback() {
		return errors.New("without a token only this machine may call the admin endpoint")
	}
	if !isLocalHost(r.Host) || isFromPage(r) {
		return errors.New("web pages may not call the admin endpoint")
	}
	return nil
}

// isFromPage reports whether a browser has sent a request for a web page.
func isFromPage(r *http.Request) bool {
	site := r.Header.Get("Sec-Fetch-Site")
	return r.Header.Get("Origin") != "" || site != "" && site != "none"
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

// hasJSON reports whether a request declares its body as JSON. An HTML form cannot send that content type.
func hasJSON(r *http.Request) bool {
	t, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && t == "application/json"
}
