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
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	refuse := func(context.Context, string, string, netip.Addr) error { return errors.New("wrong") }
	s := New(newFake(), Options{Login: refuse, Log: slog.New(slog.DiscardHandler)})
	go func() { _ = s.Serve(l) }()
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
	if FetchPass(socket, netip.AddrPortFrom(at.Addr(), at.Port()+1)) != "" {
		t.Error("another server would be sent the pass")
	}
}
