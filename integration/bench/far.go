package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

const (
	farTrip = 80 * time.Millisecond
	farRows = 2000
)

// farKind is a kind of statement. A ? in its text is a number that changes with each run.
type farKind struct {
	name  string
	level gocql.Consistency
	text  string
	rows  int
	// goal is the most round trips that it may take. wide says that its processor time is measured too.
	goal int
	wide bool
}

func farKinds() []farKind {
	hundred := make([]string, 100)
	for i := range hundred {
		hundred[i] = strconv.Itoa(i)
	}
	const lock = "INSERT INTO far.locks (k, v) VALUES (?, 0) IF NOT EXISTS"
	return []farKind{
		{"read", gocql.Quorum, "SELECT * FROM far.t WHERE k = 1", 1, 1, false},
		{"scan of 7 rows", gocql.Quorum, "SELECT * FROM far.small", 7, 1, true},
		{"scan of 2,000 rows", gocql.Quorum, "SELECT * FROM far.t", farRows, 2, true},
		{"count of 2,000 rows", gocql.Quorum, "SELECT count(*) FROM far.t", 1, 2, true},
		{"filter, 20 rows", gocql.Quorum, "SELECT k FROM far.t WHERE w > 98 ALLOW FILTERING", 20, 1, true},
		{"SAI, 20 rows", gocql.Quorum, "SELECT k FROM far.t WHERE v = 3", 20, 1, true},
		{"classic index, 20 rows", gocql.Quorum, "SELECT k FROM far.t WHERE w = 3", 20, 1, true},
		{"SAI at ONE", gocql.One, "SELECT k FROM far.t WHERE v = 3", 20, 1, true},
		{"nearest ten at ONE", gocql.One, "SELECT k FROM far.t ORDER BY e ANN OF [1, 2] LIMIT 10", 10, 1, true},
		{"IN of 100 keys", gocql.Quorum, "SELECT * FROM far.t WHERE k IN (" + strings.Join(hundred, ", ") + ")", 100, 1, true},
		{"condition holds", gocql.Quorum, lock, 1, 3, false},
		{"condition fails", gocql.Quorum, lock, 1, 1, false},
		{"read at SERIAL", gocql.Serial, "SELECT * FROM far.locks WHERE k = ?", 1, 1, false},
	}
}

func (k *farKind) run(t *target, i int) error {
	q := t.driver.Query(k.text).Consistency(k.level)
	if strings.Contains(k.text, "?") {
		q = q.Bind(i)
	}
	return expect(k.rows, q)
}

// runFar measures rings with three replicas: round trips with a delay between the nodes, and processor time without one.
func runFar(bin, dir string) error {
	var d distance
	defer d.close()
	var targets []*target
	defer func() {
		for _, t := range targets {
			t.stop()
		}
	}()
	for i, program := range []string{bin, *before, "cassandra"} {
		if program == "" || i == 2 && *skip {
			continue
		}
		t := &target{name: []string{"helenus", "before", "cassandra"}[i], stop: func() {}}
		targets = append(targets, t)
		if err := t.launchFar(&d, *far, 40+2*i, program, dir, ""); err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
		if err := t.fillFar(); err != nil {
			return err
		}
	}
	if err := farCosts(targets); err != nil {
		return err
	}
	d.delay.Store(int64(farTrip / 2))
	return farTrips(targets)
}

// launchFar starts the nodes at 127.0.net.x, and their relays in the next net.
func (t *target) launchFar(d *distance, nodes, net int, program, dir, yaml string) error {
	seed := fmt.Sprintf("127.0.%d.1", net+1)
	for i := 1; i <= nodes; i++ {
		host, relay := fmt.Sprintf("127.0.%d.%d", net, i), fmt.Sprintf("127.0.%d.%d", net+1, i)
		if err := d.relay(relay+":7000", host+":7000"); err != nil {
			return err
		}
		start := ringHelenus
		if program == "cassandra" {
			start = farCassandra
		}
		n, err := start(program, dir, host, seed, yaml+"broadcast_address: "+relay+"\n")
		if err != nil {
			return err
		}
		t.add(n)
	}
	t.addr = fmt.Sprintf("127.0.%d.1:9042", net)
	return nil
}

