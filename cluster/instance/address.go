package instance

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"

	"github.com/helenusdb/helenus/cluster/instance/outside"
)

// Resolve turns a host name or IP address and a port into an address that can be listened on. It prefers an IPv4 address.
func Resolve(host string, port int) (netip.AddrPort, error) {
	if port < 0 || port > 65535 {
		return netip.AddrPort{}, fmt.Errorf("port %d is out of range", port)
	}
	if a, err := netip.ParseAddr(host); err == nil {
		return netip.AddrPortFrom(a, uint16(port)), nil
	}
	addrs, err := net.LookupHost(host)
	if e, ok := errors.AsType[*net.DNSError](err); ok {
		return netip.AddrPort{}, outside.Late(fmt.Errorf("address %q: %s", host, e.Err))
	} else if err != nil {
		return netip.AddrPort{}, fmt.Errorf("address %q: %w", host, err)
	}
	best := netip.Addr{}
	for _, s := range addrs {
		if a, err := netip.ParseAddr(s); err == nil && (!best.IsValid() || a.Is4() && !best.Is4()) {
			best = a
		}
	}
	if !best.IsValid() {
		return netip.AddrPort{}, fmt.Errorf("address %q has no IP address", host)
	}
	return netip.AddrPortFrom(best, uint16(port)), nil
}

// Outward returns an IPv4 address of this machine that other machines can reach, or the loopback address if there is none. A server that
// listens on all addresses must advertise such an address, because drivers connect to the address in system.local.
func Outward() string {
	if own := Networks(); len(own) > 0 {
		return own[0].Addr().String()
	}
	return "127.0.0.1"
}

// Networks returns the IPv4 addresses of this machine that other machines can reach, each with the size of its network.
func Networks() (own []netip.Prefix) {
	addrs, _ := net.InterfaceAddrs() // without that list, only the loopback address is known
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is4() && p.Addr().IsGlobalUnicast() {
			own = append(own, p)
		}
	}
	return own
}

// This method opens a TCP port. The parameters portFlag and addressFlag are the names of the flags that set the port and the address. The
// error messages mention these flags, so that the operator knows what to change.
func (f *Options) listen(at, portFlag, addressFlag string) (net.Listener, error) {
	if f.Listen != nil {
		return f.Listen(at)
	}
	l, err := net.Listen("tcp", at)
	return l, f.explainListen(err, at, portFlag, addressFlag)
}

func (f *Options) explainListen(err error, at, portFlag, addressFlag string) error {
	switch {
	case portIsTaken(err):
		return fmt.Errorf("%s is in use by another process: stop that one, or give %s to use another port: %w", at, f.name(portFlag), syscall.EADDRINUSE)
	case IsForeignAddress(err):
		return fmt.Errorf("%s is not an address of this machine: give one with %s", at, f.name(addressFlag))
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("%s is a port that only root may use: give %s to use another one", at, f.name(portFlag))
	}
	return err
}
