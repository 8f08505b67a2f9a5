// Command suites runs the drivers' own integration tests against a CQL server. It lists the tests that pass on
// Cassandra and fail here, with the reasons.
//
//	suites [-addr host] [-ring | -ccm] [-only gocql1,gocql2,node] [-run regexp] [-record]
//
// The command drops the server's keyspaces. Without -addr it starts a Helenus at 127.0.7.1:9042, since the suites
// cannot use another port. With -ring it starts three nodes with a replication factor of 3, and runs only the gocql
// suites, with every protocol version and compression that they support. baseline/ lists the tests that pass on
// Cassandra. -record writes it again from a run against a Cassandra in data center dc1, with user functions and
// materialized views enabled.
//
// With -ccm it runs the tests that start their own clusters, with the real ccm. These are the Node.js driver's tests,
// and gocql's tests with the build tag ccm. Each failure there must have its cause in baseline/causes.txt.
//
// The sources come from the Go module cache. The Node.js driver's sources come from NODE_DRIVER_SOURCE or a clone of
// the driver's repository, since its npm package has no tests.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"

	"github.com/helenusdb/helenus/integration/start"
)

// listenAddress is the address of the Helenus that this command starts. Port and data center are those that the suites
// expect.
const listenAddress = "127.0.7.1"

// nobody is an address where nothing listens.
const nobody = "127.0.7.99"

// chosen matches the tests to run.
var chosen = regexp.MustCompile("")

func main() {
	addr := flag.String("addr", "", "host of the server, which listens at 9042, or hosts with commas between; without it a Helenus is started")
	ring := flag.Bool("ring", false, "run against three nodes")
	only := flag.String("only", "", "suites to run, with commas between; without it all")
	record := flag.Bool("record", false, "write what passes as the baseline")
	own := flag.Bool("ccm", false, "run the tests that start their own clusters at 127.0.0.1 and up")
	flag.Func("run", "only the tests of gocql and the files of Node.js that match", func(s string) (err error) {
		chosen, err = regexp.Compile(s)
		return err
	})
	flag.Parse()
	var ok bool
	var err error
	if *own {
		ok, err = runOnCCM(*only)
	} else {
		ok, err = run(*addr, *only, *ring, *record)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "suites:", err)
	}
	if err != nil || !ok {
		os.Exit(1)
	}
}

// suite is one driver's tests.
type suite struct {
	name     string
	how      string                                     // version and compression, for suites that run several times; the first run makes the baseline
	baseline string                                     // file that lists the tests which pass on Cassandra
	need     int                                        // how many tests of the baseline must pass
	run      func(host string) (map[string]test, error) // an error says why the suite cannot run
}

// test is the outcome of one test.
type test struct {
	state  string // PASS, FAIL or SKIP
	reason string
}

// The versions of gocql whose suites are run.
var (
	gocql1 = gocqlSuite{module: "github.com/gocql/gocql", version: "v1.7.0", nodes: 1, proto: 4}
	gocql2 = gocqlSuite{module: "github.com/apache/cassandra-gocql-driver/v2", version: "v2.1.2", nodes: 1, proto: 5}
)

func suites() []suite {
	return []suite{
		{"gocql1", "", "gocql1", 75, gocql1.run},
		{"gocql2", "", "gocql2", 100, gocql2.run},
	}
}

// ringSuites are the suites that can run against several nodes.
func ringSuites() []suite {
	var out []suite
	add := func(name string, g gocqlSuite, need, proto int, compressors ...string) {
		for _, c := range compressors {
			g.nodes, g.proto, g.compressor = 3, proto, c
			how := fmt.Sprintf("v%d %s", proto, cmp.Or(c, "none"))
			out = append(out, suite{name, how, name + "-ring", need, g.run})
		}
	}
	add("gocql1", gocql1, 85, 4, "", "snappy")
	add("gocql2", gocql2, 120, 5, "", "lz4")
	add("gocql2", gocql2, 112, 4, "", "snappy", "lz4") // eight tests apply only to version 5
	return out
}

