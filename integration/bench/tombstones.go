package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
)

// This file measures reads of the head of a queue, behind the tombstones of all earlier entries. The queue with the key n has n tombstones.

const queueSettings = "memory_limit: 128MiB\nhinted_handoff_enabled: false\nauto_repair: false\nslow_query_log_timeout: 0ms\n" +
	"batch_size_warn_threshold: 1024KiB\nbatch_size_fail_threshold: 2048KiB\n"

// mostGrowth is how many times the processor time ten times the tombstones may take.
const mostGrowth = 12

// repairing names the read that also repairs a replica. It has no limit, because its time includes that replica's compactions, which rewrite
// each tombstone more often in a larger table.
const repairing = "and gets a read repair"

// queueRing is a ring of three nodes, of which one is always stopped, so that QUORUM needs both others.
type queueRing struct {
	bin, dir string
	nodes    [3]*target // nil for a stopped node
	// sizes are the numbers of tombstones in the two queues.
	sizes [2]int
	// missed collects the goals that were not met.
	missed error
}

func queueHost(node int) string { return fmt.Sprintf("127.0.47.%d", node+1) }

func runTombstones(bin, dir string, count int) error {
	if *python == "" || *driverJars == "" {
		return errors.New("-tombstones needs -python and -driver-jars")
	}
	q := &queueRing{bin: bin, dir: dir, sizes: [2]int{count / 10, count}}
	defer func() {
		for node := range q.nodes {
			q.stop(node)
		}
	}()
	if err := q.fill(); err != nil {
		return err
	}
	fmt.Printf("Seconds of processor time on all nodes for the row behind %d and %d tombstones:\n", q.sizes[0], q.sizes[1])
	for _, step := range []func() error{
		func() error { return q.withAllDrivers("one replica has missed all", cql.Quorum) },
		func() error { return q.nodes[0].as("", "ALTER TABLE q.queue WITH read_repair = 'BLOCKING'") },
		func() error { return q.measure(repairing, cql.Quorum, "Go", 1) },
		q.compact,
		func() error { return q.withAllDrivers("the replicas agree", cql.Quorum) },
		func() error { return q.withAllDrivers("the replicas agree", cql.One) },
		func() error { return q.lightClient(cql.One) },
		func() error { return q.lightClient(cql.Quorum) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	for _, node := range []int{0, 2} {
		peak, err := memoryOf(q.nodes[node].pids[0], "VmHWM:")
		if err != nil {
			return err
		}
		fmt.Printf("Node %d has had at most %.0f MiB of resident memory.\n", node+1, peak)
	}
	return q.missed
}

func (q *queueRing) start(node int) (err error) {
	if q.nodes[node], err = ringHelenus(q.bin, q.dir, queueHost(node), queueHost(0), queueSettings); err == nil {
		q.nodes[node].addr = queueHost(node) + ":9042"
	}
	return err
}

func (q *queueRing) stop(node int) {
	if t := q.nodes[node]; t != nil {
		t.stop()
	}
	q.nodes[node] = nil
}

// swap starts one node, and stops another after it has flushed its tables.
func (q *queueRing) swap(started, stopped int) error {
	if err := cmp.Or(q.start(started), try(exec.Command(q.bin, "nodetool", "-h", queueHost(stopped), "flush"))); err != nil {
		return err
	}
	q.stop(stopped)
	time.Sleep(5 * time.Second) // the first node learns of both changes
	return nil
}

// fill writes the queues on the first and the third node, and deletes their entries on the first and the second.
func (q *queueRing) fill() error {
	err := cmp.Or(q.start(0), q.start(1), q.start(2))
	if err != nil {
		return err
	}
	err = q.nodes[0].as("", "CREATE KEYSPACE q WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}",
		"CREATE TABLE q.queue (k int, c int, PRIMARY KEY (k, c)) WITH read_repair = 'NONE'", "CREATE TABLE q.live (k int, c int, PRIMARY KEY (k, c))")
	q.stop(1)
	each := func(text string, more int) {
		for _, n := range q.sizes {
			if err == nil {
				err = q.writeRows(fmt.Sprintf(text, n), n+more)
			}
		}
	}
	if each("INSERT INTO q.queue (k, c) VALUES (%d, ?)", 1); err == nil {
		err = cmp.Or(q.writeRows("INSERT INTO q.live (k, c) VALUES (0, ?)", q.sizes[0]), q.swap(1, 2))
	}
	if each("DELETE FROM q.queue WHERE k = %d AND c = ?", 0); err != nil {
		return err
	}
	return q.swap(2, 1)
}

// writeRows runs a statement with the values from 0 to count-1.
func (q *queueRing) writeRows(text string, count int) error {
	c, _, err := q.nodes[0].login("", "")
	if err != nil {
		return err
	}
	defer c.Close()
	prepared, err := c.Do(wire.OpPrepare, wire.AppendLongString(nil, text))
	const batchRows, attempts = 1000, 10
	for first := 0; first < count && err == nil; first += batchRows {
		b := wire.Batch{Type: wire.BatchUnlogged, QueryParams: wire.QueryParams{Consistency: cql.Quorum}}
		for i := first; i < min(first+batchRows, count); i++ {
			b.Items = append(b.Items, wire.BatchItem{Prepared: true, ID: prepared.Prepared, Values: []wire.Value{{Bytes: binary.BigEndian.AppendUint32(nil, uint32(i))}}})
		}
		for range attempts { // so small a node may hold writes back while it flushes
			if _, err = c.Do(wire.OpBatch, b.Append(nil, c.Version())); err == nil {
				break
			}
			time.Sleep(time.Second)
		}
	}
	return err
}

// compact puts both queues into one SSTable on each node. Otherwise only the longer queue would be spread over several.
func (q *queueRing) compact() (err error) {
	for _, node := range []int{0, 2} {
		for _, verb := range []string{"flush", "compact"} {
			err = cmp.Or(err, try(exec.Command(q.bin, "nodetool", "-h", queueHost(node), verb, "q")))
		}
	}
	return err
}

func (q *queueRing) withAllDrivers(state string, level cql.Consistency) error {
	for _, driver := range []string{"Go", "Python", "Java"} {
		if err := q.measure(state, level, driver, 10); err != nil {
			return err
		}
	}
	return nil
}

// measure compares the two queues. It reads the shorter one so many times, because the system counts processor time coarsely.
func (q *queueRing) measure(state string, level cql.Consistency, driver string, times int) error {
	running := &target{pids: slices.Concat(q.nodes[0].pids, q.nodes[2].pids)}
	var seconds [2]float64
	for i, times := range []int{times, 1} {
		if err := (&target{name: "a queue"}).awaitRest([]*target{running}); err != nil {
			return err
		}
		before, err := cpu(running.pids)
		if err = cmp.Or(err, q.readHead(driver, level, q.sizes[i], times)); err != nil {
			return fmt.Errorf("%s, %v, %s: %w", state, level, driver, err)
		}
		after, err := cpu(running.pids)
		if err != nil {
			return err
		}
		seconds[i] = (after - before).Seconds() / float64(times)
	}
	growth := seconds[1] / seconds[0]
	if fmt.Printf("%-27s %-7v %-7s %6.2f %6.2f, %4.1f times\n", state, level, driver, seconds[0], seconds[1], growth); growth > mostGrowth && state != repairing {
		q.missed = errors.Join(q.missed, fmt.Errorf("%s, %v, %s: more than %d times the processor time", state, level, driver, mostGrowth))
	}
	return nil
}

// readHead reads the head of a queue so many times, and checks it.
func (q *queueRing) readHead(driver string, level cql.Consistency, key, times int) error {
	args := []string{queueHost(0), level.String(), strconv.Itoa(key), strconv.Itoa(times)}
	switch driver {
	case "Python":
		return try(exec.Command(*python, append([]string{"bench/queue/head.py"}, args...)...))
	case "Java":
		return try(exec.Command("java", append([]string{"-cp", filepath.Join(*driverJars, "*"), "bench/queue/Head.java"}, args...)...))
	}
	c := gocql.NewCluster(queueHost(0))
	c.Consistency, c.Logger, c.Timeout = gocql.Consistency(level), gocql.NewLogger(gocql.LogLevelNone), 10*time.Minute
	s, err := c.CreateSession()
	if err != nil {
		return err
	}
	defer s.Close()
	for range times {
		var head int
		// On a slow machine, the read that repairs a replica takes longer than a page may by default.
		if err := s.Query("SELECT c FROM q.queue WHERE k = ? LIMIT 1 USING TIMEOUT 10m", key).Scan(&head); err != nil || head != key {
			return errors.Join(err, fmt.Errorf("the head of the queue %d is %d", key, head))
		}
	}
	return nil
}

// lightClient compares a light client's latency beside reads of tombstones with its latency beside scans of as many live rows.
func (q *queueRing) lightClient(level cql.Consistency) error {
	var times [2][]time.Duration
	for range *rounds {
		for i, heavy := range []string{"SELECT count(*) FROM q.live WHERE k = 0", fmt.Sprintf("SELECT c FROM q.queue WHERE k = %d LIMIT 1", q.sizes[0])} {
			took, err := q.lightBeside(queryAt(level, heavy), queryAt(level, "SELECT c FROM q.live WHERE k = 0 AND c = 1"))
			if err != nil {
				return err
			}
			times[i] = append(times[i], took...)
		}
	}
	var slow [2]time.Duration
	for i, list := range times {
		slices.Sort(list)
		slow[i] = list[len(list)*99/100].Round(100 * time.Microsecond)
	}
	if fmt.Printf("The 99th percentile of a light client at %v is %v beside scans, and %v beside tombstones.\n", level, slow[0], slow[1]); slow[1] > 2*slow[0] {
		q.missed = errors.Join(q.missed, fmt.Errorf("at %v, tombstones slow a light client more than scans do", level))
	}
	return nil
}

// lightBeside returns the latencies of a light request while two other connections repeat a heavy one.
func (q *queueRing) lightBeside(heavy, light client.Request) (times []time.Duration, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(*seconds)*time.Second)
	defer cancel()
	repeat := func(r client.Request, answered func(time.Duration)) error {
		c, _, err := q.nodes[0].login("", "")
		if err != nil {
			return err
		}
		defer c.Close()
		for err == nil && ctx.Err() == nil {
			began := time.Now()
			_, err = c.Send(r)
			answered(time.Since(began))
		}
		return err
	}
	var clients errgroup.Group
	for range 2 {
		clients.Go(func() error { return repeat(heavy, func(time.Duration) {}) })
	}
	err = repeat(light, func(d time.Duration) {
		times = append(times, d)
		time.Sleep(2 * time.Millisecond)
	})
	return times, cmp.Or(clients.Wait(), err)
}
