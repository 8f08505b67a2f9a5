package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/sync/errgroup"
)

// connect opens a session of gocql with four connections. It speaks v4, as the floor does.
func (t *target) connect(changes ...func(*gocql.ClusterConfig)) (*gocql.Session, error) {
	c := gocql.NewCluster(t.addr)
	c.Timeout, c.Consistency, c.NumConns, c.ProtoVersion = 2*time.Minute, gocql.One, 4, 4
	c.DisableInitialHostLookup, c.Logger, c.Metadata.CacheMode = true, gocql.NewLogger(gocql.LogLevelNone), gocql.Disabled
	for _, change := range changes {
		change(c)
	}
	return c.CreateSession()
}

func createKeyspace(name string) string {
	return "CREATE KEYSPACE IF NOT EXISTS " + name + " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
}

func (t *target) define(statements ...string) error {
	for _, text := range statements {
		if err := t.driver.Query(text).Exec(); err != nil {
			return fmt.Errorf("%.200s on %s: %w", text, t.name, err)
		}
	}
	return nil
}

// together runs work on several goroutines. The first error cancels the context.
func together(workers int, work func(ctx context.Context, worker int) error) error {
	g, ctx := errgroup.WithContext(context.Background())
	for w := range workers {
		g.Go(func() error { return work(ctx, w) })
	}
	return g.Wait()
}

// fill runs a statement count times.
func (t *target) fill(count int, text string, values func(i int) []any) error {
	const workers = 64
	return together(workers, func(ctx context.Context, w int) (err error) {
		for i := w; i < count && err == nil; i += workers {
			err = t.driver.Query(text, values(i)...).ExecContext(ctx)
		}
		return err
	})
}

// drive repeats an operation on several goroutines for some time.
func (t *target) drive(workers int, duration time.Duration, operation func() error) (f figures, err error) {
	before, first := cpu(t.pids)
	took, began := make([][]time.Duration, workers), time.Now()
	err = together(workers, func(ctx context.Context, w int) (err error) {
		for at := time.Now(); at.Sub(began) < duration && err == nil && ctx.Err() == nil; {
			err = operation()
			now := time.Now()
			took[w], at = append(took[w], now.Sub(at)), now
		}
		return err
	})
	elapsed := time.Since(began)
	after, second := cpu(t.pids)
	if err = errors.Join(first, err, second); err != nil {
		return f, fmt.Errorf("%s: %w", t.name, err)
	}
	all := slices.Concat(took...)
	slices.Sort(all)
	n := float64(len(all))
	at := func(share float64) float64 { return all[int(share*n)].Seconds() * 1e6 }
	f = figures{PerSecond: n / elapsed.Seconds(), P50: at(.5), P99: at(.99), P999: at(.999), CPU: (after - before).Seconds() * 1e6 / n}
	f.operations = int64(len(all))
	f.RSS, err = rss(t.pids)
	return f, err
}

// expect runs a query and checks the number of its rows.
func expect(rows int, q *gocql.Query) error {
	it := q.Iter()
	if err := it.Close(); err != nil {
		return fmt.Errorf("%.200s: %w", q.Statement(), err)
	}
	if it.NumRows() != rows {
		return fmt.Errorf("%.200s: %d rows, not %d", q.Statement(), it.NumRows(), rows)
	}
	return nil
}

// The table of target.clustered has so many partitions, with so many rows each.
const (
	clusteredKeys, clusteredRows = 2000, 100
	writeClustered               = "INSERT INTO " + keyspace + ".clustered (pk, ck, v) VALUES (?, ?, ?)"
)

func (t *target) fillClustered() error {
	if err := t.define(createKeyspace(keyspace), "CREATE TABLE "+keyspace+".clustered (pk bigint, ck bigint, v blob, PRIMARY KEY (pk, ck))"); err != nil {
		return err
	}
	v := noise(*value)
	return t.fill(clusteredKeys*clusteredRows, writeClustered, func(i int) []any { return []any{i / clusteredRows, i % clusteredRows, v} })
}

// clustered writes or reads single rows through gocql.
func (t *target) clustered(workload string, duration time.Duration) (f figures, err error) {
	v := noise(*value)
	if t.driver == nil {
		if t.driver, err = t.connect(); err != nil {
			return f, err
		}
		if err = t.fillClustered(); err != nil {
			return f, err
		}
	}
	return t.drive(64, duration, func() error { return t.oneRow(workload, v) })
}

// oneRow writes the value v to a random row of target.clustered, or reads such a row.
func (t *target) oneRow(workload string, v []byte) error {
	pk, ck := rand.IntN(clusteredKeys), rand.IntN(clusteredRows)
	if workload == "write" || (workload == "mixed" && rand.IntN(2) == 0) {
		return t.driver.Query(writeClustered, pk, ck, v).Exec()
	}
	return expect(1, t.driver.Query("SELECT pk, ck, v FROM "+keyspace+".clustered WHERE pk = ? AND ck = ?", pk, ck))
}

// noise returns bytes that do not compress.
func noise(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(rand.Uint32())
	}
	return b
}
