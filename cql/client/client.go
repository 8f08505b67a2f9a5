// Package client is a small client of the native protocol for the tools. A connection leads to one node.
package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/dialer"
)

// Options say how to connect.
type Options struct {
	User, Password string
	// TLS is nil for a connection without encryption.
	TLS *tls.Config
	// Timeout limits each request; 0 means a minute.
	Timeout time.Duration
	// Version is the protocol version; 0 means v4. CQLVersion is the version of the language; "" means 3.0.0, which every
	// server accepts.
	Version    cql.Version
	CQLVersion string
	// Driver is the name that the server lists for this client, or "".
	Driver string
	// ShortPages lets the server end a page before it is full (see wire.OptionShortPages).
	ShortPages bool
	// LikeDriver leaves out wire.OptionLoginErrors, which a client with a User sends otherwise.
	LikeDriver bool
	// TableGuard, unless nil, limits the connection's writes on a server that knows wire.OptionTableGuard.
	TableGuard *cql.TableGuard
}

// Conn is a connection to one node. It is not safe for concurrent use. An error from the server is a *cql.Error. After any other error the
// connection must be closed.
type Conn struct {
	// Timeout limits the wait for each answer.
	Timeout time.Duration
	// MaxAnswer, unless 0, limits the bytes of an answer. A larger answer takes no memory, and its request fails with ErrLargeAnswer.
	MaxAnswer int

	net     net.Conn
	version cql.Version
	out     wire.Output
	decoder wire.Decoder
	in      []byte // what was read; the decoder has consumed in[:used]
	used    int
}

const (
	// maxAnswer is the largest frame that the protocol allows.
	maxAnswer = 256 << 20
	// bufferSize is how many bytes a read from the socket may fetch in advance. It is also the buffer size that is kept between requests.
	bufferSize = 64 << 10
)

// ErrLargeAnswer says that an answer exceeds Conn.MaxAnswer.
var ErrLargeAnswer = errors.New("the answer is larger than the client allows")

// Dial connects to host:port, and logs in if the server asks for it.
func Dial(ctx context.Context, address string, o Options) (*Conn, error) {
	nc, err := connect(ctx, address, o)
	if err != nil {
		return nil, err
	}
	return Start(ctx, nc, o)
}

// connect opens a connection and makes the TLS handshake, both within the timeout.
func connect(ctx context.Context, address string, o Options) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(o.Timeout, time.Minute))
	defer cancel()
	plain, err := dialer.Dial(ctx, "tcp", address)
	if err != nil || o.TLS == nil {
		return plain, err
	}
	config := o.TLS.Clone()
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(address) // the dialer has accepted the address
	}
	secure := tls.Client(plain, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = plain.Close() // the handshake's error says more
		return nil, err
	}
	return secure, nil
}

// Start performs the handshake on the open connection nc, and logs in if the server asks for it. It closes nc if it fails.
func Start(ctx context.Context, nc net.Conn, o Options) (*Conn, error) {
	c := &Conn{net: nc, Timeout: cmp.Or(o.Timeout, time.Minute), version: cmp.Or(o.Version, cql.V4)}
	c.decoder.Responses = true
	defer context.AfterFunc(ctx, c.Close)()
	options := map[string]string{wire.OptionCQLVersion: cmp.Or(o.CQLVersion, "3.0.0")}
	if o.Driver != "" {
		options[wire.OptionDriverName] = o.Driver
	}
	if o.User != "" && !o.LikeDriver {
		options[wire.OptionLoginErrors] = "1"
	}
	if o.ShortPages {
		options[wire.OptionShortPages] = "1"
	}
	if o.TableGuard != nil {
		options[wire.OptionTableGuard] = o.TableGuard.String()
	}
	res, err := c.Do(wire.OpStartup, wire.AppendStartup(nil, options))
	if err == nil {
		c.decoder.SetReady(c.version, wire.NoCompression)
		c.out.Reset(c.version >= cql.V5, wire.NoCompression, bufferSize)
	}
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

// Version returns the version of the protocol, which the bodies of requests must have.
func (c *Conn) Version() cql.Version { return c.version }

// Query runs a statement without values and paging at consistency level ONE.
func (c *Conn) Query(text string) (Result, error) {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.One}}
	return c.Do(wire.OpQuery, q.Append(nil, c.version))
}

