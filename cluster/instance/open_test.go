package instance

import (
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
)

func TestWarnIfOpen(t *testing.T) {
	for settings, warns := range map[string]bool{
		"":                        true,
		"internode_secret_file=f": false,
		"internode_secret_file=f;internode_secret_optional=true":                            true,
		"server_encryption_options={internode_encryption: all}":                             false,
		"server_encryption_options={internode_encryption: dc}":                              true,
		"server_encryption_options={internode_encryption: all, require_client_auth: false}": true,
		"authenticator=AllowAllAuthenticator":                                               false,
	} {
		cfg := config.Default()
		cfg.Authenticator = "PasswordAuthenticator"
		for _, s := range strings.FieldsFunc(settings, func(c rune) bool { return c == ';' }) {
			name, value, _ := strings.Cut(s, "=")
			if known, err := cfg.Set("a test", name, value); !known || err != nil {
				t.Fatal(name, known, err)
			}
		}
		for _, at := range []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Loopback()} {
			var log strings.Builder
			o := &node.Options{Peers: new(node.PeerOptions), Listen: netip.AddrPortFrom(at, 7000), Log: slog.New(slog.NewTextHandler(&log, nil))}
			if warnIfOpen(cfg, o); log.Len() > 0 != (warns && !at.IsLoopback()) {
				t.Errorf("%q at %v: %q", settings, at, &log)
			}
		}
	}
}
