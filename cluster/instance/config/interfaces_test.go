package config

import (
	"net"
	"slices"
	"strings"
	"testing"
)

// TestInterfaces checks which address of an interface is used, and the error for a missing interface.
func TestInterfaces(t *testing.T) {
	var addrs []net.Addr
	for _, s := range []string{"fe80::1/64", "10.0.0.7/24", "10.0.0.8/24"} {
		ip, network, err := net.ParseCIDR(s)
		if err != nil {
			t.Fatal(err)
		}
		addrs = append(addrs, &net.IPNet{IP: ip, Mask: network.Mask})
	}
	for _, v := range []struct {
		i     netInterface
		addrs []net.Addr
		want  string
	}{
		{netInterface{}, addrs, "10.0.0.7"}, {netInterface{PreferIPv6: true}, addrs, "fe80::1"},
		{netInterface{PreferIPv6: true}, addrs[1:], "10.0.0.7"}, {netInterface{}, nil, "invalid IP"},
	} {
		if a, _ := v.i.choose(v.addrs); a.String() != v.want {
			t.Errorf("%+v of %v: %s, want %s", v.i, v.addrs, a, v.want)
		}
	}
	all, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(all, func(i net.Interface) bool { return i.Flags&net.FlagLoopback != 0 }); i >= 0 {
		c, _, err := load(t, "listen_interface: "+all[i].Name+"\nrpc_interface: "+all[i].Name+"\nrpc_interface_prefer_ipv6: false\n", true)
		if err != nil {
			t.Fatal(err)
		}
		c.ListenAddress, c.RPCAddress = "", ""
		if _, err := c.Set("a test", "rpc_address", "10.1.1.1"); err != nil { // like a flag, which has priority
			t.Fatal(err)
		}
		if err := c.Locate(""); err != nil || !strings.HasPrefix(c.ListenAddress, "127.") || c.RPCAddress != "10.1.1.1" {
			t.Errorf("listens at %q and %q, %v", c.ListenAddress, c.RPCAddress, err)
		}
	}
	c := Default()
	c.ListenInterface.Name = "none of these"
	if err := c.Locate(""); err == nil || err.Error() != `configured listen_interface "none of these" could not be found` {
		t.Error(err)
	}
}
