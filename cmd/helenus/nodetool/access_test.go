package nodetool

import "testing"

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
