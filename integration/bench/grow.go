package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// growYAML lifts the throttles of both systems. Automatic compaction is off, so both stream the same SSTables.
const growYAML = "stream_throughput_outbound: 0MiB/s\nentire_sstable_stream_throughput_outbound: 0MiB/s\n"

const growTable = "CREATE TABLE " + keyspace + ".grown (k int PRIMARY KEY, v blob) WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': false}"

// growth is the cost of adding a node: from its start until it takes clients, and the processor time of all four.
type growth struct{ took, cpu time.Duration }

// runGrow fills three Helenus nodes, imports their SSTables into three of Cassandra, and adds a node to each ring.
func runGrow(bin string) error {
	for line := range strings.Lines("bin: " + bin + "\n" + growYAML) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		os.Setenv("HELENUS_"+strings.ToUpper(name), value)
	}
	r, err := start.NewRing(3)
	if err != nil {
		return err
	}
	defer r.Stop()
	t := &target{name: "helenus", addr: r.Nodes[0].Address}
	if err := errors.Join(t.replicate(), t.session(fill)); err != nil {
		return err
	}
	for i, n := range r.Nodes {
		t.pids = append(t.pids, n.PID())
		if err := try(exec.Command(bin, "nodetool", "-h", r.Host(i), "snapshot", "-t", "grow", keyspace)); err != nil {
			return err
		}
	}
	ours, err := t.grow(func() (int, error) {
		if err := r.Add(); err != nil {
			return 0, err
		}
		return r.Nodes[3].PID(), nil
	})
	if err != nil || *skip {
		return err
	}
	for i := range r.Nodes {
		r.Kill(i) // their cleanup would slow Cassandra down
	}
	theirs, err := growCassandra(r)
	if err == nil {
		fmt.Printf("against Cassandra: time %.2fx, CPU %.2fx\n", ours.took.Seconds()/theirs.took.Seconds(), ours.cpu.Seconds()/theirs.cpu.Seconds())
	}
	return err
}

// fill writes rows of 4 KiB that do not compress.
func fill(s *gocql.Session) error {
	if err := s.Query(growTable).Exec(); err != nil {
		return err
	}
	var errs [16]error
	var wg sync.WaitGroup
	for w := range errs {
		wg.Go(func() {
			random, value := rand.NewChaCha8([32]byte{byte(w)}), make([]byte, 4<<10)
			for k := w; k < *grow<<8 && errs[w] == nil; k += len(errs) {
				random.Read(value)
				errs[w] = s.Query("INSERT INTO "+keyspace+".grown (k, v) VALUES (?, ?)", k, value).Consistency(gocql.All).Idempotent(true).
					RetryPolicy(&gocql.ExponentialBackoffRetryPolicy{NumRetries: 8}).Exec()
			}
		})
	}
	wg.Wait()
	return errors.Join(errs[:]...)
}

func growCassandra(from *start.Ring) (g growth, err error) {
	t, err := launchCassandraRing(growYAML)
	if t != nil {
		defer t.stop()
	}
	if err == nil {
		err = errors.Join(t.replicate(), t.session(func(s *gocql.Session) error { return s.Query(growTable).Exec() }))
	}
	for i := 0; i < 3 && err == nil; i++ {
		port, _ := ringNode(i, "", "jmx")
		snapshots, _ := filepath.Glob(filepath.Join(from.Dir(i), "data", keyspace, "grown-*", "snapshots", "grow"))
		_, err = ringNode(i, "", append([]string{"java", "org.apache.cassandra.tools.NodeTool", "-p", port, "import", "-q", keyspace, "grown"}, snapshots...)...)
	}
	if err != nil {
		return g, err
	}
	// A new node must learn the schema within the ring delay, or it streams nothing. Cassandra's default is 30 s.
	os.Setenv("JUDGE_FLAGS", "-Dcassandra.ring_delay_ms=3000")
	defer ringNode(3, "", "clean")
	return t.grow(func() (int, error) {
		n, err := ringCassandra(3, growYAML)
		if err != nil {
			return 0, err
		}
		return n.pids[0], nil
	})
}

// grow measures add, which starts the fourth node and returns its process id.
func (t *target) grow(add func() (int, error)) (g growth, err error) {
	before, err := cpu(t.pids)
	if err != nil {
		return g, err
	}
	begun := time.Now()
	pid, err := add()
	if err != nil {
		return g, err
	}
	after, err := cpu(append(t.pids, pid))
	g = growth{time.Since(begun), after - before}
	var read, written int64
	if io, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid)); err == nil {
		fmt.Sscanf(string(io), "rchar: %d\nwchar: %d", &read, &written)
	}
	fmt.Printf("%-10s %5.1f s, %5.1f CPU seconds; the new node wrote %d MiB\n", t.name, g.took.Seconds(), g.cpu.Seconds(), written>>20)
	if written>>20 < int64(*grow/2) {
		return g, fmt.Errorf("the new node of %s joined without its share of the data", t.name)
	}
	return g, err
}
