package feeds

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// site is a ring and its operator.
type site struct {
	*testing.T
	*start.Ring
	// through is the node that the operator talks to.
	through int
	login   client.Options
}

// newSite starts a ring with the given cassandra.yaml and further flags.
func newSite(t *testing.T, nodes int, yaml string, flags ...string) *site {
	return newSiteOf(t, "", nodes, yaml, flags...)
}

// newSiteOf is newSite with the program of another release.
func newSiteOf(t *testing.T, program string, nodes int, yaml string, flags ...string) *site {
	s := &site{T: t}
	ring, err := start.NewRingFrom(program, make([][]string, nodes), append(flags, "--config", s.file("cassandra.yaml", yaml))...)
	s.must(err)
	s.Ring = ring
	t.Cleanup(func() { s.must(ring.Stop()) })
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// file writes a file, and returns its path.
func (s *site) file(name, content string) string {
	path := filepath.Join(s.TempDir(), name)
	s.must(os.WriteFile(path, []byte(content), 0o600))
	return path
}

// try runs statements, and returns the first column of the last one's rows.
func (s *site) try(statements ...string) (values []string, err error) {
	c, err := client.Dial(s.Context(), s.Nodes[s.through].Address, s.login)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	for _, text := range statements {
		result, err := c.Query(text)
		if err != nil {
			return nil, fmt.Errorf("%.200s: %w", text, err)
		}
		values = nil
		for _, r := range result.Rows {
			values = append(values, string(r[0]))
		}
	}
	return values, nil
}

func (s *site) query(statements ...string) []string {
	s.Helper()
	values, err := s.try(statements...)
	s.must(err)
	return values
}

func keyspace(replicas int) string {
	return fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': %d}", replicas)
}

// helenus runs the program with the words of a line, in which HOST stands for the node's address. It returns all output.
func (s *site) helenus(line string) (string, error) {
	cmd, err := start.Command(strings.Fields(strings.ReplaceAll(line, "HOST", s.Host(s.through)))...)
	s.must(err)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// says waits until the output of a command has all of some texts.
func (s *site) says(line string, texts ...string) {
	s.Helper()
	harness.AwaitSuccess(s, func() error {
		out, err := s.helenus(line)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				return fmt.Errorf("%s does not say %q (%w):\n%s", line, text, err, out)
			}
		}
		return nil
	})
}

// runner returns the number of the node that runs the first feed.
func (s *site) runner() (node int) {
	harness.AwaitSuccess(s, func() error {
		var all admin.Feeds
		out, err := s.helenus("nodetool -h HOST feeds -F json")
		err = cmp.Or(err, json.Unmarshal([]byte(out), &all))
		for node = range s.Nodes {
			if err == nil && all.Feeds[0].Runner == s.Host(node) {
				return nil
			}
		}
		return fmt.Errorf("no node runs the feed (%w): %s", err, out)
	})
	return node
}
