//go:build unix

package server

import (
	"crypto/tls"
	"net"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/certs"
	"github.com/helenusdb/helenus/cql/wire"
)

// TestReadable checks that the socket is found below encryption, and that looking takes nothing from it.
func TestReadable(t *testing.T) {
	_, addr := start(t, Options{})
	c := connect(t, addr, cql.V4, wire.NoCompression)
	for _, nc := range []net.Conn{c.net, tls.Server(c.net, nil), new(certs.Store).Either(c.net)} {
		if readable(nc) {
			t.Errorf("%T is readable without data", nc)
		}
		c.query(1, "void")
		eventually(t, func() bool { return readable(nc) })
		c.read()
	}
}
