package oracle

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/integration/start"
)

// Subject is a Helenus under test that keeps its data in a folder, so that it can be flushed, compacted and restarted.
type Subject struct {
	// Nodetool is the command that runs nodetool against the node.
	Nodetool []string

	dir  string
	env  []string
	node *start.Node // nil while the node is stopped
}

// StartSubject starts a node in dir. env holds further environment variables.
func StartSubject(dir, adminPort string, env ...string) (*Subject, error) {
	program, err := start.Binary()
	if err != nil {
		return nil, err
	}
	s := &Subject{Nodetool: []string{program, "nodetool", "-p", adminPort}, dir: dir}
	s.env = append([]string{"HELENUS_ADMIN_PORT=" + adminPort, "HELENUS_COMMITLOG_SYNC=periodic"}, env...)
	return s, s.start()
}

func (s *Subject) start() error {
	node, err := start.In(s.dir, s.env...)
	if err == nil {
		s.node = node
	}
	return err
}

// Address returns the host and port for CQL clients. A restart changes the port.
func (s *Subject) Address() string { return s.node.Address }

// Do runs nodetool with the given arguments.
func (s *Subject) Do(args ...string) error {
	out, err := exec.Command(s.Nodetool[0], slices.Concat(s.Nodetool[1:], args)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("nodetool %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

// Cycle flushes and compacts all tables, and restarts the node. It returns the complaints that the node has logged since its last start.
func (s *Subject) Cycle() (complaints []string, err error) {
	for _, verb := range []string{"flush", "compact"} {
		if err := s.Do(verb); err != nil {
			return nil, err
		}
	}
	if complaints, err = s.Stop(); err != nil {
		return complaints, err
	}
	return complaints, s.start()
}

// Stop stops the node, unless it is stopped. It returns the complaints that the node has logged since its last start.
func (s *Subject) Stop() (complaints []string, err error) {
	node := s.node
	if node == nil {
		return nil, nil
	}
	s.node = nil
	if err := node.Stop(); err != nil {
		return nil, err
	}
	return complaintsIn(node.Log()), nil
}

var complaint = regexp.MustCompile(`(?m)^(?:(?:\S+ ){0,2}(?:level=)?ERROR\b|panic: |fatal error: ).*`)

// complaintsIn returns the lines of a log that report an error or a panic.
func complaintsIn(log string) []string { return complaint.FindAllString(log, -1) }
