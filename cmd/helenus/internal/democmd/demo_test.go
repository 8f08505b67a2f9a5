package democmd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/bench"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// demoTalk is a demo that a test talks to.
type demoTalk struct {
	t     *testing.T
	in    *io.PipeWriter
	lines chan string
}

// say sends a command, unless it is empty, and returns the first output line that contains want.
func (d *demoTalk) say(command, want string) string {
	d.t.Helper()
	if command != "" {
		if _, err := io.WriteString(d.in, command+"\n"); err != nil {
			d.t.Fatal(err)
		}
	}
	for end := time.After(harness.Patience); ; {
		select {
		case line, ok := <-d.lines:
			if !ok {
				d.t.Fatalf("%s: the demo ended before %q came", command, want)
			}
			if strings.Contains(line, want) {
				return line
			}
		case <-end:
			d.t.Fatalf("%s: %q does not come", command, want)
		}
	}
}

// awaitStatus repeats the command status until the line of a node contains want.
func (d *demoTalk) awaitStatus(node, want string) {
	d.t.Helper()
	harness.AwaitSuccess(d.t, func() error {
		if line := d.say("status", node); !strings.Contains(line, want) {
			return fmt.Errorf("%q is not in %q", want, line)
		}
		return nil
	})
}

// startDemo runs a demo until the test ends. The demo must end with its input.
func startDemo(t *testing.T, nodes int) *demoTalk {
	in, commands := io.Pipe()
	answers, out := io.Pipe()
	d := &demoTalk{t: t, in: commands, lines: make(chan string, 100)}
	go func() {
		defer close(d.lines)
		for s := bufio.NewScanner(answers); s.Scan(); {
			d.lines <- s.Text()
		}
	}()
	ended := make(chan error, 1)
	go func() {
		err := runDemo(context.Background(), &demoFlags{nodes: nodes}, in, out)
		ended <- err
		out.CloseWithError(err)
	}()
	t.Cleanup(func() {
		if err := errors.Join(commands.Close(), <-ended); err != nil {
			t.Error(err)
		}
	})
	return d
}

// awaitConsole repeats a call of the console until its answer satisfies a condition.
func awaitConsole[T any](t *testing.T, url, call string, holds func(T) bool) {
	t.Helper()
	waited := harness.AwaitSuccess(t, func() error {
		var answer T
		res, err := http.Post(url+"console/"+call, "application/json", strings.NewReader("{}"))
		if err == nil {
			err = errors.Join(json.NewDecoder(res.Body).Decode(&answer), res.Body.Close())
		}
		if err == nil && !holds(answer) {
			err = fmt.Errorf("%s: %+v", call, answer)
		}
		return err
	})
	if waited > harness.TimeLimit(time.Minute/2) { // the nodes gossip their loads each minute anyway
		t.Errorf("%s is right only after %v", call, waited)
	}
}

// TestDemoAsInReadme takes the steps of the README beside a load, and looks at the console after them.
func TestDemoAsInReadme(t *testing.T) {
	harness.Tier2(t)
	t.Setenv("HELENUS_READ_REQUEST_TIMEOUT", "20s")
	t.Setenv("HELENUS_WRITE_REQUEST_TIMEOUT", "20s")
	d := startDemo(t, 3)
	first, console := strings.Fields(d.say("", "node 1"))[3], strings.Fields(d.say("", "Console:"))[1]
	loaded := func(s admin.Status) bool {
		return len(s.Members) == 3 && sliceutil.All(s.Members, func(m admin.Member) bool { return m.Load > 0 })
	}
	awaitConsole(t, console, "cluster", loaded)

	ctx, stop := context.WithCancel(t.Context())
	var report *bench.Report
	var load errgroup.Group
	load.Go(func() (err error) {
		report, err = bench.Run(ctx, bench.Options{Addr: first, Workload: "mixed", Rate: 200, Workers: 4, Consistency: cql.One, Duration: time.Hour})
		return err
	})
	served := func(v struct{ Writes struct{ Count int } }) bool { return v.Writes.Count > 50 }
	awaitConsole(t, console, "load", served)
	d.say("kill 2", "Node 2 is dead.")
	d.say("revive 2", "Node 2 is back")
	d.say("add", "Node 4 is in the ring")
	d.say("remove 1", "Node 1 has left")
	awaitConsole(t, console, "cluster", loaded)
	awaitConsole(t, console, "load", served) // by node 2
	stop()
	if err := load.Wait(); err != nil || report.Errors > 0 || report.Failovers == 0 {
		t.Errorf("the load: %+v, %v", report, err)
	}

	d.say("kill 2", "Node 2 is dead.")
	awaitConsole(t, console, "node", func(v struct{ Address string }) bool { return v.Address == "127.0.0.3" || !spareport.HasAddresses() })
	for path, want := range map[string]int{"console/node": http.StatusForbidden, "v1/drain": http.StatusNotFound} {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, console+path, nil)
		r.Host = "other.example"
		r.Header.Set("Content-Type", "application/json")
		if res, err := http.DefaultClient.Do(r); err != nil || res.Body.Close() != nil || res.StatusCode != want {
			t.Errorf("%s under a foreign name: %v, %v", path, res, err)
		}
	}
}

