package values

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/oracle"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// reader runs queries through a driver, and decodes all their values. It returns "" or an error's text for each query.
type reader func(t *testing.T, host string, queries []string) []string

// driverLimits matches the failures of drivers at values that are valid, and that Cassandra stores too.
var driverLimits = regexp.MustCompile(strings.Join([]string{
	`inf.Dec needs at least 4 bytes, while value has only 0`, // Go, at an empty decimal
	`reflect.Value.Type on zero Value`,                       // Go, at a null field of a nested tuple
	`of type .*list<.*: Length must be positive`,             // Python, at a null element of a frozen list, which the Go driver writes and reads
}, "|"))

// TestValues runs one node, with the Go driver.
func TestValues(t *testing.T) {
	for seed := range harness.Seeds(t, 1) {
		try(t, seed, 1, map[string]reader{"Go": readWithGo})
	}
}

// try runs the plan of one seed on a ring in which each node has all rows.
func try(t *testing.T, seed uint64, nodes int, readers map[string]reader) {
	env := []string{
		"HELENUS_MATERIALIZED_VIEWS_ENABLED=true", "HELENUS_USER_DEFINED_FUNCTIONS_ENABLED=true", "HELENUS_COMMITLOG_SYNC=periodic", "HELENUS_CQL_DIALECT=6.0",
	}
	ring, err := start.NewRingWith(nodes, env)
	must(t, err)
	defer func() { must(t, ring.Stop()) }()
	p := drawPlan(seed)
	client := oracle.NewRunner(ring.Nodes[0].Address)
	defer client.Close()
	send(t, client, []statement{
		{needed: true, text: fmt.Sprintf("CREATE KEYSPACE %s WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", keyspace, nodes)},
		{needed: true, text: "USE " + keyspace},
		{needed: true, text: "CREATE TABLE spare (id int PRIMARY KEY)"},
	})
	send(t, client, p.setup)
	onAllNodes(t, ring, "flush")

	// A driver is judged only on the tables whose good values it can read, because each driver lacks some types.
	readable := map[string][]string{}
	for name, read := range readers {
		for i, failure := range read(t, ring.Host(0), p.reads) {
			if failure == "" {
				readable[name] = append(readable[name], p.reads[i])
			}
		}
		if len(readable[name]) < len(p.reads)/3 {
			t.Fatalf("the %s driver reads the good values of only %d of %d tables", name, len(readable[name]), len(p.reads))
		}
	}

	send(t, client, []statement{p.createFeed()})
	accepted := send(t, client, p.flawed)
	load(t, ring, p)
	readFeed(t, ring, p)
	t.Logf("seed %d: of %d flawed writes, the node accepts %v", seed, len(p.flawed), accepted)
	for _, way := range ways {
		if accepted[way] == 0 {
			t.Errorf("no write of the kind %q is accepted", way)
		}
	}
	want := rowsOf(t, ring, p.reads)
	for _, steps := range [][]string{{"kill"}, {"flush"}, {"compact", "kill"}, {"snapshot -t saved", "import"}} {
		for _, step := range steps {
			if step == "import" {
				importAgain(t, ring, p)
			} else {
				onAllNodes(t, ring, step)
			}
		}
		for i, got := range rowsOf(t, ring, p.reads) {
			if !slices.Equal(got, want[i]) {
				t.Errorf("after %v, %s gives\n%s\nin place of\n%s", steps, p.reads[i], strings.Join(got, "\n"), strings.Join(want[i], "\n"))
			}
		}
	}
	for name, read := range readers {
		t.Logf("seed %d: the %s driver is judged on %d of %d tables", seed, name, len(readable[name]), len(p.reads))
		for i, failure := range read(t, ring.Host(0), readable[name]) {
			if failure != "" && !driverLimits.MatchString(failure) {
				t.Errorf("the %s driver fails at %s: %s", name, readable[name][i], failure)
			}
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// refusal matches the errors that blame the client: a failed function, bad syntax, and an invalid request.
var refusal = regexp.MustCompile(`^error 0x(1400|2000|2200) `)

// send runs statements at the level ALL, and counts the accepted ones by their way.
func send(t *testing.T, client *oracle.Runner, statements []statement) map[string]int {
	accepted := map[string]int{}
	for _, s := range statements {
		answer := ask(t, client, s.text)
		i := slices.IndexFunc(answer, func(line string) bool { return strings.HasPrefix(line, "error") })
		if i < 0 {
			accepted[s.way]++
		} else if s.needed || !refusal.MatchString(answer[i]) {
			t.Errorf("%s\n%s", s.text, answer[i])
		}
	}
	return accepted
}

func ask(t *testing.T, client *oracle.Runner, text string) []string {
	script, err := oracle.ParseScript(keyspace, "-- consistency ALL\n"+text+";\n")
	must(t, err)
	answer, err := client.Send(script.Steps[0])
	must(t, err)
	return answer
}

// rowsOf returns the answers to queries. It also runs each query for JSON, which makes the node decode the values.
func rowsOf(t *testing.T, ring *start.Ring, queries []string) (answers [][]string) {
	client := oracle.NewRunner(ring.Nodes[0].Address)
	defer client.Close()
	for _, query := range queries {
		answer := slices.Concat(ask(t, client, query), ask(t, client, strings.Replace(query, "*", "JSON *", 1)))
		for _, line := range answer {
			// Package oracle has a decoder of its own, which marks the bytes that are not of their type.
			if strings.HasPrefix(line, "error") || strings.Contains(line, "!") {
				t.Errorf("%s: %s", query, line)
			}
		}
		answers = append(answers, answer)
	}
	return answers
}

// trouble matches the lines of a log that fail the test.
var trouble = regexp.MustCompile(`(?m)^.*(\bERROR\b|panic).*$`)

// onAllNodes runs a verb of nodetool on each node. For "kill", it kills each node, reads its log and starts it again.
func onAllNodes(t *testing.T, ring *start.Ring, verb string) {
	for i, node := range ring.Nodes {
		if verb == "kill" {
			must(t, ring.Kill(i))
			if lines := trouble.FindAllString(node.Log(), 5); lines != nil {
				t.Errorf("the log has:\n%s", strings.Join(lines, "\n"))
			}
			must(t, ring.Restart(i))
			continue
		}
		nodetool(t, ring, i, append(strings.Fields(verb), keyspace)...)
	}
	client := oracle.NewRunner(ring.Nodes[0].Address)
	defer client.Close()
	harness.Await(t, "all nodes answer", func() bool { return strings.HasPrefix(ask(t, client, "SELECT * FROM "+keyspace+".spare")[0], "rows") })
}

func readWithGo(t *testing.T, host string, queries []string) (failures []string) {
	session, err := gocql.NewCluster(host).CreateSession()
	must(t, err)
	defer start.CloseSession(session)
	read := func(query string) (failure string) {
		defer func() { // the driver panics at a type that Go cannot express, such as a map whose keys are lists
			if r := recover(); r != nil {
				failure = fmt.Sprint(r)
			}
		}()
		if _, err := session.Query(query).Iter().SliceMap(); err != nil {
			return err.Error()
		}
		return ""
	}
	for _, query := range queries {
		failures = append(failures, read(query))
	}
	return failures
}
