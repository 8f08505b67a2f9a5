package snapshot

import (
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TakeUnopened makes a snapshot of SSTables that are not open, such as those of a dropped table. The snapshot is created inside the table's
// folder, and has no schema.cql.
func (sn *Keeper) TakeUnopened(tag string, o Options, tableDir string, tables []sstable.Descriptor) error {
	dir := path.Join(tableDir, folder.SnapshotsDir, tag)
	return sn.allOrNone(tag, o.Now, []string{dir}, func() error { return linkUnopened(sn.Root.FS, tableDir, dir, o, tables) })
}

// linkUnopened makes a durable snapshot in the folder dir.
func linkUnopened(fsys vfs.FS, tableDir, dir string, o Options, tables []sstable.Descriptor) error {
	m := Manifest{Created: new(o.Now.UTC().Truncate(time.Millisecond))}
	if !o.Expires.IsZero() {
		m.Expires = new(o.Expires.UTC().Truncate(time.Millisecond))
	}
	names, err := fsys.List(tableDir)
	if err == nil {
		err = fsys.MkdirAll(dir)
	}
	for _, name := range names {
		if d, component, notSSTable := sstable.ParseFile(name); err == nil && notSSTable == nil && slices.Contains(tables, d) {
			if err = fsys.Link(path.Join(tableDir, name), path.Join(dir, name)); component == sstable.CompData {
				m.Files = append(m.Files, name)
			}
		}
	}
	if err == nil {
		err = m.Write(fsys, dir)
	}
	if err == nil {
		err = vfs.SyncDirs(fsys, dir, path.Dir(dir), tableDir)
	}
	return err
}
