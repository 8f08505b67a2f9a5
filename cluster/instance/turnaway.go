package instance

import (
	"net"
	"time"
)

// TurnAway resets each incoming connection, until the caller calls the returned function. It is needed because the node binds its client
// port before it is ready to answer. Without the reset, a driver would wait on its connection instead of trying another node. A starting
// Cassandra node refuses drivers too, because it does not listen yet.
func TurnAway(l *net.TCPListener) (end func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			c, err := l.AcceptTCP()
			if err != nil {
				return
			}
			_ = c.SetLinger(0) // avoid TIME_WAIT, which would keep the port busy
			_ = c.Close()
		}
	}()
	return func() {
		_ = l.SetDeadline(time.Unix(1, 0)) // unblocks Accept; fails only on a closed listener
		<-done
		_ = l.SetDeadline(time.Time{})
	}
}
