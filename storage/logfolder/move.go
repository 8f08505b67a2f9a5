package logfolder

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"slices"

	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// IsLogFile reports whether a file of this name is a part of a commit log.
func IsLogFile(name string) bool { return commitlog.IsSegment(name) || name == archive.JournalName }

// move brings the node's log from another folder into p.Log. The old log stays whole until the data folder names the new one. It
// stays for good if "isCopied" says that p.Log had a copy of it before: the data folder is then a copy too, whose original needs that log.
func (p *pair) move(from *contents, isCopied bool, log *slog.Logger) error {
	// The newest segment comes first. So a broken move leaves a gap, which a replay notices, and no log that seems to end early.
	names := slices.Clone(from.own)
	slices.Reverse(names)
	if vfs.Exists(p.FS, path.Join(from.dir, archive.JournalName)) {
		names = append(names, archive.JournalName)
	}
	if err := p.copyFiles(from.dir, p.Log, names); err != nil {
		return err
	}
	history := path.Join(from.dir, folder.UndoDir)
	if err := p.copyHistory(history); err != nil {
		return err
	}
	next := p.place.value
	here := p.placeOf(&contents{dir: p.Log})
	next.Dir, next.Relative = here.Dir, here.Relative
	if err := vfs.InOrder(func() error { return p.saveMark(next.Starts[0]) }, func() error { return p.savePlace(next) }); err != nil {
		return err
	}
	if isCopied {
		log.Info("The commit log also stays in its former folder, in case the original of this copy needs it", slog.String("folder", from.dir))
		return nil
	}
	err := vfs.RemoveAll(p.FS, history)
	for _, name := range slices.Concat(names, from.empty, []string{smallfile.LogMark.Name, smallfile.LogLockName}) {
		if failed := p.FS.Remove(path.Join(from.dir, name)); !errors.Is(failed, fs.ErrNotExist) {
			err = errors.Join(err, failed)
		}
	}
	if err = errors.Join(err, p.FS.SyncDir(from.dir)); err != nil {
		log.Warn("Files of the commit log remain in its former folder. Delete them", slog.String("folder", from.dir), slog.Any("reason", err))
	}
	return nil
}

// copyHistory copies the folder of an undo window, if it exists.
func (p *pair) copyHistory(from string) error {
	names, err := p.FS.List(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	to := path.Join(p.Log, folder.UndoDir)
	if err := errors.Join(err, p.FS.MkdirAll(to), p.FS.SyncDir(p.Log)); err != nil {
		return err
	}
	return p.copyFiles(from, to, names)
}

func (p *pair) copyFiles(from, to string, names []string) error {
	for _, name := range names {
		if err := duplicate(p.Stored, path.Join(from, name), path.Join(to, name)); err != nil {
			return err
		}
	}
	return p.FS.SyncDir(to)
}

// duplicate gives a file a second name, or copies it to another volume. It replaces a file of that name, which may be an older copy.
func duplicate(fsys vfs.FS, from, to string) error {
	if vfs.Same(fsys, from, to) || fsys.Link(from, to) == nil {
		return nil
	}
	unfinished := path.Join(path.Dir(to), vfs.RewriteName)
	if err := vfs.CopyFile(context.Background(), fsys, from, unfinished); err != nil {
		return errors.Join(err, fsys.Remove(unfinished))
	}
	return fsys.Rename(unfinished, to)
}
