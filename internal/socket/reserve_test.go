package socket

import (
	"net"
	"net/netip"
	"runtime"
	"testing"
)

// TestReserve has two rounds, because the connection of the first still lingers on the port in the second.
func TestReserve(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	at := netip.MustParseAddrPort("127.0.0.1:0")
	for range 2 {
		r, err := Reserve(at)
		must(err)
		at = r.Address
		if _, err := net.Dial("tcp", at.String()); err == nil {
			t.Fatal("a reserved port accepts a connection")
		}
		if runtime.GOOS == "linux" {
			if _, err := net.Listen("tcp", at.String()); err == nil {
				t.Fatal("somebody else can take a reserved port")
			}
		}
		l, err := r.Listen()
		must(err)
		if _, err := Reserve(at); err == nil {
			t.Fatal("a port in use can be reserved")
		}
		caller, err := net.Dial("tcp", at.String())
		must(err)
		called, err := l.Accept()
		must(err)
		called.Close()
		caller.Close()
		l.Close()
	}
}
