package instance_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/localring"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql/client"
)

// site is a running cluster as its operator and its clients see it.
type site struct {
	*localring.Ring
	t *testing.T

	mu  sync.Mutex
	log bytes.Buffer
}

const withLogins = "authenticator: PasswordAuthenticator\n"

// startSite starts nodes with a cassandra.yaml.
func startSite(t *testing.T, nodes int, settings string, changes ...func(*localring.Options)) *site {
	t.Helper()
	s, file := &site{t: t}, filepath.Join(t.TempDir(), "cassandra.yaml")
	check(t, os.WriteFile(file, []byte(settings), 0o600))
	o := localring.Options{
		Nodes: nodes, Alone: nodes == 1, Admin: 20000 + rand.N(10000), Log: slog.New(instance.NewLogHandler(s)),
		Set: func(c *config.Config) error {
			_, err := c.Load(file, true)
			return err
		},
	}
	for _, change := range changes {
		change(&o)
	}
	var err error
	s.Ring, err = localring.New(o)
	check(t, err)
	t.Cleanup(func() { s.Close() })
	check(t, s.Start(t.Context()))
	return s
}

func (s *site) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Write(b)
}

func (s *site) logged() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.String()
}

func (s *site) tryTool(node int, command string) (string, int) {
	var out bytes.Buffer
	x := s.Nodes[node]
	code := nodetool.Run(s.t.Context(), strings.Fields(fmt.Sprintf("-h %s -p %d %s", x.Host(), x.AdminPort(), command)), &out, &out)
	return out.String(), code
}

func (s *site) tool(node int, command string) string {
	s.t.Helper()
	out, code := s.tryTool(node, command)
	if code != 0 {
		s.t.Fatalf("nodetool %s: %s", command, out)
	}
	return out
}

func (s *site) dial(node int, o client.Options) (*client.Conn, error) {
	c, err := client.Dial(s.t.Context(), s.Nodes[node].Address().String(), o)
	if err == nil {
		s.t.Cleanup(c.Close)
	}
	return c, err
}

// login connects to the first node as a role whose password is its name.
func (s *site) login(role string) *client.Conn {
	s.t.Helper()
	c, err := s.dial(0, client.Options{User: role, Password: role})
	check(s.t, err)
	return c
}

// run executes statements and returns the result of the last.
func (s *site) run(c *client.Conn, statements ...string) (res client.Result) {
	s.t.Helper()
	for _, text := range statements {
		var err error
		if res, err = c.Query(text); err != nil {
			s.t.Fatalf("%s: %v", text, err)
		}
	}
	return res
}

const (
	createKeyspace = "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
	createTable    = "CREATE TABLE ks.t (k int PRIMARY KEY, v text)"
	createAlice    = "CREATE ROLE alice WITH LOGIN = true AND PASSWORD = 'alice'"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// contains checks that the printed form of got contains each text.
func contains(t *testing.T, got any, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(got), text) {
			t.Errorf("%q is not in: %v", text, got)
		}
	}
}

func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for began := time.Now(); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("waited in vain for " + what)
		}
	}
}
