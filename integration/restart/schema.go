package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

const (
	// fewTables is the size of the schema with which the large one is compared.
	fewTables = 100
	// A statement is timed in rounds of repeats each.
	rounds, repeats = 20, 20
	// idleFor includes one of the node's looks at all tables, which come every minute.
	idleFor = 65 * time.Second

	createKeyspace = "CREATE KEYSPACE %s WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
	createTable    = "CREATE TABLE %s (k int, c int, a text, b text, d int, e bigint, PRIMARY KEY (k, c))"
	insertRow      = "INSERT INTO %s (k, c, a) VALUES (1, 1, 'a')"
)

// schemaStatements are timed in this order. # stands for a number. Together they leave the schema as it was.
var schemaStatements = []struct{ name, text string }{
	{"CREATE TABLE", fmt.Sprintf(createTable, "k0.m#")},
	{"ALTER TABLE", "ALTER TABLE k0.m# ADD f int"},
	{"CREATE INDEX", "CREATE INDEX ON k0.m# (d)"},
	{"CREATE TYPE", "CREATE TYPE k0.u# (a int)"},
	{"ALTER TYPE", "ALTER TYPE k0.u# ADD b int"},
	{"DROP TYPE", "DROP TYPE k0.u#"},
	{"one table's columns", "SELECT * FROM system_schema.columns WHERE keyspace_name = 'k0' AND table_name = 'm#'"},
	{"a page of all columns", "SELECT * FROM system_schema.columns"},
	{"DESCRIBE TABLE", "DESCRIBE TABLE k0.m#"},
	{"a page of DESCRIBE SCHEMA", "DESCRIBE SCHEMA"},
	{"TRUNCATE", "TRUNCATE k0.m#"},
	{"DROP TABLE", "DROP TABLE k0.m#"},
}

// schemaRun drives a node through gocql, which checks the schema's version after each change.
type schemaRun struct {
	node    *node
	session *gocql.Session
	err     error // the first failure; nothing is sent after it
}

// runSchema prints what statements, starts and idleness cost with a large schema.
func (m *measure) runSchema() error {
	n, err := m.start()
	if err != nil {
		return err
	}
	defer func() { _ = n.cmd.Process.Kill() }() // it may have ended
	cluster := gocql.NewCluster(n.address)
	cluster.Timeout, cluster.PageSize = time.Minute, 100
	r := &schemaRun{node: n}
	if r.session, err = cluster.CreateSession(); err != nil {
		return err
	}
	defer r.session.Close()
	r.grow(0, fewTables, m.perKeyspace)
	few := r.timeAll()
	r.grow(fewTables, m.schema, m.perKeyspace)
	many := r.timeAll()
	if r.err != nil {
		return r.err
	}
	fmt.Printf("%-28s %27s %20d tables\n", "µs of processor (and clock)", fmt.Sprint(fewTables, " tables"), m.schema)
	for i := range few {
		fmt.Printf("%-28s %s %s\n", few[i].name, few[i], many[i])
	}
	r.session.Close()
	for _, end := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		if err := n.end(end); err != nil {
			return err
		}
		next, err := m.start()
		if err != nil {
			return err
		}
		n = next
		fmt.Printf("%s, then ready after %d ms, %d ms of CPU, %s resident\n", end, n.took.Milliseconds(), n.cpu.Milliseconds(), mib(n.resident))
	}
	if m.idle {
		before := n.ran()
		time.Sleep(idleFor)
		_, resident := used(n.cmd.Process.Pid)
		fmt.Printf("idle for %s: %d ms of CPU, %s resident\n", idleFor, (n.ran() - before).Milliseconds(), mib(resident))
	}
	return n.end(syscall.SIGTERM)
}

// exec runs a statement and reads its first page.
func (r *schemaRun) exec(format string, args ...any) {
	if r.err == nil {
		text := fmt.Sprintf(format, args...)
		if err := r.session.Query(text).PageState(nil).Iter().Close(); err != nil {
			r.err = fmt.Errorf("%s: %w", text, err)
		}
	}
}

// grow creates the tables with the numbers [from, to).
func (r *schemaRun) grow(from, to, perKeyspace int) {
	for i := from; i < to; i++ {
		keyspace := fmt.Sprint("k", i/perKeyspace)
		if i%perKeyspace == 0 {
			r.exec(createKeyspace, keyspace)
		}
		r.exec(createTable, fmt.Sprint(keyspace, ".t", i))
	}
}

// cost is what some runs of a statement took.
type cost struct {
	name       string
	cpu, clock time.Duration
	runs       int64
}

func (c cost) String() string {
	return fmt.Sprintf("%18d (%6d)", c.cpu.Microseconds()/c.runs, c.clock.Microseconds()/c.runs)
}

// time adds some runs of f to c.
func (r *schemaRun) time(c *cost, runs int, f func(i int)) {
	cpu, began := r.node.ran(), time.Now()
	for i := range runs {
		f(i)
	}
	c.clock += time.Since(began)
	c.cpu += r.node.ran() - cpu
	c.runs += int64(runs)
}

func (r *schemaRun) timeAll() []cost {
	costs := make([]cost, len(schemaStatements))
	cycle := cost{name: "a test suite's cycle"}
	for range rounds {
		for i, s := range schemaStatements {
			costs[i].name = s.name
			r.time(&costs[i], repeats, func(n int) { r.exec("%s", strings.ReplaceAll(s.text, "#", strconv.Itoa(n))) })
		}
		r.time(&cycle, 1, func(int) { r.cycle() })
	}
	return append(costs, cycle)
}

// cycle creates a keyspace and ten tables, writes to each, truncates them and drops all.
func (r *schemaRun) cycle() {
	r.exec(createKeyspace, "suite")
	for _, format := range []string{createTable, insertRow, "TRUNCATE %s"} {
		for i := range 10 {
			r.exec(format, fmt.Sprint("suite.t", i))
		}
	}
	r.exec("DROP KEYSPACE suite")
}

// ran returns the processor time of a node's threads, more exactly than used.
func (n *node) ran() (sum time.Duration) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", n.cmd.Process.Pid)) // the pattern is valid
	for _, name := range files {
		b, _ := os.ReadFile(name) // a thread may have ended
		first, _, _ := strings.Cut(string(b), " ")
		ns, _ := strconv.ParseInt(first, 10, 64)
		sum += time.Duration(ns)
	}
	return sum
}
