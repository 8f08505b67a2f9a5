package instance

import (
	"net"
	"time"
)

// TurnAway resets each incoming connection, until the caller calls the returned function. The node binds its client port before it can
// answer. Without the reset, a driver would wait on its connection instead of trying another node. Cassandra refuses drivers at that stage
// too, because it does not listen yet.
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
