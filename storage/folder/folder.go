package folder

import (
	"log/slog"
	"path"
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
	// claimed is set while an import loads the unlisted SSTables of this folder.
	claimed atomic.Bool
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
	names, err := f.root.FS.List(f.Dir)
	if err != nil {
		return err
	}
	return linkAll(f.root.FS, f.Dir, subfolder, filesOf(names, d))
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
