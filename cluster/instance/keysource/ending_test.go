package keysource

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestEndings goes through the kinds of tokens. An empty answer stands for a refusal. "make encryption" has such tokens of a real Vault.
func TestEndings(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("s.token"), 0o600); err != nil {
		t.Fatal(err)
	}
	const renewed, halfUsed, fine = `{"auth": {"lease_duration": 3600}}`, `{"data": {"ttl": 1800, "creation_ttl": 3600}}`, "[] []"
	for _, x := range []struct {
		renewal, lookup string
		replaced        bool
		want            string
	}{
		{renewed, halfUsed, false, fine},
		{renewed, "", false, fine},
		{"", `{"data": {"ttl": 0}}`, false, fine},
		{"", `{"data": {"ttl": 9000000}}`, false, fine},
		{"", halfUsed, true, fine},
		{"", halfUsed, false, "ends in 30m0s, because Vault refuses renew-self (403 Forbidden: \"denied\")] []"},
		{"", `{"data": {"ttl": 60, "creation_ttl": 3600}}`, true, "ends in 1m0s"},
		{`{"auth": {"lease_duration": 9}, "warnings": ["TTL value is capped"]}`, "", false, "ends in 9s, because it reaches its maximum"},
		{renewed, fmt.Sprintf(`{"data": {"ttl": 3600, "creation_time": %d, "explicit_max_ttl": 89000}}`, time.Now().Unix()), false, "ends in 24h"},
		{"", "", false, "[] [the end of the token"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			answers := map[string]string{"POST /v1/auth/token/renew-self": x.renewal, "GET /v1/auth/token/lookup-self": x.lookup}
			if answer := answers[r.Method+" "+r.URL.Path]; answer != "" {
				fmt.Fprint(w, answer)
			} else {
				http.Error(w, `{"errors": ["denied"]}`, http.StatusForbidden)
			}
		}))
		started := time.Now().Add(time.Hour)
		if x.replaced {
			started = time.Time{}
		}
		sources := []Source{{Plain: true}, {Vault: &Vault{Address: server.URL, TransitKey: "k", TokenFile: file}}}
		if got := fmt.Sprint(Endings(t.Context(), sources, started)); !strings.Contains(got, x.want) {
			t.Errorf("%+v: %s", x, got)
		}
		server.Close()
	}
}
