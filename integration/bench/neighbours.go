package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/cql"
)

// This file measures what a light client feels beside a flood. Both have the same role and address, so nothing but their connections tells
// them apart.

const neighbourSettings = "authenticator: PasswordAuthenticator\nbatch_size_warn_threshold: 1024KiB\nbatch_size_fail_threshold: 2048KiB\n" +
	"unlogged_batch_across_partitions_warn_threshold: 1000\nslow_query_log_timeout: 0ms\n"

// runNeighbours measures Helenus, the program that -before names, and then Cassandra.
func runNeighbours(bin, dir string, nodes int) error {
	fmt.Printf("%d node(s). The light client's 99th percentile in ms, and its errors, beside each flood and beside one that is ten times as deep:\n", nodes)
	if err := neighboursOfHelenus(bin, dir, nodes); err != nil || *skip {
		return err
	}
	t, absent := (*target)(nil), ""
	if nodes == 1 {
		t, absent = launchCassandra(neighbourSettings)
	} else if ring, err := launchCassandraRing(neighbourSettings); err != nil {
		ring.stop()
		absent = err.Error()
	} else {
		t = ring
	}
	if t == nil {
		fmt.Println("Cassandra is absent:", absent)
		return nil
	}
	defer t.stop()
	if err := t.fillForNeighbours(); err != nil {
		return err
	}
	for _, f := range wantedFloods() {
		if _, err := t.beside(f, f.depth, time.Duration(*warmup)*time.Second/time.Duration(len(floods))); err != nil {
			return err
		}
	}
	return t.printBeside()
}

func wantedFloods() []flood {
	return slices.DeleteFunc(slices.Clone(floods), func(f flood) bool { return !wanted(f.name) })
}

func neighboursOfHelenus(bin, dir string, nodes int) error {
	targets := []*target{{name: "helenus", stop: func() {}}}
	if *before != "" {
		targets = append(targets, &target{name: "before", stop: func() {}})
	}
	defer func() {
		for _, t := range targets {
			t.stop()
		}
	}()
	for i, t := range targets {
		program, host := []string{bin, *before}[i], func(node int) string { return fmt.Sprintf("127.0.%d.%d", 43+i, node+1) }
		t.addr, t.data = host(0)+":9042", filepath.Join(dir, host(0))
		t.nodetool = func(args ...string) error {
			return try(exec.Command(program, append([]string{"nodetool", "-h", host(0)}, args...)...))
		}
		for node := range nodes {
			n, err := ringHelenus(program, dir, host(node), host(0), neighbourSettings)
			if err != nil {
				return err
			}
			t.add(n)
		}
		if err := t.fillForNeighbours(); err != nil {
			return err
		}
	}
	if err := cmp.Or(printAlone(targets), targets[0].printShares()); err != nil {
		return err
	}
	return targets[0].printBeside()
}

// printAlone compares the throughput of each flood without a light client, if there is an earlier program. It prints the median of the rounds.
func printAlone(targets []*target) error {
	for _, f := range wantedFloods() {
		if len(targets) < 2 || f.run != nil || f.behind {
			continue
		}
		var ratios []float64
		for range *rounds {
			var rates [2]float64
			for i, t := range targets {
				counts, err := t.during(f, f.depth*10, []string{"app"}, func() { time.Sleep(time.Duration(*seconds) * time.Second / 2) })
				if err != nil {
					return err
				}
				rates[i] = counts[0]
			}
			ratios = append(ratios, rates[0]/rates[1])
		}
		slices.Sort(ratios)
		fmt.Printf("alone     %-11s %.2f times the earlier throughput %.2f\n", f.name, ratios[len(ratios)/2], ratios)
	}
	return nil
}

// printShares runs the same flood as two roles with 800 and 200 shares.
func (t *target) printShares() error {
	if !wanted("shares") {
		return nil
	}
	err := t.as("app", "CREATE SERVICE LEVEL much WITH shares = 800", "CREATE SERVICE LEVEL little WITH shares = 200",
		"ATTACH SERVICE LEVEL much TO much", "ATTACH SERVICE LEVEL little TO little")
	if err != nil {
		return err
	}
	for _, f := range wantedFloods() {
		if f.run != nil || f.behind {
			continue
		}
		roles := slices.Repeat([]string{"much", "little"}, 4) // each role has four connections
		rates, err := t.during(f, f.depth, roles, func() { time.Sleep(time.Duration(*seconds) * time.Second) })
		if err != nil {
			return err
		}
		var sums [2]float64
		for i, rate := range rates {
			sums[i%2] += rate
		}
		fmt.Printf("shares    %-11s %.1f times the work for 800 shares as for 200\n", f.name, sums[0]/sums[1])
	}
	return nil
}

func (t *target) printBeside() error {
	for _, f := range wantedFloods() {
		if f.behind {
			if err := t.fallBehind(); err != nil {
				return err
			}
		}
		fmt.Printf("%-9s %-11s", t.name, f.name)
		for _, depth := range []int{f.depth, 10 * f.depth} {
			text, err := t.beside(f, depth, time.Duration(*seconds)*time.Second)
			if err != nil {
				return err
			}
			fmt.Print(text)
		}
		fmt.Println()
	}
	return nil
}

