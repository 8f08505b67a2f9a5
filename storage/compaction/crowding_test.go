package compaction

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
)

// pretend returns the outputs of a task whose inputs have no overwrites.
func pretend(task *Task, name string) (outputs []*Table) {
	first, last := span(task.Inputs)
	start := first.Prefix
	for i, end := range append(slices.Clone(boundsWithin(task.Bounds, task.Inputs)), last) {
		if size := (&tokenRange{start: start, end: end.Prefix, tables: task.Inputs}).bytes(nil); size > 0 {
			out := between(fmt.Sprint(name, "-", i), start+1, end.Prefix-1, size)
			out.Level, out.MaxLocal = task.Level, math.MaxInt64
			outputs = append(outputs, out)
		}
		start = end.Prefix + 1
	}
	return outputs
}

// TestCappedDiskComesToRest begins with each mix of up to four earlier merges, each of which was cut into one to four pieces. Compaction must
// end after a few tasks, however little room there is.
func TestCappedDiskComesToRest(t *testing.T) {
	const percent = 1 << 30
	merges := []struct{ percents, pieces int }{{0, 1}, {6, 1}, {11, 1}, {17, 2}, {23, 2}, {24, 1}, {34, 4}}
	n := len(merges)
	for _, strategy := range []string{"SizeTiered", "Leveled", "Unified", "TimeWindow"} {
		def := &schema.Table{}
		def.Options.Compaction = map[string]string{"class": strategy + "CompactionStrategy"}
		for mix := range n * n * n * n {
			picks := []int{mix % n, mix / n % n, mix / n / n % n, mix / n / n / n}
			var tables []*Table
			for i, pick := range picks {
				m := merges[pick]
				whole := between("", 0, math.MaxUint64, int64(m.percents)*percent+int64(i*m.percents)<<20)
				task := &Task{Inputs: []*Table{whole}}
				for k := 1; k < m.pieces; k++ {
					task.Bounds = append(task.Bounds, token.Token{Prefix: (math.MaxUint64/uint64(m.pieces) + 1) * uint64(k)})
				}
				tables = append(tables, pretend(task, fmt.Sprint("old", i))...)
			}
			room := 100*percent - onDisk(tables)
			if room < 25*percent || !slices.IsSorted(picks) {
				continue
			}
			c, s := Crowding{Stage: Capped, Capacity: 100 * percent, Room: room, LaterRoom: room}, NewStrategies(def)
			c.setSizes(1)
			for step := 0; ; step++ {
				task := s.Next(&Inventory{Tables: tables, All: tables, Crowding: c, Rand: harness.Rand(1)})
				if task == nil {
					break
				}
				if step == 100 {
					t.Fatalf("%s, merges %v: compaction goes on with %+v", strategy, picks, task)
				}
				tables = append(without(tables, task.Inputs), pretend(task, fmt.Sprint("new", step))...)
			}
		}
	}
}

// TestMajorLeavesPiecesThatLast compacts tables of several sizes. The halves of 58 % of the capacity would be cut once the disk has got 3 % more.
func TestMajorLeavesPiecesThatLast(t *testing.T) {
	for size, pieces := range map[int64]int{4400: 1, 5000: 2, 5800: 4, 6300: 4} {
		c := Crowding{Stage: Capped, Capacity: 10000, Room: 10000 - size, LaterRoom: 10000 - size}
		c.setSizes(1)
		tables := []*Table{between("all", 0, math.MaxUint64, size)}
		tasks := NewStrategies(&schema.Table{}).Major(&Inventory{Tables: tables, All: tables, Crowding: c}, false)
		if got := len(tasks[0].Bounds) + 1; got != pieces {
			t.Errorf("%d of 10000 bytes are left in %d SSTables, want %d", size, got, pieces)
		}
	}
}

// TestUnfreed replaces SSTables on a disk with a capacity of 3200 bytes.
func TestUnfreed(t *testing.T) {
	for name, c := range map[string]struct {
		replaced, capacity int64
		after              time.Duration
		stops              bool
	}{
		"the space comes back":     {200, 3190, time.Hour, false},
		"it may still come back":   {200, 3000, time.Second, false},
		"little has been replaced": {50, 3150, time.Hour, false},
		"it stays away":            {200, 3000, time.Hour, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var u unfreed
			u.add(c.replaced, 3200)
			if time.Sleep(c.after); u.check(c.capacity) != c.stops || u.check(3200) {
				t.Errorf("%s: %+v", name, u)
			}
		})
	}
}
