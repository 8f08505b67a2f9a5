package instance

import (
	"errors"
	"net"
	"sync"
)

// twoListeners accepts the connections of two listeners, for listen_on_broadcast_address. Addr returns the address of the embedded
// listener.
type twoListeners struct {
	net.Listener
	accepted chan accepted
	closed   chan struct{}
	close    func() error
}

// accepted is the result of one call of Accept.
type accepted struct {
	conn net.Conn
	err  error
}

// listenOnBoth combines two listeners into one. Closing the result closes both.
func listenOnBoth(first, second net.Listener) net.Listener {
	l := &twoListeners{Listener: first, accepted: make(chan accepted), closed: make(chan struct{})}
	var forwarding sync.WaitGroup
	l.close = sync.OnceValue(func() error {
		close(l.closed)
		defer forwarding.Wait()
		return errors.Join(first.Close(), second.Close())
	})
	forwarding.Go(func() { l.forward(first) })
	forwarding.Go(func() { l.forward(second) })
	return l
}

// This method passes the connections and errors of the listener "from" to Accept, until Close is called. It waits until Accept has taken
// each result. So after an error, the caller of Accept decides how soon to retry.
func (l *twoListeners) forward(from net.Listener) {
	for {
		conn, err := from.Accept()
		select {
		case l.accepted <- accepted{conn, err}:
		case <-l.closed:
			if err == nil {
				_ = conn.Close() // nobody has used it
			}
			return
		}
	}
}

// Accept implements net.Listener.
func (l *twoListeners) Accept() (net.Conn, error) {
	select {
	case a := <-l.accepted:
		return a.conn, a.err
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *twoListeners) Close() error { return l.close() }
