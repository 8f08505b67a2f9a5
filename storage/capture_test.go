package storage

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/vfs"
)

// capturedKeys returns the position and the partition key of every change.
func capturedKeys(t *testing.T, e *Engine) (out [][2]int) {
	if _, err := e.Changes().Cursor(0).Read(func(position uint64, body []byte) error {
		var events []struct{ Key map[string]int }
		err := json.Unmarshal(body, &events)
		out = append(out, [2]int{int(position), events[0].Key[kvTable("a").PartitionKey[0].Name]})
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return out
}

// TestCapturePowerCuts cuts the power before random operations of the file system. After each start the changes must be
// exactly the rows of the table, and begin with what a consumer had seen.
func TestCapturePowerCuts(t *testing.T) {
	type cut struct {
		fs   *vfs.Mem
		seen [][2]int
	}
	var mu sync.Mutex
	var cuts []cut
	var seen [][2]int
	mem, random := vfs.NewMem(), rand.New(rand.NewPCG(1, 2))
	table, plain := kvTable("a"), kvTable("b")
	table.Options.CDC = new(true)
	o := Options{SegmentSize: minSegment, CDC: &cdc.Options{Space: 200 << 10}, FS: &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, _ string) error {
		mu.Lock()
		defer mu.Unlock()
		if (op == vfs.OpSync || op == vfs.OpSyncDir) && random.IntN(3) == 0 {
			cuts = append(cuts, cut{mem.CrashClone(random), seen})
		}
		return nil
	}}}
	e, _ := mustOpen(t, "/d", o, table, plain)
	for k := range 600 {
		mustApply(t, e, kv(table, k, 1, 1, 1))
		mustApply(t, e, kv(plain, k, 1, 1, 1))
		if k%100 == 99 {
			mustFlush(t, e)
			e.releaseLog()
		} else if k%100 < 40 && k%5 == 0 {
			e.Changes().Flush()
			now := capturedKeys(t, e)
			mu.Lock()
			seen = now
			mu.Unlock()
		}
	}
	e.Close()
	for i, c := range cuts {
		o.FS = c.fs
		e, _ := mustOpen(t, "/d", o, table, plain)
		got, rows := capturedKeys(t, e), readAll(t, e, everythingOf(table))
		if len(got) != rows || rows < len(c.seen) || !slices.Equal(got[:len(c.seen)], c.seen) {
			t.Fatalf("cut %d: %d changes, %d rows, %d seen before", i, len(got), rows, len(c.seen))
		}
		for k := range got {
			if got[k][1] != k {
				t.Fatalf("cut %d: change %d is %v", i, k, got[k])
			}
		}
		e.Close()
	}
	if t.Logf("%d cuts", len(cuts)); len(cuts) < 50 {
		t.Error("too few cuts")
	}
}
