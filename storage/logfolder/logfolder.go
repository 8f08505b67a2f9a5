// Package logfolder ties a commit log to the data folder that wrote it. A log is replayed only into that folder, and a node that was killed
// does not start without its log.
//
// A log inside the data folder travels with each copy of the folder, and needs no tie. A log elsewhere does, and the node's id is not enough,
// because a copy has the same id. So each start draws a name for itself, and writes it into both folders. The data folder also records where
// the log is. The log's mark is a hidden file: it outlives "rm -rf commitlog/*", and so tells an emptied log from a missing volume.
package logfolder

import (
	"errors"
	"fmt"
	"log/slog"
	"path"

	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// Name is the log's folder in the data folder, unless a setting names another one.
	Name = "commitlog"
	// lostName is an empty file in the data folder. With it, the operator lets a killed node start once without its log.
	lostName = "commitlog.lost"
)

// Folders are the two folders of a starting node.
type Folders struct {
	// FS decrypts files, and Stored has them as they are on the disk.
	FS, Stored vfs.FS
	// Data is the data folder. Log is the folder that the settings name for the commit log, or "".
	Data, Log string
	// Restoring says that a snapshot replaces the node, which then needs no log.
	Restoring bool
}

// Check returns an error if the node must not start with these folders. It changes nothing.
func (f Folders) Check() error {
	_, err := f.open().source()
	return err
}

// Take makes the log's folder that of this start. If the node's log is somewhere else, Take moves it there, and reports that. The caller
// must have locked the data folder. After a crash at any step, the next call goes on.
func (f Folders) Take(log *slog.Logger) (moved bool, err error) {
	p := f.open()
	from, err := p.source()
	if err != nil {
		return false, err
	}
	if from != "" && len(p.place.value.Starts) != 1 { // a log of an earlier version has no mark by which the next start could find it
		if err := p.claim(from); err != nil {
			return false, err
		}
	}
	if p.linked != "" {
		if err := errors.Join(p.FS.Remove(p.inside()), p.FS.SyncDir(p.Data)); err != nil {
			return false, err
		}
	}
	if from != "" {
		if err := p.move(from); err != nil {
			return false, fmt.Errorf("moving the commit log from %s to %s: %w", from, p.Log, err)
		}
		log.Info("Moved the commit log", slog.String("from", from), slog.String("to", p.Log))
	} else if err := p.claim(p.Log); err != nil { // a node with a full disk must still start, and the marks fit after each step
		log.Warn("The node cannot record where its commit log is", slog.Any("reason", err))
	}
	if p.givenUp {
		err = errors.Join(p.FS.Remove(path.Join(p.Data, lostName)), p.FS.SyncDir(p.Data))
	}
	return from != "", err
}

// Find returns the folder that holds the log of the stopped node in a data folder. It returns "" if that log is out of sight, or if the
// data folder does not record its place.
func Find(fsys vfs.FS, data string) string { return Folders{FS: fsys, Data: data}.open().find() }

// IsForeign reports whether a folder holds a log that the given data folder has not written.
func IsForeign(fsys vfs.FS, data, log string) bool {
	p := Folders{FS: fsys, Data: data, Log: log}.open()
	return p.isBlank() || p.isForeign() || p.outlivesCopy(p.Log)
}

// pair is what a start knows of its two folders.
type pair struct {
	Folders
	place record[place]
	// linked is the folder to which an image of version 0.4.0 has linked the log, or "".
	linked  string
	givenUp bool
}

func (f Folders) open() *pair {
	p := &pair{Folders: f, place: loadPlace(f.FS, f.Data), linked: linkedLog(f.Data), givenUp: vfs.Exists(f.FS, path.Join(f.Data, lostName))}
	if f.Log == "" || path.Base(f.Log) == Name && vfs.Same(f.FS, path.Dir(f.Log), f.Data) || p.linked == "" && vfs.Same(f.FS, f.Log, p.inside()) {
		p.Log = p.inside()
	}
	return p
}

func (p *pair) inside() string { return path.Join(p.Data, Name) }

// isBlank reports whether the log's folder is yet to be made in the place of a link.
func (p *pair) isBlank() bool { return p.linked != "" && p.Log == p.inside() }

