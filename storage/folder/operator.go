package folder

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Operators restore a snapshot by copying files into a table's folder, either while the node runs (Refresh) or before
// it starts (adopt). The manifest lists the engine's own SSTables, including those about to be written or removed; all
// others belong to the operator. They are imported under new generation numbers, because theirs may collide with other
// tables.

// RestoredMark is an empty file that an operator creates in a table's folder to confirm that missing SSTables were
// removed on purpose.
const RestoredMark = "restored"

// UnknownSSTables returns the SSTables in the folder that do not belong to the engine.
func (f *Folder) UnknownSSTables() ([]sstable.Descriptor, error) {
	found, err := FindSSTables(f.root.FS, f.Dir) // list the files before reading the manifest: it names every SSTable that the engine began before
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	t := f.root.Manifest.Entry(f.ID)
	found = slices.DeleteFunc(found, func(d sstable.Descriptor) bool {
		_, live := t.Live[d]
		_, dead := t.Dead[d]
		return live || dead || t.Begun[d]
	})
	return slices.DeleteFunc(found, func(d sstable.Descriptor) bool { // removed since then
		_, err := f.root.FS.Stat(path.Join(f.Dir, d.File(sstable.CompData)))
		return errors.Is(err, fs.ErrNotExist)
	}), err
}

