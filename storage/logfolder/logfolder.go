// Package logfolder ties a commit log to the data folder that wrote it. A log is replayed only into that folder, and a node that was killed
// does not start without its log.
//
// The node's id is not enough for that, because a copy of a folder has the same id. So each start draws a name, which ends the ids of its
// segments. The data folder records the names of its segments, and where they are. A hidden mark in the log's folder names the last start
// too: it outlives "rm -rf commitlog/*", and so tells an emptied log from a missing volume.
package logfolder

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/internal/shellword"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Name is the log's folder in the data folder, unless a setting names another one.
const Name = "commitlog"

// Folders are the two folders of a starting node.
type Folders struct {
	// FS decrypts files, and Stored has them as they are on the disk.
	FS, Stored vfs.FS
	// Data is the data folder. Log is the folder that the settings name for the commit log, or "".
	Data, Log string
	// Restoring says that a snapshot replaces the node, which then takes no log.
	Restoring bool
}

// Check returns an error if the node must not start with these folders. It changes nothing.
func (f Folders) Check() error {
	p := f.open()
	if !p.isBlank() {
		if err := p.checkLock(p.Log); err != nil {
			return err
		}
	}
	_, err := p.plan()
	return err
}

// Find returns the folder that holds the log of the stopped node in a data folder. It returns "" if that log is out of sight, or if the
// data folder does not record its place.
func Find(fsys vfs.FS, data string) string {
	p := Folders{FS: fsys, Data: data}.open()
	if found := p.findIn(p.formerFolders()); found != nil {
		return found.dir
	}
	return ""
}

// WasIn reports whether the last start of a data folder had its log in dir.
func WasIn(fsys vfs.FS, data, dir string) bool {
	return Folders{FS: fsys, Data: data}.open().wasIn(dir)
}

// IsForeign reports whether a folder holds a log that the given data folder has not written.
func IsForeign(fsys vfs.FS, data, log string) bool {
	p := Folders{FS: fsys, Data: data, Log: log}.open()
	c, _ := p.survey(p.Log) // the reader of the log reports the error
	return p.isBlank() || len(c.foreign) > 0 || (!c.hasLastStart && len(c.own)+len(c.empty) > 0)
}

// HasForeignWrites reports whether a folder has records of a start that the given data folder does not know.
func HasForeignWrites(fsys vfs.FS, data, log string) bool {
	c, _ := Folders{FS: fsys, Data: data}.open().survey(log) // the reader of the log reports the error
	return len(c.foreign) > 0
}

// pair is what a start knows of its two folders.
type pair struct {
	Folders
	place record[place]
	// linked is the folder to which an image of version 0.4.0 has linked the log, or "".
	linked string
	// run is the last run in the data folder, or nil.
	run     *manifest.Run
	givenUp bool
}

func (f Folders) open() *pair {
	p := &pair{Folders: f, place: loadPlace(f.FS, f.Data), linked: linkedLog(f.Data)}
	p.run, _ = manifest.LastRun(f.FS, f.Data) // the engine reports the error
	p.givenUp = vfs.Exists(f.FS, path.Join(f.Data, smallfile.LostLogMark))
	if f.Log == "" || path.Base(f.Log) == Name && vfs.Same(f.FS, path.Dir(f.Log), f.Data) || p.linked == "" && vfs.Same(f.FS, f.Log, p.inside()) {
		p.Log = p.inside()
	}
	return p
}

func (p *pair) inside() string { return path.Join(p.Data, Name) }

// isBlank reports whether the log's folder is yet to be made in the place of a link.
func (p *pair) isBlank() bool { return p.linked != "" && p.Log == p.inside() }

// wasKilled reports whether the last run has not ended with a flush. That is also true of a run that is still going on.
func (p *pair) wasKilled() bool { return p.run != nil && !p.run.Flushed }

// plan is what a start does with the log.
type plan struct {
	// at describes the configured folder. from describes the folder from which the log must be moved there, or is nil.
	at   contents
	from *contents
}

// plan returns an error if the node must not start.
func (p *pair) plan() (next plan, err error) {
	next.at.dir = p.Log
	if !p.isBlank() {
		if next.at, err = p.survey(p.Log); err != nil {
			return next, p.refuseUnusable(err)
		}
		if home := p.otherHome(&next.at); home != nil && home.needs(p.Log) {
			return next, p.refuseTaken(home.Data)
		}
	}
	next.from = p.source(&next.at)
	if next.from != nil && vfs.Contains(p.FS, path.Join(next.from.dir, folder.UndoDir), p.Log) {
		return next, fmt.Errorf("the commit log cannot move to %s, because that is a part of it. Nothing was changed", p.Log)
	}
	if next.from == nil && !next.at.hasLastStart && !p.Restoring {
		switch {
		case !p.wasKilled():
			p.disown(&next.at) // what an earlier start has left here is flushed
		case !p.givenUp:
			return next, p.refuseMissing()
		}
	}
	if p.Restoring && p.Log != p.inside() { // the restore itself sets a log in the data folder aside
		p.disown(&next.at)
	}
	if len(next.at.foreign) > 0 {
		return next, p.refuseForeign(&next.at)
	}
	return next, nil
}

// source describes the folder from which the log must be moved into the configured one, or returns nil.
func (p *pair) source(at *contents) *contents {
	if p.Restoring || (!p.isBlank() && p.wasIn(at.dir)) {
		return nil
	}
	from := p.findIn(p.formerFolders())
	if from == nil || p.checkLock(from.dir) != nil {
		return nil
	}
	// Segments without names may be in both folders. Only a mark tells which are the right ones.
	if p.place.value.Names == nil && len(at.own) > 0 {
		if !from.mark.found() || len(from.own) == 0 {
			return nil
		}
		p.disown(at)
	}
	return from
}

