package backup

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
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
