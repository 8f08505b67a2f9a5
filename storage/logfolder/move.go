package logfolder

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// copyPrefix begins the name of the start in the mark of a folder to which a log is being moved. No data folder takes such a log for its own.
const copyPrefix = "copy of "

// IsLogFile reports whether a file of this name is a part of a commit log.
func IsLogFile(name string) bool { return commitlog.IsSegment(name) || name == archive.JournalName }

func hasSegments(fsys vfs.FS, dir string) (bool, error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(names, commitlog.IsSegment), err
}

// isUnfinishedCopy reports whether a start of this data folder was interrupted while it moved the log.
func (p *pair) isUnfinishedCopy() bool {
	start, isCopy := strings.CutPrefix(loadMark(p.FS, p.Log).value.Start, copyPrefix)
	return isCopy && p.place.value.has(start)
}

// move brings the node's log from another folder into p.Log. The old log stays whole until the data folder names the new one.
func (p *pair) move(from string) error {
	names, err := p.FS.List(from)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !IsLogFile(name) })
	if err := errors.Join(p.FS.MkdirAll(p.Log), p.FS.SyncDir(p.Data)); err != nil {
		return err
	}
	if err := smallfile.LogMark.SaveJSON(p.FS, p.Log, mark{copyPrefix + p.place.value.Starts[0], p.Data}); err != nil {
		return err
	}
	for _, name := range names {
		if err := duplicate(p.Stored, path.Join(from, name), path.Join(p.Log, name)); err != nil {
			return err
		}
	}
	if err := p.FS.SyncDir(p.Log); err != nil {
		return err
	}
	if err := p.claim(p.Log); err != nil {
		return err
	}
	for _, name := range append(names, smallfile.LogMark.Name) {
		_ = p.FS.Remove(path.Join(from, name)) // no start takes what is left, because its mark is outdated
	}
	_ = p.FS.SyncDir(from) // likewise
	return nil
}

// duplicate gives a file a second name, or copies it to another volume. It keeps a segment that an interrupted move has brought.
func duplicate(fsys vfs.FS, from, to string) error {
	if (commitlog.IsSegment(path.Base(to)) && vfs.Exists(fsys, to)) || fsys.Link(from, to) == nil {
		return nil
	}
	unfinished := path.Join(path.Dir(to), vfs.RewriteName)
	if err := vfs.CopyFile(context.Background(), fsys, from, unfinished); err != nil {
		return errors.Join(err, fsys.Remove(unfinished))
	}
	return fsys.Rename(unfinished, to)
}
