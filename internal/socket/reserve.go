package socket

import (
	"net"
	"net/netip"
)

// Reservation is a TCP port that refuses connections until Listen is called. Tools such as wait-for-it take an open port for a server that
// is ready. On Linux no other process can take the port meanwhile. It is not safe for concurrent use.
type Reservation struct {
	// Address has the port's number, even if any free port was asked for.
	Address        netip.AddrPort
	share, release func()
}

// Reserve fails as net.Listen would.
func Reserve(at netip.AddrPort) (*Reservation, error) {
	if r := hold(at); r != nil {
		return r, nil
	}
	l, err := net.Listen("tcp", at.String())
	if err != nil {
		return nil, err
	}
	return &Reservation{netip.AddrPortFrom(at.Addr(), l.Addr().(*net.TCPAddr).AddrPort().Port()), func() {}, func() {}}, l.Close()
}

// Listen opens the port, and ends the reservation.
func (r *Reservation) Listen() (net.Listener, error) {
	r.share()
	l, err := net.Listen("tcp", r.Address.String())
	if r.Close(); err != nil { // a sandbox's kernel may not let two sockets share the port
		return net.Listen("tcp", r.Address.String())
	}
	return l, nil
}

// Close gives the port up. Call either Listen or Close, once.
func (r *Reservation) Close() { r.release() }
