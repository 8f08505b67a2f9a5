package instance_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

func TestCertificateLogins(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		files := newStores(t)
		s := startSite(t, 1, "authenticator: MutualTlsWithPasswordFallbackAuthenticator\n"+files.block("client", "enabled: true, optional: true, require_client_auth: true"))
		root := s.Login("cassandra")
		app := client.Options{User: "cassandra", Password: "cassandra", TLS: files.client(*issue(t, "app", files.ca))}
		_, err := s.Dial(0, app)
		contains(t, err, "Certificate identity 'spiffe://example.org/app' not authorized")

		s.Run(root, "CREATE ROLE app", "ADD IDENTITY 'spiffe://example.org/app' TO ROLE app")
		_, err = s.Dial(0, app)
		contains(t, err, "app is not permitted to log in")
		s.Run(root, "ALTER ROLE app WITH LOGIN = true")
		c, err := s.Dial(0, app)
		check(t, err)
		contains(t, fmt.Sprintf("%s", s.Run(c, "SELECT username FROM system_views.clients").Rows), "[app]")
		if _, err := s.Dial(0, client.Options{TLS: files.client(*issue(t, "app", nil))}); err == nil {
			t.Error("a certificate of another issuer logs in")
		}
		s.Run(root, "DROP IDENTITY 'spiffe://example.org/app'")
		_, err = s.Dial(0, app)
		contains(t, err, "not authorized")

		s = startSite(t, 1, "authenticator: MutualTlsAuthenticator\n"+files.block("client", "enabled: true, require_client_auth: optional"))
		_, err = s.Dial(0, client.Options{User: "cassandra", Password: "cassandra", TLS: files.client()})
		contains(t, err, "No certificate present")
	})
}

// TestCachedCredentials checks when a change on one node reaches the logins of both.
func TestCachedCredentials(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, withLogins+"credentials_validity: 1h\n")
		in := func(node int, password string) bool {
			_, err := s.Dial(node, client.Options{User: "alice", Password: password})
			return err == nil
		}
		want := func(node int, password string, ok bool) {
			t.Helper()
			if in(node, password) != ok {
				t.Fatalf("login on node %d with %q: want %v", node, password, ok)
			}
		}
		root := s.Login("cassandra")
		want(1, "alice", false)
		s.Run(root, createAlice)
		want(0, "alice", true)
		want(1, "alice", true)
		s.Run(root, "ALTER ROLE alice WITH PASSWORD = 'new'")
		want(0, "alice", false)
		want(1, "alice", true)
		s.Tool(1, "invalidatecredentialscache alice")
		want(1, "alice", false)
		s.Tool(1, "setauthcacheconfig --cache-name CredentialsCache --update-interval 10")
		want(1, "new", true)
		s.Run(root, "DROP ROLE alice")
		want(0, "new", false)
		harness.Await(t, "the update in the background", func() bool { return !in(1, "new") })
	})
}

func TestCIDRMonitor(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins+"cidr_authorizer: {class_name: CassandraCIDRAuthorizer, parameters: {cidr_authorizer_mode: MONITOR, cidr_checks_for_superusers: true}}\n")
		s.Tool(0, "updatecidrgroup office 10.0.0.0/8")
		s.Run(s.Login("cassandra"), "ALTER ROLE cassandra WITH ACCESS FROM CIDRS {'office'}", ping, ping)
		if n := strings.Count(s.Logged(), "Role cassandra accessed from unauthorized IP 127.0.0.1"); n != 1 {
			t.Errorf("%d warnings:\n%s", n, s.Logged())
		}
		contains(t, s.Tool(0, "cidrfilteringstats"), "accepted from CIDR group - undefined 3")
	})
}

func TestCachedPermissions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins+"authorizer: CassandraAuthorizer\npermissions_validity: 1h\n")
		root := s.Login("cassandra")
		s.Run(root, createKeyspace, createTable, createAlice, "GRANT SELECT ON ks.t TO alice")
		alice := s.Login("alice")
		s.Run(alice, "SELECT * FROM ks.t")
		cached := s.Run(root, "DELETE FROM system_auth.role_permissions WHERE role = 'alice'", "SELECT * FROM system_views.permissions_cache_keys")
		contains(t, fmt.Sprintf("%s", cached.Rows), "[[alice data/ks/t]]")
		s.Run(alice, "SELECT * FROM ks.t")
		s.Tool(0, "invalidatepermissionscache")
		_, err := alice.Query("SELECT * FROM ks.t")
		contains(t, err, "no SELECT permission")
	})
}

// TestNoDefaultAccountBesideFirstRole hides the first role from a starting node, as a new node does that has just taken the role's range.
func TestNoDefaultAccountBesideFirstRole(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins+"superuser_name: admin\nsuperuser_password: admin\n")
		s.Run(s.Login("admin"), "DELETE FROM system_auth.roles WHERE role = 'admin'")
		check(t, s.Nodes[0].Kill())
		check(t, s.Nodes[0].Start(t.Context()))
		if _, err := s.Dial(0, client.Options{User: "cassandra", Password: "cassandra"}); err == nil {
			t.Error("the default password logs in")
		}
	})
}

// TestFirstRoleAfterDefaultAccount names a first superuser on a node that already has the default account. That account stays only if
// the node has had logins, because clients may then use it.
func TestFirstRoleAfterDefaultAccount(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for _, before := range []string{"", withLogins} {
		harness.Bubble(t, func(t *testing.T) {
			var cfg *config.Config
			s := startSite(t, 1, before, func(o *localring.Options) {
				set := o.Set
				o.Set = func(c *config.Config) error { cfg = c; return set(c) }
			})
			if !s.Nodes[0].Instance().EnsureDefaultRole(t.Context()) {
				t.Fatal("the default account is not created")
			}
			contains(t, s.Logged(), "Created default superuser role 'cassandra'")
			cfg.Authenticator, cfg.Superuser.Name, cfg.Superuser.Password = "PasswordAuthenticator", "admin", "admin"
			for range 2 {
				check(t, s.Nodes[0].Kill())
				check(t, s.Nodes[0].Start(t.Context()))
				s.Login("admin")
				if _, err := s.Dial(0, client.Options{User: "cassandra", Password: "cassandra"}); (err == nil) != (before == withLogins) {
					t.Errorf("after a start with %q, the default login gives %v", before, err)
				}
			}
		})
	}
}

// TestLoginWithoutRoles logs in while the role's only replica is down. A driver must not get an error, which it would take for final.
func TestLoginWithoutRoles(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, withLogins+"credentials_validity: 0ms\n")
		s.Login("cassandra")
		login := func(node int, driver bool, password string) error {
			_, err := s.Dial(node, client.Options{User: "cassandra", Password: password, LikeDriver: driver})
			return err
		}
		contains(t, login(0, true, "wrong"), "and/or password are incorrect")
		unchecked := 0
		for up := range 2 {
			check(t, s.Nodes[1-up].Kill())
			if err := login(up, false, "cassandra"); err != nil {
				unchecked++
				contains(t, err, "Unable to perform authentication")
				err = login(up, true, "cassandra")
				if _, answered := errors.AsType[*cql.Error](err); answered || err == nil {
					t.Errorf("a driver gets %v, want a closed connection", err)
				}
			}
			check(t, s.Nodes[1-up].Start(t.Context()))
			harness.AwaitSuccess(t, func() error { return login(up, true, "cassandra") })
		}
		if unchecked == 0 {
			t.Error("each node can read the role alone")
		}
	})
}
