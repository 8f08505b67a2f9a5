package compaction

import (
	"context"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestGolden upgrades and scrubs SSTables that Cassandra wrote, in all versions and with all types. Their content must
// not change. It skips index tables, which have their own sort order.
func TestGolden(t *testing.T) {
	n := 0
	for _, root := range goldenRoots {
		err := filepath.WalkDir(root, func(dir string, d fs.DirEntry, err error) error {
			if err != nil || !d.IsDir() {
				return err
			}
			tables, err := sstable.List(vfs.OS{}, dir)
			for _, desc := range tables {
				n++
				upgradeGolden(t, dir, desc)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Log(n, "tables")
}

// upgradeGolden rewrites one SSTable, unless it is damaged or of a kind that is no longer written.
func upgradeGolden(t *testing.T, dir string, desc sstable.Descriptor) {
	t.Helper()
	r, err := sstable.Open(vfs.OS{}, dir, desc)
	if err != nil {
		return
	}
	if r.Statistics().Stats.LegacyCounters || strings.HasSuffix(r.Statistics().Partitioner, "LocalPartitioner") || r.Verify() != nil {
		r.Close()
		return
	}
	table := *r.Self().Table()
	table.Options.BloomFilterFPChance, table.Options.MinIndexInterval = 0.01, 128
	s := newStore(t, vfs.NewMem(), &table)
	x := Describe(r.Statistics())
	x.ID, x.Size = "golden", r.DataSize()
	x.First.Token, x.First.Bytes = r.First()
	x.Last.Token, x.Last.Bytes = r.Last()
	s.tables = []Live{{Table: &x, Projection: r.Self(), Reader: r}}
	print := func() string {
		l := row.NewLayout(&table)
		src := merge.Check(l, s.tables[0].Projection.Scan(sstable.All()))
		// Cassandra's SSTables keep cells that a deletion in the same SSTable covers; merging drops them.
		src = merge.Purge(src, merge.Purger{Now: 0, GCBefore: math.MinInt64})
		return printed(t, merge.Rows(context.Background(), l, src), true)
	}
	before := print()
	if last := r.Statistics().Stats.MaxLocal; last != row.NoLocal && last >= math.MaxInt32 {
		// Expiry times beyond the range of version nb are capped at its end.
		before = strings.ReplaceAll(before, fmt.Sprint(last), fmt.Sprint(math.MaxInt32-1))
	}
	m := NewManager(Options{FS: s.fs, Now: testClock, Log: quiet})
	defer m.Close()
	m.Add(s)
	if err := m.Rewrite(context.Background(), table.ID, 0, func(*Table) bool { return true }); err != nil {
		t.Errorf("%s %s: upgrade: %v", dir, desc, err)
		return
	}
	if lost, err := m.Scrub(context.Background(), table.ID, 0); err != nil || len(lost) > 0 {
		t.Errorf("%s %s: scrub: %v, %v", dir, desc, lost, err)
	}
	if len(s.tables) != 1 {
		t.Errorf("%s %s: %d tables", dir, desc, len(s.tables))
		return
	}
	if after := print(); after != before {
		t.Errorf("%s %s: changed\n%s", dir, desc, difference(after, before))
	}
	if err := s.tables[0].Reader.Verify(); err != nil {
		t.Errorf("%s %s: %v", dir, desc, err)
	}
}
