//go:build !linux

package messaging

import (
	"net"
	"time"
)

// setUserTimeout does nothing on systems without the option. Keepalive detects dead peers there.
func setUserTimeout(*net.TCPConn, time.Duration) {}
