// Package client is a small client of native protocol v4 for the tools. It sends one request at a time to one node.
package client

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// Options say how to connect.
type Options struct {
	User, Password string
	// TLS is nil for a connection without encryption.
	TLS *tls.Config
	// Timeout limits each request; 0 means a minute.
	Timeout time.Duration
}

// Conn is a connection. For one goroutine. An error from the server is a *cql.Error; after any other error the
// connection must be closed.
type Conn struct {
	net     net.Conn
	in      *bufio.Reader
	timeout time.Duration
}

// maxAnswer is the largest frame that the protocol allows.
const maxAnswer = 256 << 20

// Dial connects to host:port, and logs in if the server asks for it.
func Dial(ctx context.Context, address string, o Options) (*Conn, error) {
	d := net.Dialer{Timeout: cmp.Or(o.Timeout, time.Minute)}
	dial := d.DialContext
	if o.TLS != nil {
		dial = (&tls.Dialer{NetDialer: &d, Config: o.TLS}).DialContext
	}
	nc, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c := &Conn{net: nc, in: bufio.NewReader(nc), timeout: d.Timeout}
	res, err := c.Do(wire.OpStartup, wire.AppendString(wire.AppendString(wire.AppendShort(nil, 1), "CQL_VERSION"), "3.0.0"))
	if err == nil && res.op == wire.OpAuthenticate {
		_, err = c.Do(wire.OpAuthResponse, wire.AppendLongString(nil, "\x00"+o.User+"\x00"+o.Password))
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close closes the connection. It may be called from any goroutine.
func (c *Conn) Close() { _ = c.net.Close() }

// Query runs a statement without values and paging at consistency level ONE.
func (c *Conn) Query(text string) (Result, error) {
	return c.Do(wire.OpQuery, append(wire.AppendShort(wire.AppendLongString(nil, text), uint16(cql.One)), 0))
}

// Do sends a message and reads the answer. The warnings of the result are also set after an error from the server.
func (c *Conn) Do(op wire.Opcode, body []byte) (Result, error) {
	if err := c.net.SetDeadline(time.Now().Add(c.timeout)); err != nil {
		return Result{}, err
	}
	frame := wire.AppendInt([]byte{byte(cql.V4), 0, 0, 0, byte(op)}, int32(len(body)))
	if _, err := c.net.Write(append(frame, body...)); err != nil {
		return Result{}, err
	}
	var head [wire.HeaderSize]byte
	if _, err := io.ReadFull(c.in, head[:]); err != nil {
		return Result{}, err
	}
	size := int64(binary.BigEndian.Uint32(head[5:]))
	if head[0]&0x80 == 0 || size > maxAnswer {
		return Result{}, fmt.Errorf("%s does not answer in the CQL protocol", c.net.RemoteAddr())
	}
	var answer bytes.Buffer
	if _, err := io.CopyN(&answer, c.in, size); err != nil {
		return Result{}, err
	}
	return decode(wire.Opcode(head[4]), wire.Flags(head[1]), answer.Bytes())
}
