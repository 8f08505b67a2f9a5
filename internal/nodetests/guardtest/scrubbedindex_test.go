package guardtest

import (
	"path"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestIndexAfterScrub gives up the SSTable that has overwritten a value. A read has removed the index's entry for the older value before.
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
		m.start(m, settings{}).tool("scrub", "k", "t")
		if rows := m.must("", search); len(rows) != 1 {
			t.Errorf("the index finds %d rows, and the table has %q", len(rows), m.must("", "SELECT v FROM k.t"))
		}
	})
}
