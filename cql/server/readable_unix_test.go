//go:build unix

package server

import (
	"crypto/tls"
	"net"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/certs"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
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
		harness.Await(t, "the socket is readable", func() bool { return readable(nc) })
		c.read()
	}
}
