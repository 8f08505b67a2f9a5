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

// Operators restore a snapshot by copying files into a table's folder, either while the node runs (nodetool refresh) or before it starts.
// The manifest lists all of the engine's own SSTables, including those that are about to be written or removed. So any other SSTable in
// the folder comes from the operator. Such an SSTable is imported under a new generation number, because its own number may already have
// been used for another SSTable.

// RestoredMark is the name of an empty file. An operator creates this file in a table's folder to confirm that missing SSTables were
// removed on purpose. An offline scrub creates it when it gives rows up.
const RestoredMark = "restored"

// UnknownSSTables returns the SSTables in the folder that do not belong to the engine.
func (f *Folder) UnknownSSTables() ([]sstable.Descriptor, error) {
	// List the files before reading the manifest. Then any listed SSTable that the engine is writing is already in the manifest.
	found, err := FindSSTables(f.root.FS, f.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	t := f.root.Manifest.Entry(f.ID)
	found = slices.DeleteFunc(found, t.Lists)
	// Leave out the SSTables that the engine has deleted since the listing.
	return slices.DeleteFunc(found, func(d sstable.Descriptor) bool {
		_, err := f.root.FS.Stat(path.Join(f.Dir, d.File(sstable.CompData)))
		return errors.Is(err, fs.ErrNotExist)
	}), err
}

// CheckNames returns an error if the folder has a Data.db file whose name is not in a known format. UnknownSSTables would silently skip
// such an SSTable.
func (f *Folder) CheckNames() error {
	if err := sstable.CheckNames(f.root.FS, f.Dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// HasReplacedFiles reports whether an operator has replaced the files of live SSTables. Recover later stores the same answer in the field
// Touched. Unlike Recover, HasReplacedFiles changes nothing.
func (f *Folder) HasReplacedFiles() bool { return f.isTouched(f.root.Manifest.Entry(f.ID).Live) }

// CheckNotOverwritten returns an error if an operator has copied other files over those of a live SSTable while the node is running.
func (f *Folder) CheckNotOverwritten() error {
	found := f.overwritten(f.root.Manifest.Entry(f.ID).Live)
	if len(found) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrOverwritten, found[0].Descriptor)
}

// ErrOverwritten is wrapped by the error of CheckNotOverwritten.
var ErrOverwritten = errors.New("the copy has overwritten a live SSTable of the same name")

// isTouched reports whether an operator has replaced live SSTables with other SSTables of the same names. If so, the indexes and saved
// caches of the old SSTables are invalid. A false positive costs little.
func (f *Folder) isTouched(live map[sstable.Descriptor]manifest.Written) bool {
	return f.hasNewer(live) || len(f.overwritten(live)) > 0
}

// overwritten returns the live SSTables whose digest differs from the one in the manifest, each with its new digest. File times alone
// would not reveal a replacement that was copied with its old times.
func (f *Folder) overwritten(live map[sstable.Descriptor]manifest.Written) []manifest.Written {
	all := slices.Collect(maps.Values(live))
	vfs.Each(f.root.FS, len(all), func(i int) {
		if all[i].Digest != 0 {
			all[i].Digest = f.digestOf(all[i].Descriptor)
		}
	})
	return slices.DeleteFunc(all, func(w manifest.Written) bool { return w.Digest == 0 || w.Digest == live[w.Descriptor].Digest })
}

// digestOf returns a number that identifies the content of an SSTable, or 0 if the disk fails.
func (f *Folder) digestOf(d sstable.Descriptor) int64 {
	digest, err := sstable.ReadDigest(f.root.FS, f.Dir, d)
	if err != nil {
		return 0
	}
	return digestNumber(digest)
}

// digestNumber condenses the content of a Digest.crc32 for the manifest.
func digestNumber(digest []byte) int64 { return 1<<32 | int64(crc32.ChecksumIEEE(digest)) }

// Enlist extends the manifest edit ed, so that the edit makes an SSTable live. It also records the SSTable's digest in the edit.
func (f *Folder) Enlist(ed manifest.Edit, w manifest.Written) manifest.Edit {
	w.Digest = f.digestOf(w.Descriptor)
	return ed.Add(f.ID, w)
}

// hasNewer reports whether files of live SSTables changed after the node stopped. This check is needed besides the digests, because older
// versions recorded none.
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

// Retire extends the manifest edit ed, so that the edit removes an SSTable from the live set. The SSTable's files are deleted later.
func (f *Folder) Retire(ed manifest.Edit, d sstable.Descriptor) manifest.Edit {
	info, err := f.root.FS.Stat(path.Join(f.Dir, d.File(sstable.CompData)))
	if err != nil {
		return ed.Remove(f.ID, d)
	}
	return ed.Retire(f.ID, d, info.ModTime.UnixNano())
}

// RetireAll extends the manifest edit ed, so that the edit removes all SSTables from the live set. Their files are deleted later.
func (f *Folder) RetireAll(ed manifest.Edit) manifest.Edit {
	for d := range f.root.Manifest.Entry(f.ID).Live {
		ed = f.Retire(ed, d)
	}
	return ed
}

// isBroughtBack is called for an SSTable that the manifest lists as removed. It reports whether an operator has since put another SSTable
// into the folder under the same name. Such a file was modified after the last write of the manifest. If the clock has jumped, the removed
// file can pass that test too. So the file's modification time must also differ from the parameter "retired", which is the modification
// time of the removed file.
func (f *Folder) isBroughtBack(d sstable.Descriptor, retired int64) bool {
	info, err := f.root.FS.Stat(path.Join(f.Dir, d.File(sstable.CompData)))
	return err == nil && info.ModTime.UnixNano() != retired && info.ModTime.After(f.root.ended) && !info.ModTime.After(time.Now())
}

// doubtfulDir is the subfolder of a table's folder for obsolete SSTables that may be an operator's copies. The engine never reads or
// deletes them.
const doubtfulDir = "doubtful"

// mayBeCopy reports whether an SSTable that the manifest lists as removed may have been copied back from a snapshot.
func (f *Folder) mayBeCopy(d sstable.Descriptor) bool {
	info, err := f.root.FS.Stat(path.Join(f.Dir, d.File(sstable.CompData)))
	return err == nil && info.Handled
}

// dropReplaced handles live SSTables whose files are missing because the operator put other SSTables in their place. It removes the
// missing SSTables from the manifest and from the map "live". If nothing shows that the operator intended this, it returns an error,
// because rows would be lost.
//
// The map "here" lists the SSTables that are in the folder. The slice "spared" lists SSTables that the manifest marks as removed, but
// whose files Folder.sweep has kept. Those files do not prove that the operator was at work, because a crash can leave them too. If
// dropReplaced succeeds, they count as the operator's files.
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
	mark := path.Join(f.Dir, RestoredMark)
	marked := f.has(RestoredMark)
	if len(gone) == 0 && !marked {
		return nil
	}
	if len(gone) == 0 {
		stats.Replaced = append(stats.Replaced, f.Dir)
	}
	if f.root.DiskSwapped && !marked && !meant && !f.OfIndex {
		return fmt.Errorf("table %s.%s: %s is missing since the disk of a data directory was mounted or unmounted: copy the keyspaces' folders "+
			"from beneath the mount point onto the disk, and mount it. To give up their rows, create an empty file %s and start again: %w",
			t.Keyspace, t.Name, gone[0], mark, commitlog.ErrCorrupt)
	}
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
	if f.OfIndex { // an index can be rebuilt from the table's rows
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
