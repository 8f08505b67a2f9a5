package node

import (
	"errors"
	"log/slog"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// With disk_failure_policy best_effort, a node goes on in the empty mount point of a disk that is away. It must remember that across
// restarts, because the files on that disk need their keys when they come back. So it leaves a mark in the mount point, which the disk
// hides once it is mounted again.

// markAway durably marks the data directories that the starting node has found empty.
func (d *dataDisks) markAway() error {
	for _, dir := range d.emptied {
		d.opts.Log.Warn("New SSTables go into the empty data directory. If you mount its old disk again, copy them onto that disk first",
			slog.String("directory", dir))
		err := errors.Join(d.plain.MkdirAll(dir), vfs.WriteFile(d.plain, path.Join(dir, operations.AwayMark), nil), disks.LabelStandIn(d.plain, dir))
		if err != nil {
			return err
		}
	}
	return nil
}

// away returns the additional data directories whose disks have failed or are not mounted.
func (d *dataDisks) away() []string {
	return sliceutil.Filter(d.opts.Disks.More, func(dir string) bool {
		return !slices.Contains(d.Dirs(), dir) || !vfs.Exists(d.plain, smallfile.Format.Path(dir)) || vfs.Exists(d.plain, path.Join(dir, operations.AwayMark))
	})
}

// rememberStandIns records which data directories stand in for a disk. It is called once the engine has accepted their SSTables.
func (d *dataDisks) rememberStandIns() error {
	if len(d.opts.Disks.More) == 0 {
		return nil
	}
	return disks.RememberLabels(d.plain, d.opts.Dir, d.opts.Disks.More)
}

// mounted implements storage.Hooks.Mounted. It ignores the directories that the node has given up.
func (d *dataDisks) mounted() bool {
	return sliceutil.All(d.Dirs(), func(dir string) bool { return vfs.Exists(d.plain, smallfile.Format.Path(dir)) })
}
