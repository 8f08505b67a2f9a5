// Package spareport finds ports for tests that release a port and later bind it again.
//
// Listening on port 0 does not work for such tests. The system picks that port from the range that it also uses for outgoing connections,
// so on a busy machine another process soon takes the released port.
package spareport

import (
	"math/rand/v2"
	"net"
	"strconv"
	"sync/atomic"
	"testing"
)

// These constants give the lowest port and the number of ports that this package uses. All of them lie below the ports that the system
// assigns by itself, which begin at 32768 on Linux and at 49152 elsewhere.
const first, count = 20000, 12000

// Each process starts at a random offset and tries the ports in sequence, so it never picks a port that it has just released.
var (
	origin = rand.Uint32N(count)
	tried  atomic.Uint32
)

// Listen listens on a port of 127.0.0.1 that the system never assigns automatically.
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

// Number returns the number of a free port that the system never assigns automatically.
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

// NeedAddresses skips the test if the machine has only one loopback address. It is for tests that give each node or client its own
// address.
func NeedAddresses(t testing.TB) {
	t.Helper()
	if !HasAddresses() {
		t.Skip("this machine has no loopback address but 127.0.0.1")
	}
}
