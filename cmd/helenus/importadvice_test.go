package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cmd/helenus/internal/volume"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// advisedCommand returns the call of helenus that an image prints for the data directory of a Cassandra, with settings that check no logins.
func advisedCommand(t *testing.T, data string) string {
	t.Helper()
	cfg := config.Default()
	advice := volume.AdviseImport(t.Context(), node.CassandraFolderError{Dir: data, Data: data}, cfg).Error()
	found := regexp.MustCompile(`(?m)^  helenus (.*?)( && .*)?$`).FindStringSubmatch(advice)
	if found == nil {
		t.Fatal(advice)
	}
	return found[1]
}

// TestImageAdviceTakesRoles runs the commands that an image prints for a single node and for a ring. Both have roles of their own.
func TestImageAdviceTakesRoles(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	single, ring, port := t.TempDir(), t.TempDir(), spareport.Number(t)
	unpack(t, east, single)
	words := strings.Fields(strings.NewReplacer("Test Cluster", "test", "'", "").Replace(advisedCommand(t, single+"/data")))
	mustMatch(t, succeed(t, words...), "(?s)app.t: 1 sstables.*system_auth.roles: [1-9]")

	unpack(t, "../../integration/ring/testdata/cassandra-four-nodes.tar.gz", ring)
	token := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(token, []byte("0123456789abcdef\n"), 0o600))
	cmd := command(t, "start", "--port", "0", "--admin-port", port, "--admin-token-file", token, "--data-dir", t.TempDir())
	cmd.Env = append(cmd.Env, "HELENUS_MATERIALIZED_VIEWS_ENABLED=true")
	defer start(t, cmd).stop(t)
	volumes, _ := filepath.Glob(ring + "/[1-4]")
	here := strings.NewReplacer("NODE", "127.0.0.1:"+port, "/run/secrets/admin-token", token)
	line, _, _ := strings.Cut(here.Replace(advisedCommand(t, volumes[0])), "/old/*")
	mustMatch(t, succeed(t, append(strings.Fields(line), volumes...)...), `(?s)system_auth.roles: .*All \d+ rows are equal`)
}
