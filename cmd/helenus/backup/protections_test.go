package backup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

const (
	withLogins      = "authenticator: PasswordAuthenticator\n"
	withPermissions = withLogins + "authorizer: CassandraAuthorizer\n"
	withDatacenters = withLogins + "network_authorizer: CassandraNetworkAuthorizer\n"
	enforcing       = withLogins + "cidr_authorizer: {class_name: CassandraCIDRAuthorizer, parameters: {cidr_authorizer_mode: ENFORCE}}\n"
)

// password returns the option of a role for a password, with a hash that is quick to check.
func password(t *testing.T, text string) string {
	hash, err := bcrypt.GenerateFromPassword([]byte(text), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("HASHED PASSWORD = '%s'", hash)
}

// backUpRow backs up a new cluster with one row, after it has run some statements.
func backUpRow(t *testing.T, settings string, statements ...string) (Store, *Manifest) {
	r := startRig(t, 1, settings)
	r.Run(r.conn, keyspace("z", 1), "CREATE TABLE z.t (p int PRIMARY KEY)", "INSERT INTO z.t (p) VALUES (1)")
	r.Run(r.conn, statements...)
	store := r.newStore()
	r.backUp(store, "night")
	m, err := load(t.Context(), store, "night")
	r.must(err)
	r.must(r.Close())
	return store, m
}

func TestRestoreNeedsTheProtectionsOfTheBackup(t *testing.T) {
	harness.Tier2(t)
	app := "CREATE ROLE app WITH LOGIN = true AND " + password(t, "app")
	bound := app + " AND ACCESS TO DATACENTERS {'datacenter1'}"
	fenced := "INSERT INTO system_auth.cidr_permissions (role, cidr_groups) VALUES ('app', {'office'})"
	rotated := "ALTER ROLE cassandra WITH " + password(t, "rotated")
	for name, c := range map[string]struct {
		before, statement, after string
		// old says that the manifest lists no settings, as in version 0.5.0.
		old, noRoles bool
		// refusal is "" if the restore works.
		refusal string
	}{
		"no logins before or after":         {},
		"logins only after":                 {after: withPermissions},
		"logins only before":                {before: withLogins, refusal: ": authenticator."},
		"logins only before, without roles": {before: withPermissions, noRoles: true, refusal: ": authenticator, authorizer."},
		"permissions only before":           {before: withPermissions, after: withLogins, refusal: ": authorizer."},
		"permissions before and after":      {before: withPermissions, statement: app, after: withPermissions},

		"a role bound to a data center":    {before: withDatacenters, statement: bound, after: withLogins, refusal: ": network_authorizer."},
		"a bound role that is not brought": {before: withDatacenters, statement: bound, after: withLogins, noRoles: true},
		"no role is bound":                 {before: withDatacenters, statement: app, after: withLogins},
		"networks are only logged after":   {before: enforcing, statement: fenced, after: strings.Replace(enforcing, "ENFORCE", "MONITOR", 1), refusal: ": cidr_authorizer."},
		"networks are enforced after":      {before: enforcing, statement: fenced, after: enforcing},

		"old, with a password":          {old: true, before: withLogins, statement: app, refusal: ": authenticator."},
		"old, with permissions":         {old: true, before: withPermissions, statement: app, after: withLogins, refusal: ": authorizer."},
		"old, only the default account": {old: true, before: withLogins},

		"the default password would stay":  {before: withLogins, statement: rotated, after: withLogins, noRoles: true, refusal: "default password"},
		"the default password is replaced": {before: withLogins, statement: rotated, after: withLogins},
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				store, m := backUpRow(t, c.before, strings.FieldsFunc(c.statement, func(r rune) bool { return r == ';' })...)
				if c.old {
					m.Logins = nil
				}
				r, o := startRig(t, 1, c.after), RestoreOptions{NoRoles: c.noRoles}
				if c.refusal != "" {
					r.refuses(r.restore(store, m, o), c.refusal)
					if strings.HasPrefix(c.refusal, ": auth") { // a single table needs these settings too
						r.refuses(RestoreExcerpt(harness.Context(t), r.connect(), store, m, Excerpt{"z", "t", "z", "t"}, RestoreOptions{Report: quiet()}), c.refusal)
					}
					r.expect(0, cql.One, "SELECT * FROM system_schema.keyspaces WHERE keyspace_name = 'z'")
					o.Insecure = true
				}
				r.must(r.restore(store, m, o))
				r.expect(1, cql.One, "SELECT * FROM z.t")
			})
		})
	}
}

