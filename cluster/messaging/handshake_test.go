package messaging

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestOlderReleaseIsRefused plays a node of release 0.4.0, which speaks the versions 1 to 5. Whichever side connects, the error must name
// the step that the operator has to take.
func TestOlderReleaseIsRefused(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const step = "upgrade all nodes to Helenus 0.5.0"
		m, l := node(t, nil, nil), listen(t)
		defer l.Close()
		address := netip.MustParseAddrPort(l.Addr().String())
		failed := make(chan error, 1)

		go func() {
			_, err := m.dial(address, Small)
			failed <- err
		}()
		called, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer called.Close()
		b, err := readSigned(called)
		if err != nil {
			t.Fatal(err)
		}
		if h, err := parseHello(b); err != nil || agree(1, 5, h.min, h.max) != 0 {
			t.Fatalf("release 0.4.0 would accept %+v, %v", h, err)
		}
		if _, err := called.Write((&welcome{verdict: wrongVersion}).append(nil)); err != nil {
			t.Fatal(err)
		}
		if err := <-failed; err == nil || !strings.Contains(err.Error(), step) {
			t.Errorf("calling the older node: %v", err)
		}

		calling := mustDial(t, address)
		defer calling.Close()
		accepted, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer accepted.Close()
		go func() {
			_, err := m.receiveHello(accepted)
			failed <- err
		}()
		h := hello{min: 1, max: 5, lane: Small, cluster: m.id.Load().cluster, host: [16]byte{7}, addr: address}
		if _, err := calling.Write(h.append(nil)); err != nil {
			t.Fatal(err)
		}
		b, err = readSigned(calling)
		if err != nil {
			t.Fatal(err)
		}
		if w, err := parseWelcome(b); err != nil || w.verdict != wrongVersion {
			t.Errorf("the older node gets %+v, %v", w, err)
		}
		if err := <-failed; err == nil || !strings.Contains(err.Error(), address.String()+" runs Helenus 0.4.0 or earlier: "+step) {
			t.Errorf("called by the older node: %v", err)
		}
	})
}

// TestAdminLaneToReleaseBefore calls the admin endpoint of a node of release 0.5.0, which speaks the versions 5 and 6.
func TestAdminLaneToReleaseBefore(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, l := node(t, nil, nil), listen(t)
		defer l.Close()
		host, dialed := [16]byte{7}, make(chan error, 1)
		go func() {
			c, err := m.DialAdmin(netip.MustParseAddrPort(l.Addr().String()), host)
			if err == nil {
				err = c.Close()
			}
			dialed <- err
		}()
		called, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer called.Close()
		b, err := readSigned(called)
		if err != nil {
			t.Fatal(err)
		}
		h, err := parseHello(b)
		if err != nil {
			t.Fatal(err)
		}
		answer := welcome{version: agree(5, 6, h.min, h.max), host: host, admin: adminOpen}
		if _, err := called.Write(answer.append(nil)); err != nil {
			t.Fatal(err)
		}
		if err := <-dialed; err != nil {
			t.Error(err)
		}
	})
}
