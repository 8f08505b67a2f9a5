package admin

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/backoff"
)

// Root and the user that runs the node need no login, so the server has to recognize these two users. The owner of a TCP connection proves
// nothing, because a port forwarder that runs as root may carry other users' requests. On a Unix socket, however, the kernel identifies
// the caller. So the two users fetch a secret, called the pass, from a Unix socket, and send the pass with each HTTP request.
const (
	// DeskHeader is an HTTP header in each answer. It names an abstract Unix socket. From that socket, root and the user that runs the
	// node can fetch a secret that replaces a login.
	DeskHeader = "Helenus-Pass-Socket"
	// PassHeader is the HTTP header in which a request carries the secret that replaces a login.
	PassHeader = "Helenus-Pass"

	deskPrefix = "@helenus-admin-"
	passTime   = 5 * time.Second
	// maxPass is the maximum length in bytes of the line that FetchPass reads from the Unix socket. The line holds the endpoint's address,
	// and the secret that replaces a login.
	maxPass = 256
)

// A desk is a Unix socket that gives out the pass, a secret that replaces a login. Only root and the user that runs the node get the pass.
// Each start of the endpoint creates a new pass.
type desk struct {
	net.Listener
	name, pass string
}

// openDesk creates the secret that replaces a login, and opens the Unix socket that gives it out. The socket's name is random, so that no
// other process can bind it first. openDesk returns nil on systems that cannot identify the caller of a Unix socket.
func openDesk() (*desk, error) {
	if !namesCallers {
		return nil, nil
	}
	d := &desk{name: deskPrefix + rand.Text(), pass: rand.Text()}
	var err error
	if d.Listener, err = net.Listen("unix", d.name); err != nil {
		return nil, err
	}
	return d, nil
}

// This method answers callers on the Unix socket until ctx ends. Only root and the user that runs the node get an answer. It consists of
// the endpoint's address and the secret that replaces a login.
func (d *desk) serve(ctx context.Context, endpoint net.Addr) {
	defer context.AfterFunc(ctx, func() { _ = d.Close() })()
	for ctx.Err() == nil {
		c, err := d.Accept()
		if err != nil { // for example, no descriptor is free
			_ = backoff.Sleep(ctx, 100*time.Millisecond)
			continue
		}
		if isOwner(c) {
			// The write cannot block, because the line fits into the socket's buffer.
			_, _ = fmt.Fprintln(c, endpoint, d.pass)
		}
		_ = c.Close()
	}
}

func (d *desk) isPass(given string) bool {
	return d != nil && subtle.ConstantTimeCompare([]byte(given), []byte(d.pass)) == 1
}

// FetchPass fetches the pass, a secret that lets root and the node's user call an endpoint without a login. The parameter "socket" is the
// socket name that the endpoint has sent in DeskHeader. The result is empty if the caller may not have the pass.
//
// The result is also empty if the socket belongs to another endpoint. Without this check, a stranger's server could name a real node's
// socket, and the client would send that node's pass to the stranger.
func FetchPass(socket string, endpoint netip.AddrPort) string {
	if !strings.HasPrefix(socket, deskPrefix) {
		return ""
	}
	c, err := net.DialTimeout("unix", socket, passTime)
	if err != nil {
		return ""
	}
	defer func() { _ = c.Close() }() // it was only read
	_ = c.SetDeadline(time.Now().Add(passTime))
	// A caller that is refused gets no line, which gives an empty result below.
	line, _ := bufio.NewReader(io.LimitReader(c, maxPass)).ReadString('\n')
	address, pass, _ := strings.Cut(strings.TrimSpace(line), " ")
	if !listensAt(addressOf(address), addressOf(endpoint.String())) {
		return ""
	}
	return pass
}

// listensAt reports whether a connection to an address is sure to reach the listener of this machine that has the address "bound". No
// other process can listen on a port that is bound at all addresses. A listener at all IPv6 addresses takes IPv4 too.
func listensAt(bound, called netip.AddrPort) bool {
	if !bound.Addr().IsUnspecified() {
		return bound == called
	}
	return bound.Port() == called.Port() && called.Addr().IsLoopback() && (bound.Addr().Is6() || called.Addr().Is4())
}
