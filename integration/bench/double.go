package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// doubledFrom is the size of the ring before it is doubled. doublingRate limits each node's streams.
const doubledFrom, doublingRate = 6, "2MiB/s"

// doubling is a ring that gets as many new nodes as it has.
type doubling struct {
	*start.Ring
	// requests counts the requests of the load, and failures has the errors among them.
	requests int
	failures []error
}

// runDouble doubles a ring of this build, and then one of an earlier program.
func runDouble(bin, earlier string) error {
	for name, value := range map[string]string{
		"BIN": bin, "MEMORY_LIMIT": "256MiB", "STREAM_THROUGHPUT_OUTBOUND": doublingRate, "ENTIRE_SSTABLE_STREAM_THROUGHPUT_OUTBOUND": doublingRate,
	} {
		os.Setenv("HELENUS_"+name, value)
	}
	var took [2]time.Duration
	for i, program := range []string{bin, earlier} {
		r, err := start.NewRingFrom(program, make([][]string, doubledFrom))
		if err != nil {
			return err
		}
		took[i], err = (&doubling{Ring: r}).run()
		if err = errors.Join(err, r.Stop()); err != nil {
			return err
		}
	}
	fmt.Printf("against %s: time %.2fx\n", filepath.Base(earlier), took[0].Seconds()/took[1].Seconds())
	return nil
}

func (d *doubling) run() (took time.Duration, err error) {
	t := &target{addr: d.Nodes[0].Address}
	if err := errors.Join(t.replicate(), t.session(fill)); err != nil {
		return 0, err
	}
	if _, err := d.onEach("flush"); err != nil {
		return 0, err
	}
	before := d.stored()
	if err := t.session(func(s *gocql.Session) error {
		took, err = d.growUnderLoad(s)
		return err
	}); err != nil {
		return 0, err
	}
	return took, d.report(took, before)
}

func (d *doubling) growUnderLoad(s *gocql.Session) (time.Duration, error) {
	if err := s.Query("CREATE TABLE " + keyspace + ".busy (k int PRIMARY KEY)").Exec(); err != nil {
		return 0, err
	}
	for range doubledFrom {
		d.Reserve()
	}
	begun := time.Now()
	joins, ctx := errgroup.WithContext(context.Background())
	for i := range doubledFrom {
		joins.Go(func() error { return d.Restart(doubledFrom + i) })
	}
	var load errgroup.Group
	load.Go(func() error {
		for ; backoff.Sleep(ctx, 5*time.Millisecond) == nil; d.requests += 2 {
			k := rand.IntN(*grow << 8)
			write := s.Query("INSERT INTO "+keyspace+".busy (k) VALUES (?)", k).Consistency(gocql.Quorum).Exec()
			if err := errors.Join(write, s.Query("SELECT k FROM "+keyspace+".grown WHERE k = ?", k).Consistency(gocql.Quorum).Scan(&k)); err != nil {
				d.failures = append(d.failures, err)
			}
		}
		return nil
	})
	err := errors.Join(joins.Wait(), load.Wait())
	return time.Since(begun), err
}

// onEach returns the output of a nodetool command on each node.
func (d *doubling) onEach(args ...string) (outputs []string, err error) {
	for i := range d.Nodes {
		out, err := exec.Command(d.Program, append([]string{"nodetool", "-h", d.Host(i)}, args...)...).CombinedOutput()
		if err != nil {
			return nil, fmt.Errorf("%w: %s", err, out)
		}
		outputs = append(outputs, string(out))
	}
	return outputs, nil
}

// stored returns the bytes of the large table on each node.
func (d *doubling) stored() []float64 {
	sizes := make([]float64, len(d.Nodes))
	for i := range sizes {
		files, _ := filepath.Glob(filepath.Join(d.Dir(i), "data", keyspace, "grown-*", "*-Data.db"))
		for _, name := range files {
			if info, err := os.Stat(name); err == nil {
				sizes[i] += float64(info.Size())
			}
		}
	}
	return sizes
}

// report prints the cost. The load does not write to the large table, so a new node has received what it holds and what it has cleaned up.
func (d *doubling) report(took time.Duration, before []float64) error {
	_, unclean := d.onEach("cleanup", keyspace) // this waits for the automatic cleanup
	histories, err := d.onEach("compactionhistory")
	if err = errors.Join(unclean, err); err != nil {
		return err
	}
	var dropped, passes float64
	for i, history := range histories {
		read := 0.0
		for line := range strings.Lines(history) {
			if f := strings.Fields(line); slices.Contains(f, "grown") && strings.Contains(line, "Cleanup") {
				in, _ := strconv.ParseFloat(f[4], 64)
				out, _ := strconv.ParseFloat(f[5], 64)
				if read += in; i >= doubledFrom {
					dropped += in - out
				}
			}
		}
		if i < doubledFrom {
			passes = max(passes, read/before[i])
		}
	}
	after := d.stored()
	sum := func(sizes []float64) float64 {
		return float64(sliceutil.Sum(sizes, func(x float64) int64 { return int64(x) }))
	}
	fmt.Printf("%s: %.1f s; %d of %d requests failed; streamed %.2fx what the new nodes hold; an old node's data were rewritten up to %.2f times; "+
		"the fullest node holds %.2fx the mean\n", filepath.Base(d.Program), took.Seconds(), len(d.failures), d.requests,
		1+dropped/sum(after[doubledFrom:]), passes, slices.Max(after)*float64(len(after))/sum(after))
	return errors.Join(d.failures[:min(len(d.failures), 3)]...)
}
