package logfolder

import (
	"io/fs"
	"os"
	"path"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/offline"
	"github.com/helenusdb/helenus/storage/vfs"
)

// The logs of version 0.4.0 and earlier have no mark. A copy of a running node's folder can equal its original byte for byte, so only the
// times of the files tell them apart.

// replayAdvice tells how to make outlivesCopy accept a log.
const replayAdvice = "To replay all writes of the original into the copy, replace the log's files by copies of them"

// fileTimes are the times of a file or folder. Each is zero if it is unknown. A copy can keep only "written".
type fileTimes struct{ born, written, changed time.Time }

// wasHandled reports whether the last change of a file was a rename, a new owner or mode, or a copy that has kept its time.
func (t fileTimes) wasHandled() bool { return !t.changed.Equal(t.written) }

// outlivesCopy reports whether the data folder is a copy, and the unmarked log in dir is the original's and has writes that the copy lacks.
func (p *pair) outlivesCopy(dir string) bool {
	if !p.place.missing() || !loadMark(p.FS, dir).missing() {
		return false
	}
	name, begun := commitlog.Open(p.FS, dir, commitlog.Options{}).Newest()
	segment := timesOf(name)
	if segment.born.After(begun) { // a log that is a copy itself may have come with the folder
		return false
	}
	// A node's folder has files that are older than each segment that it has begun.
	isCopy := !segment.born.IsZero() && p.allFiles(func(t fileTimes) bool { return t.born.After(begun) })
	// Outside of the images, a service manager may set the owner or the mode of the folder alone at each start.
	if dir == p.linked && !segment.wasHandled() {
		isCopy = isCopy || p.wasReplacedAfter(segment.changed)
	}
	return isCopy && offline.OutrunsManifest(p.FS, p.Data, dir)
}

// wasReplacedAfter reports whether the data folder was renamed, or all its files were overwritten, after a time.
func (p *pair) wasReplacedAfter(last time.Time) bool {
	// The file by which the operator gives the log up hides a rename, because it has changed the folder again.
	if folder := timesOf(p.Data); folder.changed.After(last) && (folder.wasHandled() || p.givenUp) {
		return true
	}
	return p.allFiles(func(t fileTimes) bool { return t.changed.After(last) })
}

// allFiles reports whether the data folder has regular files at its top, and all of them pass a test.
func (p *pair) allFiles(test func(fileTimes) bool) bool {
	entries, _ := os.ReadDir(vfs.Native(p.Data)) // the node reports a folder that it cannot read
	files := sliceutil.Filter(entries, func(e fs.DirEntry) bool { return e.Type().IsRegular() })
	return len(files) > 0 && sliceutil.All(files, func(e fs.DirEntry) bool { return test(timesOf(path.Join(p.Data, e.Name()))) })
}
