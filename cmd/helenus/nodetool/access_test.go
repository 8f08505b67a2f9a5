package nodetool

import (
	"context"
	"net"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/dialer"
)

func TestOwnTokenFile(t *testing.T) {
	t.Setenv("HELENUS_ADMIN_TOKEN_FILE", "token")
	for address, want := range map[string]string{"localhost": "token", "127.0.0.1:7199": "token", "::1": "token", "192.0.2.1": "", "db:7199": ""} {
		if got := new(Access).OwnTokenFile("127.0.0.1", address); got != want {
			t.Errorf("%s gets %q, want %q", address, got, want)
		}
	}
	if got := (&Access{User: "ann"}).OwnTokenFile("localhost"); got != "" {
		t.Errorf("a user gets %q", got)
	}
}

func TestTokenStaysOffPlainConnections(t *testing.T) {
	for _, v := range []struct {
		address string
		access  Access
		sent    bool
	}{
		{"db:7199", Access{Password: "secret"}, false},
		{"db:7199", Access{Password: "secret", User: "nodetool"}, true},
		{"127.0.0.1:7199", Access{Password: "secret"}, true},
	} {
		n := newNode(t, nil)
		ctx := dialer.With(t.Context(), func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, n.server.Listener.Addr().String())
		})
		err := NewClient(v.address, v.access).Call(ctx, "flush", nil, nil)
		if sent := strings.Contains(strings.Join(n.asked, " "), "secret"); sent != v.sent || sent != (err == nil) {
			t.Errorf("%s, %+v: sent %t, %v", v.address, v.access, sent, err)
		}
	}
}
