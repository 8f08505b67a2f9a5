package folder

import (
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Folder is the folder of one table's SSTables. Its methods are safe for concurrent use, except Recover.
type Folder struct {
	ID  schema.UUID
	Dir string // "" for an in-memory engine
	// OfIndex marks the hidden table of an index.
	OfIndex bool
	// Touched is true if an operator replaced live files before the node started. Tidy is true if the folder held nothing but live
	// SSTables, snapshots and backups. The method Recover sets both flags.
	Touched, Tidy bool

	root *Root
	made atomic.Bool // the folder exists
}

// Folder returns the folder of a table. It creates nothing.
func (r *Root) Folder(id schema.UUID, dir string, ofIndex bool) *Folder {
	return &Folder{ID: id, Dir: dir, OfIndex: ofIndex, root: r}
}

// Make creates the folder durably.
func (f *Folder) Make() error {
	if f.made.Load() {
		return nil
	}
	fsys := f.root.FS
	if err := fsys.MkdirAll(f.Dir); err != nil {
		return err
	}
	above := []string{path.Dir(f.Dir), path.Dir(path.Dir(f.Dir))} // the keyspace's folder and the root
	if f.OfIndex {
		above = append(above, f.root.Dir) // an index lies one level deeper
	}
	if err := vfs.SyncDirs(fsys, above...); err != nil {
		return err
	}
	f.made.Store(true)
	return nil
}

// NextName creates the folder and returns an unused name for a new SSTable. If the node crashes before that SSTable is live, the next
// start removes the SSTable's files.
func (f *Folder) NextName(needs sstable.Needs) (sstable.Descriptor, error) {
	if err := f.Make(); err != nil {
		return sstable.Descriptor{}, err
	}
	return f.Reserve(sstable.Descriptor{Version: f.root.VersionFor(needs), Format: "big"}), nil
}

// Reserve returns a copy of the given descriptor with an unused generation number, and records in the manifest that this SSTable is being
// written. It skips numbers whose files a user has put into the folder.
func (f *Folder) Reserve(like sstable.Descriptor) sstable.Descriptor {
	for {
		like.ID = strconv.FormatUint(f.nextGeneration(), 10)
		if _, err := f.root.FS.Stat(path.Join(f.Dir, like.File(sstable.CompData))); err != nil {
			break
		}
	}
	// Without this record, a start after a crash would mistake the unfinished files for an SSTable that an operator has put there.
	f.root.Background.Report(f.root.Manifest.Commit(manifest.Edit(nil).Begun(f.ID, like)), "manifest")
	return like
}

func (f *Folder) nextGeneration() uint64 {
	if !f.OfIndex {
		return f.root.Manifest.NextGeneration(f.ID)
	}
	n := &f.root.indexNumber
	n.Lock()
	defer n.Unlock()
	f.root.Manifest.ReserveUpTo(f.ID, n.highest)
	n.highest = f.root.Manifest.NextGeneration(f.ID)
	return n.highest
}

// noteGeneration reserves the generation number of an SSTable that was found in the folder at startup, so that no new SSTable gets that
// number.
func (f *Folder) noteGeneration(generation uint64) {
	if f.root.Manifest.ReserveUpTo(f.ID, generation); f.OfIndex {
		n := &f.root.indexNumber
		n.Lock()
		defer n.Unlock()
		n.highest = max(n.highest, generation)
	}
}

// Abandon releases the name of an SSTable whose files were removed. If their removal may not be durable, the next start
// removes them again.
func (f *Folder) Abandon(d sstable.Descriptor) {
	if f.root.FS.SyncDir(f.Dir) == nil {
		f.root.Manifest.Forget(f.ID, d)
	}
}

// Link hard-links the files of an SSTable from the folder "from" into this one. The SSTable has the name "old" there, and gets the name d
// here. Link writes TOC.txt and Checksums.db if they are missing or unusable. It copies a file that is plain while this node
// encrypts, or that has another key than new files.
func (f *Folder) Link(from string, old, d sstable.Descriptor) error {
	fsys, dir := f.root.FS, f.Dir
	components, err := sstable.Components(fsys, from, old)
	if err != nil {
		return err
	}
	for _, c := range components {
		source, target := path.Join(from, old.File(c)), path.Join(dir, d.File(c))
		if info, failed := fsys.Stat(source); failed == nil && info.Stale {
			err = vfs.CopyInsteadOfLink(fsys, source, target)
		} else {
			err = fsys.Link(source, target)
		}
		if err != nil {
			return err
		}
	}
	if err := sstable.AddChecksums(fsys, dir, d); err != nil {
		return err
	}
	if !slices.Contains(components, sstable.CompTOC) {
		if err := sstable.WriteTOC(fsys, dir, d, components); err != nil {
			return err
		}
	}
	return fsys.SyncDir(dir)
}

// RemoveUnused removes SSTables that never became live.
func (f *Folder) RemoveUnused(list []manifest.Written) (err error) {
	for _, w := range list {
		one := RemoveSSTables(f.root.FS, f.Dir, w.Descriptor)
		if one == nil {
			f.root.Manifest.Forget(f.ID, w.Descriptor)
		}
		err = errors.Join(err, one)
	}
	return err
}

// damagedDir is the subfolder of a table's folder that holds the SSTables which were set aside as damaged. The engine never reads or
// removes these SSTables.
const damagedDir = "damaged"

// SetAside keeps a damaged SSTable for the operator, by hard-linking its files into the subfolder "damaged". The links take no space until
// the SSTable is deleted. SetAside logs the damage, and appends the text in the parameter "follows" to the message. A damaged SSTable of
// an index is logged but not kept, because the index is built again.
func (f *Folder) SetAside(d sstable.Descriptor, follows string) error {
	if f.OfIndex {
		f.root.Background.Log.ErrorContext(event.Strikes(event.Indexes, nil), "An SSTable of an index is damaged. The index is built again", slog.String("sstable", path.Join(f.Dir, d.String())))
		return nil
	}
	if err := f.linkInto(damagedDir, d); err != nil {
		return err
	}
	f.root.Background.Log.ErrorContext(event.Strikes(event.SSTables, nil), "A damaged SSTable is set aside. "+follows, slog.String("sstable", d.String()), slog.String("folder", path.Join(f.Dir, damagedDir)))
	return nil
}

// linkInto durably hard-links the files of an SSTable into a subfolder.
func (f *Folder) linkInto(subfolder string, d sstable.Descriptor) error {
	fsys, to := f.root.FS, path.Join(f.Dir, subfolder)
	names, err := fsys.List(f.Dir)
	if err != nil {
		return err
	}
	if err := fsys.MkdirAll(to); err != nil {
		return err
	}
	for _, name := range names {
		if of, _, err := sstable.ParseFile(name); err != nil || of != d {
			continue
		}
		if err := fsys.Link(path.Join(f.Dir, name), path.Join(to, name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return errors.Join(fsys.SyncDir(to), fsys.SyncDir(f.Dir))
}

// GiveUp removes an unopenable SSTable from the manifest, and deletes its files.
func (f *Folder) GiveUp(d sstable.Descriptor) error {
	ed := manifest.Edit(nil).Remove(f.ID, d)
	if f.OfIndex {
		ed = ed.Built(f.ID, false)
	}
	if err := f.root.Manifest.Commit(ed); err != nil {
		return err
	}
	return f.RemoveUnused([]manifest.Written{{Descriptor: d}})
}
