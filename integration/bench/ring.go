package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// runRings measures three nodes of Helenus and, if possible, three of Cassandra.
func runRings(bin, dir string) error {
	if err := os.Setenv("HELENUS_BIN", bin); err != nil {
		return err
	}
	began := time.Now()
	r, err := start.NewRing(3)
	if err != nil {
		return err
	}
	defer func() { _ = r.Stop() }()
	helenus := &target{name: "helenus", addr: r.Nodes[0].Address, ready: time.Since(began), got: map[string][]figures{}}
	for _, n := range r.Nodes {
		helenus.pids = append(helenus.pids, n.PID())
	}
	if helenus.idleRSS, err = rss(helenus.pids); err != nil {
		return err
	}
	targets := []*target{helenus}
	if *before != "" {
		earlier, err := launchRing(*before, dir, 0)
		defer earlier.stop()
		if err != nil {
			return err
		}
		earlier.name = "before"
		targets = append(targets, earlier)
	}
	cassandra, err := launchCassandraRing("")
	if cassandra != nil {
		defer cassandra.stop()
	}
	if err != nil {
		fmt.Printf("Cassandra is absent: %v\n", err)
	} else {
		targets = append(targets, cassandra)
	}
	for _, t := range targets {
		if err := t.replicate(); err != nil {
			return err
		}
	}
	if targets[len(targets)-1] == cassandra {
		_, _ = cassandra.measure(bin, dir, "write", 3) // Cassandra's nodes refuse the first writes until all of them have the table
		for _, w := range []string{"write", "mixed"} {
			if _, err := cassandra.measure(bin, dir, w, *warmup/2); err != nil {
				return err
			}
		}
	}
	if err := takeTurns(targets, bin, dir); err != nil {
		for _, n := range r.Nodes {
			lines := strings.Split(strings.TrimSpace(n.Log()), "\n")
			fmt.Fprintf(os.Stderr, "last output of %s:\n%s\n", n.Address, strings.Join(lines[max(len(lines)-20, 0):], "\n"))
		}
		return err
	}
	print(targets)
	if err := shares(helenus, r, bin, dir); err != nil {
		return err
	}
	// Cassandra is left out, because its warm-up has had no conditional writes.
	if err := lockRates(slices.DeleteFunc(slices.Clone(targets), func(t *target) bool { return t == cassandra })); err != nil {
		return err
	}
	return write(targets)
}

const ringAdminPort = ":7199"

func ringHost(ring, node int) string { return fmt.Sprint("127.0.42.", 3*ring+node) }

// launchRing starts three nodes of a program. The number chooses their addresses. The caller stops the target, even after an error.
func launchRing(program, dir string, number int) (*target, error) {
	seed := ringHost(number, 1)
	t := &target{addr: seed + ":9042", admin: seed + ringAdminPort, stop: func() {}, got: map[string][]figures{}}
	for i := 1; i <= 3; i++ {
		n, err := ringHelenus(program, dir, ringHost(number, i), seed, "")
		if err != nil {
			return t, err
		}
		t.add(n)
	}
	return t, nil
}

// add makes a node a part of a ring.
func (t *target) add(n *target) {
	others := t.stop
	t.pids, t.stop = append(t.pids, n.pids...), func() { n.stop(); others() }
}

// ringHelenus starts a node of a ring with some lines of cassandra.yaml.
func ringHelenus(bin, dir, host, seed, yaml string) (*target, error) {
	config := filepath.Join(dir, host+".yaml")
	if err := os.WriteFile(config, []byte(yaml), 0o600); err != nil {
		return nil, err
	}
	data := filepath.Join(dir, host)
	t, err := launch(host, dir, bin, "start", "--config", config, "--data-dir", data, "--listen-address", host,
		"--internode-address", host, "--admin-address", host, "--seeds", seed)
	if err != nil {
		return nil, err
	}
	t.data = data
	t.nodetool = func(args ...string) error {
		return try(exec.Command(bin, slices.Concat([]string{"nodetool", "-h", host}, args)...))
	}
	return t, nil
}

// replicate creates the load's keyspace with a replica on each node.
func (t *target) replicate() error {
	return t.session(func(s *gocql.Session) error {
		return s.Query("CREATE KEYSPACE " + keyspace + " WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}").Exec()
	})
}

func (t *target) session(use func(*gocql.Session) error) error {
	host, port, err := net.SplitHostPort(t.addr)
	if err != nil {
		return err
	}
	c := gocql.NewCluster(host)
	if c.Port, err = strconv.Atoi(port); err != nil {
		return err
	}
	c.Timeout, c.ConnectTimeout = 30*time.Second, 30*time.Second
	s, err := c.CreateSession()
	if err != nil {
		return err
	}
	defer s.Close()
	return use(s)
}

// launchCassandraRing starts three nodes one after the other, as Cassandra requires. They do not bootstrap: there is no
// data yet, and a node refuses to bootstrap until it has heard that the one before it has finished. The caller must
// stop the target unless it is nil, even after an error.
func launchCassandraRing(yaml string) (*target, error) {
	if *skip {
		return nil, errors.New("left out")
	}
	t := &target{name: "cassandra", got: map[string][]figures{}}
	t.stop = func() { cleanCassandras(3) }
	t.stop()
	began := time.Now()
	for i := range 3 {
		n, err := ringCassandra(i, "auto_bootstrap: false\n"+yaml)
		if err != nil {
			return t, err
		}
		t.pids, t.addr = append(t.pids, n.pids...), cmp.Or(t.addr, n.addr)
	}
	t.ready = time.Since(began)
	var err error
	t.idleRSS, err = rss(t.pids)
	return t, err
}

// cleanCassandras stops the first nodes of Cassandra's ring, and removes their data.
func cleanCassandras(nodes int) {
	for i := range nodes {
		_, _ = ringNode(i, "", "clean")
	}
}

// ringCassandra starts node i of Cassandra's ring with some lines of cassandra.yaml. The node's data outlast its stop.
func ringCassandra(i int, yaml string) (*target, error) {
	said := map[string]string{}
	for _, verb := range []string{"start", "pid", "address", "data", "jmx"} {
		var err error
		if said[verb], err = ringNode(i, yaml, verb); err != nil {
			return nil, err
		}
	}
	pid, err := strconv.Atoi(said["pid"])
	t := &target{name: "cassandra", addr: said["address"], data: said["data"], pids: []int{pid}}
	t.stop = func() { _, _ = ringNode(i, yaml, "stop") }
	t.nodetool = func(args ...string) error {
		_, err := ringNode(i, yaml, slices.Concat([]string{"java", "org.apache.cassandra.tools.NodeTool", "-p", said["jmx"]}, args)...)
		return err
	}
	return t, err
}

// ringNode runs the judge's script for node i of Cassandra's ring.
func ringNode(i int, yaml string, args ...string) (string, error) {
	cmd := exec.Command(filepath.Join("oracle", "cassandra"), args...)
	cmd.Env = append(os.Environ(), "JUDGE_HEAP=2048M", fmt.Sprint("JUDGE_HOST=127.0.8.", 10+i), "JUDGE_SEED=127.0.8.10", "JUDGE_YAML="+yaml)
	out, err := cmd.Output()
	if e, ok := errors.AsType[*exec.ExitError](err); ok {
		return "", errors.New(strings.TrimSpace(string(e.Stderr)))
	}
	return strings.TrimSpace(string(out)), err
}
