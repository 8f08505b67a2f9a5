package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/gocql/gocql"
)

// client runs statements, each in a line, and returns what the last one answers as text.
type client struct {
	name string
	run  func(port int, statements ...string) (string, error)
}

// findClient returns cqlsh from $CQLSH or from make clients, or installs it. If that fails, it says so and uses gocql.
func findClient() client {
	cqlsh := os.Getenv("CQLSH")
	if cqlsh == "" {
		dir, err := filepath.Abs(filepath.Join("..", ".cache", "cqlsh"))
		cqlsh = filepath.Join(dir, "bin", "cqlsh")
		if _, missing := os.Stat(cqlsh); err == nil && missing != nil {
			err = command("python3", "-m", "venv", dir)
			if err == nil {
				err = command(filepath.Join(dir, "bin", "pip"), "install", "-q", "-r", filepath.Join("..", "integration", "clients", "cqlsh", "requirements.txt"))
			}
		}
		if err != nil {
			fmt.Printf("cqlsh cannot be had, so gocql stands in for it: %v\n", err)
			return client{"gocql", runGocql}
		}
	}
	return client{"cqlsh", func(port int, statements ...string) (string, error) {
		out, err := exec.Command(cqlsh, "127.0.0.1", strconv.Itoa(port), "--no-color", "--connect-timeout=60", "--request-timeout=60",
			"-e", strings.Join(statements, ";\n")).CombinedOutput()
		if err != nil {
			return "", fmt.Errorf("cqlsh: %w\n%s", err, out)
		}
		return string(out), nil
	}}
}

func runGocql(port int, statements ...string) (string, error) {
	c := gocql.NewCluster("127.0.0.1")
	c.Port, c.Timeout, c.ConnectTimeout, c.DisableInitialHostLookup = port, time.Minute, time.Minute, true
	s, err := c.CreateSession()
	if err != nil {
		return "", err
	}
	defer s.Close()
	var last []map[string]any
	for _, text := range statements {
		if last, err = s.Query(text).Iter().SliceMap(); err != nil {
			return "", fmt.Errorf("%s: %w", text, err)
		}
	}
	return fmt.Sprint(last), nil
}

// converse makes a table, writes a row and reads it.
func (c client) converse(port int) error {
	const sign = "carried over"
	out, err := c.run(port, "CREATE KEYSPACE tried WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
		"CREATE TABLE tried.t (k int PRIMARY KEY, v text)", "INSERT INTO tried.t (k, v) VALUES (1, '"+sign+"')", "SELECT v FROM tried.t WHERE k = 1")
	if err == nil && !strings.Contains(out, sign) {
		err = fmt.Errorf("the row that was written is not in the answer:\n%s", out)
	}
	return err
}

// command runs a program. An error includes its output.
func command(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", filepath.Base(name), err, out)
	}
	return nil
}
