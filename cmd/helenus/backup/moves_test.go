package backup

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

// interruptedStore calls interrupt before it opens a file of an SSTable.
type interruptedStore struct {
	Store
	interrupt func()
}

func (s interruptedStore) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	if strings.HasSuffix(key, ".db") {
		s.interrupt()
	}
	return s.Store.Get(ctx, key)
}

// TestRestoreBesideNewReplicas gives a keyspace a second replica during a restore, as a new ring does with its roles. Only a change of the
// restored keyspace ends the restore.
func TestRestoreBesideNewReplicas(t *testing.T) {
	for _, altered := range []string{"other", "restored"} {
		t.Run(altered, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				r := startRig(t, 2, "stream_throughput_outbound: 1KiB/s\nentire_sstable_stream_throughput_outbound: 1KiB/s\n")
				const rows = 20
				random, blob := harness.Rand(1), make([]byte, 16<<10)
				for _, name := range []string{"other", "restored"} {
					r.Run(r.conn, keyspace(name, 1), "CREATE TABLE "+name+".t (p int PRIMARY KEY, v blob)")
					for p := range rows {
						for i := range blob {
							blob[i] = byte(random.Uint32())
						}
						r.Run(r.conn, fmt.Sprintf("INSERT INTO %s.t (p, v) VALUES (%d, 0x%x)", name, p, blob))
					}
				}
				store := r.newStore()
				m := r.backUp(store, "before", "restored")
				r.Run(r.conn, "TRUNCATE restored.t")

				alter := sync.OnceFunc(func() {
					if _, err := r.try(cql.One, strings.Replace(keyspace(altered, 2), "CREATE", "ALTER", 1)); err != nil {
						t.Error(err)
					}
					time.Sleep(time.Second)
				})
				err := r.restore(interruptedStore{store, alter}, m, RestoreOptions{})
				if altered == "restored" {
					r.refuses(err, "have changed during the restore")
					return
				}
				r.must(err)
				if !r.connect().layout().Moving {
					t.Fatal("the move has ended too early")
				}
				r.expect(rows, cql.All, "SELECT p FROM restored.t")
			})
		})
	}
}

// TestRestoreWaitsForReplicasOfRoles begins a restore of roles in the second before the ring gives them more replicas by itself.
func TestRestoreWaitsForReplicasOfRoles(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 2, "system_auth_replicas: 2\nauthenticator: PasswordAuthenticator\n")
		r.Run(r.conn, "CREATE ROLE ann")
		store := r.newStore()
		m := r.backUp(store, "before")
		r.Run(r.conn, strings.Replace(keyspace(authKeyspace, 1), "CREATE", "ALTER", 1))
		slowly := func() { time.Sleep(2 * time.Second) }
		r.must(r.restore(interruptedStore{store, slowly}, m, RestoreOptions{Roles: true}))
	})
}
