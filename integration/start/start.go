// Package start builds the helenus command and starts it for the tests, on a free port. It uses none of the server's
// packages.
package start

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// readyWithin limits how long a node may take to start.
const readyWithin = harness.Patience

// Root is the root folder of the repository.
func Root() string {
	if _, file, _, _ := runtime.Caller(0); filepath.IsAbs(file) {
		return filepath.Dir(filepath.Dir(filepath.Dir(file)))
	}
	// A build with -trimpath does not know where its sources are.
	dir, _ := os.Getwd()
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "integration", "start")); err == nil {
			return dir
		}
	}
	return "."
}

var build = sync.OnceValues(func() (string, error) {
	if bin := os.Getenv("HELENUS_BIN"); bin != "" {
		return bin, nil
	}
	bin := filepath.Join(Root(), ".cache", "helenus")
	cmd := exec.Command("go", "build", "-o", bin, "./cmd/helenus")
	cmd.Dir = Root()
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build ./cmd/helenus: %w\n%s", err, out)
	}
	return bin, nil
})

// Binary returns the path of the helenus command under test.
func Binary() (string, error) { return build() }

// Node is a Helenus started by this package, or a server that was running already.
type Node struct {
	Address string // host:port for CQL clients

	cmd  *exec.Cmd
	dir  string
	log  *bytes.Buffer
	done chan error
}

// Server returns the server under test: the one at HELENUS_ADDR if that is set, otherwise a new node in memory.
func Server(args ...string) (*Node, error) {
	if address := os.Getenv("HELENUS_ADDR"); address != "" {
		return &Node{Address: address}, nil
	}
	return Helenus(args...)
}

// Helenus builds the command, unless HELENUS_BIN names a built one, and starts a node in memory on a free port.
func Helenus(args ...string) (*Node, error) {
	bin, err := build()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "helenus-node-")
	if err != nil {
		return nil, err
	}
	n := &Node{dir: dir, log: &bytes.Buffer{}, done: make(chan error, 1)}
	ready := filepath.Join(dir, "ready")
	n.cmd = exec.Command(bin, append([]string{"start", "--memory", "--port", "0", "--ready-file", ready}, args...)...)
	n.cmd.Dir, n.cmd.Stdout, n.cmd.Stderr = dir, n.log, n.log
	if err := n.cmd.Start(); err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	go func() { n.done <- n.cmd.Wait() }()
	return n, n.await(ready)
}

// await waits until the node has written the ready file, which holds its address.
func (n *Node) await(ready string) error {
	ctx, cancel := context.WithTimeout(context.Background(), readyWithin)
	defer cancel()
	for {
		if data, err := os.ReadFile(ready); err == nil && len(bytes.TrimSpace(data)) > 0 {
			n.Address = strings.TrimSpace(string(data))
			return nil
		}
		select {
		case err := <-n.done:
			n.done <- err
			return fmt.Errorf("the node ended while starting: %v\n%s", err, n.log)
		case <-ctx.Done():
			return errors.Join(fmt.Errorf("the node is not ready after %s\n%s", readyWithin, n.log), n.Stop())
		case <-time.After(2 * time.Millisecond):
		}
	}
}

// Stop stops the node with a signal, as a user would, and waits for it. A server not started by this package keeps
// running.
func (n *Node) Stop() error {
	if n.cmd == nil {
		return nil
	}
	defer os.RemoveAll(n.dir)
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("the node had ended before: %w\n%s", err, n.log)
	}
	select {
	case err := <-n.done:
		if err != nil {
			return fmt.Errorf("the node ended badly: %w\n%s", err, n.log)
		}
		return nil
	case <-time.After(harness.TimeLimit(20 * time.Second)): // it may be flushing its memtables
		return errors.Join(fmt.Errorf("the node does not end on SIGTERM\n%s", n.log), n.cmd.Process.Kill())
	}
}

// Started says whether this package started the node, so that nothing else uses it.
func (n *Node) Started() bool { return n.cmd != nil }
