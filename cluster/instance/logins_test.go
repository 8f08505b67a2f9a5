package instance_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/client"
)

func TestCertificateLogins(t *testing.T) {
	t.Parallel()
	files := newStores(t)
	s := startSite(t, 1, "authenticator: MutualTlsWithPasswordFallbackAuthenticator\n"+files.block("client", "enabled: true, optional: true, require_client_auth: true"))
	root := s.login("cassandra")
	app := client.Options{User: "cassandra", Password: "cassandra", TLS: files.client(*issue(t, "app", files.ca))}
	_, err := s.dial(0, app)
	contains(t, err, "Certificate identity 'spiffe://example.org/app' not authorized")

	s.run(root, "CREATE ROLE app", "ADD IDENTITY 'spiffe://example.org/app' TO ROLE app")
	_, err = s.dial(0, app)
	contains(t, err, "app is not permitted to log in")
	s.run(root, "ALTER ROLE app WITH LOGIN = true")
	c, err := s.dial(0, app)
	check(t, err)
	contains(t, fmt.Sprintf("%s", s.run(c, "SELECT username FROM system_views.clients").Rows), "[app]")
	if _, err := s.dial(0, client.Options{TLS: files.client(*issue(t, "app", nil))}); err == nil {
		t.Error("a certificate of another issuer logs in")
	}
	s.run(root, "DROP IDENTITY 'spiffe://example.org/app'")
	_, err = s.dial(0, app)
	contains(t, err, "not authorized")

	s = startSite(t, 1, "authenticator: MutualTlsAuthenticator\n"+files.block("client", "enabled: true, require_client_auth: optional"))
	_, err = s.dial(0, client.Options{User: "cassandra", Password: "cassandra", TLS: files.client()})
	contains(t, err, "No certificate present")
}

// TestCachedCredentials checks when a change on one node reaches the logins of both.
func TestCachedCredentials(t *testing.T) {
	t.Parallel()
	s := startSite(t, 2, withLogins+"credentials_validity: 1h\n")
	in := func(node int, password string) bool {
		_, err := s.dial(node, client.Options{User: "alice", Password: password})
		return err == nil
	}
	want := func(node int, password string, ok bool) {
		t.Helper()
		if in(node, password) != ok {
			t.Fatalf("login on node %d with %q: want %v", node, password, ok)
		}
	}
	root := s.login("cassandra")
	want(1, "alice", false)
	s.run(root, createAlice)
	want(0, "alice", true)
	want(1, "alice", true)
	s.run(root, "ALTER ROLE alice WITH PASSWORD = 'new'")
	want(0, "alice", false)
	want(1, "alice", true)
	s.tool(1, "invalidatecredentialscache alice")
	want(1, "alice", false)
	s.tool(1, "setauthcacheconfig --cache-name CredentialsCache --update-interval 10")
	want(1, "new", true)
	s.run(root, "DROP ROLE alice")
	want(0, "new", false)
	eventually(t, "the update in the background", func() bool { return !in(1, "new") })
}

func TestCIDRMonitor(t *testing.T) {
	t.Parallel()
	s := startSite(t, 1, withLogins+"cidr_authorizer: {class_name: CassandraCIDRAuthorizer, parameters: {cidr_checks_for_superusers: true}}\n")
	s.tool(0, "updatecidrgroup office 10.0.0.0/8")
	s.run(s.login("cassandra"), "ALTER ROLE cassandra WITH ACCESS FROM CIDRS {'office'}", ping, ping)
	if n := strings.Count(s.logged(), "Role cassandra accessed from unauthorized IP 127.0.0.1"); n != 1 {
		t.Errorf("%d warnings:\n%s", n, s.logged())
	}
	contains(t, s.tool(0, "cidrfilteringstats"), "accepted from CIDR group - undefined 3")
}

func TestCachedPermissions(t *testing.T) {
	t.Parallel()
	s := startSite(t, 1, withLogins+"authorizer: CassandraAuthorizer\npermissions_validity: 1h\n")
	root := s.login("cassandra")
	s.run(root, createKeyspace, createTable, createAlice, "GRANT SELECT ON ks.t TO alice")
	alice := s.login("alice")
	s.run(alice, "SELECT * FROM ks.t")
	cached := s.run(root, "DELETE FROM system_auth.role_permissions WHERE role = 'alice'", "SELECT * FROM system_views.permissions_cache_keys")
	contains(t, fmt.Sprintf("%s", cached.Rows), "[[alice data/ks/t]]")
	s.run(alice, "SELECT * FROM ks.t")
	s.tool(0, "invalidatepermissionscache")
	_, err := alice.Query("SELECT * FROM ks.t")
	contains(t, err, "no SELECT permission")
}
