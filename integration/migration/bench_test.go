package migration

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// inParallel runs f for 0 to n-1 on some goroutines, and returns how long that took.
func inParallel(b *testing.B, workers, n int, f func(i int) error) time.Duration {
	var g errgroup.Group
	began := time.Now()
	for w := range workers {
		g.Go(func() (err error) {
			for i := w; i < n && err == nil; i += workers {
				err = f(i)
			}
			return err
		})
	}
	must(b, g.Wait())
	return time.Since(began)
}

// peakMiB returns the most memory that a node of a ring has had.
func peakMiB(b *testing.B, r *start.Ring) (most int) {
	for _, n := range r.Nodes {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
		must(b, err)
		kib, err := strconv.Atoi(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindStringSubmatch(string(status))[1])
		must(b, err)
		most = max(most, kib>>10)
	}
	return most
}

// BenchmarkSend compares the copy from the snapshot of one node with a SELECT * of that node, for a million rows.
func BenchmarkSend(b *testing.B) {
	if cassandra == "" {
		b.Fatal("MIGRATE_ORIGIN must name a version of Cassandra")
	}
	const partitions, rows = 50_000, 20
	from := newOriginOf(b, 1)
	there := connect(b, from.Ring, observing)
	run(b, there, keyspace("sent", 1), "CREATE TABLE IF NOT EXISTS sent.t (k int, c int, n int, v text, PRIMARY KEY (k, c))")
	if there.Query("SELECT k FROM sent.t WHERE k = -1").Scan(new(int)) != nil { // a node that stays keeps its rows
		inParallel(b, 8, partitions, func(i int) error {
			batch, random := there.Batch(gocql.UnloggedBatch), rand.New(rand.NewPCG(uint64(i), 0))
			for c := range rows {
				batch.Query("INSERT INTO sent.t (k, c, n, v) VALUES (?, ?, 1, ?)", i, c, strings.Repeat(fmt.Sprintf("%020d", random.Uint64()), 10))
			}
			harness.AwaitSuccess(b, batch.Exec)
			return nil
		})
		run(b, there, "INSERT INTO sent.t (k, c) VALUES (-1, 0)")
	}
	scan := func() float64 {
		began, it, n := time.Now(), there.Query("SELECT * FROM sent.t").Iter(), 0
		for into := make([]any, len(it.Columns())); it.Scan(into...); {
			n++
		}
		if must(b, it.Close()); n != partitions*rows+1 {
			b.Fatalf("the origin has %d rows", n)
		}
		return time.Since(began).Seconds()
	}
	const limit = 128 // MiB
	to := newRing(b, 1, fmt.Sprintf("HELENUS_MEMORY_LIMIT=%dMiB", limit))
	migrate(b, to, "mirror", from.Host(0), "--keyspace", "sent", "--ignore-client", observer)
	tag := snapshotTag.FindStringSubmatch(migrate(b, to, "copy", "--from-snapshots"))[1]
	from.snapshot(b, 0, tag, "sent")
	scan() // warms the origin up
	data := from.judge(b, 0, "data")
	before, began := scan(), time.Now()
	migrate(b, to, "send", data)
	sent := time.Since(began).Seconds()
	scanned := min(before, scan())
	migrate(b, to, "verify", "--rate", "0")
	if out := migrate(b, to, "status", "--json"); !strings.Contains(out, fmt.Sprintf(`"rows":%d,"open_keys":0,"mended":0`, partitions*rows+1)) {
		b.Fatalf("the copy was not exact: %s", out)
	}
	b.ReportMetric(sent, "s-send")
	b.ReportMetric(scanned, "s-scan")
	b.ReportMetric(sent/scanned, "send/scan")
	b.ReportMetric(float64(peakMiB(b, to)), fmt.Sprintf("peak-MiB-of-%d", limit))
}

// BenchmarkMigration compares the copy with a scan of the origin, and a mirrored write with one at the origin.
func BenchmarkMigration(b *testing.B) {
	const insert = "INSERT INTO bench.t (k, c, n, v) VALUES (?, ?, 1, ?)"
	from := newOrigin(b)
	there, value, filled := connect(b, from.Ring, observing), strings.Repeat("0123456789", 20), 0
	run(b, there, "DROP KEYSPACE IF EXISTS bench", keyspace("bench", 3), "CREATE TABLE bench.t (k int, c int, n int, v text, PRIMARY KEY (k, c))")
	for _, rows := range []int{100_000, 1_000_000} {
		inParallel(b, 8, rows/20-filled, func(i int) error {
			batch := there.Batch(gocql.UnloggedBatch).Consistency(gocql.All)
			for c := range 20 {
				batch.Query(insert, filled+i, c, value)
			}
			harness.AwaitSuccess(b, batch.Exec)
			return nil
		})
		filled = rows / 20
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			// Like the copy, three readers take a third of the ring each.
			scan := func(columns string) time.Duration {
				return inParallel(b, 3, 3, func(i int) error {
					const third = math.MaxUint64 / 3
					first := math.MinInt64 + int64(i)*third
					it := there.Query("SELECT "+columns+" FROM bench.t WHERE token(k) > ? AND token(k) <= ?", first, first+third).Iter()
					for into := make([]any, len(it.Columns())); it.Scan(into...); {
						continue
					}
					return it.Close()
				})
			}
			const withTimes = "k, c, n, writetime(n), ttl(n), v, writetime(v), ttl(v)"
			scan(withTimes)
			to := newRing(b, 3, "HELENUS_MEMORY_LIMIT=128MiB")
			migrate(b, to, "mirror", from.Host(0), "--accept-inexact", "--keyspace", "bench", "--ignore-client", observer)
			plain, timed, began := scan("*"), scan(withTimes), time.Now()
			migrate(b, to, "copy", "--rate", "0")
			copied := time.Since(began).Seconds()
			migrate(b, to, "verify")
			b.ReportMetric(copied, "s-copy")
			b.ReportMetric(copied/plain.Seconds(), "copy/scan")
			b.ReportMetric(copied/timed.Seconds(), "copy/scan-with-times")
			b.ReportMetric(float64(peakMiB(b, to)), "peak-MiB")
			here := connect(b, to)
			for _, workers := range []int{32, 1} {
				write := func(s *gocql.Session) float64 {
					return inParallel(b, workers, 3000, func(i int) error { return s.Query(insert, i, 0, value).Exec() }).Seconds()
				}
				var ratios []float64
				for range 5 {
					ratios = append(ratios, write(here)/write(there))
				}
				slices.Sort(ratios)
				b.ReportMetric(ratios[2], fmt.Sprint("mirrored/direct-", workers))
			}
		})
	}
}