func TestDemoTakesSettings(t *testing.T) {
	harness.Tier2(t)
	for name, value := range map[string]string{
		"HELENUS_MATERIALIZED_VIEWS_ENABLED": "true", "HELENUS_SUPERUSER_PASSWORD": "sesame", "HELENUS_SUPERUSER_NAME": "boss",
		"HELENUS_RPC_ADDRESS": "127.0.0.77", "HELENUS_PORT": "1", "HELENUS_NONSENSE": "1", "CASSANDRA_NUM_TOKENS": "4",
	} {
		t.Setenv(name, value)
	}
	d := startDemo(t, 2)
	for _, line := range []string{
		"CASSANDRA_NUM_TOKENS has no effect", "Unknown environment variable HELENUS_NONSENSE", "HELENUS_PORT has no effect", "HELENUS_RPC_ADDRESS has no effect",
		"node 1  CQL 127.0.0.1:", "role boss", "materialized_views_enabled, superuser_name, superuser_password",
	} {
		d.say("", line)
	}
	d.say("CREATE MATERIALIZED VIEW shop.by_id AS SELECT * FROM shop.items WHERE category IS NOT NULL AND id IS NOT NULL PRIMARY KEY (id, category);\n"+
		"SELECT view_name FROM system_schema.views;", " by_id")

	t.Setenv("HELENUS_CQL_DIALECT", "7")
	if err := runDemo(t.Context(), &demoFlags{nodes: 1}, nil, io.Discard); err == nil || !strings.Contains(err.Error(), "HELENUS_CQL_DIALECT") {
		t.Errorf("a wrong value: %v", err)
	}
}

// TestDemo kills, revives and cuts off nodes, and looks at it with a client.
func TestDemo(t *testing.T) {
	harness.Tier2(t)
	d := startDemo(t, 3)
	address := func(line string) string { return strings.Fields(line)[3] }
	first, second := address(d.say("", "node 1")), address(d.say("", "node 2"))
	page, err := http.Get(strings.Fields(d.say("", "Console:"))[1])
	if err != nil || page.StatusCode != http.StatusOK {
		t.Fatal("the console:", page, err)
	}
	page.Body.Close()
	write := func(address string, level cql.Consistency) error {
		return bench.Execute(t.Context(), address, level, "INSERT INTO shop.items (category, id, name) VALUES ('toys', 9, 'ball')")
	}
	if err := write(second, cql.All); err != nil {
		t.Error(err)
	}
	d.say("add", "Node 4 is in the ring")
	d.say("remove 3", "Node 3 has left")
	if err := write(second, cql.All); err != nil {
		t.Error(err)
	}
	d.say("kill 2", "Node 2 is dead.")
	d.say("kill 2", "already")
	d.say("add", "revive 2 first")
	d.say("remove 4", "revive 2 first")
	d.say("SELECT name FROM shop.items\n WHERE category = 'toys' AND id = 9;", "ball")
	d.say("kil 2", "There is no")
	if err := write(first, cql.Quorum); err != nil {
		t.Error(err)
	}
	if err := write(second, cql.One); err == nil {
		t.Error("a dead node serves clients")
	}
	d.say("revive 2", "Node 2 is back")
	harness.AwaitSuccess(t, func() error { return write(second, cql.All) })
	d.say("partition 1", "Node 1 is cut off")
	d.awaitStatus("node 1", "up, cut off, reaches no other")
	if err := write(first, cql.One); err != nil {
		t.Errorf("a node that is cut off does not serve its clients: %v", err)
	}
	if err := write(first, cql.Quorum); err == nil {
		t.Error("a node that is cut off writes at QUORUM")
	}
	d.say("add", "heal first")
	d.say("slowdisk 2", "The disk of node 2 is slow")
	d.say("slowlink 2", "The link of node 2 is slow")
	d.say("heal", "can reach each other")
	d.awaitStatus("node 1", "up, reaches 2 and 4")
	d.say("USE shop;\nkill 1", "Node 1 is dead.")
	d.say("kill 2", "Node 2 is dead.")
	d.say("revive 1", "Node 1 is back")
	d.say("DESCRIBE TABLES", "items")
	d.say("revive 3", "takes the number of a node")
}