// TestRestoreIntoOpenPeerPort changes what a node tells of its port, because a site listens only on loopback.
func TestRestoreIntoOpenPeerPort(t *testing.T) {
	harness.Tier2(t)
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(strings.Repeat("5a", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, guard := range []string{"", "internode_secret_file: " + secret} {
		harness.Bubble(t, func(t *testing.T) {
			store, m := backUpRow(t, withLogins+guard)
			r := startRig(t, 1, withLogins)
			r.Run(r.conn, "ALTER ROLE cassandra WITH "+password(t, "rotated"))
			target := &restorer{cluster: r.connect(), store: store, manifest: m}
			r.must(target.checkProtections(harness.Context(t), m))
			target.cluster.nodes[0].Logins[operations.PeerPort] = operations.PortOpen
			if err := target.checkProtections(harness.Context(t), m); guard == "" {
				r.must(err)
			} else {
				r.refuses(err, "internode_secret_file")
			}
		})
	}
}

// TestRestoreIntoOlderCluster has a node that does not tell its settings for logins. Only a backup that had none is restored unasked.
func TestRestoreIntoOlderCluster(t *testing.T) {
	harness.Tier2(t)
	for _, before := range []string{"", withLogins} {
		harness.Bubble(t, func(t *testing.T) {
			store, m := backUpRow(t, before)
			r := startRig(t, 1, "")
			c := r.connect()
			c.nodes[0].Logins = nil
			err := (&restorer{cluster: c, store: store, manifest: m}).checkProtections(harness.Context(t), m)
			if before == "" {
				r.must(err)
			} else {
				r.refuses(err, "older version")
			}
		})
	}
}

func TestBackupWithoutRolesKnowsTheDefaultPassword(t *testing.T) {
	harness.Tier2(t)
	for _, rotated := range []bool{false, true} {
		harness.Bubble(t, func(t *testing.T) {
			r := startRig(t, 1, withLogins)
			r.Run(r.conn, keyspace("z", 1), "CREATE TABLE z.t (p int PRIMARY KEY)")
			if rotated {
				r.Run(r.conn, "ALTER ROLE cassandra WITH "+password(t, "rotated"))
			}
			store := r.newStore()
			m := r.backUp(store, "night", "z")
			r.must(r.Close())
			r = startRig(t, 1, withLogins)
			if rotated {
				r.refuses(r.restore(store, m, RestoreOptions{}), "default password")
			} else {
				r.must(r.restore(store, m, RestoreOptions{}))
			}
		})
	}
}

// TestRestoreBringsNoDefaultPassword restores a backup whose role cassandra has the default password into clusters that refuse it.
func TestRestoreBringsNoDefaultPassword(t *testing.T) {
	harness.Tier2(t)
	boss := "CREATE ROLE boss WITH LOGIN = true AND SUPERUSER = true AND " + password(t, "boss")
	// Like the purge of a tombstone, a TRUNCATE leaves nothing that would win over the backup's row.
	const purge, shut = "TRUNCATE system_auth.roles", "UPDATE system_auth.roles USING TIMESTAMP 1 SET can_login = false WHERE role = 'cassandra'"
	for name, c := range map[string]struct {
		missing, insecure bool
	}{"the role is missing": {missing: true}, "the role cannot log in": {}, "the flag asks for it": {missing: true, insecure: true}} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				store, m := backUpRow(t, withLogins, "UPDATE system_auth.roles SET can_login = true WHERE role = 'cassandra'")
				r := startRig(t, 1, withLogins+"roles_validity: 1m\ncredentials_validity: 1m\n")
				r.Run(r.conn, boss)
				if c.missing {
					r.Run(r.conn, purge, "INSERT INTO system_auth.roles (role, can_login, is_superuser) VALUES ('boss', true, true)")
				} else {
					r.Run(r.conn, shut)
				}
				r.must(r.restore(store, m, RestoreOptions{Roles: true, Insecure: c.insecure}))
				time.Sleep(2 * time.Minute) // the caches expire
				conn, err := r.Dial(0, client.Options{User: "cassandra", Password: "cassandra"})
				if err == nil {
					conn.Close()
				}
				if _, refused := errors.AsType[*cql.Error](err); refused == c.insecure || (c.insecure && err != nil) {
					t.Errorf("a login with the default password gives %v", err)
				}
			})
		})
	}
}
