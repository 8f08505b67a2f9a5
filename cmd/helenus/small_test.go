package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/bench"
)

// TestSmallNode writes enough to a 128 MiB node to fill its memtables repeatedly. It may exceed the limit by at most 10
// %. HELENUS_SMALL sets a longer duration, such as 60s.
func TestSmallNode(t *testing.T) {
	if raceDetector {
		t.Skip("the race detector takes more memory than the node")
	}
	long := 1500 * time.Millisecond
	if s := os.Getenv("HELENUS_SMALL"); s != "" {
		var err error
		if long, err = time.ParseDuration(s); err != nil {
			t.Fatal(err)
		}
	}
	n := start(t, command(t, "start", "--port", "0", "--admin-port", "0", "--memory-limit", "128MiB"))
	var most int64
	for _, load := range []bench.Options{
		{Workload: "write", Rows: 50_000, ValueBytes: 4000},
		{Workload: "mixed", Rows: 50_000, ValueBytes: 100},
		{Workload: "read", Rows: 50_000},
	} {
		load.Addr, load.Duration, load.Workers, load.Consistency = n.addr, long, 64, cql.One
		done := make(chan error, 1)
		go func() {
			r, err := bench.Run(context.Background(), load)
			if err == nil && (r.Operations == 0 || r.Errors > 0) {
				err = fmt.Errorf("%d operations, %d errors: %s", r.Operations, r.Errors, r.FirstError)
			}
			done <- err
		}()
		var err error
		for running := true; running; {
			select {
			case err = <-done:
				running = false
			case <-time.After(5 * time.Millisecond):
			}
			now, err := resident(n.cmd.Process.Pid)
			if errors.Is(err, fs.ErrNotExist) {
				t.Skip("what is resident is not known here")
			}
			if err != nil {
				t.Fatalf("%v\n%s", err, n.out.String())
			}
			most = max(most, now)
		}
		if err != nil {
			t.Errorf("%s: %v", load.Workload, err)
		}
		t.Logf("%s: up to %d MiB resident", load.Workload, most>>20)
	}
	if most > 141<<20 {
		t.Errorf("%d MiB were resident of 128", most>>20)
	}
	n.stop(t)
}

// resident returns the bytes of a process that are in memory.
func resident(pid int) (int64, error) {
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/statm")
	if err != nil {
		return 0, err
	}
	f := strings.Fields(string(text))
	if len(f) < 2 {
		return 0, fmt.Errorf("statm: %q", text)
	}
	pages, err := strconv.ParseInt(f[1], 10, 64)
	return pages * int64(os.Getpagesize()), err
}
