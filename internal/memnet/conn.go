package memnet

import (
	"bytes"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// conn is one end of a connection.
type conn struct {
	local, remote netip.AddrPort
	in, out       *stream
}

func (c *conn) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(c.local) }
func (c *conn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.in.read(b)
	if errors.Is(err, io.EOF) {
		return n, io.EOF
	}
	return n, failure("read", c.remote, err)
}

func (c *conn) Write(b []byte) (int, error) {
	n, err := c.out.write(b)
	return n, failure("write", c.remote, err)
}

// CloseWrite ends the sending direction. The other end reads what was sent, and then io.EOF.
func (c *conn) CloseWrite() error {
	c.out.change(func() { c.out.writer.closed = true })
	return nil
}

func (c *conn) Close() error {
	c.in.change(func() { c.in.reader.closed, c.in.unread = true, bytes.Buffer{} })
	return c.CloseWrite()
}

func (c *conn) SetDeadline(at time.Time) error {
	return errors.Join(c.SetReadDeadline(at), c.SetWriteDeadline(at))
}

func (c *conn) SetReadDeadline(at time.Time) error {
	c.in.change(func() { c.in.reader.deadline = at })
	return nil
}

func (c *conn) SetWriteDeadline(at time.Time) error {
	c.out.change(func() { c.out.writer.deadline = at })
	return nil
}

// stream is one direction of a connection.
type stream struct {
	link Link
	// writing is full during a write, so that the bytes of two writes never mix. A mutex would stop a bubble's time.
	writing chan struct{}

	mu             sync.Mutex // guards the rest
	changed        sync.Cond
	unread         bytes.Buffer
	reader, writer side
	// The first "arrived" bytes of unread can be read. The others belong to the packets in travelling, of which the oldest comes first.
	arrived    int
	travelling []packet
}

// packet stands for the bytes of one write.
type packet struct {
	size    int
	arrival time.Time
}

// side is the state of a stream's reader or writer.
type side struct {
	closed   bool
	deadline time.Time
}

// err returns the reason why the side cannot read or write now, or nil.
func (s *side) err() error {
	switch {
	case s.closed:
		return net.ErrClosed
	case !s.deadline.IsZero() && time.Until(s.deadline) <= 0:
		return os.ErrDeadlineExceeded
	}
	return nil
}

func newStream(link Link) *stream {
	s := &stream{link: link, writing: make(chan struct{}, 1)}
	s.changed.L = &s.mu
	return s
}

// change edits the stream under its lock, and wakes its reader and its writer.
func (s *stream) change(edit func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	edit()
	s.changed.Broadcast()
}

// waitLocked returns when the stream has changed or the deadline has come.
func (s *stream) waitLocked(deadline time.Time) {
	if !deadline.IsZero() {
		defer time.AfterFunc(time.Until(deadline), func() { s.change(func() {}) }).Stop()
	}
	s.changed.Wait()
}

func (s *stream) read(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		if err := s.reader.err(); err != nil {
			return 0, err
		}
		for len(s.travelling) > 0 && time.Until(s.travelling[0].arrival) <= 0 {
			s.arrived, s.travelling = s.arrived+s.travelling[0].size, s.travelling[1:]
		}
		switch deadline := s.reader.deadline; {
		case s.arrived > 0 || len(b) == 0:
			n := copy(b, s.unread.Next(min(len(b), s.arrived)))
			s.arrived -= n
			s.changed.Broadcast()
			return n, nil
		case s.writer.closed && s.unread.Len() == 0:
			return 0, io.EOF
		case len(s.travelling) > 0 && (deadline.IsZero() || s.travelling[0].arrival.Before(deadline)):
			s.waitLocked(s.travelling[0].arrival)
		default:
			s.waitLocked(deadline)
		}
	}
}

func (s *stream) write(b []byte) (written int, err error) {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		if err := s.writer.err(); err != nil {
			return written, err
		}
		if s.reader.closed {
			return written, os.NewSyscallError("write", syscall.EPIPE)
		}
		fits := len(b) - written
		if s.link.Window > 0 {
			fits = min(fits, s.link.Window-s.unread.Len())
		}
		if fits > 0 {
			s.unread.Write(b[written:][:fits])
			s.travelling = append(s.travelling, packet{fits, time.Now().Add(s.link.Delay)})
			s.changed.Broadcast()
		}
		if written += fits; written == len(b) {
			return written, nil
		}
		s.waitLocked(s.writer.deadline)
	}
}
