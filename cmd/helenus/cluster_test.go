package main

import (
	"bytes"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/spareport"
)

// threeNodes returns the command that `make cluster` runs, on free ports.
func threeNodes(t *testing.T) (cmd *exec.Cmd, port string, out *bytes.Buffer) {
	t.Helper()
	script, err := filepath.Abs("../../integration/cluster.sh")
	if err != nil {
		t.Fatal(err)
	}
	node := command(t)
	cmd, port, out = exec.Command("/bin/sh", script, node.Path), spareport.Number(t), new(bytes.Buffer)
	cmd.Dir, cmd.Stdout, cmd.Stderr = node.Dir, out, out
	cmd.Env = append(node.Env, "HELENUS_PORT="+port, "HELENUS_INTERNODE_PORT="+spareport.Number(t), "HELENUS_ADMIN_PORT="+spareport.Number(t))
	return cmd, port, out
}

// TestThreeNodes checks that the processes of make cluster label their logs, and end together.
func TestThreeNodes(t *testing.T) {
	cmd, port, out := threeNodes(t)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(time.Minute, func() { _ = cmd.Process.Signal(syscall.SIGTERM) })
	defer late.Stop()
	for began := time.Now(); time.Since(began) < 40*time.Second; time.Sleep(50 * time.Millisecond) {
		ready := 0
		for _, host := range []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"} {
			if c, err := net.Dial("tcp", net.JoinHostPort(host, port)); err == nil {
				_ = c.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
				if _, err = c.Read(make([]byte, 1)); err != nil && !strings.Contains(err.Error(), "reset") && !strings.Contains(err.Error(), "EOF") {
					ready++
				}
				_ = c.Close()
			}
		}
		if ready == 3 {
			break
		}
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
	cmd, port, out := threeNodes(t)
	l, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Skip("127.0.0.2 is not an address of this machine")
	}
	defer l.Close()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(time.Minute, func() { _ = cmd.Process.Signal(syscall.SIGTERM) })
	defer late.Stop()
	if err := cmd.Wait(); err == nil || !strings.Contains(out.String(), "node 2  helenus: 127.0.0.2:"+port+" is in use") ||
		!strings.Contains(out.String(), "node 2 has ended with 1") {
		t.Errorf("%v\n%s", err, out)
	}
}
