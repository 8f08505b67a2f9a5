package admin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/backoff"
)

// The relay lets a caller of one node's endpoint reach the endpoints of all nodes. The caller puts RelayPath and the target's host id in
// front of a request's path. The node that is called admits the caller, and sends the request on over the port between nodes. The target
// then checks the caller's token or login itself, as if the caller were on the target's machine (see gate.go).

// RelayPath begins the path of a request for another node, as in /nodes/HOST-ID/v1/flush.
const RelayPath = "/nodes/"

const (
	// originHeader is the HTTP header in which the relaying node describes the caller. It counts only on a connection from a peer.
	originHeader = "Helenus-Origin"
	// maxRelays is the maximum number of concurrent requests for other nodes. A backup calls all nodes at once.
	maxRelays = 1024
	// downTime is how long a relayed request outlasts the news that its target is down. A frozen process does not close its connections.
	downTime = 30 * time.Second
)

// Peers connects an endpoint to the endpoints of the other nodes. A node is named by its host id.
type Peers interface {
	IsSelf(host string) bool
	IsUp(host string) bool
	// DialAdmin returns a connection that the other node passes to Server.ServePeer.
	DialAdmin(host string) (net.Conn, error)
}

// ErrNodeDown says why a request was not relayed.
var ErrNodeDown = operations.Failed("the node is down")

// cutTarget splits a path that begins with RelayPath into the target's host id and the path on the target. For any other path the id is "".
func cutTarget(path string) (host, rest string) {
	if after, ok := strings.CutPrefix(path, RelayPath); ok {
		host, rest, _ = strings.Cut(after, "/")
	}
	if host == "" {
		return "", path
	}
	return host, "/" + rest
}

// forward sends an admitted request to another node, and copies the answer back.
func (s *Server) forward(w http.ResponseWriter, r *http.Request, host string, from origin) {
	if s.opts.Peers == nil {
		s.fail(w, operations.Unsupported("this node relays no calls"))
		return
	}
	described, err := json.Marshal(from)
	if err != nil {
		s.fail(w, err)
		return
	}
	header := http.Header{originHeader: {string(described)}, "Content-Type": r.Header["Content-Type"]}
	if s.opts.GuardedPeers { // otherwise the connection may be plain, or lead to a stranger
		header["Authorization"] = r.Header["Authorization"]
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	go s.watchTarget(ctx, host, cancel)
	deadlines := http.NewResponseController(w)
	if r.Method == http.MethodPut {
		r.Body = withReader(r.Body, patient{r.Body, deadlines.SetReadDeadline})
	}
	proxy := httputil.ReverseProxy{
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host, p.Out.Header = "http", "peer", header
		},
		Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
			return s.opts.Peers.DialAdmin(host)
		}},
		ModifyResponse: func(answer *http.Response) error {
			answer.Body = withReader(answer.Body, patient{answer.Body, deadlines.SetWriteDeadline})
			return nil
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			if _, known := errors.AsType[*operations.Error](err); !known {
				err = operations.Failed("the node has stopped answering: %v", err)
			}
			s.fail(w, err)
		},
		ErrorLog: s.http.ErrorLog,
	}
	proxy.ServeHTTP(w, r.WithContext(ctx))
}

// withReader returns a body that reads from r, and closes c.
func withReader(c io.Closer, r io.Reader) io.ReadCloser {
	return struct {
		io.Closer
		io.Reader
	}{c, r}
}

// watchTarget cancels a relayed request once its target has been down for downTime. It returns when the request ends.
func (s *Server) watchTarget(ctx context.Context, host string, cancel context.CancelCauseFunc) {
	for lastUp := time.Now(); backoff.Sleep(ctx, time.Second) == nil; {
		if s.opts.Peers.IsUp(host) {
			lastUp = time.Now()
		} else if time.Since(lastUp) >= downTime {
			cancel(ErrNodeDown)
		}
	}
}

// ServePeer answers the requests that the node at the given address relays over a connection. It returns at once. The server closes the
// connection.
func (s *Server) ServePeer(peer netip.AddrPort, c net.Conn) {
	l := &oneConn{conn: peerConn{c, peer}}
	if _ = s.http.Serve(l); !l.accepted { // Serve always ends with an error
		_ = c.Close() // the server has stopped
	}
}

// peerConn is a connection from another node.
type peerConn struct {
	net.Conn
	peer netip.AddrPort
}

// oneConn is a listener that yields one connection, and then fails.
type oneConn struct {
	conn     net.Conn
	accepted bool
}

// Accept implements net.Listener.
func (l *oneConn) Accept() (net.Conn, error) {
	if l.accepted {
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

// Close implements net.Listener.
func (*oneConn) Close() error { return nil }

// Addr implements net.Listener.
func (l *oneConn) Addr() net.Addr { return l.conn.LocalAddr() }
