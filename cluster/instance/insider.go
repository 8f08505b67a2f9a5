package instance

import (
	"context"
	"net"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/faultnet"
	"github.com/helenusdb/helenus/cql/server"
)

// pipesAddress is the address of a server for clients within the process.
var pipesAddress = netip.MustParseAddrPort("127.0.0.1:0")

// Insider serves clients in this process, also before others are accepted. With authentication on, they are the first
// superuser.
type Insider struct {
	listener *faultnet.Pipes
	server   *server.Server
	served   chan error
}

func (t *nativeTransport) inside() *Insider {
	o := t.options
	o.Limits.RequestsPerSecond, o.Limits.IdleTimeout = 0, 0
	if o.Auth != nil {
		o.Auth = superuser(t.superuser)
	}
	c := &Insider{faultnet.NewPipes(pipesAddress), server.New(o), make(chan error, 1)}
	go func() { c.served <- c.server.Serve(c.listener) }()
	return c
}

// Connect opens a connection.
func (c *Insider) Connect(ctx context.Context) (net.Conn, error) {
	return c.listener.Connect(ctx, netip.AddrPort{})
}

// Close ends all connections.
func (c *Insider) Close() {
	_ = c.server.Close()
	<-c.served
}

// superuser lets everybody in as a role.
type superuser string

// Class implements server.Authenticator.
func (superuser) Class() string { return "org.apache.cassandra.auth.PasswordAuthenticator" }

// Login implements server.Authenticator.
func (s superuser) Login(*server.Conn, []byte) (string, error) { return string(s), nil }