// Do sends a message and reads the answer. Even if the server answers with an error, the result holds the server's warnings.
func (c *Conn) Do(op wire.Opcode, body []byte) (Result, error) {
	return c.Send(Request{Op: op, Body: body})
}

// Request is a message for the server.
type Request struct {
	Op    wire.Opcode
	Flags wire.Flags
	Body  []byte
}

// Send sends a request and reads the answer. Unlike Do, it lets the caller set the flags of the message.
func (c *Conn) Send(r Request) (Result, error) {
	c.queue(r, 0)
	if err := c.net.SetDeadline(time.Now().Add(c.Timeout)); err != nil {
		return Result{}, err
	}
	if err := c.flush(); err != nil {
		return Result{}, err
	}
	e, err := c.receive()
	if err != nil {
		return Result{}, err
	}
	return decode(e)
}

// SendAll sends up to 32,768 requests without waiting between them. It calls the callback "answered" for each response, in the order in
// which the server responds. The callback gets the request's index, and the server's error or nil.
func (c *Conn) SendAll(requests []Request, answered func(i int, refusal error)) error {
	return c.AskAll(requests, func(i int, _ Result, refusal error) { answered(i, refusal) })
}

// AskAll is SendAll for a caller that needs the results.
func (c *Conn) AskAll(requests []Request, answered func(i int, res Result, refusal error)) (err error) {
	for i, r := range requests {
		c.queue(r, int16(i))
	}
	if err := c.net.SetDeadline(time.Time{}); err != nil {
		return err
	}
	// Write in another goroutine, because the server may stop reading until its first answers have been read.
	written := make(chan error, 1)
	go func() { written <- c.flush() }()
	defer func() {
		if err != nil {
			c.Close()
		}
		err = cmp.Or(err, <-written)
	}()
	done := make([]bool, len(requests))
	for range requests {
		if err := c.net.SetReadDeadline(time.Now().Add(c.Timeout)); err != nil {
			return err
		}
		e, err := c.receive()
		if err != nil {
			return err
		}
		if e.Stream < 0 || int(e.Stream) >= len(done) || done[e.Stream] {
			return fmt.Errorf("%s answers a request that was not made", c.net.RemoteAddr())
		}
		res, err := decode(e)
		if _, refused := errors.AsType[*cql.Error](err); err != nil && !refused {
			return err
		}
		done[e.Stream] = true
		answered(int(e.Stream), res, err)
	}
	return nil
}

func (c *Conn) queue(r Request, stream int16) {
	// The spare room is for the headers and checksums of segments, so that a large request is not copied once more.
	c.out.End(append(slices.Grow(c.out.Begin(), len(r.Body)+len(r.Body)/1024), r.Body...), wire.Header{Version: c.version, Flags: r.Flags, Stream: stream, Opcode: r.Op}, nil)
}

func (c *Conn) flush() error {
	_, err := c.net.Write(c.out.Bytes())
	c.out.Clear(16 * bufferSize)
	return err
}

// receive reads the next message. Its body belongs to the caller.
func (c *Conn) receive() (wire.Envelope, error) {
	c.decoder.MaxFrame = cmp.Or(c.MaxAnswer, maxAnswer)
	for {
		e, n, err := c.decoder.Next(c.in[c.used:])
		c.used += n
		if err == nil {
			// A message that is larger than a segment has a buffer to itself, which the caller gets in place of a copy.
			if len(e.Body) <= wire.MaxPayload {
				e.Body = bytes.Clone(e.Body)
			} else if !e.Copied {
				c.in, c.used = bytes.Clone(c.in[c.used:]), 0
			}
			return e, nil
		}
		if f, ok := errors.AsType[*wire.Fault](err); ok && c.MaxAnswer > 0 && f.Err.Code == cql.CodeInvalid {
			return e, ErrLargeAnswer
		}
		if !errors.Is(err, wire.ErrMore) {
			return e, fmt.Errorf("%s does not answer in the CQL protocol", c.net.RemoteAddr())
		}
		if c.used > 0 {
			c.in, c.used = c.in[:copy(c.in, c.in[c.used:])], 0
		}
		if missing := c.decoder.Need() - len(c.in); missing > cap(c.in)-len(c.in) {
			c.in = slices.Grow(c.in, missing+bufferSize)
		}
		n, err = c.net.Read(c.in[len(c.in):cap(c.in)])
		if c.in = c.in[:len(c.in)+n]; n == 0 && err != nil {
			return e, err
		}
	}
}
