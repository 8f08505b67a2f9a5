package start

import "time"

// CloseSession closes a session of gocql, and waits for at most two seconds. The Close of gocql 2.1 never returns if it meets a
// reconnection, as after the restart of a node.
func CloseSession(s interface{ Close() }) {
	closed := make(chan struct{})
	go func() {
		s.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(2 * time.Second):
	}
}
