package snapshot

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A snapshot has a folder in each of its tables, so a crash can leave it with some tables missing. It would look whole, block its tag, and
// hold its files for ever. A folder without a manifest proves nothing, because an operator may have made it. So the node records the folders
// of a snapshot before it takes or clears that snapshot, and the next start removes the folders of each record that is left.

// pending is the content of a smallfile.PendingSnapshot.
type pending struct {
	// Dirs are the snapshot's folders. In the file, they are relative to the engine's folder.
	Dirs []string `json:"dirs"`
	// Created is the snapshot's creation time. A later snapshot in one of the folders was taken by a version that ignores the record.
	Created time.Time `json:"created"`
}

// pendingFile returns the file for the record of a tag. The caller holds the tag's lock.
func pendingFile(tag string) smallfile.File {
	sum := sha256.Sum256([]byte(strings.ToLower(tag)))
	return smallfile.PendingSnapshot.Named(strings.Replace(smallfile.PendingSnapshot.Name, "*", fmt.Sprintf("%x", sum[:8]), 1))
}

// allOrNone calls take, which makes a snapshot in the given folders. After an error or a crash, none of those folders remains.
func (sn *Keeper) allOrNone(tag string, created time.Time, dirs []string, take func() error) error {
	if err := sn.notePending(tag, pending{dirs, created}); err != nil {
		_ = sn.endPending(pendingFile(tag)) // only the first error is returned
		return err
	}
	err := vfs.InOrder(take, func() error { return sn.endPending(pendingFile(tag)) })
	if err != nil {
		_ = sn.removePending(tag, dirs) // only the first error is returned
	}
	return err
}

// notePending durably records the folders of a snapshot. The file is written in place, because nothing has begun while it is torn.
func (sn *Keeper) notePending(tag string, p pending) error {
	fsys, root, file := sn.Root.FS, sn.Root.Dir, pendingFile(tag)
	p.Dirs = sliceutil.Map(p.Dirs, func(dir string) string { // keyspace, table, "snapshots" and tag
		parts := strings.Split(dir, "/")
		return path.Join(parts[len(parts)-4:]...)
	})
	text, err := json.Marshal(p)
	if err == nil {
		err = vfs.WriteFile(fsys, file.Path(root), file.Encode(text))
	}
	if err != nil {
		return err
	}
	return fsys.SyncDir(root)
}

// removePending removes the folders of a snapshot, and then their record.
func (sn *Keeper) removePending(tag string, dirs []string) error {
	if err := sn.removeSnapshots(dirs); err != nil {
		return err
	}
	return sn.endPending(pendingFile(tag))
}

func (sn *Keeper) removeSnapshots(dirs []string) (err error) {
	for _, dir := range dirs {
		err = errors.Join(err, sn.removeSnapshot(dir))
	}
	return err
}

// endPending durably removes a record.
func (sn *Keeper) endPending(file smallfile.File) error {
	if err := sn.Root.FS.Remove(file.Path(sn.Root.Dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return sn.Root.FS.SyncDir(sn.Root.Dir)
}

// FinishInterrupted removes the snapshots that were being taken or cleared when the node crashed. The engine calls it when it starts. A
// failure is only logged, and the next start tries again.
func (sn *Keeper) FinishInterrupted() {
	names, err := sn.Root.FS.List(sn.Root.Dir)
	for _, name := range names {
		if is, _ := path.Match(smallfile.PendingSnapshot.Name, name); is { // the pattern is well-formed
			err = errors.Join(err, sn.finish(smallfile.PendingSnapshot.Named(name)))
		}
	}
	sn.Root.Background.Report(err, "removal of an interrupted snapshot")
}

// finish removes the folders that a record names, and then the record.
func (sn *Keeper) finish(file smallfile.File) error {
	var p pending
	if file.LoadJSON(sn.Root.FS, sn.Root.Dir, &p) != nil {
		return sn.endPending(file)
	}
	dirs := slices.DeleteFunc(sliceutil.Map(p.Dirs, func(dir string) string { return path.Join(sn.Root.Dir, dir) }), func(dir string) bool {
		var m Manifest
		isLater := smallfile.SnapshotManifest.LoadJSON(sn.Root.FS, dir, &m) == nil && m.Created != nil && m.Created.After(p.Created)
		return isLater || path.Base(path.Dir(dir)) != folder.SnapshotsDir
	})
	if err := sn.removeSnapshots(dirs); err != nil {
		return err
	}
	if len(dirs) > 0 {
		sn.Root.Background.Log.Warn("A snapshot is removed, because the node was taking or clearing it when it stopped", slog.String("snapshot", path.Base(dirs[0])))
	}
	return sn.endPending(file)
}