// lightStatements are what the light client sends in turn. The empty text stands for a new connection, which reads system.local.
var lightStatements = []string{
	"SELECT * FROM n.small WHERE k = 1", "SELECT * FROM n.small WHERE k IN (2, 3, 4)", "SELECT * FROM n.small WHERE v = 5",
	"UPDATE n.small SET w = 1 WHERE k = 6", "",
}

// beside runs the light client beside a flood, and describes the result.
func (t *target) beside(f flood, depth int, length time.Duration) (string, error) {
	c, _, err := t.login("app", "app")
	if err != nil {
		return "", err
	}
	defer c.Close()
	var times []time.Duration
	failures := 0
	rates, err := t.during(f, depth, []string{"app"}, func() {
		for end := time.Now().Add(length); time.Now().Before(end) || len(times) < len(lightStatements); time.Sleep(2 * time.Millisecond) {
			began := time.Now()
			var err error
			if text := lightStatements[len(times)%len(lightStatements)]; text == "" {
				err = t.as("app", "SELECT key FROM system.local")
			} else {
				_, err = c.Send(queryAt(cql.Quorum, text))
			}
			if times = append(times, time.Since(began)); err != nil {
				failures++
			}
		}
	})
	if err != nil {
		return "", err
	}
	slices.Sort(times)
	return fmt.Sprintf(" | depth %4d: %7.1f ms, %2d errors in %4d, flood %6.0f/s", depth, times[len(times)*99/100].Seconds()*1000, failures, len(times), rates[0]), nil
}

// fillForNeighbours creates the roles and the tables. The roles that log in have cheap hashes, or Cassandra's bcrypt would decide its figures.
func (t *target) fillForNeighbours() error {
	hash, err := bcrypt.GenerateFromPassword([]byte("app"), bcrypt.MinCost)
	if err != nil {
		return err
	}
	for end := time.Now().Add(time.Minute); t.as("cassandra") != nil && time.Now().Before(end); {
		time.Sleep(time.Second) // Cassandra creates its first role late
	}
	all := []string{
		fmt.Sprintf("CREATE KEYSPACE n WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", len(t.pids)),
		"CREATE TABLE n.big (k int, c int, v text, PRIMARY KEY (k, c))", "CREATE TABLE n.sink (k int, c int, v text, PRIMARY KEY (k, c))",
		"CREATE TABLE n.small (k int PRIMARY KEY, v int, w int)", "CREATE INDEX ON n.small (v) USING 'sai'",
		"CREATE TABLE n.near (k int PRIMARY KEY, v vector<float, 64>)", "CREATE INDEX ON n.near (v) USING 'sai'",
		"CREATE TABLE n.locks (k int PRIMARY KEY, v int)", "CREATE TABLE n.slow (k int PRIMARY KEY, v text)",
		"CREATE TABLE n.large (k int PRIMARY KEY, v text) WITH compression = {'enabled': false}", "CREATE ROLE old WITH LOGIN = true AND PASSWORD = 'new'",
	}
	for _, role := range []string{"app", "much", "little"} {
		all = append(all, fmt.Sprintf("CREATE ROLE %s WITH LOGIN = true AND SUPERUSER = true AND HASHED PASSWORD = '%s'", role, hash))
	}
	if err := t.as("cassandra", all...); err != nil {
		return err
	}
	time.Sleep(time.Duration(len(t.pids)) * time.Second) // Cassandra's nodes get the schema one after the other
	all = nil
	for k := range 2500 {
		all = append(all, batchOf("big", k, 20), fmt.Sprintf("INSERT INTO n.near (k, v) VALUES (%d, %s)", k, vectorOf(k)))
		if k < 100 {
			all = append(all, fmt.Sprintf("INSERT INTO n.small (k, v) VALUES (%d, %[1]d)", k))
		}
	}
	return t.as("app", all...)
}

// fallBehind makes the first node of Helenus slow the writes to n.slow: a long compaction takes the only slot, while the table is flushed
// again and again. Cassandra never slows writes, so there the table's compaction is just turned off.
func (t *target) fallBehind() error {
	if t.name == "cassandra" {
		return t.as("app", "ALTER TABLE n.slow WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}")
	}
	var rows []string
	for k := range 1000 {
		rows = append(rows, fmt.Sprintf("INSERT INTO n.large (k, v) VALUES (%d, '%0100000d')", k, 0))
	}
	err := cmp.Or(t.as("app", rows...), t.nodetool("flush", "n"), t.nodetool("setconcurrentcompactors", "1"), t.nodetool("setcompactionthroughput", "1"))
	go func() { _ = t.nodetool("compact", "n", "large") }() // it fails when the node stops
	time.Sleep(time.Second)
	for i := 0; i < 100 && err == nil; i++ {
		err = cmp.Or(t.as("app", "INSERT INTO n.slow (k, v) VALUES (0, '')"), t.nodetool("flush", "n", "slow"))
	}
	if logged, _ := os.ReadFile(t.data + ".log"); err == nil && !bytes.Contains(logged, []byte("Compaction is behind")) {
		return errors.New("the writes are not slowed")
	}
	return err
}
