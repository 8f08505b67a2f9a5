package instance

import (
	"net"
	"time"
)

// TurnAway resets each incoming connection until end is called. The client port is bound before the node can answer, and a driver whose
// connection was left waiting would not try another node. Cassandra does not listen yet at that stage, so drivers are refused there too.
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
