//go:build unix

package server

import (
	"net"
	"syscall"
)

// readable reports whether the socket below c has bytes to read.
func readable(c net.Conn) bool {
	return askSocket(c, func(fd int) bool {
		var one [1]byte
		n, _, _ := syscall.Recvfrom(fd, one[:], syscall.MSG_PEEK) // Go's sockets never block
		return n > 0
	})
}

// isReset reports whether the other end has reset the socket below c.
func isReset(c net.Conn) bool {
	return askSocket(c, func(fd int) bool {
		pending, err := syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_ERROR)
		return err == nil && (syscall.Errno(pending) == syscall.EPIPE || syscall.Errno(pending) == syscall.ECONNRESET)
	})
}

// askSocket returns the result of f for the socket below c. It returns false if there is no open socket.
func askSocket(c net.Conn, f func(fd int) bool) (ok bool) {
	switch c := c.(type) {
	case interface{ NetConn() net.Conn }:
		return askSocket(c.NetConn(), f)
	case syscall.Conn:
		if raw, err := c.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { ok = f(int(fd)) }) // it fails for a closed socket
		}
	}
	return ok
}
