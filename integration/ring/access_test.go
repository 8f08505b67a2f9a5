package ring

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestSecretNodeByNode gives a running cluster a secret in two rounds of restarts. Then a node with the secret joins and
// gets its rows.
func TestSecretNodeByNode(t *testing.T) {
	harness.Tier3(t)
	file, settings := filepath.Join(t.TempDir(), "secret"), filepath.Join(t.TempDir(), "cassandra.yaml")
	if err := os.WriteFile(file, []byte(strings.Repeat("secret", 6)), 0o600); err != nil {
		t.Fatal(err)
	}
	r := ringOfSize(t, 2)
	s := connect(t, r)
	defer start.CloseSession(s)
	exec(t, s, "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}", "CREATE TABLE ks.t (k int PRIMARY KEY)")
	written := 0
	for _, optional := range []string{"true", "false"} {
		if err := os.WriteFile(settings, []byte("internode_secret_file: "+file+"\ninternode_secret_optional: "+optional), 0o600); err != nil {
			t.Fatal(err)
		}
		for i := range r.Nodes {
			written++
			write := func() error { return s.Query("INSERT INTO ks.t (k) VALUES (?)", written).Exec() } // QUORUM needs both
			if err := errors.Join(r.Nodes[i].Stop(), r.Restart(i, "--config", settings), persist(write)); err != nil {
				t.Fatalf("node %d, optional %s: %v", i, optional, err)
			}
		}
	}
	if err := r.Add("HELENUS_INTERNODE_SECRET_FILE=" + file); err != nil {
		t.Fatal(err)
	}
	if rows := contents(t, s, "SELECT * FROM ks.t"); len(rows) != written {
		t.Errorf("%v, want %d rows", rows, written)
	}
}
