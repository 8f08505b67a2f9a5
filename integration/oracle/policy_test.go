package oracle

import (
	"path/filepath"
	"testing"
)

// TestPolicy runs the scripts that change a node with nodetool: guardrails, settings, and who may log in from where.
func TestPolicy(t *testing.T) {
	folder, err := filepath.Abs(filepath.Join("scripts", "policy"))
	if err != nil {
		t.Fatal(err)
	}
	// HELENUS_ADDR does not count here, because nodetool must reach the same node.
	judgeFolder(t, folder, "", "HELENUS_CONFIG="+filepath.Join(folder, "cassandra.yaml"))
}
