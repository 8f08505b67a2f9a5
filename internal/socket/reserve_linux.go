package socket

import (
	"errors"
	"net/netip"
	"syscall"
)

// hold binds a socket to the address without listening. It returns nil if that fails, and the port is then merely not reserved.
func hold(at netip.AddrPort) *Reservation {
	family, address := syscall.AF_INET6, syscall.Sockaddr(&syscall.SockaddrInet6{Addr: at.Addr().As16(), Port: int(at.Port())})
	if at.Addr().Is4() {
		family, address = syscall.AF_INET, &syscall.SockaddrInet4{Addr: at.Addr().As4(), Port: int(at.Port())}
	}
	fd, err := syscall.Socket(family, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	share := func(on int) error { return syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, on) }
	if err = syscall.Bind(fd, address); err != nil { // the connections of the last run may linger on the port
		err = errors.Join(share(1), syscall.Bind(fd, address), share(0))
	}
	if err == nil {
		address, err = syscall.Getsockname(fd)
	}
	// Closing cannot lose anything. If sharing fails, Listen closes the socket before it tries again.
	r := &Reservation{share: func() { _ = share(1) }, release: func() { _ = syscall.Close(fd) }}
	if err != nil {
		r.Close()
		return nil
	}
	switch bound := address.(type) {
	case *syscall.SockaddrInet4:
		r.Address = netip.AddrPortFrom(at.Addr(), uint16(bound.Port))
	case *syscall.SockaddrInet6:
		r.Address = netip.AddrPortFrom(at.Addr(), uint16(bound.Port))
	}
	return r
}
