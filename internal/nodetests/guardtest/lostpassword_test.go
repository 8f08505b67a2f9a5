package guardtest

import (
	"fmt"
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
		// A clock that was ahead has written the lost password.
		lost := b.must("cassandra:lost", "SELECT salted_hash FROM system_auth.roles WHERE role = 'cassandra'")[0][0]
		b.must("cassandra:lost", fmt.Sprintf("UPDATE system_auth.roles USING TIMESTAMP %d SET salted_hash = '%s' WHERE role = 'cassandra'",
			time.Now().Add(time.Hour).UnixMicro(), lost))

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

func TestEmptiedLogKeepsRoles(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, logins := newMachine(t, 1), variables("authenticator", "PasswordAuthenticator", "authorizer", "CassandraAuthorizer")
		m.start(m, logins).must("cassandra", createAnn, "GRANT SELECT ON system_auth.roles TO ann", "ALTER ROLE cassandra WITH PASSWORD = 'new'")
		time.Sleep(time.Second)
		m.must("cassandra:new", "REVOKE SELECT ON system_auth.roles FROM ann")
		time.Sleep(time.Second)
		m.kill()
		m.emptyLog()
		if rows := m.start(m, logins).must("cassandra:new", "LIST ALL PERMISSIONS OF ann"); len(rows) > 0 {
			t.Errorf("the role has %q again", rows)
		}
	})
}

// TestEmptiedLogKeepsChangesWithoutStatements has changes of system_auth that no statement about roles makes.
func TestEmptiedLogKeepsChangesWithoutStatements(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, logins := newMachine(t, 1), variables("authenticator", "PasswordAuthenticator", "authorizer", "CassandraAuthorizer")
		crash := func() *machine {
			time.Sleep(time.Second)
			m.kill()
			m.emptyLog()
			return m.start(m, logins)
		}
		const root = "cassandra:first"
		m.start(m, variables("superuser_password", "first"))
		crash().must(root, createAnn, createKeyspace, "CREATE TABLE k.t (p int PRIMARY KEY)", "GRANT SELECT ON k.t TO ann")
		crash().must(root, "DROP TABLE k.t")
		if rows := crash().must(root, "SELECT resource FROM system_auth.role_permissions WHERE role = 'ann'"); len(rows) > 0 {
			t.Errorf("the role has %q again", rows)
		}
	})
}

// TestMemberTakesLoginsOfOthers restarts a node of a ring without settings, after it has run without logins.
func TestMemberTakesLoginsOfOthers(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		logins := settings{file: "authenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer\nsystem_auth_replicas: 3\n"}
		off := variables("authenticator", "AllowAllAuthenticator")
		a, b, c := newMachine(t, 1), newMachine(t, 2), newMachine(t, 3)
		for _, m := range []*machine{a, b, c} {
			m.start(a, logins)
		}
		time.Sleep(30 * time.Second) // the roles get their replicas
		a.must("cassandra", createAnn)
		restart := func(m *machine, s settings, open bool, why string) {
			t.Helper()
			if m.stop().start(a, s).isOpen() != open {
				t.Fatalf("%s: want open = %t:\n%s", why, open, m.log.String())
			}
		}
		restart(c, settings{file: stockLines}, true, "the line of the file is changed back")
		restart(c, off, true, "a variable turns logins off")
		restart(b, off, true, "a variable turns logins off")
		restart(c, settings{}, true, "one other node has no logins")

		b.stop()
		restart(c, settings{}, false, "the only running node has logins")
		time.Sleep(10 * time.Second)
		c.must("ann", ping)
		if _, err := c.ask("ann", createKeyspace); err == nil {
			t.Error("the authorizer is off")
		}
		a.stop()
		restart(c, settings{}, false, "the node has kept what it took")
		c.stop()
		if !b.start(a, settings{}).isOpen() {
			t.Error("a node has logins although no other one is running")
		}
	})
}
