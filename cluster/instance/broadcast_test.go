package instance

import (
	"log/slog"
	"net"
	"net/netip"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// TestListenOnBroadcastAddress connects to a node's port for peers at both of its addresses.
func TestListenOnBroadcastAddress(t *testing.T) {
	spareport.NeedAddresses(t)
	own, cfg := netip.MustParseAddrPort("127.0.0.2:"+spareport.Number(t)), config.Default()
	cfg.StoragePort = int(own.Port())
	if err := cfg.SetByName(map[string]string{"listen_on_broadcast_address": "true"}, nil); err != nil {
		t.Fatal(err)
	}
	p, err := new(Options).listenForPeers(cfg, own, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{p.Listener.Addr().String(), own.String()} {
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		accepted, err := p.Listener.Accept()
		if err != nil || accepted.LocalAddr().String() != address {
			t.Fatalf("at %s: %v", address, err)
		}
		_, _ = c.Close(), accepted.Close()
	}
	if err := p.Listener.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Listener.Accept(); err == nil {
		t.Error("a closed listener accepts")
	}
}
