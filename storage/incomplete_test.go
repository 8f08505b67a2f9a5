package storage

import (
	"context"
	"fmt"
	"testing"

	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestIncomplete checks that tables without the optional components, which Cassandra 5.0.6 opens too, can be imported,
// copied, refreshed, read after a restart and restored from a snapshot.
func TestIncomplete(t *testing.T) {
	change := func(fs vfs.FS, dir, component string, text string) error {
		return vfs.WriteFile(fs, dir+"/nb-1-big-"+component, []byte(text))
	}
	const listed = "Data.db\nIndex.db\nSummary.db\nFilter.db\nStatistics.db\nCRC.db\nDigest.crc32\nTOC.txt\n"
	for name, damage := range map[string]func(fs vfs.FS, dir string) error{
		"no contents":       func(fs vfs.FS, dir string) error { return fs.Remove(dir + "/nb-1-big-TOC.txt") },
		"empty contents":    func(fs vfs.FS, dir string) error { return change(fs, dir, "TOC.txt", "") },
		"no summary":        func(fs vfs.FS, dir string) error { return fs.Remove(dir + "/nb-1-big-Summary.db") },
		"no filter":         func(fs vfs.FS, dir string) error { return fs.Remove(dir + "/nb-1-big-Filter.db") },
		"no digest":         func(fs vfs.FS, dir string) error { return fs.Remove(dir + "/nb-1-big-Digest.crc32") },
		"half a summary":    func(fs vfs.FS, dir string) error { return change(fs, dir, "Summary.db", "\x00\x00\x00\x80") },
		"an empty filter":   func(fs vfs.FS, dir string) error { return change(fs, dir, "Filter.db", "") },
		"unlisted contents": func(fs vfs.FS, dir string) error { return change(fs, dir, "TOC.txt", "Data.db\nStrange.db\n") },
		"many indexes": func(fs vfs.FS, dir string) error {
			text := listed
			for i := range 500 {
				text += fmt.Sprintf("SAI+aa+an_index_with_a_long_name_%d+ColumnComplete.db\n", i)
			}
			return change(fs, dir, "TOC.txt", text)
		},
	} {
		for _, way := range []string{"import", "copy", "refresh", "start"} {
			t.Run(name+"/"+way, func(t *testing.T) {
				table, fs := plainTable(), vfs.NewMem()
				opts := Options{FS: fs, SegmentSize: minSegment, Sync: SyncBatch}
				e, _ := mustOpen(t, "/d", opts, table)
				dir := "/in"
				if way == "refresh" || way == "start" {
					dir = e.tables.Get(table.ID).Dir
				}
				place(t, fs, "sstable/testdata/nb/plain", dir, nil)
				if err := damage(fs, dir); err != nil {
					t.Fatal(err)
				}
				n, err := 1, error(nil)
				switch way {
				case "import":
					n, err = e.Transfers().ImportFolder(context.Background(), table.ID, dir, transfer.ImportOptions{})
				case "copy":
					n, err = e.Transfers().ImportFolder(context.Background(), table.ID, dir, transfer.ImportOptions{Copy: true})
				case "refresh":
					n, err = e.Transfers().Refresh(context.Background(), table.ID)
				}
				if n != 1 || err != nil {
					t.Fatal(n, err)
				}
				for range 2 {
					if way != "start" {
						if n := plainRows(t, e, table); n != 300 {
							t.Errorf("%d rows", n)
						}
					}
					e.Close()
					e, _ = mustOpen(t, "/d", opts, table)
					way = ""
				}
				if err := e.Snapshots().Take(context.Background(), "s", snapshot.Options{}); err != nil {
					t.Error(err)
				}
				if n := plainRows(t, e, table); n != 300 {
					t.Errorf("%d rows at the end", n)
				}
				e.Close()
			})
		}
	}
}
