package backup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/dialer"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestOneAdminPort backs up and restores a cluster of which the command reaches only one node. Each row is on one node.
func TestOneAdminPort(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("0123456789abcdefghijklmnopqrstuvwxyz"), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 3, "internode_secret_file: "+secret)
		r.Run(r.conn, keyspace("ks", 1), "CREATE TABLE ks.t (k int PRIMARY KEY)")
		for k := range 30 {
			r.Run(r.conn, fmt.Sprintf("INSERT INTO ks.t (k) VALUES (%d)", k))
		}
		ctx := dialer.With(t.Context(), func(ctx context.Context, network, address string) (net.Conn, error) {
			if address != r.admin {
				return nil, errors.New("the port is closed")
			}
			return harness.Dialer(t)(ctx, network, address)
		})
		c, err := Connect(ctx, []string{r.admin}, nodetool.Access{}, false)
		r.must(err)
		store := r.newStore()
		m, err := Create(ctx, c, store, Options{Name: "b", Keyspaces: []string{"ks"}, Jobs: 2, Report: quiet()})
		r.must(err)
		r.Run(r.conn, "DROP KEYSPACE ks")
		r.must(c.reconnect(ctx))
		r.must(Restore(ctx, c, store, m, RestoreOptions{Jobs: 2, TempDir: t.TempDir(), Report: quiet()}))
		r.expect(30, cql.All, "SELECT k FROM ks.t")
	})
}