// CheckNames returns an error if the folder has an SSTable that UnknownSSTables cannot see.
func (f *Folder) CheckNames() error {
	if err := sstable.CheckNames(f.root.FS, f.Dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// HasReplacedFiles returns what Recover will set Touched to, and changes nothing.
func (f *Folder) HasReplacedFiles() bool { return f.isTouched(f.root.Manifest.Entry(f.ID).Live) }

// isTouched reports whether an operator has replaced live SSTables with others of the same names. Then indexes and caches
// of the old ones are void. A false positive costs little.
func (f *Folder) isTouched(live map[sstable.Descriptor]manifest.Written) bool {
	return f.hasNewer(live) || len(f.overwritten(live)) > 0
}

// overwritten returns the live SSTables that no longer have their digest, each with its new one. Times cannot show a copy that
// has kept them.
func (f *Folder) overwritten(live map[sstable.Descriptor]manifest.Written) []manifest.Written {
	all := slices.Collect(maps.Values(live))
	vfs.Each(f.root.FS, len(all), func(i int) {
		if all[i].Digest != 0 {
			all[i].Digest = f.digestOf(all[i].Descriptor)
		}
	})
	return slices.DeleteFunc(all, func(w manifest.Written) bool { return w.Digest == 0 || w.Digest == live[w.Descriptor].Digest })
}

// digestOf returns a number for the content of an SSTable, or 0 if the disk fails.
func (f *Folder) digestOf(d sstable.Descriptor) int64 {
	digest, err := sstable.ReadDigest(f.root.FS, f.Dir, d)
	if err != nil {
		return 0
	}
	return 1<<32 | int64(crc32.ChecksumIEEE(digest))
}

// Enlist extends an edit by a new live SSTable, with its digest.
func (f *Folder) Enlist(ed manifest.Edit, w manifest.Written) manifest.Edit {
	w.Digest = f.digestOf(w.Descriptor)
	return ed.Add(f.ID, w)
}

// hasNewer reports whether files of live SSTables changed after the node stopped. Earlier versions have noted no digests.
func (f *Folder) hasNewer(live map[sstable.Descriptor]manifest.Written) bool {
	all := slices.Collect(maps.Keys(live))
	var newer atomic.Bool
	vfs.Each(f.root.FS, len(all), func(i int) {
		info, err := f.root.FS.Stat(path.Join(f.Dir, all[i].File(sstable.CompData)))
		if err == nil && info.ModTime.After(f.root.ended) {
			newer.Store(true)
		}
	})
	return newer.Load()
}

// Retire extends an edit by the removal of an SSTable, whose files are deleted later.
func (f *Folder) Retire(ed manifest.Edit, d sstable.Descriptor) manifest.Edit {
	info, err := f.root.FS.Stat(path.Join(f.Dir, d.File(sstable.CompData)))
	if err != nil {
		return ed.Remove(f.ID, d)
	}
	return ed.Retire(f.ID, d, info.ModTime.UnixNano())
}

// RetireAll is Retire for all live SSTables.
func (f *Folder) RetireAll(ed manifest.Edit) manifest.Edit {
	for d := range f.root.Manifest.Entry(f.ID).Live {
		ed = f.Retire(ed, d)
	}
	return ed
}

// isBroughtBack reports whether an operator has put an SSTable there under the name of a dead one. It is then newer than
// the last write of the manifest. After a step of the clock the dead one may be newer too, but it still has the time
// at which it was retired.
func (f *Folder) isBroughtBack(d sstable.Descriptor, retired int64) bool {
	info, err := f.root.FS.Stat(path.Join(f.Dir, d.File(sstable.CompData)))
	return err == nil && info.ModTime.UnixNano() != retired && info.ModTime.After(f.root.ended) && !info.ModTime.After(time.Now())
}

// isForeign reports whether an SSTable, whose name the manifest lists as begun, is one that another node has written.
func (f *Folder) isForeign(d sstable.Descriptor) bool {
	if f.root.HostID == nil {
		return false
	}
	r, err := sstable.Open(f.root.FS, f.Dir, d)
	if err != nil {
		return false
	}
	defer r.Close()
	host := r.Statistics().Stats.HostID
	return host == nil || *host != *f.root.HostID
}

// dropReplaced drops the live SSTables whose files are missing because the operator put others in their
// place. It also deletes them from live. here lists the SSTables in the folder. Without a sign that this was intended
// it returns an error, because rows would be lost. The dead SSTables that sweep has spared are no such sign, since a crash
// leaves them too. After success they belong to the operator.
func (f *Folder) dropReplaced(t *schema.Table, live map[sstable.Descriptor]manifest.Written, here map[sstable.Descriptor]bool, spared []sstable.Descriptor,
	meant bool, stats *Findings) error {
	var gone []sstable.Descriptor
	others := false
	for d := range live {
		if !here[d] {
			gone = append(gone, d)
		}
	}
	for d := range here {
		_, known := live[d]
		others = others || !known && !slices.Contains(spared, d)
	}
	if len(gone) == 0 {
		return nil
	}
	mark := path.Join(f.Dir, RestoredMark)
	_, err := f.root.FS.Stat(mark)
	marked := err == nil
	if !others && !marked && !meant && !f.OfIndex && !f.isSnapshot(here) {
		also := ""
		if len(spared) > 0 {
			also = fmt.Sprintf(". The node then takes in %v, which it had given up before: remove them unless you have put them there", spared)
		}
		return fmt.Errorf("table %s.%s: %s is missing from %s: restore it from a backup. If it was removed on purpose, "+
			"create an empty file %s there and start again%s: %w", t.Keyspace, t.Name, gone[0], f.Dir, mark, also, commitlog.ErrCorrupt)
	}
	var ed manifest.Edit
	for _, d := range spared {
		ed = ed.Forget(f.ID, d)
	}
	for _, d := range gone {
		ed = ed.Remove(f.ID, d).Forget(f.ID, d)
		delete(live, d)
		stats.Replaced = append(stats.Replaced, path.Join(f.Dir, d.String()))
	}
	if f.OfIndex { // rebuilt from the rows
		ed = ed.Built(f.ID, false)
	}
	if err := f.root.Manifest.Commit(ed); err != nil || !marked {
		return err
	}
	return errors.Join(f.root.FS.Remove(mark), f.root.FS.SyncDir(f.Dir))
}

// isSnapshot reports whether one of the folder's snapshots consists of exactly the given SSTables.
func (f *Folder) isSnapshot(tables map[sstable.Descriptor]bool) bool {
	tags, err := f.root.FS.List(path.Join(f.Dir, SnapshotsDir))
	return err == nil && len(tables) > 0 && slices.ContainsFunc(tags, func(tag string) bool {
		found, err := sstable.List(f.root.FS, path.Join(f.Dir, SnapshotsDir, tag))
		of := map[sstable.Descriptor]bool{}
		for _, d := range found {
			of[d] = true
		}
		return err == nil && maps.Equal(of, tables)
	})
}
