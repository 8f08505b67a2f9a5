package storage

import (
	"errors"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// mergeAll writes all tables of l into one, as a compaction would.
func mergeAll(t testing.TB, fs vfs.FS, e *Engine, l *Live) manifest.Written {
	t.Helper()
	d, err := e.tables.Get(l.Table.ID).NextName(sstable.Needs{})
	if err != nil {
		t.Fatal(err)
	}
	writeAll(t, fs, e, l, d)
	return manifest.Written{Descriptor: d}
}

// writeAll is mergeAll with a given name.
func writeAll(t testing.TB, fs vfs.FS, e *Engine, l *Live, d sstable.Descriptor) {
	t.Helper()
	dir, _ := e.Dir(l.Table.ID)
	w, err := sstable.NewWriter(fs, dir, d, sstable.WriterOptions{Table: l.Table})
	if err != nil {
		t.Fatal(err)
	}
	var list []row.Source
	for _, f := range l.Files {
		v, err := f.Reader().Project(l.Table)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, v.Scan(sstable.All()))
	}
	src := merge.Sources(row.NewLayout(l.Table), list)
	for p := src.Next(); p != nil; p = src.Next() {
		if err := w.Append(p); err != nil {
			t.Fatal(err)
		}
	}
	if src.Close(); src.Err() != nil {
		t.Fatal(src.Err())
	}
	if err := w.Finish(); err != nil {
		t.Fatal(err)
	}
}

// TestExchange checks that an exchange is atomic for readers, that a read which began before it keeps the old tables
// and their files, and that a restart finds the new ones.
func TestExchange(t *testing.T) {
	def := kvTable("a")
	fs := vfs.NewMem()
	opts := Options{FS: fs, Sync: SyncBatch, Compaction: CompactionOptions{Paused: true}}
	e, _ := mustOpen(t, "/d", opts, def)
	for i := range 4 {
		mustApply(t, e, kv(def, i, i, i, int64(i)), kv(def, 9, 9, i, int64(i)))
		mustFlush(t, e)
	}
	want := values(t, e, def)
	l, err := e.Live(def.ID)
	if err != nil || len(l.Files) != 4 {
		t.Fatal(l, err)
	}
	var old []string
	for _, f := range l.Files {
		old = append(old, f.Descriptor().String())
	}
	made := mergeAll(t, fs, e, l)
	if err := e.exchange(def.ID, append(old, "nb-99-big"), []manifest.Written{made}); !errors.Is(err, table.ErrNotLive) {
		t.Errorf("exchange of an SSTable that is not live: %v", err)
	}
	made.Level = 3
	if err := e.exchange(def.ID, old, []manifest.Written{made}); err != nil {
		t.Fatal(err)
	}
	if got := values(t, e, def); got != want {
		t.Errorf("holds %s, want %s", got, want)
	}
	there := func(d string) bool {
		_, err := fs.Stat(folder.Dir("/d", def) + "/" + d + "-Data.db")
		return err == nil
	}
	if !there(old[0]) {
		t.Error("the files of a table went while it was held")
	}
	l.Release()
	harness.Await(t, "the old SSTables are removed", func() bool { return !there(old[0]) && !there(old[3]) })
	if err := e.Relabel(def.ID, manifest.Written{Descriptor: made.Descriptor, Level: 2, RepairedAt: 77}); err != nil {
		t.Fatal(err)
	}
	e.Close()
	e, stats := mustOpen(t, "/d", opts, def)
	if got := values(t, e, def); got != want || stats.Tables != 1 {
		t.Errorf("after a restart %s, %+v", got, stats)
	}
	l, _ = e.Live(def.ID)
	if f := l.Files[0]; f.Level() != 2 || f.RepairedAt() != 77 {
		t.Errorf("level %d, repaired at %d", f.Level(), f.RepairedAt())
	}
	l.Release()
	// Import a table from another folder under a new name.
	to := kvTable("b")
	e.SetSchema(snapshotOf(def, to))
	dir, _ := e.Dir(def.ID)
	if _, err := e.Transfers().ImportFolder(t.Context(), to.ID, dir, transfer.ImportOptions{Copy: true}); err != nil {
		t.Fatal(err)
	}
	if got := values(t, e, to); got != want {
		t.Errorf("imported %s", got)
	}
	e.Close()
}

// TestUnfinished checks that a start removes a half-written SSTable, and fails if a live one is missing.
func TestUnfinished(t *testing.T) {
	table := kvTable("a")
	fs := vfs.NewMem()
	opts := Options{FS: fs, Sync: SyncBatch, Compaction: CompactionOptions{Paused: true}}
	e, _ := mustOpen(t, "/d", opts, table)
	mustApply(t, e, kv(table, 1, 1, 1, 1))
	mustFlush(t, e)
	l, _ := e.Live(table.ID)
	unfinished := mergeAll(t, fs, e, l)
	l.Release()
	e.Close()
	dir := folder.Dir("/d", table)
	if err := fs.Remove(dir + "/" + unfinished.Descriptor.File(sstable.CompTOC)); err != nil {
		t.Fatal(err)
	}
	e, stats := mustOpen(t, "/d", opts, table)
	if got := values(t, e, table); got != "1/1=1" || stats.Tables != 1 || stats.Removed != 1 || len(stats.Taken)+len(stats.Left) > 0 {
		t.Errorf("%s, %+v", got, stats)
	}
	if _, err := fs.Stat(dir + "/" + unfinished.Descriptor.File(sstable.CompData)); err == nil {
		t.Error("it is there")
	}
	e.Close()
	for _, all := range []bool{false, true} {
		names, _ := fs.List(dir)
		for _, n := range names {
			if d, c, err := sstable.ParseFile(n); err == nil && d.ID == "1" && (all || c == sstable.CompData) {
				errorsOf(t, fs.Remove(dir+"/"+n))
			}
		}
		e, err := Open("/d", opts)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := e.Replay(snapshotOf(table)); !errors.Is(err, ErrCorrupt) {
			t.Errorf("a live table is missing, %t: %v", all, err)
		}
		e.Close()
	}
	// With the operator's mark, the start accepts the loss.
	errorsOf(t, vfs.WriteFile(fs, dir+"/"+folder.RestoredMark, nil))
	e, stats = mustOpen(t, "/d", opts, table)
	if got := values(t, e, table); got != "" || len(stats.Replaced) != 1 {
		t.Errorf("%s, %+v", got, stats)
	}
	e.Close()
	if _, err := fs.Stat(dir + "/" + folder.RestoredMark); err == nil {
		t.Error("it is said once and for all")
	}
	// An offline scrub leaves the mark, and no SSTable is missing.
	errorsOf(t, vfs.WriteFile(fs, dir+"/"+folder.RestoredMark, nil))
	for _, want := range []int{1, 0} {
		e, stats = mustOpen(t, "/d", opts, table)
		e.Close()
		if len(stats.Replaced) != want {
			t.Errorf("the start reports %v, want %d losses", stats.Replaced, want)
		}
	}
}
