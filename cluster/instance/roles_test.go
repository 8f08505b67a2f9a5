package instance_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

func TestLoginsWithoutAuthorizer(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins)
		root := s.Login("cassandra")
		s.Run(root, createAlice, "CREATE ROLE admins WITH SUPERUSER = true", "CREATE ROLE bob")
		alice := s.Login("alice")
		reserved := []string{
			"SELECT * FROM system_auth.roles",
			"SELECT JSON * FROM system_auth.roles",
			"SELECT max(salted_hash) FROM system_auth.roles",
			"SELECT role FROM system_auth.roles WHERE salted_hash > '$2a$10$m' ALLOW FILTERING",
			"UPDATE system_auth.roles SET can_login = true WHERE role = 'bob'",
			"BEGIN BATCH UPDATE system_auth.roles SET member_of = {} WHERE role = 'bob' APPLY BATCH",
			"INSERT INTO system_auth.identity_to_role (identity, role) VALUES ('spiffe://a', 'cassandra')",
			"TRUNCATE system_auth.identity_to_role",
			"ALTER KEYSPACE system_auth WITH durable_writes = true",
			"ALTER ROLE bob WITH PASSWORD = 'other'",
			"GRANT admins TO bob",
			"REVOKE admins FROM bob",
			"ADD IDENTITY 'spiffe://b' TO ROLE cassandra",
			"DROP IDENTITY 'spiffe://b'",
			"DROP ROLE bob",
		}
		for _, text := range reserved {
			if _, err := alice.Query(text); err == nil || !strings.Contains(err.Error(), "Only superusers may") {
				t.Errorf("%s: %v", text, err)
			}
		}
		s.Run(alice, createKeyspace, createTable, "INSERT INTO ks.t (k) VALUES (1)", "SELECT * FROM ks.t", "DROP KEYSPACE ks",
			"ALTER ROLE alice WITH PASSWORD = 'new'", "CREATE ROLE carol", "LIST ROLES", "SELECT * FROM system_auth.role_members",
			"SELECT role, is_superuser FROM system_auth.roles WHERE role = 'alice'", "SELECT count(*) FROM system_auth.roles")

		s.Run(root, "GRANT admins TO alice")
		s.Run(alice, reserved...)
	})
}

// A lost password is reset in this way.
func TestRolesAreOpenWithoutLogins(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "")
		s.Run(s.Login(""), "UPDATE system_auth.roles SET can_login = true WHERE role = 'cassandra'", "SELECT * FROM system_auth.roles")
	})
}

func TestLockedRoleLosesItsConnections(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, withLogins)
		root := s.Login("cassandra")
		for _, c := range []struct {
			change []string
			ends   bool
		}{
			{[]string{"ALTER ROLE alice WITH LOGIN = false", "ALTER ROLE alice WITH LOGIN = true"}, true},
			{[]string{"DROP ROLE alice", createAlice}, true},
			{[]string{"UPDATE system_auth.roles SET can_login = false WHERE role = 'alice'"}, true},
			// An application goes on while its password is replaced.
			{[]string{"ALTER ROLE alice WITH PASSWORD = 'new' AND LOGIN = true AND SUPERUSER = false"}, false},
			{[]string{"CREATE ROLE bob", "ALTER ROLE bob WITH LOGIN = false", "DROP ROLE bob"}, false},
		} {
			s.Run(root, "DROP ROLE IF EXISTS alice", createAlice)
			var open []*client.Conn
			for node := range s.Nodes {
				conn, err := s.Dial(node, client.Options{User: "alice", Password: "alice"})
				check(t, err)
				s.Run(conn, ping)
				open = append(open, conn)
			}
			s.Run(root, c.change...)
			time.Sleep(3 * time.Second) // the caches expire
			for node, conn := range open {
				if _, err := conn.Query(ping); (err != nil) != c.ends {
					t.Errorf("after %q, a statement on node %d gives %v", c.change, node, err)
				}
			}
		}
		s.Run(root, "ALTER ROLE cassandra WITH LOGIN = false")
		_, err := root.Query(ping)
		contains(t, err, "cassandra is not permitted to log in")
	})
}

