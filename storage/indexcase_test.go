package storage

import (
	"errors"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/vfs"
)

// sharedFolder takes the folder of the index BY for that of the index by, as a disk does that ignores case.
type sharedFolder struct{ vfs.FS }

var foldIndex = strings.NewReplacer("/.BY", "/.by").Replace

func (s sharedFolder) Create(name string) (vfs.File, error) { return s.FS.Create(foldIndex(name)) }
func (s sharedFolder) Open(name string) (vfs.File, error)   { return s.FS.Open(foldIndex(name)) }
func (s sharedFolder) Remove(name string) error             { return s.FS.Remove(foldIndex(name)) }
func (s sharedFolder) Rename(from, to string) error {
	return s.FS.Rename(foldIndex(from), foldIndex(to))
}
func (s sharedFolder) Link(from, to string) error         { return s.FS.Link(foldIndex(from), foldIndex(to)) }
func (s sharedFolder) MkdirAll(dir string) error          { return s.FS.MkdirAll(foldIndex(dir)) }
func (s sharedFolder) RemoveDir(dir string) error         { return s.FS.RemoveDir(foldIndex(dir)) }
func (s sharedFolder) List(dir string) ([]string, error)  { return s.FS.List(foldIndex(dir)) }
func (s sharedFolder) Stat(name string) (vfs.Info, error) { return s.FS.Stat(foldIndex(name)) }
func (s sharedFolder) SyncDir(dir string) error           { return s.FS.SyncDir(foldIndex(dir)) }

// TestIndexNamesDifferInCase gives a table two indexes that share a folder. Neither may take or delete the files of the other.
func TestIndexNamesDifferInCase(t *testing.T) {
	byValue, byRow := indexOn(kvTable("a"), "v", schema.TargetSimple), indexOn(kvTable("a"), "c", schema.TargetSimple)
	byValue.Name, byRow.Name = "BY", "by"
	r := &restoring{t: t, table: withIndexes(kvTable("a"), byValue, byRow)}
	r.opts = Options{FS: sharedFolder{vfs.NewMem()}, Sync: SyncBatch, Compaction: CompactionOptions{Paused: true}}
	r.reopen()
	for k := 1; k <= 2; k++ {
		mustApply(t, r.e, kv(r.table, k, 1, 10*k, 1))
		mustFlush(t, r.e)
	}
	errorsOf(t, errors.Join(r.e.Snapshots().Take(t.Context(), "s", snapshotOptions(), r.table.ID), r.e.Close()))
	r.reopen()
	search := everythingOf(r.table)
	search.Index, search.Term = byRow, int32Value(1)
	if got := valuesOf(t, r.e, search); got != wasThen {
		t.Errorf("the index by finds %q", got)
	}
	r.table = withIndexes(kvTable("a"), byValue)
	r.e.SetSchema(snapshotOf(r.table))
	r.e.tables.DeleteObsolete()
	r.has("after the drop of the other index", wasThen)
}