// serve starts the node or nodes for the suites, and returns their addresses.
func serve(ring bool) (hosts string, stop func() error, err error) {
	for _, name := range []string{"HELENUS_MATERIALIZED_VIEWS_ENABLED", "HELENUS_USER_DEFINED_FUNCTIONS_ENABLED"} {
		if err := os.Setenv(name, "true"); err != nil {
			return "", nil, err
		}
	}
	place := []string{"--dc", "dc1", "--rack", "r1"}
	if !ring {
		n, err := start.Helenus(append(place, "--listen-address", listenAddress, "--port", "9042")...)
		if err != nil {
			return "", nil, err
		}
		return listenAddress, n.Stop, nil
	}
	r, err := start.NewRing(3, place...)
	if err != nil {
		return "", nil, err
	}
	return strings.Join([]string{r.Host(0), r.Host(1), r.Host(2)}, ","), r.Stop, nil
}

func run(addr, only string, ring, record bool) (good bool, err error) {
	if addr == "" {
		var stop func() error
		if addr, stop, err = serve(ring); err != nil {
			return false, err
		}
		defer func() { err = errors.Join(err, stop()) }()
	}
	list := suites()
	if ring {
		list = ringSuites()
	}
	good = true
	recorded := map[string]bool{}
	for _, s := range list {
		if only != "" && !slices.Contains(strings.Split(only, ","), s.name) || recorded[s.baseline] {
			continue
		}
		got, err := s.run(addr)
		if err != nil {
			fmt.Printf("%s: absent: %v\n", s.title(), err)
			continue
		}
		if record {
			recorded[s.baseline] = true
			// Tests that pass where no server listens say nothing about a server.
			alone, err := s.run(nobody)
			if err != nil {
				return false, err
			}
			for name, t := range alone {
				if t.state == "PASS" {
					delete(got, name)
				}
			}
		}
		ok, err := judge(s, got, record)
		if err != nil {
			return false, err
		}
		good = good && ok
	}
	return good, nil
}

// title is the name of the suite in the output.
func (s suite) title() string { return strings.TrimSpace(s.name + " " + s.how) }

// judge compares a run with the baseline, or records it as the baseline.
func judge(s suite, got map[string]test, record bool) (bool, error) {
	path := filepath.Join(start.Root(), "integration", "suites", "baseline", s.baseline+".txt")
	names := make([]string, 0, len(got))
	for name := range got {
		names = append(names, name)
	}
	sort.Strings(names)
	if record {
		var b strings.Builder
		for _, name := range names {
			if got[name].state == "PASS" {
				fmt.Fprintln(&b, name)
			} else {
				fmt.Printf("%s: %s %s: %s\n", s.title(), got[name].state, name, got[name].reason)
			}
		}
		fmt.Printf("%s: %d of %d pass\n", s.title(), strings.Count(b.String(), "\n"), len(names))
		return true, os.WriteFile(path, []byte(b.String()), 0o644)
	}
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) { // there is no baseline for three nodes, so that for one is used
		data, err = os.ReadFile(filepath.Join(filepath.Dir(path), s.name+".txt"))
	}
	if err != nil {
		return false, err
	}
	baseline := strings.Split(strings.TrimSpace(string(data)), "\n")
	passed := 0
	for _, name := range baseline {
		t, ran := got[name]
		switch {
		case t.state == "PASS":
			passed++
		case !ran:
			fmt.Printf("%s: FAIL %s: did not run\n", s.title(), name)
		default:
			fmt.Printf("%s: %s %s: %s\n", s.title(), t.state, name, t.reason)
		}
	}
	more := 0
	for _, name := range names {
		if got[name].state == "PASS" && !slices.Contains(baseline, name) {
			more++
		}
	}
	fmt.Printf("%s: %d of the %d that pass on Cassandra pass, %d wanted; %d others pass\n",
		s.title(), passed, len(baseline), s.need, more)
	return passed >= s.need, nil
}
