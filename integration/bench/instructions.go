package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// Times scatter too much to show that a request has become a few percent dearer. Counts of instructions do not. Virtual machines often
// lack the processor's counters, so valgrind counts them. It sees only the program's own instructions, and not the kernel's.

// instructionBudget has the most instructions and system calls that each kind of request may take on amd64.
//
//go:embed results/instructions.json
var instructionBudget []byte

// countedRequest is a kind of request. Each round repeats it so many times, with the same values.
type countedRequest struct {
	name, text string
	// burst is the number of requests that are sent together, as a busy client does.
	times, burst, rows int
	values             func(i int) []any
}

const countedRows = 20_000

func countedRequests(set *vectorSet) []countedRequest {
	v := noise(100)
	return []countedRequest{
		{"write", "INSERT INTO bench.rows (k, c, v) VALUES (?, ?, ?)", 4000, 100, 0, func(i int) []any { return []any{i % 200, i / 200, v} }},
		{"read", "SELECT k, c, v FROM bench.rows WHERE k = ? AND c = ?", 4000, 100, 1, func(i int) []any { return []any{i % 200, i / 200} }},
		{"sstable", "SELECT n FROM bench.indexed WHERE k = ?", 4000, 100, 1, func(i int) []any { return []any{i} }},
		{"range", "SELECT k FROM bench.indexed WHERE n >= ? AND n < ?", 400, 1, found, func(i int) []any { return []any{40 * i, 40*i + found} }},
		{"vector", fmt.Sprint("SELECT k FROM bench.indexed ORDER BY v ANN OF ? LIMIT ", nearest), queries, 1, nearest, func(i int) []any { return []any{set.queries[i]} }},
	}
}

func runInstructions(bin, dir string) error {
	var budget map[string]map[string]float64
	if err := json.Unmarshal(instructionBudget, &budget); err != nil {
		return err
	}
	const instructions, calls = "instructions", "system calls"
	set := synthetic("vectors", countedRows, 16)
	requests, counts := countedRequests(set), map[string]map[string][]float64{instructions: {}, calls: {}}
	for i, program := range slices.DeleteFunc([]string{bin, *before}, func(p string) bool { return p == "" }) {
		name := []string{"helenus", "before"}[i]
		if err := prepareCounted(name, program, dir, set); err != nil {
			return err
		}
		if err := countInstructions(name, program, dir, requests, counts[instructions]); err != nil {
			return err
		}
		if err := countSystemCalls(name, program, dir, requests, counts[calls]); err != nil {
			return err
		}
	}
	var over error
	for _, unit := range []string{instructions, calls} {
		for _, q := range requests {
			if line(q.name, unit, counts[unit][q.name]); counts[unit][q.name][0] > budget[unit][q.name] {
				over = errors.Join(over, fmt.Errorf("%s exceeds its budget of %v %s in results/instructions.json", q.name, budget[unit][q.name], unit))
			}
		}
	}
	return over
}

// prepareCounted fills a node's folder at full speed.
func prepareCounted(name, program, dir string, set *vectorSet) error {
	t, err := launchHelenus(name, program, dir, indexSettings)
	if err != nil {
		return err
	}
	defer t.stop()
	if t.driver, err = t.connect(); err != nil {
		return err
	}
	defer t.driver.Close()
	err = t.define(createKeyspace(keyspace), "CREATE TABLE bench.rows (k bigint, c bigint, v blob, PRIMARY KEY (k, c))",
		"CREATE TABLE bench.indexed (k int PRIMARY KEY, n int, v vector<float, 128>)",
		"CREATE INDEX ON bench.indexed (n) USING 'sai'", "CREATE INDEX ON bench.indexed (v) USING 'sai'")
	if err != nil {
		return err
	}
	_, err = new(indexRun).fill(t, countedRows, "INSERT INTO bench.indexed (k, n, v) VALUES (?, ?, ?)", func(i int) []any { return []any{i, i, set.base[i]} })
	return err
}

var totalInstructions = regexp.MustCompile(`(?m)^totals: (\d+)`)

// countInstructions runs the node under valgrind, and appends the instructions of one request of each kind to "counts". It takes the
// cheapest round, because garbage collections and periodic tasks fall into some rounds only. The profiles stay in .cache/instructions.
func countInstructions(name, program, dir string, requests []countedRequest, counts map[string][]float64) error {
	profiles := filepath.Join(".cache", "instructions", name)
	if err := errors.Join(os.RemoveAll(profiles), os.MkdirAll(profiles, 0o700)); err != nil {
		return err
	}
	// With one processor no thread spins, and valgrind cannot follow the signals by which Go preempts goroutines.
	t, err := launch(name+"-counted", dir, "env", "GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1", "valgrind", "--tool=callgrind", "--callgrind-out-file="+profiles+"/round",
		program, "start", "--port", "0", "--admin-port", "0", "--data-dir", filepath.Join(dir, name), "--config", filepath.Join(dir, name+".yaml"))
	if err != nil {
		return err
	}
	defer t.stop()
	if t.driver, err = t.connect(func(c *gocql.ClusterConfig) { c.NumConns, c.WriteCoalesceWaitTime = 1, 3*time.Millisecond }); err != nil {
		return err
	}
	defer t.driver.Close()
	dumps := 0
	for _, q := range requests {
		var all []float64
		for range *rounds + 1 {
			for first := 0; first < q.times && err == nil; first += q.burst {
				err = together(q.burst, func(_ context.Context, i int) error {
					return expect(q.rows, t.driver.Query(q.text, q.values(first+i)...))
				})
			}
			dumps++
			err = errors.Join(err, try(exec.Command("vgdb", fmt.Sprint("--pid=", t.pids[0]), "dump", q.name)))
			b, readErr := os.ReadFile(fmt.Sprint(profiles, "/round.", dumps))
			total := totalInstructions.FindSubmatch(b)
			if err != nil || total == nil {
				return fmt.Errorf("valgrind has not counted a round of %s: %w", q.name, errors.Join(err, readErr))
			}
			n, _ := strconv.ParseFloat(string(total[1]), 64) // it consists of digits
			all = append(all, n/float64(q.times))
		}
		counts[q.name] = append(counts[q.name], slices.Min(all))
	}
	return nil
}
