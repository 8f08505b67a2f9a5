package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/progressbar"
)

// failingStore cannot read the SSTables of the keyspace z, which a restore brings after the roles.
type failingStore struct{ Store }

func (s failingStore) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	if strings.HasPrefix(key, sstablesFolder+"/z/") {
		return nil, errors.New("the store is away")
	}
	return s.Store.Get(ctx, key)
}

// TestRolesAreRestoredOnlyWhereNoneWereCreated restores a backup with the role "app" into its own cluster and into others.
func TestRolesAreRestoredOnlyWhereNoneWereCreated(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const app, row = "SELECT * FROM system_auth.roles WHERE role = 'app'", "SELECT * FROM z.t"
		r := startRig(t, 1, "")
		r.Run(r.conn, keyspace("z", 1), "CREATE TABLE z.t (p int PRIMARY KEY)", "INSERT INTO z.t (p) VALUES (1)",
			"INSERT INTO system_auth.roles (role, can_login, is_superuser) VALUES ('app', true, false)")
		store := r.newStore()
		m := r.backUp(store, "night")
		// Like the purge of a tombstone, a TRUNCATE leaves nothing that would win over the backup's row.
		r.Run(r.conn, "TRUNCATE system_auth.roles", "DROP KEYSPACE z")
		r.must(r.restore(store, m, RestoreOptions{}))
		r.expect(1, cql.One, row)
		r.expect(0, cql.One, app)
		r.must(r.restore(store, m, RestoreOptions{Keyspaces: []string{authKeyspace}}))
		r.expect(1, cql.One, app)
		r.must(r.Close())

		r = startRig(t, 1, "")
		r.refuses(r.restore(failingStore{store}, m, RestoreOptions{}), "the store is away")
		r.expect(1, cql.One, app)
		r.must(r.restore(store, m, RestoreOptions{}))
		r.expect(1, cql.One, row)
		r.must(r.Close())

		r = startRig(t, 1, "")
		r.Run(r.conn, "INSERT INTO system_auth.roles (role, can_login, is_superuser) VALUES ('other', true, false)")
		r.refuses(r.restore(store, m, RestoreOptions{}), "such as other")
		r.must(r.restore(store, m, RestoreOptions{NoRoles: true}))
		r.expect(0, cql.One, app)
		time.Sleep(time.Second)
		r.must(r.restore(store, m, RestoreOptions{Roles: true, Merge: true}))
		r.expect(1, cql.One, app)
	})
}

func TestUnwritableTempDirIsNamed(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		store, m := backUpRow(t, "")
		r := startRig(t, 1, "")
		o := RestoreOptions{Jobs: 1, TempDir: t.TempDir() + "/missing", Report: quiet()}
		r.refuses(Restore(harness.Context(t), r.connect(), store, m, o), "give --temp-dir")
	})
}

// TestRestoreTellsWhatItCannotBringBack restores a table that was dropped with its permissions, and then one from which a row was deleted.
func TestRestoreTellsWhatItCannotBringBack(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 2, "authenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer\n")
		r.Run(r.conn, keyspace("z", 2), `CREATE TABLE z."T" (p int PRIMARY KEY)`, `INSERT INTO z."T" (p) VALUES (1)`, "CREATE TABLE z.stays (p int PRIMARY KEY)",
			`CREATE ROLE "App"`, `GRANT SELECT, MODIFY, DROP ON z."T" TO "App"`, `GRANT SELECT ON z.stays TO "App"`, `REVOKE DROP ON z."T" FROM "App"`)
		store := r.newStore()
		m := r.backUp(store, "night")
		restore := func(merge bool) string {
			var out strings.Builder
			o := RestoreOptions{Merge: merge, Jobs: 1, TempDir: t.TempDir(), Report: &Report{Out: progressbar.New(&out, progressbar.Bytes)}}
			err := RestoreExcerpt(harness.Context(t), r.connect(), store, m, Excerpt{"z", "T", "z", "T"}, o)
			return fmt.Sprint(out.String(), err)
		}
		r.Run(r.conn, `DROP TABLE z."T"`)
		statements := regexp.MustCompile(`GRANT .*;`).FindAllString(restore(false), -1)
		if want := `GRANT MODIFY, SELECT ON TABLE z."T" TO "App";`; len(statements) != 2 || !slices.Contains(statements, want) {
			t.Fatalf("%q, want the creator's permissions and %s", statements, want)
		}
		r.Run(r.conn, statements...)
		r.expect(3, cql.One, `LIST ALL PERMISSIONS OF "App"`)

		r.Run(r.conn, `DELETE FROM z."T" WHERE p = 1`)
		for _, merge := range []bool{false, true} {
			if out := restore(merge); !strings.Contains(out, mergeLimit) || strings.Contains(out, "GRANT") {
				t.Errorf("merge %t: %s", merge, out)
			}
		}
	})
}
