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
	t.Setenv("HELENUS_ADDR", "") // nodetool must reach the same node
	t.Setenv("HELENUS_CONFIG", filepath.Join(folder, "cassandra.yaml"))
	judgeFolder(t, folder)
}
