package small

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/ram"
)

// largestValue is just below the default of max_mutation_size.
const smallestValue, largestValue = 100, 16<<20 - 1024

// TestSmallContainers draws a container and a size of values for each seed. SMALL_MIB, SMALL_VALUE and SMALL_NODES replace what is drawn.
func TestSmallContainers(t *testing.T) {
	harness.Tier3(t)
	for seed := range harness.Seeds(t, 20) {
		r := harness.Rand(seed)
		mib := harness.Count(t, "SMALL_MIB", []int{128, 128, 192, 256, 384, 512}[r.IntN(6)])
		size := int(smallestValue * math.Pow(float64(largestValue)/smallestValue, min(math.Sqrt(1.4*r.Float64()), 1)))
		size = harness.Count(t, "SMALL_VALUE", size)
		c := campaign{mib: mib, writers: 1 + r.IntN(4), rows: rows{"k.t", size, []int{1, 4, math.MaxInt32}[r.IntN(3)]}}
		c.strategy = []string{"SizeTiered", "Leveled", "Unified", "TimeWindow"}[r.IntN(4)]
		c.nodes = harness.Count(t, "SMALL_NODES", []int{1, 2, 2}[r.IntN(3)]) // a single node accepts larger values
		t.Run(fmt.Sprint("seed ", seed), c.run)
	}
}

// campaign is the work of one seed: it writes about as many bytes as the container has memory.
type campaign struct {
	rows
	mib, nodes, count, writers int
	strategy                   string
}

// writeAll writes the rows with numbers in [from, to).
func (c campaign) writeAll(b *box, level cql.Consistency, from, to int) {
	var writers errgroup.Group
	for w := range c.writers {
		conn := b.dial()
		writers.Go(func() (err error) {
			defer conn.Close()
			for i := from + w; i < to && err == nil; i += c.writers {
				err = c.write(conn, level, i)
			}
			return err
		})
	}
	must(b.t, writers.Wait())
}

func (c campaign) run(t *testing.T) {
	boxes := newBoxes(t, c.nodes, c.mib)
	a, b := boxes[0], boxes[c.nodes-1]
	var peaks []string
	defer func() { t.Log("MiB of node+client: " + strings.Join(peaks, ", ")) }()
	measure := func(step string) {
		u := a.takePeak()
		if other := b.takePeak(); other.sum() > u.sum() {
			u = other
		}
		if peaks = append(peaks, fmt.Sprintf("%s %d+%d", step, u.node, u.client)); u.sum() >= c.mib || u.node == 0 {
			t.Errorf("%s: %d MiB in a container of %d MiB", step, u.sum(), c.mib)
		}
	}
	read := func(from *box, level cql.Consistency) {
		if err := c.check(from.dial(), level, c.count); err != nil {
			t.Error(err)
		}
		measure("read")
	}
	a.cqlsh("CREATE KEYSPACE k" + replication(c.nodes) + "CREATE TABLE k.t " + columns + " WITH compaction = {'class': '" + c.strategy + "CompactionStrategy'}")
	for conn := a.dial(); ram.IsShortage(c.write(conn, cql.All, 0)); { // a small node accepts only smaller values
		c.size -= c.size / 50
	}
	c.count = min(c.mib<<20/c.size, 5000)
	t.Logf("%+v", c)
	a.nodetool("disableautocompaction k") // the first node gets a backlog
	c.writeAll(a, cql.All, 0, c.count*3/4)
	if b != a {
		b.kill()
	}
	c.writeAll(a, cql.One, c.count*3/4, c.count)
	measure("write")
	read(a, cql.One)
	if b != a {
		b.start()
		awaitUp(boxes)
		a.nodetool("repair --full k")
		measure("repair")
		a.kill()
		read(b, cql.One)
	}
	a.kill()
	a.start()
	awaitUp(boxes)
	for _, command := range []string{"flush k", "compact k", "scrub k"} {
		a.nodetool(command)
	}
	a.cqlsh("CREATE INDEX i ON k.t (c) USING 'sai'")
	a.nodetool("rebuild_index k t i")
	measure("compact")
	if !strings.Contains(a.cqlsh("SELECT * FROM k.t"), fmt.Sprintf("(%d rows)", c.count)) {
		t.Error("SELECT misses rows")
	}
	measure("SELECT")
	a.cqlsh("COPY k.t TO 'rows.csv'")
	measure("COPY TO")
	a.cqlsh("TRUNCATE k.t; COPY k.t FROM 'rows.csv' WITH NUMPROCESSES = 15")
	measure("COPY FROM")
	read(a, cql.All)
}
