package main

import (
	"bytes"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// threeNodes returns the command that `make cluster` runs, on free ports.
func threeNodes(t *testing.T) (cmd *exec.Cmd, port string, out *bytes.Buffer) {
	t.Helper()
	script, err := filepath.Abs("../../integration/cluster.sh")
	if err != nil {
		t.Fatal(err)
	}
	node := command(t)
	// On a machine with one address, the nodes also take the two ports after each of these.
	three := func() string {
		defer func() { _, _ = spareport.Number(t), spareport.Number(t) }()
		return spareport.Number(t)
	}
	cmd, port, out = exec.Command("/bin/sh", script, node.Path), three(), new(bytes.Buffer)
	cmd.Dir, cmd.Stdout, cmd.Stderr = node.Dir, out, out
	cmd.Env = append(node.Env, "HELENUS_PORT="+port, "HELENUS_INTERNODE_PORT="+three(), "HELENUS_ADMIN_PORT="+three())
	return cmd, port, out
}

// TestThreeNodes checks that the processes of make cluster label their logs, and end together.
func TestThreeNodes(t *testing.T) {
	harness.Tier2(t)
	cmd, port, out := threeNodes(t)
	addresses := []string{"127.0.0.1:" + port, "127.0.0.2:" + port, "127.0.0.3:" + port}
	if first, _ := strconv.Atoi(port); !spareport.HasAddresses() {
		addresses[1], addresses[2] = fmt.Sprint("127.0.0.1:", first+1), fmt.Sprint("127.0.0.1:", first+2)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(harness.Patience, func() { _ = cmd.Process.Signal(syscall.SIGTERM) })
	defer late.Stop()
	for _, address := range addresses {
		harness.AwaitSuccess(t, func() error {
			c, err := client.Dial(t.Context(), address, client.Options{})
			if err == nil {
				c.Close()
			}
			return err
		})
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	if err := cmd.Wait(); err != nil {
		t.Errorf("after SIGTERM: %v", err)
	}
	for _, want := range []string{"node 1  ", "node 2  ", "node 3  "} {
		if strings.Count(out.String(), want) < 3 || !strings.Contains(out.String(), want+"INFO") {
			t.Errorf("few lines begin with %q:\n%s", want, out)
		}
	}
	if n := strings.Count(out.String(), "Flushed all memtables"); n != 3 {
		t.Errorf("%d nodes ended in good order:\n%s", n, out)
	}
}

// TestThreeNodesTakenPort checks that make cluster fails when one node has no port.
func TestThreeNodesTakenPort(t *testing.T) {
	harness.Tier2(t)
	spareport.NeedAddresses(t)
	cmd, port, out := threeNodes(t)
	l, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(harness.Patience, func() { _ = cmd.Process.Signal(syscall.SIGTERM) })
	defer late.Stop()
	if err := cmd.Wait(); err == nil || !strings.Contains(out.String(), "node 2  helenus: 127.0.0.2:"+port+" is in use") ||
		!strings.Contains(out.String(), "node 2 has ended with 1") {
		t.Errorf("%v\n%s", err, out)
	}
}
