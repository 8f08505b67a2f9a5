package oracle

import (
	"net"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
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
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
	l.Close()
	t.Setenv("HELENUS_ADDR", "") // nodetool must reach the same node
	t.Setenv("HELENUS_CONFIG", filepath.Join(folder, "cassandra.yaml"))
	t.Setenv("HELENUS_ADMIN_PORT", port)
	judgeFolder(t, folder, bin, "nodetool", "-p", port)
}
