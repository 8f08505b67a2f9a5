// Command clients runs seven real clients against a CQL server and prints a table of client by protocol version: checks
// passed, checks failed, or why the client is absent.
//
//	clients [-addr host:port] [-ring] [-only java,rust] [-quick] [-v]
//
// Without -addr it starts a Helenus. With -ring it starts three nodes that each hold a replica of everything, and the
// clients read and write at QUORUM. During each run a random node is killed and started again.
//
// The clients' dependencies (packages of pip, npm, Maven and cargo) are installed into .cache at the root of the
// repository and stay there. A client whose toolchain is missing is reported as absent, with the reason. With -quick
// nothing is installed, so a client that is not in the cache is absent, and each client runs once with its default
// settings.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/integration/clients/check"
	"github.com/helenusdb/helenus/integration/clients/install"
)

func main() {
	addr := flag.String("addr", "", "host:port of a running server; by default a Helenus is started")
	ring := flag.Bool("ring", false, "run against three nodes, one of which is killed during each run")
	only := flag.String("only", "", "clients to run, separated by commas; by default all")
	t := &table{}
	flag.BoolVar(&t.quick, "quick", false, "install nothing, and run each client once")
	flag.BoolVar(&t.verbose, "v", false, "print every check")
	flag.Parse()
	ok, err := run(*addr, *ring, *only, t)
	if err != nil {
		fmt.Fprintln(os.Stderr, "clients:", err)
	}
	if err != nil || !ok {
		os.Exit(1)
	}
}

func run(addr string, ring bool, only string, t *table) (good bool, err error) {
	s, err := serve(addr, ring)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	for _, c := range clients() {
		if only == "" || slices.Contains(strings.Split(only, ","), c.name) {
			t.client(c, s)
		}
	}
	t.print(os.Stdout)
	return t.failed == 0, nil
}

// table collects the results of the clients' runs.
type table struct {
	quick   bool
	verbose bool
	rows    []row
	notes   []string
	failed  int
}

// row is one client: the results for each version, or why it is absent.
type row struct {
	client string
	absent string
	cells  map[int]cell
}

// cell adds up the runs of one version, one for each compression.
type cell struct {
	runs, passed, failed, cannot int
}

func (t *table) client(c client, s *servers) {
	r := row{client: c.name, cells: map[int]cell{}}
	if err := c.install(install.Installer{Cached: t.quick}); err != nil {
		r.absent = err.Error()
		t.rows = append(t.rows, r)
		return
	}
	versions := c.versions
	if t.quick {
		versions = versions[:1]
	}
	for _, version := range versions {
		for _, compression := range c.compressions(version) {
			want := check.Want{Host: s.hosts, Port: s.port, Version: version, Compression: compression, Nodes: s.nodes}
			results, err := s.run(c, want)
			t.add(&r, want, results, err)
		}
	}
	t.rows = append(t.rows, r)
}

func (t *table) add(r *row, want check.Want, results []check.Result, err error) {
	where := fmt.Sprintf("%s %s %s", r.client, versionName(want.Version), orDefault(want.Compression))
	results = complete(results, err)
	c := r.cells[want.Version]
	c.runs++
	for _, res := range results {
		switch res.State {
		case check.OK:
			c.passed++
		case check.Cannot:
			c.cannot++
			if c.runs == 1 && len(r.cells) == 0 {
				t.notes = append(t.notes, fmt.Sprintf("%s cannot %s: %s", r.client, res.Name, res.Reason))
			}
		case check.Again:
			t.notes = append(t.notes, fmt.Sprintf("%s again %s: %s", where, res.Name, res.Reason))
		default:
			c.failed++
			t.failed++
			t.notes = append(t.notes, fmt.Sprintf("%s FAILED %s: %s", where, res.Name, res.Reason))
		}
		if t.verbose {
			fmt.Printf("%s\t%s\t%s\t%s\n", where, res.Name, res.State, res.Reason)
		}
	}
	r.cells[want.Version] = c
	fmt.Fprintf(os.Stderr, "%s: %d of %d\n", where, countOK(results), len(check.Names))
}

// complete adds a failed result for each check that a run did not reach.
func complete(results []check.Result, err error) []check.Result {
	why := "the run ended before it"
	if err != nil {
		why += ": " + err.Error()
	}
	for _, name := range check.Names {
		if !slices.ContainsFunc(results, func(r check.Result) bool { return r.Name == name && r.State != check.Again }) {
			results = append(results, check.Result{Name: name, State: check.Failed, Reason: why})
		}
	}
	return results
}

func countOK(results []check.Result) int {
	n := 0
	for _, r := range results {
		if r.State == check.OK {
			n++
		}
	}
	return n
}

func versionName(v int) string {
	if v == 0 {
		return "default"
	}
	return "v" + strconv.Itoa(v)
}

func orDefault(s string) string {
	if s == "" {
		return "default"
	}
	return s
}

// print prints the table: the checks passed out of those that the client can do, over all compressions.
func (t *table) print(w *os.File) {
	fmt.Fprintf(w, "\n%-8s", "client")
	versions := []int{0, 3, 4, 5}
	for _, v := range versions {
		fmt.Fprintf(w, " %-18s", versionName(v))
	}
	fmt.Fprintln(w)
	for _, r := range t.rows {
		fmt.Fprintf(w, "%-8s", r.client)
		if r.absent != "" {
			fmt.Fprintf(w, " absent: %s\n", r.absent)
			continue
		}
		for _, v := range versions {
			fmt.Fprintf(w, " %-18s", r.cells[v])
		}
		fmt.Fprintln(w)
	}
	for _, n := range t.notes {
		fmt.Fprintln(w, n)
	}
}

// String is the text of the cell in the table.
func (c cell) String() string {
	switch {
	case c.runs == 0:
		return "-"
	case c.failed == 0:
		return fmt.Sprintf("%d passed", c.passed)
	}
	return fmt.Sprintf("%d passed %d FAILED", c.passed, c.failed)
}
