package instance

import (
	"net/netip"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
)

func TestConsoleKeepsToAddressOfCQL(t *testing.T) {
	for _, c := range []struct {
		cql, from, to string
		want          bool
	}{
		{"127.0.0.1", "127.0.0.1", "127.0.0.1", true},
		{"192.0.2.1", "::1", "::1", true},
		{"127.0.0.1", "192.0.2.9", "192.0.2.1", false},
		{"192.0.2.1", "192.0.2.9", "192.0.2.1", true},
		{"192.0.2.1", "198.51.100.9", "198.51.100.1", false},
		{"0.0.0.0", "198.51.100.9", "198.51.100.1", true},
	} {
		at := func(s string) netip.AddrPort { return netip.AddrPortFrom(netip.MustParseAddr(s), 1) }
		if err := (clientPort{address: at(c.cql).Addr()}).admit(admin.Visitor{From: at(c.from), To: at(c.to)}); (err == nil) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
