//go:build !linux

package server

import (
	"net"
	"time"
)

// hasHungUp reports whether the other end of the socket below c is known to have stopped sending. Here only a reset shows that early.
func hasHungUp(c net.Conn) bool { return isReset(c) }

// silentFor returns 0, because only Linux tells when a socket has received its last bytes.
func silentFor(net.Conn) time.Duration { return 0 }
