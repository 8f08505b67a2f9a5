package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

const (
	// valueBytes is the size of a value, which cannot be compressed. rowBytes is about what its row takes in an SSTable.
	valueBytes, rowBytes = 8000, 8100
	// writers is the number of writes that are under way at once. They wait for nothing but their answers.
	writers = 16
)

// workload fills a percentage of a volume with rows, and then overwrites each of them several times in random order.
type workload struct {
	strategy            string
	volume              int64
	percent, overwrites int
	// single is the percentage of the volume that begins in one SSTable. padding is the number of zeros in each partition key.
	single, padding int
	// resize changes the size of the volume. It is nil for a server that was running before.
	resize  func(bytes int64) error
	session *gocql.Session
	written atomic.Int64 // rows
}

// run runs the workload and prints its figures. It fails at the first write that fails.
func (w *workload) run(node *start.Node) (err error) {
	cluster := gocql.NewCluster(node.Address)
	cluster.Consistency, cluster.Timeout, cluster.NumConns = gocql.One, time.Minute, 1
	if w.session, err = cluster.CreateSession(); err != nil {
		return err
	}
	defer start.CloseSession(w.session)
	if err := errors.Join(
		w.session.Query("CREATE KEYSPACE crowded WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}").Exec(),
		w.session.Query("CREATE TABLE crowded.t (k int, pad blob, v blob, PRIMARY KEY ((k, pad))) "+
			"WITH compaction = {'class': '"+w.strategy+"CompactionStrategy'}").Exec(),
	); err != nil {
		return err
	}
	rows, random, begun := int(w.volume*int64(w.percent)/100/rowBytes), harness.Rand(1), time.Now()
	name := fmt.Sprintf("%-10s %d %% live, %d overwrites", w.strategy, w.percent, w.overwrites)
	for round := range 1 + w.overwrites {
		keys := random.Perm(rows)
		if first := min(rows*w.single/w.percent, rows); round == 0 && first > 0 {
			if err := w.writeSingle(keys[:first]); err != nil {
				return err
			}
			keys = keys[first:]
		}
		if err := w.write(keys); err != nil {
			return fmt.Errorf("%s: a write fails after %d %% of the volume were ingested: %w", name, w.written.Load()*rowBytes*100/w.volume, err)
		}
	}
	ingested := float64(w.written.Load() * rowBytes)
	fmt.Printf("%s: no write failed, %.1f MiB/s", name, ingested/(1<<20)/time.Since(begun).Seconds())
	if !node.Started() {
		fmt.Println()
		return nil
	}
	bytes, err := writtenBy(node.PID())
	if err != nil {
		return err
	}
	fmt.Printf(", %.1f bytes written for each ingested, without the commit log\n", bytes/ingested-1)
	if w.overwrites > 0 {
		if err := w.commands(); err != nil {
			return err
		}
	}
	var count int
	if err := w.session.Query("SELECT count(*) FROM crowded.t").Scan(&count); err != nil || count != rows {
		return errors.Join(fmt.Errorf("%s: %d of %d rows are counted", name, count, rows), err)
	}
	return nil
}

// writeSingle writes rows and compacts them while the volume is larger, so that the node has no reason to cut their SSTable. Compaction
// then begins on the smaller volume, as it does after an upgrade.
func (w *workload) writeSingle(keys []int) error {
	if w.resize == nil {
		return errors.New("-single needs a node of its own")
	}
	if err := errors.Join(w.resize(8*w.volume), nodetool("disableautocompaction"), w.write(keys), nodetool("flush"), nodetool("compact")); err != nil {
		return err
	}
	// The volume cannot shrink until the node has deleted the replaced files.
	err := w.resize(w.volume)
	for try := 0; err != nil && try < 30; try++ {
		time.Sleep(time.Second)
		err = w.resize(w.volume)
	}
	return errors.Join(err, nodetool("enableautocompaction"))
}

// nodetool runs a command on the keyspace of the workload.
func nodetool(args ...string) error {
	tool, err := start.Command(append(append([]string{"nodetool"}, args...), "crowded")...)
	if err != nil {
		return err
	}
	if out, err := tool.CombinedOutput(); err != nil {
		return fmt.Errorf("nodetool %s: %w\n%s", args[0], err, out)
	}
	return nil
}

// write writes the rows with the given keys.
func (w *workload) write(keys []int) error {
	var next atomic.Int64
	var failure atomic.Pointer[error]
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			pad, value := make([]byte, w.padding), make([]byte, valueBytes-w.padding)
			for i := next.Add(1) - 1; i < int64(len(keys)) && failure.Load() == nil; i = next.Add(1) - 1 {
				rand.Read(value)
				if err := w.session.Query("INSERT INTO crowded.t (k, pad, v) VALUES (?, ?, ?)", keys[i], pad, value).Exec(); err != nil {
					failure.CompareAndSwap(nil, &err)
					return
				}
				w.written.Add(1)
			}
		})
	}
	if all.Wait(); failure.Load() != nil {
		return *failure.Load()
	}
	return nil
}

// commands runs the operator's commands that rewrite SSTables. A cleanup would have nothing to do on a single node.
func (w *workload) commands() error {
	for _, args := range [][]string{{"upgradesstables", "-a"}, {"garbagecollect"}, {"compact"}} {
		begun := time.Now()
		if err := nodetool(args...); err != nil {
			return err
		}
		fmt.Printf("           nodetool %s works, in %.1f s\n", args[0], time.Since(begun).Seconds())
	}
	return nil
}

// writtenBy returns the bytes that a process has passed to write calls.
func writtenBy(pid int) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	match := regexp.MustCompile(`wchar: (\d+)`).FindSubmatch(text)
	if match == nil {
		return 0, errors.Join(errors.New("the system does not count the bytes that a process writes"), err)
	}
	return strconv.ParseFloat(string(match[1]), 64)
}
