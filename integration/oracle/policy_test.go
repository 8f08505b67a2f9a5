package oracle

import (
	"path/filepath"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// TestPolicy runs the scripts that change a node with nodetool: guardrails, settings, and who may log in from where.
func TestPolicy(t *testing.T) {
	bin, err := start.Binary()
	if err != nil {
		t.Fatal(err)
	}
	folder, err := filepath.Abs(filepath.Join("scripts", "policy"))
	if err != nil {
		t.Fatal(err)
	}
	port := spareport.Number(t)
	t.Setenv("HELENUS_ADDR", "") // nodetool must reach the same node
	t.Setenv("HELENUS_CONFIG", filepath.Join(folder, "cassandra.yaml"))
	t.Setenv("HELENUS_ADMIN_PORT", port)
	judgeFolder(t, folder, bin, "nodetool", "-p", port)
}