// formerFolders returns the paths at which the log of the last start may be now.
func (p *pair) formerFolders() []string {
	switch {
	case p.place.found():
		return p.place.value.folders(p.Data)
	case p.linked != "":
		return []string{p.linked}
	case p.wasKilled(): // after a clean stop, a log in the data folder may be the leftover of a time before the setting
		return []string{p.inside()}
	}
	return nil
}

func (p *pair) wasIn(dir string) bool {
	return slices.ContainsFunc(p.formerFolders(), func(former string) bool { return vfs.Same(p.FS, former, dir) })
}

// findIn describes the first of some folders that holds the log of the last start and nothing else. It returns nil if none does.
func (p *pair) findIn(dirs []string) *contents {
	for _, dir := range dirs {
		c, err := p.survey(dir)
		if err == nil && c.hasLastStart && len(c.foreign) == 0 && !c.hasForeignMark && p.otherHome(&c) == nil {
			return &c
		}
	}
	return nil
}

// otherHome returns another data folder whose last start has used a log, or nil.
func (p *pair) otherHome(c *contents) *pair {
	home := c.mark.value.Home
	if !c.mark.found() {
		home = unmarkedHome(p.FS, c.dir)
	}
	if home == "" || vfs.Same(p.FS, home, p.Data) || !vfs.Exists(p.FS, path.Join(home, manifest.Name)) {
		return nil
	}
	// The mark in a copy of a log still names the original's data folder.
	other := Folders{FS: p.FS, Data: home}.open()
	if other.wasIn(c.dir) || (!other.place.found() && !vfs.Same(p.FS, path.Dir(c.dir), p.Data)) {
		return other
	}
	return nil
}

// needs reports whether the node would look in dir for its undo history, or for its last writes because it runs or was killed.
func (p *pair) needs(dir string) bool {
	c, _ := p.survey(dir) // the caller has read the folder before
	hasHistory := folder.IsDir(p.FS, path.Join(dir, folder.UndoDir))
	return c.hasLastStart && (p.wasKilled() || hasHistory)
}

// lock keeps other nodes out of a log's folder, also those that have the same paths in another container.
func (p *pair) lock(dir string) (io.Closer, error) {
	lock, err := p.FS.Lock(path.Join(dir, smallfile.LogLockName))
	if errors.Is(err, vfs.ErrLocked) {
		return nil, fmt.Errorf("the commit log in %s is in use by another process. Nothing was changed. Stop that one, or %s", dir, p.ownLogAdvice())
	} else if err != nil {
		return nil, p.refuseUnusable(err)
	}
	return lock, nil
}

// checkLock returns the error of lock, and creates no file.
func (p *pair) checkLock(dir string) error {
	if !vfs.Exists(p.FS, path.Join(dir, smallfile.LogLockName)) {
		return nil
	}
	lock, err := p.lock(dir)
	if err != nil {
		return err
	}
	return lock.Close()
}

func (p *pair) refuseUnusable(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("the node may not use its commit log in %s. Give that folder and its files to the node's user, as with chown -R: %w", p.Log, err)
	}
	return fmt.Errorf("the node cannot use its commit log in %s: %w", p.Log, err)
}

func (p *pair) ownLogAdvice() string {
	if target, _ := os.Readlink(vfs.Native(p.inside())); target != "" && p.linked == "" { // most folders have no link
		return "remove the link, so that this data folder gets a log of its own:\n  rm " + shellword.Quote(p.inside())
	}
	return "give this data folder a log of its own:\n  HELENUS_COMMITLOG_DIRECTORY=" + p.inside()
}

func (p *pair) refuseTaken(owner string) error {
	return fmt.Errorf("%s is the commit log of %s, which is running or was killed, or has its undo history there. Nothing was changed. "+
		"If you have moved that folder to %s, rename the old one. To serve a copy beside it, %s", p.Log, owner, p.Data, p.ownLogAdvice())
}

func (p *pair) refuseMissing() error {
	was := "It is not in " + p.Log
	if p.place.found() {
		was = "It was in " + p.place.value.Dir
	} else if p.linked != "" {
		was = "It was in " + p.linked + ", which is missing or empty, or to which another data folder links too"
	}
	return fmt.Errorf("the node in %s was killed, and its last writes are only in a commit log that it cannot find. %s. Nothing was changed. "+
		"Start the node with the volumes and the commitlog_directory of its last start, and a copy with a copy of that log. To give those "+
		"writes up for good instead, run:\n  touch %s",
		p.Data, was, shellword.Quote(path.Join(p.Data, smallfile.LostLogMark)))
}

func (p *pair) refuseForeign(c *contents) error {
	patterns := []string{""}
	if len(c.own) > 0 {
		patterns = startsOf(c.foreign)
	}
	for i, start := range patterns {
		patterns[i] = shellword.Quote(c.dir) + "/commitlog-*" + start + ".log"
	}
	what := fmt.Sprintf("segments of a commit log that %s has not written. One of them may be a copy, or a volume may be missing", p.Data)
	if p.Restoring {
		what = fmt.Sprintf("a commit log, whose writes must not be mixed into the snapshot in %s", p.Data)
	}
	return fmt.Errorf("%s holds %s. Nothing was changed. If another data folder needs its segments, give this one a commitlog_directory of its own. "+
		"Otherwise set them aside:\n  mv %s $(mktemp -d %s/commitlog.replaced-XXXXXX)", c.dir, what, strings.Join(patterns, " "), shellword.Quote(p.Data))
}
