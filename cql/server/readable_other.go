//go:build !unix

package server

import "net"

// readable always returns false, because on this system it cannot find out whether a socket has bytes to read. So a backlog holds only
// what one read returns.
func readable(net.Conn) bool { return false }

// isReset cannot tell on this system. The next write finds the reset.
func isReset(net.Conn) bool { return false }
