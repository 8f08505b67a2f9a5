package server

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// hasHungUp reports whether the other end of the socket below c has stopped sending, even if some of its bytes are still unread.
func hasHungUp(c net.Conn) bool {
	return askSocket(c, func(fd int) bool {
		n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
		return n > 0
	})
}

// silentFor returns how long ago the socket below c has received its last bytes, or 0 if that is unknown.
func silentFor(c net.Conn) (silence time.Duration) {
	askSocket(c, func(fd int) bool {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil {
			silence = time.Duration(info.Last_data_recv) * time.Millisecond
		}
		return err == nil
	})
	return silence
}
