package helenustest_test

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"runtime"
	"runtime/pprof"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/bench"
	"github.com/helenusdb/helenus/helenustest"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestNothingLeaks starts, uses and stops nodes, and checks for leaked goroutines, files, memory and ports.
// HELENUS_STARTS sets the number of rounds (20). Every tenth round uses three nodes.
func TestNothingLeaks(t *testing.T) {
	harness.Tier2(t)
	rounds := 20
	if s := os.Getenv("HELENUS_STARTS"); s != "" {
		var err error
		if rounds, err = strconv.Atoi(s); err != nil {
			t.Fatal(err)
		}
	}
	var last string
	round := func(i int) {
		t.Run("", func(t *testing.T) {
			nodes := 1
			if i%10 == 9 {
				nodes = 3
			}
			db := helenustest.Start(t, helenustest.Nodes(nodes))
			last = db.Address()
			if err := bench.Execute(t.Context(), last, cql.All, table...); err != nil {
				t.Error(err)
			}
		})
	}
	for i := range 10 { // warm up, so that one-time allocations do not count
		round(i)
	}
	before := take(t, nil)
	for i := range rounds {
		round(i)
	}
	after := take(t, &before)
	t.Logf("before %+v, after %d rounds %+v", before, rounds, after)
	if after.goroutines > before.goroutines {
		var text strings.Builder
		if err := pprof.Lookup("goroutine").WriteTo(&text, 1); err != nil {
			t.Error(err)
		}
		t.Errorf("%d goroutines became %d:\n%s", before.goroutines, after.goroutines, text.String())
	}
	if after.files > before.files {
		t.Errorf("%d open files became %d", before.files, after.files)
	}
	if after.heap > before.heap+fewBytes {
		t.Errorf("%d KiB of memory became %d", before.heap>>10, after.heap>>10)
	}
	l, err := net.Listen("tcp", last)
	if err != nil {
		t.Fatalf("the port of the last node is not free: %v", err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

// table makes a table with a row.
var table = []string{
	"CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
	"CREATE TABLE k.t (id int PRIMARY KEY, v text)", "INSERT INTO k.t (id, v) VALUES (1, 'one')",
}

// fewBytes is less than any node takes.
const fewBytes = 512 << 10

// usage is what the process holds.
type usage struct {
	goroutines, files int
	heap              uint64
}

// take measures the process. Cleanup may take a moment, so it waits until usage is back at before or stops falling.
func take(t *testing.T, before *usage) (u usage) {
	t.Helper()
	const period = 100 * time.Millisecond
	steady := 0
	for end := time.Now().Add(harness.Patience); time.Now().Before(end); time.Sleep(period) {
		runtime.GC()
		runtime.GC() // what finalizers and pools let go
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		last := u
		u = usage{goroutines: runtime.NumGoroutine(), heap: m.HeapAlloc}
		files, err := os.ReadDir("/proc/self/fd")
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // other systems have none
			t.Fatal(err)
		}
		u.files = len(files)
		if before != nil {
			if u.goroutines <= before.goroutines && u.files <= before.files && u.heap <= before.heap+fewBytes {
				break
			}
			continue
		}
		if steady++; u.goroutines != last.goroutines || u.files != last.files || u.heap+fewBytes < last.heap {
			steady = 0
		}
		if steady > int(2*time.Second/period) { // longer than any timer keeps a stopped node alive
			break
		}
	}
	return u
}
