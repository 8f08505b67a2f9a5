package volume

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/storage/logfolder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Cassandra's images keep the commit log beside the data folder, and the restores of users empty it there. A node keeps its log inside the
// data folder, so that a copy of that folder is whole, and makes Cassandra's place a link to it.

const (
	logName    = logfolder.Name
	linkTarget = "data/" + logName
	// WitnessName lies beside the link, and is a second name of the data folder's lock. So it shows that the link was made for this very
	// folder, and not for the one that it is a copy of.
	WitnessName = vfs.LogMarkName + "-link"
)

func beside(dir, name string) string { return path.Join(path.Dir(dir), name) }

func linksInside(name string) bool {
	target, _ := os.Readlink(name) // anything but a link has no target
	return target == linkTarget
}

// IsLink reports whether a path is the link to the commit log in a data folder. That link may lead nowhere until the node has started.
func IsLink(name, dir string) bool {
	return path.Clean(name) == beside(dir, logName) && path.Base(dir) == "data" && linksInside(path.Clean(name))
}

// ChosenLog returns Cassandra's place for the commit log of a data folder, if the user has mounted or linked a disk there that the node can
// use, or has used before. Otherwise it returns "".
func ChosenLog(dir string) string {
	log := beside(dir, logName)
	_, noLink := os.Readlink(log)
	if !slices.Contains(usual, dir) || (!readMounts()[log] && (noLink != nil || linksInside(log))) {
		return ""
	}
	if logfolder.WasIn(vfs.OS{}, dir, log) || slices.Contains(logfolder.Linkers(log), dir) {
		return log
	}
	if mayWrite(log) && (isVacant(log) || vfs.Exists(vfs.OS{}, smallfile.LogMark.Path(log))) {
		return log
	}
	return ""
}

// LinkedLogs returns the commit logs that version 0.4.0 has kept beside those of the given folders that are data folders.
func LinkedLogs(folders []string) (logs []string) {
	for _, dir := range folders {
		dir = path.Clean(dir)
		if log := beside(dir, logName); slices.Contains(logfolder.Linkers(log), dir) && vfs.Exists(vfs.OS{}, log) {
			logs = append(logs, log)
		}
	}
	return logs
}

// checkLink returns an error if the user has removed the link since the node was killed. In Cassandra's images that gives up the log, as a
// restore needs it, but here it leaves the log in place.
func checkLink(dir string) error {
	link, witness := beside(dir, logName), beside(dir, WitnessName)
	if linksInside(link) || readMounts().has(link) || !vfs.Same(vfs.OS{}, witness, path.Join(dir, node.LockName)) || hasStoppedCleanly(dir) {
		return nil
	}
	if names, _ := (vfs.OS{}).List(path.Join(dir, logName)); !slices.ContainsFunc(names, logfolder.IsLogFile) { // the node reports an error
		return nil
	}
	return fmt.Errorf("%s was removed, but it was only a link to the commit log in %s, which may hold writes that were not flushed. Nothing "+
		"was changed. To keep those writes, delete %s. To give them up, as a restore of a snapshot needs it, run:\n  rm %[2]s/*",
		link, path.Join(dir, logName), witness)
}

// hasStoppedCleanly reports whether the node in dir is known to need no commit log. Nothing is known of an encrypted one.
func hasStoppedCleanly(dir string) bool {
	last, err := manifest.LastRun(vfs.OS{}, dir)
	return err == nil && last != nil && last.Flushed
}

// linkLog makes Cassandra's place for the commit log a link to the log. The node must have opened its folder.
func (s Start) linkLog() {
	link, witness := beside(s.Dir, logName), beside(s.Dir, WitnessName)
	if m := readMounts(); !slices.Contains(usual, s.Dir) || m.has(s.Dir) || m.has(link) {
		return
	}
	_ = os.Remove(witness) // it is missing at a first start
	if !linksInside(link) && s.LogInside {
		err := s.clear(link)
		if err == nil {
			err = os.Symlink(linkTarget, link)
		}
		if err != nil {
			s.Log.Warn(fmt.Sprintf("%s is not the node's commit log, so a restore must empty %s instead", link, path.Join(s.Dir, logName)),
				slog.Any("reason", err))
		}
	}
	if linksInside(link) {
		_ = os.Link(path.Join(s.Dir, node.LockName), witness) // without it, a log whose link was removed is replayed
	}
}

// UnlinkLog is called when the node in dir has closed. After a clean stop, it leaves an empty folder in the place of the link to the log. The
// link would lead nowhere once the data folder is emptied, and "mkdir -p" would then fail.
func UnlinkLog(dir string) {
	link := beside(dir, logName)
	if slices.Contains(usual, dir) && linksInside(link) && hasStoppedCleanly(dir) && os.Remove(link) == nil {
		_ = errors.Join(os.Mkdir(link, 0o755), os.Remove(beside(dir, WitnessName))) // the next start needs none of this
	}
}

// clear frees the name of the link. A log that no data folder there needs is set aside.
func (s Start) clear(link string) error {
	if _, err := os.Readlink(link); err == nil {
		return errors.New("it is a link to another folder")
	}
	names, err := vfs.OS{}.List(link)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	configured := slices.Contains(names, smallfile.Home.Name)
	names = slices.DeleteFunc(names, func(name string) bool {
		return vfs.IsClutter(name) || name == smallfile.Format.Name || name == smallfile.Home.Name
	})
	switch {
	case len(names) == 0:
		return os.RemoveAll(link)
	case slices.ContainsFunc(names, func(name string) bool { return !logfolder.IsLogFile(name) }):
		return errors.New("it holds files of another program")
	case configured, slices.ContainsFunc(logfolder.Linkers(link), func(dir string) bool { return !hasStoppedCleanly(dir) }):
		return errors.New("it holds the log of another data folder")
	}
	aside := link + ".unused-" + time.Now().UTC().Format("20060102T150405Z")
	if err := os.Rename(link, aside); err != nil {
		return err
	}
	s.Log.Warn(link + " held a commit log that the last start of this data folder has not written. It is set aside as " + aside)
	return nil
}
