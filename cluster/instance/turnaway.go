package instance

import (
	"net"
	"time"
)

// TurnAway resets incoming connections until end is called. The port is bound before the node can answer, and a driver
// that waited here would not try another node. Cassandra does not listen at that stage.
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
