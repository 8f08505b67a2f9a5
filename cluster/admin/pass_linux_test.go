package admin

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
)

// TestPass calls as the node's own user. Without the pass that is what a forwarder does for a stranger.
func TestPass(t *testing.T) {
	logins := Options{Login: func(context.Context, string, string, netip.Addr) error { return errors.New("wrong") }}
	t.Run("logins", func(t *testing.T) { checkPass(t, logins, "127.0.0.1") })
	t.Run("all IPv4 addresses", func(t *testing.T) { checkPass(t, logins, "0.0.0.0") })
	t.Run("all addresses", func(t *testing.T) { checkPass(t, logins, "::") })
	t.Run("passwords of JMX", func(t *testing.T) {
		checkPass(t, Options{Guests: Guests{Local: func(string, string) bool { return false }}}, "::")
	})
}

// boundAt is a listener on loopback that claims to have another IP address.
type boundAt struct {
	net.Listener
	host string
}

func (l boundAt) Addr() net.Addr {
	return &net.TCPAddr{IP: net.ParseIP(l.host), Port: l.Listener.Addr().(*net.TCPAddr).Port}
}

func checkPass(t *testing.T, o Options, host string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	o.Log = slog.New(slog.DiscardHandler)
	s := New(newFake(), o)
	go func() { _ = s.Serve(boundAt{l, host}) }()
	defer s.Close(t.Context())
	call := func(pass string) *http.Response {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+l.Addr().String()+"/v1/flush", strings.NewReader("{}"))
		r.Header.Set(PassHeader, pass)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		return answer
	}
	at, first := addressOf(l.Addr().String()), call("")
	socket := first.Header.Get(DeskHeader)
	if first.StatusCode != http.StatusUnauthorized || call(socket).StatusCode != http.StatusUnauthorized {
		t.Errorf("a caller without the pass gets %s", first.Status)
	}
	if call(FetchPass(socket, at)).StatusCode == http.StatusUnauthorized {
		t.Error("the pass is refused")
	}
	others := []netip.AddrPort{netip.AddrPortFrom(at.Addr(), at.Port()+1), netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), at.Port())}
	if host != "::" {
		others = append(others, netip.AddrPortFrom(netip.IPv6Loopback(), at.Port()))
	}
	for _, other := range others {
		if FetchPass(socket, other) != "" {
			t.Errorf("a server at %v would be sent the pass", other)
		}
	}
}
