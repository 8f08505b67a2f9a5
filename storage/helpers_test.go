package storage

import (
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/vfs"
)

// IndexBuilt reports whether reads can use a classic index.
func (e *Engine) IndexBuilt(id schema.UUID, name string) bool {
	x := e.tables.Get(id).Current().Index(name)
	return x != nil && x.Built()
}

// exchange replaces live SSTables of a table, as a compaction does.
func (e *Engine) exchange(id schema.UUID, removed []string, added []manifest.Written) error {
	return e.tables.Exchange(e.tables.Get(id), removed, added, nil)
}

// copyWhole copies a file and syncs the copy.
func copyWhole(fsys vfs.FS, from, to string) error {
	b, err := vfs.ReadFile(fsys, from, math.MaxInt64)
	if err != nil {
		return err
	}
	return vfs.WriteFile(fsys, to, b)
}
