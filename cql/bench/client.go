// Package bench is the load generator of `helenus bench`. It runs prepared writes and reads against any CQL server. It also has a baseline
// server, ServeFloor, which does the least possible work.
//
// The package speaks protocol v4 itself, so that the measured times include no driver. It may import cql/wire and cql/types, but nothing
// outside the folder cql.
package bench

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/dialer"
	"github.com/helenusdb/helenus/internal/wake"
)

const (
	headerBytes = 9
	// maxReply bounds what a server may make the client allocate.
	maxReply = 64 << 20
)

// reply is one answer: its opcode and body. The body is valid until the worker's next request.
type reply struct {
	op   wire.Opcode
	body []byte
	err  error
}

// stream is the stream id that one worker uses on a connection. It has at most one request in flight.
type stream struct {
	c    *conn
	id   int16
	done chan reply
	body []byte // reused for replies
}

// conn is one connection with a fixed number of streams. One writer goroutine sends the requests of all streams, and writes all queued
// requests at once. A worker that queues a request wakes that goroutine if it is idle.
type conn struct {
	addr    string
	net     net.Conn
	streams []*stream

	replacing sync.Once // sets successor when the connection is lost
	successor *conn

	mu      sync.Mutex // guards out, waiting and err
	out     []byte
	waiting bool // the writer sleeps
	err     error
	wake    chan struct{}
	wg      sync.WaitGroup
}

// dial connects and does the handshake of v4 without compression.
func dial(ctx context.Context, addr string, streams int) (*conn, error) {
	nc, err := dialer.Dial(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	c := &conn{addr: addr, net: nc, wake: make(chan struct{}, 1)}
	for i := range streams {
		c.streams = append(c.streams, &stream{c: c, id: int16(i), done: make(chan reply, 1)})
	}
	c.wg.Go(c.write)
	c.wg.Go(c.read)
	body := wire.AppendShort(nil, 1)
	body = wire.AppendString(body, "CQL_VERSION")
	body = wire.AppendString(body, "3.0.0")
	if r := c.streams[0].do(wire.OpStartup, body); r.err != nil || r.op != wire.OpReady {
		c.close()
		return nil, fmt.Errorf("startup: %w", answerError(r))
	}
	return c, nil
}

// close ends the connection, and the connections that have replaced it after a failover. No worker may be running.
func (c *conn) close() {
	for ; c != nil; c = c.successor {
		c.fail(net.ErrClosed)
		c.wg.Wait()
	}
}

// fail ends the connection; every stream in flight and every later request gets err.
func (c *conn) fail(err error) {
	c.mu.Lock()
	first := c.err == nil
	if first {
		c.err = err
	}
	c.mu.Unlock()
	if first {
		_ = c.net.Close()
		wake.Up(c.wake)
		for _, s := range c.streams {
			select {
			case s.done <- reply{err: err}:
			default:
			}
		}
	}
}

// do sends one request and waits for its answer.
func (s *stream) do(op wire.Opcode, body []byte) reply {
	c := s.c
	c.mu.Lock()
	if c.err != nil {
		c.mu.Unlock()
		return reply{err: c.err}
	}
	c.out = appendFrame(c.out, s.id, op, body)
	wake := c.waiting
	c.waiting = false
	c.mu.Unlock()
	if wake {
		c.wake <- struct{}{}
	}
	return <-s.done
}

func appendFrame(dst []byte, stream int16, op wire.Opcode, body []byte) []byte {
	dst = append(dst, byte(cql.V4), 0, byte(uint16(stream)>>8), byte(stream), byte(op))
	return append(binary.BigEndian.AppendUint32(dst, uint32(len(body))), body...)
}

func (c *conn) write() {
	var buf []byte
	for {
		c.mu.Lock()
		if c.err != nil {
			c.mu.Unlock()
			return
		}
		if len(c.out) == 0 {
			c.waiting = true
			c.mu.Unlock()
			<-c.wake
			continue
		}
		buf, c.out = c.out, buf[:0]
		c.mu.Unlock()
		if _, err := c.net.Write(buf); err != nil {
			c.fail(err)
			return
		}
	}
}

func (c *conn) read() {
	r := bufio.NewReaderSize(c.net, 64<<10)
	var h [headerBytes]byte
	for {
		if _, err := io.ReadFull(r, h[:]); err != nil {
			c.fail(err)
			return
		}
		id, n := int16(binary.BigEndian.Uint16(h[2:])), int(binary.BigEndian.Uint32(h[5:]))
		if n > maxReply {
			c.fail(fmt.Errorf("an answer of %d bytes", n))
			return
		}
		if id < 0 || int(id) >= len(c.streams) { // an event, or an unknown stream
			if _, err := r.Discard(n); err != nil {
				c.fail(err)
				return
			}
			continue
		}
		s := c.streams[id]
		if cap(s.body) < n {
			s.body = make([]byte, n)
		}
		s.body = s.body[:n]
		if _, err := io.ReadFull(r, s.body); err != nil {
			c.fail(err)
			return
		}
		s.done <- reply{op: wire.Opcode(h[4]), body: withoutWarnings(wire.Flags(h[1]), s.body)}
	}
}

// withoutWarnings returns the body of a response without the warnings that precede the message.
func withoutWarnings(flags wire.Flags, body []byte) []byte {
	if flags&wire.FlagWarning == 0 {
		return body
	}
	d := wire.NewReader(body)
	d.StringList()
	return body[len(body)-d.Len():]
}

// answerError returns the error that a reply stands for, nil for none.
func answerError(r reply) error {
	if r.err != nil {
		return r.err
	}
	if r.op == wire.OpError {
		d := wire.NewReader(r.body)
		code := uint32(d.Int())
		text := d.String()
		return fmt.Errorf("error 0x%04X: %s", code, text)
	}
	return nil
}

var errUnexpected = errors.New("unexpected answer")

// Execute runs statements without values one after the other, until one fails.
func Execute(ctx context.Context, addr string, level cql.Consistency, statements ...string) error {
	c, err := dial(ctx, addr, 1)
	if err != nil {
		return err
	}
	defer c.close()
	stop := context.AfterFunc(ctx, func() { c.fail(context.Cause(ctx)) })
	defer stop()
	for _, text := range statements {
		if err := c.streams[0].query(text, level); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
	}
	return nil
}

// query runs a statement without values.
func (s *stream) query(text string, level cql.Consistency) error {
	return answerError(s.do(wire.OpQuery, appendQuery(nil, text, level)))
}

func appendQuery(dst []byte, text string, level cql.Consistency) []byte {
	return append(wire.AppendShort(wire.AppendLongString(dst, text), uint16(level)), 0)
}

// prepare returns the id of a statement.
func (s *stream) prepare(text string) ([]byte, error) {
	r := s.do(wire.OpPrepare, wire.AppendLongString(nil, text))
	if err := answerError(r); err != nil {
		return nil, err
	}
	d := wire.NewReader(r.body)
	if kind := d.Int(); kind != 4 {
		return nil, errUnexpected
	}
	id := append([]byte(nil), d.ShortBytes()...)
	return id, d.Err()
}

// appendExecute appends the start of an EXECUTE body, which asks the server to skip the result metadata. The parameter "values" is the
// number of bound values. The caller must then append these values with wire.AppendBytes.
func appendExecute(dst, id []byte, c cql.Consistency, values int) []byte {
	dst = wire.AppendShortBytes(dst, id)
	dst = wire.AppendShort(dst, uint16(c))
	dst = append(dst, 0x01|0x02) // values, skip metadata
	return wire.AppendShort(dst, uint16(values))
}
