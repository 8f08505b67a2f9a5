//go:build unix

package server

import (
	"net"
	"syscall"
)

// readable reports whether the socket below c has bytes to read.
func readable(c net.Conn) (ok bool) {
	switch c := c.(type) {
	case interface{ NetConn() net.Conn }:
		return readable(c.NetConn())
	case syscall.Conn:
		if raw, err := c.SyscallConn(); err == nil {
			// Control fails for a closed socket. The result then stays false.
			_ = raw.Control(func(fd uintptr) {
				var one [1]byte
				n, _, _ := syscall.Recvfrom(int(fd), one[:], syscall.MSG_PEEK) // Go's sockets never block
				ok = n > 0
			})
		}
	}
	return ok
}
