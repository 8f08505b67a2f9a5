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

	"github.com/helenusdb/helenus/cql/backoff"
)

// Root and the node's user need no login. The owner of a TCP connection does not show who calls, because root may run a
// forwarder for strangers. So they fetch a pass from a Unix socket, where the kernel names the caller, and send it along.
const (
	// DeskHeader, in each answer, names the abstract Unix socket that gives out the pass.
	DeskHeader = "Helenus-Pass-Socket"
	// PassHeader carries the pass in a request.
	PassHeader = "Helenus-Pass"

	deskPrefix = "@helenus-admin-"
	passTime   = 5 * time.Second
	maxPass    = 256 // bytes of the socket's one line: the endpoint's address and the pass
)

// desk gives out the pass of one run of an endpoint.
type desk struct {
	net.Listener
	name, pass string
}

// openDesk returns nil on systems that do not name a socket's caller. The name is random, so nobody can take it first.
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

// serve answers until ctx ends.
func (d *desk) serve(ctx context.Context, endpoint net.Addr) {
	defer context.AfterFunc(ctx, func() { _ = d.Close() })()
	for ctx.Err() == nil {
		c, err := d.Accept()
		if err != nil { // for example, no descriptor is free
			_ = backoff.Sleep(ctx, 100*time.Millisecond)
			continue
		}
		if isOwner(c) {
			_, _ = fmt.Fprintln(c, endpoint, d.pass) // it fits into the socket's buffer
		}
		_ = c.Close()
	}
}

func (d *desk) isPass(given string) bool {
	return d != nil && subtle.ConstantTimeCompare([]byte(given), []byte(d.pass)) == 1
}

// FetchPass returns the pass for the endpoint at an address, whose answer has named a socket; "" if the caller gets none.
// It returns no pass of another endpoint, or a stranger's server could name that socket and be sent the pass.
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
	line, _ := bufio.NewReader(io.LimitReader(c, maxPass)).ReadString('\n') // a refusal has no line
	address, pass, _ := strings.Cut(strings.TrimSpace(line), " ")
	if addressOf(address) != addressOf(endpoint.String()) {
		return ""
	}
	return pass
}
