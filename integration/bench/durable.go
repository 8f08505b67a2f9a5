package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// slowSync is what a slow disk adds to each sync. With countedSync added, a write's latency shows how many syncs it has waited for.
const slowSync, countedSync = 2 * time.Millisecond, 50 * time.Millisecond

// runDurable compares the default of commitlog_sync with "periodic", and on one node also with Cassandra's default.
func runDurable(bin, dir string) error {
	for _, part := range []struct {
		name string
		run  func(bin, dir string) error
	}{{"node", durableNode}, {"ring", durableRing}, {"syncs", countSyncsInRow}, {"chores", compareChores}} {
		if !wanted(part.name) {
			continue
		}
		own := filepath.Join(dir, part.name)
		if err := os.Mkdir(own, 0o700); err != nil {
			return err
		}
		if err := part.run(bin, own); err != nil {
			return err
		}
	}
	return nil
}

// syncMode is a way to run Helenus.
type syncMode struct {
	name string
	// prefix is a command that runs the rest of its line in its own process.
	prefix string
}

var (
	byDefault = syncMode{name: "default"}
	periodic  = syncMode{"periodic", "env HELENUS_COMMITLOG_SYNC=periodic"}
)

// delayedSyncs returns the default mode on a disk whose syncs take longer. strace stops the node only for those calls.
func delayedSyncs(by time.Duration) syncMode {
	const strace = "strace -D -f --seccomp-bpf -qq -o /dev/null -e trace=fdatasync -e inject=fdatasync:delay_exit=%d"
	return syncMode{fmt.Sprint("default+", by), fmt.Sprintf(strace, by.Microseconds())}
}

// program writes a script that runs Helenus in this mode, and returns its path.
func (m syncMode) program(bin, dir string) (string, error) {
	script := filepath.Join(dir, m.name+".sh")
	return script, os.WriteFile(script, fmt.Appendf(nil, "#!/bin/sh\nexec %s '%s' \"$@\"\n", m.prefix, bin), 0o700)
}

// launch starts one node or three, and creates the load's keyspace. The number chooses the addresses. The caller stops the target, even
// after an error.
func (m syncMode) launch(bin, dir string, nodes, number int) (t *target, err error) {
	t = &target{stop: func() {}}
	program, err := m.program(bin, dir)
	if err != nil {
		return t, err
	}
	if nodes == 3 {
		if t, err = launchRing(program, dir, number); err == nil {
			err = t.replicate()
		}
	} else if node, failed := launchHelenus(m.name, program, dir, ""); failed != nil {
		err = failed
	} else {
		t = node
		err = t.session(func(s *gocql.Session) error { return s.Query(createKeyspace(keyspace)).Exec() })
	}
	t.name = m.name
	return t, err
}

func durableNode(bin, dir string) error {
	var targets []*target
	for _, m := range []syncMode{byDefault, periodic, delayedSyncs(slowSync)} {
		t, err := m.launch(bin, dir, 1, 0)
		defer t.stop()
		if err != nil {
			return err
		}
		targets = append(targets, t)
	}
	cassandra, why := launchCassandra("")
	if cassandra == nil {
		fmt.Printf("Cassandra is absent: %s\n", why)
		return compareWrites(targets, bin, dir, "ONE")
	}
	defer cassandra.stop()
	for _, workers := range []string{"64", "1024", "64"} {
		if _, err := cassandra.load(bin, dir, "write", *warmup/3, "--workers", workers); err != nil {
			return err
		}
	}
	return compareWrites(append(targets, cassandra), bin, dir, "ONE")
}

func durableRing(bin, dir string) error {
	var targets []*target
	for i, m := range []syncMode{byDefault, periodic} {
		t, err := m.launch(bin, dir, 3, i)
		defer t.stop()
		if err != nil {
			return err
		}
		targets = append(targets, t)
	}
	return compareWrites(targets, bin, dir, "QUORUM")
}

// compareWrites measures the servers in turns, with 1, 64 and 1,024 writes in flight.
func compareWrites(targets []*target, bin, dir, level string) error {
	fmt.Printf("\nWrites at %s, median of %d rounds of %d s\n", level, *rounds, *seconds)
	fmt.Printf("%9s %-12s %8s %8s %8s %10s  %s\n", "in flight", "server", "op/s", "p50 us", "p99 us", "CPU us/op", "ratios of rate and CPU time")
	for _, inFlight := range []int{1, 64, 1024} {
		workers := strconv.Itoa(inFlight)
		for range *rounds {
			for _, t := range targets {
				if err := t.awaitRest(targets); err != nil {
					return err
				}
				f, err := t.load(bin, dir, "write", *seconds, "--workers", workers, "--connections", strconv.Itoa(min(inFlight, 4)), "--consistency", level)
				if err != nil {
					return err
				}
				t.got[workers] = append(t.got[workers], f)
			}
		}
		for _, t := range targets {
			f := t.median(workers)
			fmt.Printf("%9d %-12s %8.0f %8.0f %8.0f %10.1f", inFlight, t.name, f.PerSecond, f.P50, f.P99, f.CPU)
			for _, rival := range targets {
				if base := rival.median(workers); strings.HasPrefix(t.name, byDefault.name) && !strings.HasPrefix(rival.name, byDefault.name) {
					fmt.Printf("  to %s %.2f %.2f", rival.name, f.PerSecond/base.PerSecond, f.CPU/base.CPU)
				}
			}
			fmt.Println()
		}
	}
	return nil
}

// countSyncsInRow prints for how many syncs, one after another, each kind of write waits.
func countSyncsInRow(bin, dir string) error {
	twenty := func(kind, statement string) string {
		var text strings.Builder
		for k := range 20 {
			fmt.Fprintf(&text, statement, k)
		}
		return "BEGIN " + kind + " BATCH " + text.String() + "APPLY BATCH"
	}
	writes := [][2]string{
		{"a plain write", "INSERT INTO bench.t (k) VALUES (0)"},
		{"a batch of 20 partitions", twenty("UNLOGGED", "INSERT INTO bench.t (k) VALUES (%d);")},
		{"a logged batch of 20", twenty("", "INSERT INTO bench.t (k) VALUES (%d);")},
		{"a counter batch of 20", twenty("COUNTER", "UPDATE bench.c SET v = v + 1 WHERE k = %d;")},
		{"a conditional write", "UPDATE bench.t SET v = 1 WHERE k = 0 IF EXISTS"},
	}
	fmt.Printf("\nSyncs in a row: the median latency at QUORUM, divided by %v that are added to each sync\n", countedSync)
	for _, nodes := range []int{1, 3} {
		t, err := delayedSyncs(countedSync).launch(bin, dir, nodes, 0)
		defer t.stop()
		if err != nil {
			return err
		}
		if t.driver, err = t.connect(func(c *gocql.ClusterConfig) { c.Consistency = gocql.Quorum }); err != nil {
			return err
		}
		defer t.driver.Close()
		if err := t.define("CREATE TABLE bench.t (k int PRIMARY KEY, v int)", "CREATE TABLE bench.c (k int PRIMARY KEY, v counter)"); err != nil {
			return err
		}
		for _, w := range writes {
			var syncs []float64
			for range 5 {
				time.Sleep(2 * countedSync) // the slowest replica must finish the write before
				begun := time.Now()
				if err := t.define(w[1]); err != nil {
					return err
				}
				syncs = append(syncs, float64(time.Since(begun))/float64(countedSync))
			}
			fmt.Printf("nodes: %d  %-26s %.1f\n", nodes, w[0], median(syncs))
		}
	}
	return nil
}
