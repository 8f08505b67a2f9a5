package table_test

import (
	"testing"

	"github.com/helenusdb/helenus/storage/internal/tabletest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// TestReaderKeepsFiles checks that the SSTable of an emptied table stays until its last reader has finished.
func TestReaderKeepsFiles(t *testing.T) {
	x := tabletest.New(t, false)
	x.Flushed(1, 1)
	files := func() int {
		x.Set.DeleteObsolete()
		found, err := sstable.List(x.Root.FS, x.Store.Dir)
		x.Must(err)
		return len(found)
	}
	v := x.Store.Acquire()
	x.Must(x.Set.Empty([]*table.Store{x.Store}, false))
	held := files()
	if v.Release(); held != 1 || files() != 0 || !x.Store.Current().Empty() {
		t.Errorf("%d SSTables with a reader, %d without", held, files())
	}
}
