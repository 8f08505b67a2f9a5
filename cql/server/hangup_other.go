//go:build !linux

package server

import "net"

// hasHungUp reports whether the other end of the socket below c is known to have stopped sending. Here only a reset shows that early.
func hasHungUp(c net.Conn) bool { return isReset(c) }
