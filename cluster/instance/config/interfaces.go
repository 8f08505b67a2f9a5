package config

import (
	"fmt"
	"net"
	"net/netip"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/instance/outside"
)

// netInterface names a network interface. The node uses that interface's address instead of an explicitly configured address.
type netInterface struct {
	Name       string // "" for none
	PreferIPv6 bool
}

// address returns a setting for an address that a network interface can also give. If both are set, the one that was set last wins.
func address(name string, at func(*Config) *string, from func(*Config) *netInterface) field[string] {
	s := text(name, at)
	set := s.set
	s.set = func(c *Config, v *yaml.Node, old bool) error {
		from(c).Name = ""
		return set(c, v, old)
	}
	return s
}

// resolveInterfaces sets the addresses for which an interface is given. Source: DatabaseDescriptor.applyAddressConfig.
func (c *Config) resolveInterfaces() error {
	for _, x := range []struct {
		kind string
		from *netInterface
		to   *string
	}{{"listen", &c.ListenInterface, &c.ListenAddress}, {"rpc", &c.RPCInterface, &c.RPCAddress}} {
		if x.from.Name == "" {
			continue
		}
		i, err := net.InterfaceByName(x.from.Name)
		if err != nil {
			return outside.Late(fmt.Errorf("configured %s_interface %q could not be found", x.kind, x.from.Name))
		}
		addrs, err := i.Addrs()
		if err != nil {
			return fmt.Errorf("%s_interface %s: %w", x.kind, x.from.Name, err)
		}
		a, ok := x.from.choose(addrs)
		if !ok {
			return outside.Late(fmt.Errorf("configured %s_interface %q was found, but had no addresses", x.kind, x.from.Name))
		}
		*x.to = a.String()
	}
	return nil
}

// This method returns the first address that has the preferred IP version. If there is none, it returns the first address of any version.
func (i *netInterface) choose(addrs []net.Addr) (first netip.Addr, ok bool) {
	for _, a := range addrs {
		p, err := netip.ParsePrefix(a.String())
		if err != nil {
			continue
		}
		if p.Addr().Is6() == i.PreferIPv6 {
			return p.Addr(), true
		}
		if !ok {
			first, ok = p.Addr(), true
		}
	}
	return first, ok
}
