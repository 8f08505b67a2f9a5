package start

import (
	"fmt"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// PID returns the process id of a node started by this package, or 0 for any other server.
func (n *Node) PID() int {
	if n.cmd == nil {
		return 0
	}
	return n.cmd.Process.Pid
}

// Dump ends the node with SIGQUIT, which makes a Go program print the stacks of all goroutines, and returns its whole
// output. The node must have been started with GOTRACEBACK=all.
func (n *Node) Dump() (string, error) {
	if err := n.cmd.Process.Signal(syscall.SIGQUIT); err != nil {
		return n.log.String(), fmt.Errorf("the node had ended before: %w", err)
	}
	select {
	case <-n.done:
		return n.log.String(), nil
	case <-time.After(harness.Patience):
		_ = n.cmd.Process.Kill()
		<-n.done
		return n.log.String(), fmt.Errorf("the node does not end on SIGQUIT")
	}
}