func TestRestrictionsAreEnforcedOrRefused(t *testing.T) {
	const authorizer = "cidr_authorizer: {class_name: CassandraCIDRAuthorizer"
	for settings, accepted := range map[string]bool{
		"":               false,
		authorizer + "}": false,
		authorizer + ", parameters: {cidr_authorizer_mode: MONITOR}}": true,
		authorizer + ", parameters: {cidr_authorizer_mode: ENFORCE}}": true,
	} {
		harness.Bubble(t, func(t *testing.T) {
			s := startSite(t, 1, withLogins+settings)
			root := s.Login("cassandra")
			s.Tool(0, "updatecidrgroup office 10.0.0.0/8")
			s.Run(root, "CREATE ROLE a WITH ACCESS FROM ALL CIDRS AND ACCESS TO ALL DATACENTERS", "ALTER ROLE a WITH ACCESS FROM ALL CIDRS")
			for _, text := range []string{"CREATE ROLE b WITH ACCESS FROM CIDRS {'office'}", "ALTER ROLE a WITH LOGIN = true AND ACCESS FROM CIDRS {'office'}"} {
				if _, err := root.Query(text); accepted {
					check(t, err)
				} else {
					contains(t, err, "cidr_authorizer_mode")
				}
			}
			_, err := root.Query("CREATE ROLE c WITH ACCESS TO DATACENTERS {'datacenter1'}")
			contains(t, err, "AllowAllNetworkAuthorizer")
			changed := s.Run(root, "SELECT role FROM system_auth.roles WHERE role IN ('b', 'c')").Rows
			changed = append(changed, s.Run(root, "SELECT role FROM system_auth.roles WHERE role = 'a' AND can_login = true ALLOW FILTERING").Rows...)
			if !accepted && len(changed) > 0 {
				t.Errorf("refused statements have changed %s", changed)
			}
		})
	}
}

func TestGuardrailsWithoutLogins(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "drop_truncate_table_enabled: false\ndrop_keyspace_enabled: false\nallow_filtering_enabled: false\ntables_fail_threshold: 1")
		c := s.Login("")
		s.Run(c, createKeyspace, createTable, "CREATE TABLE ks.u (k int PRIMARY KEY)", "SELECT * FROM ks.t WHERE v = '' ALLOW FILTERING")
		removals := []string{"TRUNCATE ks.t", "DROP TABLE ks.t", "DROP KEYSPACE ks"}
		for _, text := range removals {
			_, err := c.Query(text)
			contains(t, err, "Guardrail drop_")
		}
		s.Tool(0, "setguardrailsconfig drop_truncate_table_enabled true")
		s.Tool(0, "setguardrailsconfig drop_keyspace_enabled true")
		s.Run(c, removals...)
	})
}

func TestLoginWithOneOfTwoReplicas(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, withLogins+"authorizer: CassandraAuthorizer\nsystem_auth_replicas: 2")
		time.Sleep(time.Minute) // system_auth gets its second replica
		s.Run(s.Login("cassandra"), createAlice)
		check(t, s.Nodes[1].Kill())
		time.Sleep(time.Minute)
		s.Run(s.Login("alice"), ping)
		_, err := s.Login("cassandra").Query("DROP ROLE alice")
		contains(t, err, "Cannot achieve consistency level")
	})
}

// The init files of a new cluster connect while the node that is to hold the first role may still be starting.
func TestSystemTablesNeedNoRoles(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, withLogins+"authorizer: CassandraAuthorizer\nauth_read_consistency_level: ALL\nauth_write_consistency_level: ONE")
		root := s.Login("cassandra")
		s.Run(root, createKeyspace, createTable, "ALTER KEYSPACE system_auth WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}")
		time.Sleep(time.Minute) // system_auth gets its second replica
		check(t, s.Nodes[1].Kill())
		time.Sleep(time.Minute)
		s.Run(root, "SELECT * FROM system.local", "SELECT * FROM system_schema.keyspaces")
		_, err := root.Query("SELECT * FROM ks.t")
		contains(t, err, "Unable to perform authorization")
	})
}

// A role that cannot be read is not taken for an ordinary one. Its client gets an error that drivers retry on another node.
func TestUnreadableSuperuserMayRetry(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, withLogins+"auth_read_consistency_level: ALL\nauth_write_consistency_level: ONE")
		root := s.Login("cassandra")
		s.Run(root, createKeyspace, createTable, "ALTER KEYSPACE system_auth WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}")
		time.Sleep(time.Minute) // system_auth gets its second replica
		check(t, s.Nodes[1].Kill())
		time.Sleep(time.Minute)
		for _, text := range []string{"DROP CHANGEFEED IF EXISTS f", "SELECT * FROM system_views.statements", "EXPLAIN DROP TABLE ks.t"} {
			_, err := root.Query(text)
			if e, ok := errors.AsType[*cql.Error](err); !ok || e.Code != cql.CodeUnavailable {
				t.Errorf("%s: got %v, want Unavailable", text, err)
			}
		}
	})
}