// source returns the folder from which the node's log must be moved, or "". It returns an error if the node must not start.
func (p *pair) source() (from string, err error) {
	filled := false
	if !p.isBlank() {
		if filled, err = hasSegments(p.FS, p.Log); err != nil {
			return "", fmt.Errorf("the folder of the commit log: %w", err)
		}
	}
	needed := wasKilled(p.FS, p.Data) && !p.Restoring && !p.givenUp
	if !p.Restoring {
		from = p.find()
	}
	if from != "" && !p.isBlank() && vfs.Same(p.FS, from, p.Log) {
		return "", nil
	}
	if !filled {
		if from == "" && needed && !p.wasEmptied() {
			return "", p.refuseMissing()
		}
		return from, nil
	}
	if from != "" && p.isUnfinishedCopy() {
		return from, nil
	}
	if owner := p.otherOwner(p.Log); owner != "" && wasKilled(p.FS, owner) {
		return "", fmt.Errorf("%s is the commit log of %s, which is running or was killed. Nothing was changed. If you have moved that folder to %s, "+
			"rename the old one. To serve a copy beside it, give the copy a log of its own:\n  HELENUS_COMMITLOG_DIRECTORY=%s", p.Log, owner, p.Data, p.inside())
	}
	if p.outlivesCopy(p.Log) && !p.Restoring {
		return "", fmt.Errorf("%s is a copy, and %s is the commit log of its original. Nothing was changed. %s. Otherwise %s",
			p.Data, p.Log, replayAdvice, p.setAsideAdvice())
	}
	if p.isForeign() && !p.Restoring {
		return "", fmt.Errorf("%s holds a commit log that the last start of %s has not written. One of them may be a copy, or a volume may be "+
			"missing. Nothing was changed. If another data folder needs that log, give this one a commitlog_directory of its own. Otherwise %s",
			p.Log, p.Data, p.setAsideAdvice())
	}
	if filled, _ := hasSegments(p.FS, from); from != "" && filled && needed && p.place.found() {
		return "", fmt.Errorf("the node was killed while its commit log was in %s, but %s holds one too. Nothing was changed. To go on with the "+
			"first one, %s", from, p.Log, p.setAsideAdvice())
	}
	return "", nil
}

func (p *pair) setAsideAdvice() string {
	return fmt.Sprintf("set the files aside:\n  mv %s/commitlog-* $(mktemp -d %s/commitlog.replaced-XXXXXX)", p.Log, p.Data)
}

func (p *pair) refuseMissing() error {
	was := "It is not in " + p.Log
	if p.place.found() {
		was = "It was in " + p.place.value.Dir
	} else if p.linked != "" && len(Linkers(p.linked)) < 2 && p.outlivesCopy(p.linked) {
		was = "The folder seems to be a copy, and " + p.linked + " the log of its original. " + replayAdvice
	} else if p.linked != "" {
		was = "It was in " + p.linked + ", which is missing or empty, or to which another data folder links too"
	}
	return fmt.Errorf("the node in %s was killed, and its last writes are only in a commit log that it cannot find. %s. Nothing was changed. "+
		"Start the node with the volumes and the commitlog_directory of its last start. To give those writes up instead, run:\n  touch %s",
		p.Data, was, path.Join(p.Data, lostName))
}

// find returns the folder that holds the log of the node's last start, or "".
func (p *pair) find() string {
	if p.place.found() {
		for _, dir := range p.place.value.folders(p.Data) {
			if vfs.Exists(p.FS, dir) && p.place.value.has(loadMark(p.FS, dir).value.Start) && p.otherOwner(dir) == "" {
				return dir
			}
		}
		return ""
	}
	if p.linked != "" {
		if p.wroteLinkedLog() {
			return p.linked
		}
		return ""
	}
	// After a clean stop, a log in the data folder may be the leftover of a time before the setting.
	if filled, _ := hasSegments(p.FS, p.inside()); filled && wasKilled(p.FS, p.Data) && p.isWithin(p.inside()) {
		return p.inside()
	}
	return ""
}

// isForeign reports whether the marks show that another start has written the log. Segments without a mark are believed: they come from
// an earlier version, or the operator has moved them.
func (p *pair) isForeign() bool {
	switch m := loadMark(p.FS, p.Log); {
	case p.place.found() && m.found():
		return !p.place.value.has(m.value.Start)
	case m.found():
		return p.place.missing() && !p.isWithin(p.Log)
	}
	return p.linked != "" && vfs.Same(p.FS, p.linked, p.Log) && !p.wroteLinkedLog()
}

// wasEmptied reports whether a log without segments is the node's own, from which the operator has removed them.
func (p *pair) wasEmptied() bool {
	marked := !p.isBlank() && !loadMark(p.FS, p.Log).missing()
	if !p.place.found() {
		return marked
	}
	was := p.place.value
	switch {
	case p.isMarkedOwn(p.Log):
		return true
	case !was.names(p.FS, p.Data, p.Log) || was.Within != p.isWithin(p.Log):
		return false
	}
	// Nothing can hide a log that is within the data folder, so even its folder may be gone. Some tools remove a folder and make it again.
	return marked || was.Within || (was.Parent != 0 && was.Parent == parentOf(p.Log) && vfs.Exists(p.FS, p.Log))
}

func (p *pair) isMarkedOwn(dir string) bool {
	m := loadMark(p.FS, dir)
	return m.found() && p.place.value.has(m.value.Start)
}

// otherOwner returns the path of another data folder that has written the log in dir, and still exists. Otherwise it returns "".
func (p *pair) otherOwner(dir string) string {
	m := loadMark(p.FS, dir)
	home := m.value.Home
	if !m.found() {
		home = Home(p.FS, dir)
	}
	if home == "" || p.isWithin(dir) || vfs.Same(p.FS, home, p.Data) || !vfs.Exists(p.FS, path.Join(home, manifest.Name)) {
		return ""
	}
	if theirs := loadPlace(p.FS, home); theirs.found() && !(theirs.value.has(m.value.Start) && theirs.value.names(p.FS, home, dir)) {
		return ""
	}
	return home
}

// wasKilled reports whether the last run in a data folder has not ended with a flush. That is also true of a run that is still going on.
func wasKilled(fsys vfs.FS, data string) bool {
	last, _ := manifest.LastRun(fsys, data) // the engine reports the error
	return last != nil && !last.Flushed
}
