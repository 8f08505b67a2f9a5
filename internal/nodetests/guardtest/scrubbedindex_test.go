package guardtest

import (
	"path"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestIndexAfterScrub gives up the SSTable that has overwritten a value. A read has removed the index's entry for the older value before.
// The node is also killed at each step of the scrub, and must then find the row unless it still refuses the damage.
func TestIndexAfterScrub(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const search = "SELECT p FROM k.t WHERE v = 1"
		m := newMachine(t, 1)
		m.start(m, settings{}).must("", createKeyspace,
			"CREATE TABLE k.t (p int PRIMARY KEY, v int) WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}",
			"CREATE INDEX ON k.t (v)")
		time.Sleep(time.Second)
		tables, err := m.disk.List("data/k")
		must(t, err)
		dir := path.Join("data/k", tables[0])
		write := func(value string) []sstable.Descriptor {
			m.must("", "INSERT INTO k.t (p, v) VALUES (1, "+value+")")
			m.tool("flush")
			found, err := sstable.List(m.disk, dir)
			must(t, err)
			return found
		}
		older := write("1")
		newer := slices.DeleteFunc(write("2"), func(d sstable.Descriptor) bool { return slices.Contains(older, d) })
		m.must("", search)
		time.Sleep(time.Second)
		m.stop()

		name := path.Join(dir, newer[0].File(sstable.CompData))
		content, err := vfs.ReadFile(m.disk, name, 1<<20)
		must(t, err)
		content[len(content)/2]++
		must(t, vfs.WriteFile(m.disk, name, content))

		var mu sync.Mutex
		var scrubbing bool
		var killed []*vfs.Mem
		disk := m.disk
		keep := func(op vfs.Op, _ string) error {
			mu.Lock()
			defer mu.Unlock()
			if scrubbing && op == vfs.OpSync {
				killed = append(killed, disk.KillClone())
			}
			return nil
		}
		setScrubbing := func(on bool) {
			mu.Lock()
			defer mu.Unlock()
			scrubbing = on
		}
		m.start(m, settings{change: func(_ *config.Config, o *instance.Options) { o.FS = &vfs.Faulty{FS: disk, Hook: keep} }})
		setScrubbing(true)
		m.tool("scrub", "k", "t")
		if rows := m.must("", search); len(rows) != 1 {
			t.Errorf("the index finds %d rows, and the table has %q", len(rows), m.must("", "SELECT v FROM k.t"))
		}
		time.Sleep(time.Second)
		setScrubbing(false)

		givenUp := 0
		for step, left := range killed {
			m.stop().disk = left
			m.start(m, settings{})
			if _, err := m.ask("", "SELECT v FROM k.t"); err != nil {
				continue
			}
			givenUp++
			if rows := m.must("", search); len(rows) != 1 {
				t.Errorf("after a kill at sync %d of %d, the index finds %d rows", step, len(killed), len(rows))
			}
		}
		if givenUp == 0 || givenUp == len(killed) {
			t.Errorf("%d of %d kills came after the loss", givenUp, len(killed))
		}
	})
}
