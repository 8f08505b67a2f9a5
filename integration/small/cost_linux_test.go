package small

import (
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

// costMB is the size of the table whose cost is measured, in megabytes.
const costMB = 240

// cost is what both nodes together have spent: milliseconds of processor time, and megabytes that they have allocated.
type cost struct{ ms, allocated float64 }

// TestCostOfLargeValues compares the cost of a megabyte in values of 100 KB and of 10 MB.
func TestCostOfLargeValues(t *testing.T) {
	harness.Tier3(t)
	var small, large map[string]cost
	t.Run("100 KB", func(t *testing.T) { small = costs(t, 100_000) })
	t.Run("10 MB", func(t *testing.T) { large = costs(t, 10_000_000) })
	for _, work := range []string{"compact", "scrub", "index", "stream", "repair", "compare", "cleanup"} {
		s, l := small[work], large[work]
		t.Logf("%-8s processor %5.2f and %5.2f ms/MB, ratio %4.2f; allocated %5.2f and %5.2f MB/MB", work, s.ms, l.ms, l.ms/s.ms, s.allocated, l.allocated)
		if l.ms > 2*s.ms {
			t.Errorf("%s costs more than twice as much with large values", work)
		}
	}
}

// costs returns the cost of a megabyte for each kind of work.
func costs(t *testing.T, size int) map[string]cost {
	pair, found := newBoxes(t, 2, 2048), map[string]cost{}
	a, b := pair[0], pair[1]
	measure := func(name string, work func()) {
		before := spent(pair)
		work()
		after := spent(pair)
		found[name] = cost{(after.ms - before.ms) / costMB, (after.allocated - before.allocated) / costMB}
	}
	onBoth := func(command string) func() {
		return func() {
			a.nodetool(command)
			b.nodetool(command)
		}
	}
	r, count := rows{"k.t", size, math.MaxInt32}, costMB*1_000_000/size
	fill := func(flush func()) {
		c := a.dial()
		for i := range count {
			if must(t, r.write(c, cql.One, i)); (i+1)%(count/4) == 0 {
				flush()
			}
		}
	}
	checkSecondAlone := func() {
		a.kill()
		must(t, r.check(b.dial(), cql.One, count))
		a.start()
		awaitUp(pair)
	}
	a.cqlsh("CREATE KEYSPACE k" + replication(2) + "CREATE TABLE k.t " + columns + " WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': false}")
	b.kill()
	fill(func() { a.nodetool("flush k") })
	b.start()
	awaitUp(pair)
	measure("compact", func() { a.nodetool("compact k") })
	measure("scrub", func() { a.nodetool("scrub --no-snapshot k") })
	measure("repair", func() {
		a.nodetool("repair --full k")
		b.nodetool("flush k")
	})
	measure("compare", func() { a.nodetool("repair --full k") })
	checkSecondAlone()
	a.cqlsh("ALTER KEYSPACE k" + replication(1))
	measure("cleanup", onBoth("cleanup k"))
	before := a.storedMB()
	measure("stream", func() { b.nodetool("decommission --force") })
	share := float64(a.storedMB()-before) / costMB // only the rows of the second node move
	if share <= 0 {
		t.Fatal("the decommission has streamed nothing")
	}
	found["stream"] = cost{found["stream"].ms / share, found["stream"].allocated / share}
	must(t, r.check(a.dial(), cql.One, count))
	measure("index", func() {
		a.cqlsh("CREATE INDEX i ON k.t (c) USING 'sai'")
		a.nodetool("rebuild_index k t i")
	})
	return found
}

// spent returns what both nodes have spent since their starts.
func spent(pair []*box) (sum cost) {
	const userField, systemField, tickMs = 13, 14, 10
	for _, b := range pair {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", b.nodeID.Load()))
		must(b.t, err)
		var user, system float64
		fields := strings.Fields(string(stat))
		_, err = fmt.Sscan(fields[userField]+" "+fields[systemField], &user, &system)
		must(b.t, err)
		sum.ms, sum.allocated = sum.ms+tickMs*(user+system), sum.allocated+b.allocated()
	}
	return sum
}

// allocated returns the megabytes that the node has allocated since its start. The text form of a heap profile ends with that number.
func (b *box) allocated() (mb float64) {
	res, err := http.Get("http://127.0.0.1:" + b.admin + "/debug/pprof/heap?debug=1")
	must(b.t, err)
	defer res.Body.Close()
	profile, err := io.ReadAll(res.Body)
	must(b.t, err)
	_, number, _ := strings.Cut(string(profile), "# TotalAlloc = ")
	_, err = fmt.Sscan(number, &mb)
	must(b.t, err)
	return mb / 1e6
}

// storedMB returns the size of the table's SSTables in megabytes.
func (b *box) storedMB() int64 {
	files, _ := filepath.Glob(b.path("helenus-data/k/t-*/*-Data.db"))
	var sum int64
	for _, name := range files {
		info, err := os.Stat(name)
		must(b.t, err)
		sum += info.Size()
	}
	return sum / 1e6
}
