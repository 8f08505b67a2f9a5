// Package spareport finds ports for tests that let go of a port and need it again.
//
// Port 0 does not serve for that. The system takes such a port from the range that it also uses for every outgoing
// connection, so on a busy machine another process soon has it.
package spareport

import (
	"math/rand/v2"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
)

// Linux hands out ports from 32768 on, other systems from 49152.
const first, count = 20000, 12000

// A process walks through the ports from a random one, so it never picks one that it has just let go.
var (
	origin = rand.Uint32N(count)
	tried  atomic.Uint32
)

// Listen listens on a port of 127.0.0.1 that the system gives to nobody unasked.
func Listen(t testing.TB) net.Listener {
	t.Helper()
	for left := 100; ; left-- {
		port := first + int((origin+tried.Add(1))%count)
		l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
		if err == nil {
			return l
		}
		if left == 0 {
			t.Fatal(err)
		}
	}
}

// Number returns such a port, on which nobody listens.
func Number(t testing.TB) string {
	t.Helper()
	l := Listen(t)
	defer func() { _ = l.Close() }()
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}

// HasAddresses reports whether the machine has loopback addresses besides 127.0.0.1. A Mac has none.
func HasAddresses() bool {
	l, err := net.Listen("tcp", "127.0.0.2:0")
	return err == nil && l.Close() == nil
}

// NeedAddresses skips a test that tells nodes or clients apart by their addresses, if the machine has only one.
func NeedAddresses(t testing.TB) {
	t.Helper()
	if !HasAddresses() {
		t.Skip("this machine has no loopback address but 127.0.0.1")
	}
}
