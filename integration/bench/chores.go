package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// chores are the kinds of work that write many rows without an application.
var chores = []string{"load", "hints", "repair", "view"}

// compareChores times the chores on three nodes, with the default of commitlog_sync and with "periodic".
func compareChores(bin, dir string) error {
	file := filepath.Join(dir, "rows.csv")
	text := []byte("k,g,v\n")
	for k := range *rows {
		text = fmt.Appendf(text, "%d,%d,%0*d\n", k, k%1000, *value, k)
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return err
	}
	took := map[syncMode]map[string][]float64{byDefault: {}, periodic: {}}
	for range *rounds {
		for _, m := range []syncMode{byDefault, periodic} {
			r := &choreRing{bin: bin, file: file, dir: filepath.Join(dir, "ring"), took: took[m]}
			var err error
			if r.program, err = m.program(bin, dir); err != nil {
				return err
			}
			if err := errors.Join(r.play(), r.close()); err != nil {
				return err
			}
		}
	}
	fmt.Printf("\nSeconds for %d rows on three nodes, median of %d rounds\n%-8s %8s %8s %6s\n", *rows, *rounds, "", "default", "periodic", "ratio")
	for _, name := range chores {
		synced, base := median(took[byDefault][name]), median(took[periodic][name])
		fmt.Printf("%-8s %8.2f %8.2f %6.2f\n", name, synced, base, synced/base)
	}
	return nil
}

// choreRing is a ring that does each chore once. After an error, its steps do nothing.
type choreRing struct {
	bin, program, file, dir string
	nodes                   [3]*target
	driver                  *gocql.Session
	took                    map[string][]float64
	err                     error
}

func (r *choreRing) play() error {
	r.err = os.Mkdir(r.dir, 0o700)
	for i := range r.nodes {
		r.start(i)
	}
	if r.err != nil {
		return r.err
	}
	if r.driver, r.err = r.nodes[0].connect(); r.err == nil {
		r.err = r.nodes[0].replicate()
	}
	for _, table := range []string{"loaded", "hinted", "repaired"} {
		r.execute("CREATE TABLE bench." + table + " (k int PRIMARY KEY, g int, v text)")
	}
	r.time("load", func() { r.load("loaded") })

	r.onSenders("pausehandoff")
	r.withoutLastNode(func() {
		r.load("hinted")
		r.onSenders("disablehandoff")
		r.load("repaired")
		r.onSenders("enablehandoff")
	})
	r.time("hints", func() {
		r.onSenders("resumehandoff")
		for i := range 2 {
			r.awaitRows(i, 0, "SELECT host_id FROM system_views.pending_hints")
		}
	})
	r.time("repair", func() { r.tool("nodetool", "-h", ringHost(0, 1), "repair", "--full", keyspace, "repaired") })
	r.time("view", func() {
		r.execute("CREATE MATERIALIZED VIEW bench.by_g AS SELECT * FROM bench.loaded WHERE g IS NOT NULL AND k IS NOT NULL PRIMARY KEY (g, k)")
		for i := range r.nodes {
			r.awaitRows(i, 1, "SELECT view_name FROM system.built_views")
		}
	})
	return r.err
}

func (r *choreRing) start(i int) {
	const settings = "materialized_views_enabled: true\nhinted_handoff_throttle: 1GiB\nauto_repair: false\n"
	if r.err == nil {
		r.nodes[i], r.err = ringHelenus(r.program, r.dir, ringHost(0, i+1), ringHost(0, 1), settings)
	}
}

func (r *choreRing) close() error {
	if r.driver != nil {
		r.driver.Close()
	}
	for _, n := range r.nodes {
		if n != nil {
			n.stop()
		}
	}
	return os.RemoveAll(r.dir)
}

func (r *choreRing) time(chore string, steps func()) {
	begun := time.Now()
	steps()
	r.took[chore] = append(r.took[chore], time.Since(begun).Seconds())
}

func (r *choreRing) withoutLastNode(steps func()) {
	r.nodes[2].stop()
	steps()
	r.start(2)
	time.Sleep(2 * time.Second) // the other nodes must see it again
}

func (r *choreRing) execute(statement string) {
	if r.err == nil {
		r.err = r.driver.Query(statement).Exec()
	}
}

func (r *choreRing) tool(args ...string) {
	if r.err == nil {
		r.err = try(exec.Command(r.bin, args...))
	}
}

func (r *choreRing) load(table string) {
	r.tool("load", "bench."+table, r.file, "--nodes", ringHost(0, 1))
}

// onSenders runs a command of nodetool on the nodes that keep hints for the last one.
func (r *choreRing) onSenders(command string) {
	for i := range 2 {
		r.tool("nodetool", "-h", ringHost(0, i+1), command)
	}
}

// awaitRows repeats a query on one node until it returns a number of rows.
func (r *choreRing) awaitRows(node, rows int, query string) {
	if r.err != nil {
		return
	}
	s, err := r.nodes[node].connect(func(c *gocql.ClusterConfig) { c.HostFilter = gocql.WhiteListHostFilter(ringHost(0, node+1)) })
	if r.err = err; err != nil {
		return
	}
	defer s.Close()
	for begun := time.Now(); time.Since(begun) < 5*time.Minute; time.Sleep(10 * time.Millisecond) {
		it := s.Query(query).Iter()
		found := it.NumRows()
		if r.err = it.Close(); r.err != nil || found == rows {
			return
		}
	}
	r.err = fmt.Errorf("%s never returns %d rows", query, rows)
}