func farCassandra(_, _, host, seed, yaml string) (*target, error) {
	call := func(verb string) (string, error) {
		cmd := exec.Command(filepath.Join("oracle", "cassandra"), verb)
		cmd.Env = append(os.Environ(), "JUDGE_HEAP=2048M", "JUDGE_HOST="+host, "JUDGE_SEED="+seed, "JUDGE_YAML="+yaml+"auto_bootstrap: false\npaxos_variant: v2\n")
		out, err := cmd.CombinedOutput()
		if err != nil {
			err = fmt.Errorf("%w: %s", err, out)
		}
		return strings.TrimSpace(string(out)), err
	}
	stop := func() { _, _ = call("clean") }
	stop()
	_, first := call("start")
	text, second := call("pid")
	pid, third := strconv.Atoi(text)
	if err := errors.Join(first, second, third); err != nil {
		stop()
		return nil, err
	}
	return &target{pids: []int{pid}, stop: stop}, nil
}

// fillFar makes the tables. The client talks to the first node alone.
func (t *target) fillFar() (err error) {
	t.driver, err = t.connect(func(c *gocql.ClusterConfig) {
		c.Consistency, c.NumConns, c.WriteCoalesceWaitTime = gocql.All, 1, 0
		c.HostFilter, c.MaxWaitSchemaAgreement = gocql.WhiteListHostFilter(t.addr), 10*time.Second
	})
	if err != nil {
		return err
	}
	err = t.define("CREATE KEYSPACE far WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}",
		"CREATE TABLE far.t (k int PRIMARY KEY, v int, w int, e vector<float, 2>)", "CREATE INDEX ON far.t (v) USING 'sai'", "CREATE INDEX ON far.t (w)",
		"CREATE INDEX ON far.t (e) USING 'sai'", "CREATE TABLE far.small (k int PRIMARY KEY)", "CREATE TABLE far.locks (k int PRIMARY KEY, v int)")
	if err != nil {
		return err
	}
	for tries := 10; ; tries-- { // Cassandra's nodes refuse the first writes until all of them have the tables
		err = errors.Join(t.fill(7, "INSERT INTO far.small (k) VALUES (?)", func(i int) []any { return []any{i} }),
			t.fill(farRows, "INSERT INTO far.t (k, v, w, e) VALUES (?, ?, ?, ?)", func(i int) []any { return []any{i, i % 100, i % 100, []float32{1, float32(i) / 100}} }))
		if err == nil || tries == 0 {
			return err
		}
		time.Sleep(3 * time.Second)
	}
}

func farHead(what string, targets []*target) {
	fmt.Printf("\n%-44s", fmt.Sprintf("%d nodes, %s", *far, what))
	for _, t := range targets {
		fmt.Printf(" %12s", t.name)
	}
	fmt.Println()
}

// farCosts prints the processor time of all nodes for each statement that spans the ring.
func farCosts(targets []*target) error {
	var kinds []farKind
	for _, k := range farKinds() {
		if k.wide && wanted(k.name) {
			kinds = append(kinds, k)
		}
	}
	if t := targets[len(targets)-1]; t.name == "cassandra" {
		for _, k := range kinds {
			// Errors do not count: cold nodes time out.
			_, _ = t.drive(2, time.Duration(*warmup)*time.Second/time.Duration(len(kinds)), func() error { _ = k.run(t, 0); return nil })
		}
	}
	farHead("processor time", targets)
	for _, k := range kinds {
		costs := make([]float64, len(targets))
		for i, t := range targets {
			var all []float64
			for range *rounds {
				if err := t.awaitRest(targets); err != nil {
					return err
				}
				f, err := t.drive(2, time.Duration(*seconds)*time.Second, func() error { return k.run(t, 0) })
				if err != nil {
					return err
				}
				all = append(all, f.CPU/1000)
			}
			costs[i] = median(all)
		}
		line(k.name, "ms", costs)
	}
	return nil
}

// farTrips prints the median time of each kind of statement, in round trips. It fails where Helenus misses its goal.
func farTrips(targets []*target) (missed error) {
	farHead(fmt.Sprint("round trips of ", farTrip), targets)
	for _, k := range farKinds() {
		fmt.Printf("%-44s", k.name)
		for _, t := range targets {
			var took []float64
			var err error
			for i := 0; i < 5 && err == nil; i++ {
				began := time.Now()
				err = k.run(t, i)
				took = append(took, float64(time.Since(began))/float64(farTrip))
			}
			switch {
			case t.name == "helenus" && (err != nil || median(took) > float64(k.goal)+0.5):
				missed = errors.Join(missed, fmt.Errorf("%s: %.1f round trips, and the goal is %d", k.name, median(took), k.goal), err)
				fallthrough
			case err == nil:
				fmt.Printf(" %12.1f", median(took))
			default:
				fmt.Printf(" %12s", "fails")
			}
		}
		fmt.Println()
	}
	return missed
}
