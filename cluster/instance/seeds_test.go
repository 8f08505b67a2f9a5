package instance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"testing"
)

// TestSeedNames checks that each look-up is a new one, keeps the order of the seeds, and survives a name without an
// address.
func TestSeedNames(t *testing.T) {
	names := map[string][]string{"all": {"::1", "127.0.0.9", "127.0.0.8"}}
	l := &seedList{own: netip.MustParseAddrPort("127.0.0.2:7000"), log: slog.New(slog.DiscardHandler)}
	l.lookup = func(_ context.Context, _, host string) (all []netip.Addr, _ error) {
		for _, a := range names[host] {
			all = append(all, netip.MustParseAddr(a))
		}
		if all == nil {
			return nil, errors.New("no such host")
		}
		return all, nil
	}
	if err := l.set([]string{"pod-0:7001", "127.0.0.3", "all"}); err != nil {
		t.Fatal(err)
	}
	for _, first := range []string{"invalid AddrPort", "127.0.0.5:7001"} {
		if got, want := fmt.Sprint(l.Resolve(t.Context())), "["+first+" 127.0.0.3:7000 127.0.0.8:7000 127.0.0.9:7000]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		names["pod-0"] = []string{"127.0.0.5"}
	}
}
