package server

import (
	"net"

	"golang.org/x/sys/unix"
)

// hasHungUp reports whether the other end of the socket below c has stopped sending, even if some of its bytes are still unread.
func hasHungUp(c net.Conn) bool {
	return askSocket(c, func(fd int) bool {
		n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
		return n > 0
	})
}
