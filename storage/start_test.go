package storage

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/storage/vfs"
)

// listCounter counts the listings of folders whose names contain a text.
type listCounter struct {
	vfs.FS
	text  string
	lists atomic.Int64
}

func (c *listCounter) List(dir string) ([]string, error) {
	if strings.Contains(dir, c.text) {
		c.lists.Add(1)
	}
	return c.FS.List(dir)
}

// TestStartListsOnce checks that a start looks into a tidy folder once. There may be thousands.
func TestStartListsOnce(t *testing.T) {
	other, table := kvTable("a"), kvTable("listed")
	fsys := &listCounter{FS: vfs.NewMem(), text: "/listed-"}
	errorsOf(t, withTwoRows(t, Options{FS: fsys}, other, table).Close())
	fsys.lists.Store(0)
	e, stats := openAt(t, Options{FS: fsys}, schemaAt(5, other, table))
	if n := fsys.lists.Load(); n != 1 || stats.Tables != 1 {
		t.Errorf("%d listings for %d SSTables", n, stats.Tables)
	}
	errorsOf(t, e.Close())
}
