package folder

import (
	"path"

	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// UndoDir is the subfolder in which the undo window keeps files. The folder of the commit log and those of tables may have one.
const UndoDir = "undo"

// History is the undo window, as the folders of tables see it. The parameter "dir" is the folder of a table.
type History interface {
	// KeepSSTables is called before SSTables are deleted, and links those that it needs into UndoDir.
	KeepSSTables(dir string, tables []sstable.Descriptor)
	// Knows reports whether the history has an SSTable of this name, which no other SSTable may then get.
	Knows(dir string, d sstable.Descriptor) bool
}

// OfferToHistory must be called before SSTables that were live are deleted.
func (r *Root) OfferToHistory(dir string, tables []sstable.Descriptor) {
	if r.History != nil {
		r.History.KeepSSTables(dir, tables)
	}
}

func (f *Folder) historyKnows(d sstable.Descriptor) bool {
	return f.root.History != nil && f.root.History.Knows(f.Dir, d)
}

// isInHistory reports whether the history has linked an SSTable. That changes the time of its inode, as an operator's copy would.
func (f *Folder) isInHistory(d sstable.Descriptor) bool {
	data := d.File(sstable.CompData)
	return f.root.History != nil && vfs.Same(f.root.FS, path.Join(f.Dir, data), path.Join(f.Dir, UndoDir, data))
}
