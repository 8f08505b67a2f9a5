package storage

import (
	"github.com/helenusdb/helenus/storage/undo"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Space returns the free space and the size of the volume that holds a folder, in bytes. The history of the undo window counts as free,
// because it gives way. So each check of room or of usage must ask here, and not the file system.
func (e *Engine) Space(dir string) (free, total int64, err error) {
	return spaceOf(e.opts.FS, e.undo, dir)
}

// spaceOf is Engine.Space. The history may be nil.
func spaceOf(fsys vfs.FS, history *undo.Keeper, dir string) (free, total int64, err error) {
	free, total, err = fsys.Space(dir)
	if err != nil {
		return 0, 0, err
	}
	history.NoteSpace(free, total)
	return free + history.Yielding(dir, total), total, nil
}

// room is Engine.Space for a folder of SSTables, less the space that a flush of the memtables may need.
func (e *Engine) room(dir string) (room, total int64, err error) {
	free, total, err := e.Space(dir)
	return max(free-e.MemoryBytes(), 0), total, err
}
