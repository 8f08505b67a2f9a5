//go:build amd64 || arm64

package socket

import (
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// mostBytes limits the bytes that one raw system call reads or writes, because the garbage collector has to wait until such a call
// returns.
const mostBytes = 256 << 10

// A read of at least longRead bytes may bring much work.
const longRead = 4 << 10

// Quick returns a connection that behaves like c. If c is not plain TCP, it returns c.
func Quick(c net.Conn) net.Conn { return Restful(c, nil) }

// Restful is Quick for a connection that carries messages even in an idle process. While "resting" is set, the connection does not wake
// the Go runtime's monitor thread, which would otherwise run many times for each message. Its owner must call KeepMonitor before any long work.
func Restful(c net.Conn, resting *atomic.Bool) net.Conn {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return c
	}
	q := &conn{TCPConn: tcp, raw: raw, rested: time.Now()}
	q.in.resting, q.out.resting = resting, resting
	q.in.try = func(fd uintptr) bool { return q.in.call(syscall.SYS_RECVFROM, fd, 0) }
	q.out.try = func(fd uintptr) bool { return q.out.call(syscall.SYS_SENDTO, fd, syscall.MSG_NOSIGNAL) }
	q.tryOnce = func(fd uintptr) bool {
		q.out.try(fd)
		return true
	}
	return q
}

type conn struct {
	*net.TCPConn
	raw     syscall.RawConn
	in, out direction
	// tryOnce is like out.try, but gives up if the socket is full.
	tryOnce func(fd uintptr) (done bool)
	rested  time.Time // when Read last waited or yielded; guarded by in.mu
}

// This type holds the state of one direction of a socket, either reading or writing. The field "try" is a callback that makes the system
// call. The other fields hold that callback's arguments and results, so that no read or write allocates.
type direction struct {
	resting *atomic.Bool // may be nil

	mu     sync.Mutex // guards the rest
	try    func(fd uintptr) (done bool)
	b      []byte
	n      int
	errno  syscall.Errno
	waited bool // the socket was not ready at some attempt
}

func (d *direction) call(trap, fd, flags uintptr) (done bool) {
	if d.resting == nil || !d.resting.Load() {
		monitor.noteCall()
	}
	for {
		n, _, errno := syscall.RawSyscall6(trap, fd, uintptr(unsafe.Pointer(&d.b[0])), uintptr(min(len(d.b), mostBytes)), flags, 0, 0)
		if d.n, d.errno = int(n), errno; errno != syscall.EINTR {
			d.waited = d.waited || errno == syscall.EAGAIN
			return errno != syscall.EAGAIN
		}
	}
}

// result returns the byte count and the error of the last read or write. The error has the form that package net uses.
func (c *conn) result(d *direction, op string, err error) (int, error) {
	if d.b = nil; err != nil {
		return 0, err
	}
	if d.errno != 0 {
		return 0, &net.OpError{Op: op, Net: "tcp", Source: c.LocalAddr(), Addr: c.RemoteAddr(), Err: os.NewSyscallError(op, d.errno)}
	}
	return d.n, nil
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	if len(b) == 0 || len(b) > mostBytes {
		return c.TCPConn.Read(b)
	}
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	if c.in.waited = time.Since(c.rested) > turn; c.in.waited {
		Yield()
	}
	c.in.b = b
	n, err := c.result(&c.in, "read", c.raw.Read(c.in.try))
	if c.in.waited {
		c.rested = time.Now()
	}
	if n >= longRead {
		KeepMonitor()
	}
	if n == 0 && err == nil {
		err = io.EOF
	}
	return n, err
}

// Write implements net.Conn.
func (c *conn) Write(b []byte) (sent int, err error) {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	for n := 0; sent < len(b) && err == nil; sent += n {
		c.out.b = b[sent:]
		n, err = c.result(&c.out, "write", c.raw.Write(c.out.try))
	}
	return sent, err
}

// Offer implements Offerer.
func (c *conn) Offer(b []byte) (taken int) {
	if len(b) == 0 {
		return 0
	}
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	c.out.b = b
	err := c.raw.Write(c.tryOnce)
	c.out.b = nil
	if err != nil || c.out.errno != 0 {
		return 0
	}
	return c.out.n
}
