package messaging

import "net/netip"

// callAsGuest sends a request that has Message.AsGuest. The handshake fixes the cluster id of a connection. So the request goes through a
// temporary Messenger that has joined no cluster, and that ends with the answer.
func (m *Messenger) callAsGuest(to netip.AddrPort, msg Message, done func(reply []byte, err error)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		go done(nil, ErrUnreachable)
		return
	}
	m.running.Go(func() {
		o := m.opts
		o.Log = nil // each temporary Messenger would repeat the warnings that this one limits
		guest, ended := New(o), make(chan struct{})
		guest.Start(m.id.Load().host)
		guest.peer(to).call(&msg, func(reply []byte, err error) {
			done(reply, err)
			close(ended)
		})
		select {
		case <-ended:
		case <-m.ctx.Done():
		}
		_ = guest.Close() // only closing a listener can fail, and the guest has none
	})
}
