package node

import (
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Versions up to 0.3.0 left the SSTables that they did not load in the folders of tables, and kept no record of them. The first start after
// such a version has only the times of files to tell those SSTables from the ones that an operator has just copied in.

// ranOlder reports whether such a version was the last to start from a data folder.
func ranOlder(fsys vfs.FS, dir string) bool {
	past, err := clock.ReadPast(fsys, dir)
	return err == nil && !past.LeavesNoFiles
}

// olderStart returns the value of folder.Root.OlderStart. Each start allocates the reserve of disk space anew when it has opened the
// tables, and that sets the time of the reserve's file.
func olderStart(fsys vfs.FS, dir string) time.Time {
	if !ranOlder(fsys, dir) {
		return time.Time{}
	}
	info, _ := fsys.Stat(path.Join(dir, smallfile.Reserve)) // without the file, the time is zero
	return info.ModTime
}

// hasOverlookedParcels reports whether a data folder has parcels, and an older version has gone on writing after all of them had arrived.
// They are then no order to restore the node, which must be stopped for that.
func hasOverlookedParcels(fsys vfs.FS, dir string, base *schema.Snapshot) bool {
	written, err := fsys.Stat(path.Join(dir, manifest.Name))
	if err != nil || !ranOlder(fsys, dir) || vfs.Exists(fsys, smallfile.RestoreMark.Path(dir)) {
		return false
	}
	some := false
	for _, t := range localdata.Carriers(base) {
		found, _ := snapshot.Parcels(fsys, dir, t) // findNodeRestore reports the error
		isNew := func(d sstable.Descriptor) bool {
			return !folder.ArrivedBefore(fsys, folder.Dir(dir, t), d, written.ModTime)
		}
		if slices.ContainsFunc(found, isNew) {
			return false
		}
		some = some || len(found) > 0
	}
	return some
}
