package main

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/internal/harness"
)

func TestManagedRefusesRejoin(t *testing.T) {
	harness.Tier2(t)
	t.Setenv("USE_MGMT_API", "true")
	t.Setenv("MGMT_API_LISTEN_TCP_PORT", "0")
	t.Setenv("CASSANDRA_CONF", t.TempDir())
	code, _, errs := call(t, "cassandra", "-f", "--"+startcmd.EntryFlag, "--rejoin", "--data-dir", t.TempDir(), "--port", "0", "--admin-port", "0")
	if code != cli.ExitConfig || !strings.Contains(errs, "replacenode") {
		t.Errorf("exit code %d\n%s", code, errs)
	}
}
