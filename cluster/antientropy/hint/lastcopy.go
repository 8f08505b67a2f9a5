package hint

import (
	"errors"
	"log/slog"
	"path"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A repair can make up for a lost hint, unless the hint is the only copy of a write at ANY. While the folder may hold such a hint, a file
// whose hints cannot all be delivered is renamed instead of deleted. ReadAll still reads it.
const asidePrefix = "undelivered-"

// lastCopyName is the name of an empty file, which exists while the folder may hold the only copy of a write.
var lastCopyName = smallfile.LastCopyMark

// ErrExpired is the result of Env.Call for a hint that is too old to be delivered, wholly or in part.
var ErrExpired = errors.New("the hint is older than gc_grace_seconds")

// NoteLastCopy says that a write has succeeded only because its hints were stored. It may be called from any goroutine.
func (k *Keeper) NoteLastCopy() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.lastCopy = true
}

// holdsLastCopy reports whether NoteLastCopy was called since the Keeper last had no hints.
func (k *Keeper) holdsLastCopy() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.lastCopy = k.lastCopy && (k.buffered > 0 || len(k.files) > 0)
	return k.lastCopy
}

// markLastCopy creates or removes the file lastCopyName. After a failure, the next flush tries again.
func (k *Keeper) markLastCopy() {
	switch name, holds := path.Join(k.opts.Dir, lastCopyName), k.holdsLastCopy(); {
	case holds && !k.marked:
		k.marked = vfs.ReplaceFile(k.opts.FS, name, nil) == nil
	case !holds && k.marked:
		k.marked = k.opts.FS.Remove(name) != nil
	}
}

// finish ends the delivery of a file.
func (k *Keeper) finish(f *file) {
	if !f.undelivered || !k.holdsLastCopy() {
		k.remove(f)
		return
	}
	k.forget(f)
	aside := path.Join(k.opts.Dir, asidePrefix+f.name())
	if err := k.opts.FS.Rename(path.Join(k.opts.Dir, f.name()), aside); err != nil {
		k.opts.Log.Error("Cannot set a hint file aside: the next start tries again", slog.Any("reason", err))
		return
	}
	k.opts.Log.Warn("Old or unreadable hints are set aside, because they may be the only copy of writes at ANY. To apply them, stop this node, "+
		"copy its data folder, start the node, and run helenus sstable load --nodes HOST COPY. That needs --force, because it can bring deleted rows back", slog.String("file", aside))
}
