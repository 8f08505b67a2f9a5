package guardtest

import (
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

func TestResetPassword(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		hash, err := bcrypt.GenerateFromPassword([]byte("found"), bcrypt.MinCost)
		must(t, err)
		a, b := newMachine(t, 1), newMachine(t, 2)
		a.start(a, variables("superuser_password", "lost")).must("cassandra:lost", "CREATE ROLE staff")
		b.start(a, settings{})
		for refusal, args := range map[string][]string{
			"doesn't exist": {"nobody", string(hash)}, "not permitted to log in": {"staff", string(hash)}, "hash-password": {"cassandra", "found"},
		} {
			if out, code := site.ToolAt(harness.Context(t), b.host+":7199", "resetpassword", args[0], args[1]); code == 0 || !strings.Contains(out, refusal) {
				t.Errorf("%q ends with %d: %s", args, code, out)
			}
		}
		b.must("cassandra:lost", ping)

		b.tool("resetpassword", "cassandra", string(hash))
		time.Sleep(5 * time.Second) // the caches expire
		for _, m := range []*machine{a, b} {
			m.must("cassandra:found", "SELECT salted_hash FROM system_auth.roles")
			if _, err := m.ask("cassandra:lost", ping); err == nil || m.isOpen() {
				t.Errorf("%s takes the old password, or needs none", m.host)
			}
		}
		if strings.Contains(b.log.String(), string(hash)) {
			t.Error("the log has the hash")
		}
	})
}
