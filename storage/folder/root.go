// Package folder keeps the files in the tables' folders consistent with the manifest. It names new SSTables, and determines which files
// are live, which are left over, and which an operator has put there. Start with Root and Folder.
package folder

import (
	"errors"
	"maps"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// ErrNoFiles is returned by operations on files if the engine keeps its data only in memory.
var ErrNoFiles = errors.New("this node keeps everything in memory and has no files")

// Root is the folder of an engine. It holds the manifest, and a folder for each keyspace.
type Root struct {
	FS  vfs.FS
	Dir string // "" for an in-memory engine
	// HostID goes into the statistics of the SSTables that this node writes. It may be nil.
	HostID      *schema.UUID
	Restored    bool // an operator has put a snapshot of the whole node in place
	DiskSwapped bool // a disk was mounted over a data directory, or taken off it
	// OlderStart is the time of the last start, if that was the start of a version that left unused SSTables in place. Otherwise it is zero.
	OlderStart  time.Time
	Mode        format.Mode
	Partitioner token.Partitioner
	Background  *background.Group
	History     History            // nil without an undo window
	Manifest    *manifest.Manifest // set by Open
	version     *format.Folder     // set by Open
	ended       time.Time          // last write of the manifest before Open
	uses        uses
	// settingAside is held while a write is set aside, because two callers may have the same write.
	settingAside longlock.Disk
	// indexNumber is the highest generation number among the SSTables of all indexes. All indexes draw from this one counter, because a
	// new index can take over the folder of a dropped index, and must not reuse its file names.
	indexNumber struct {
		sync.Mutex
		highest uint64
	}
}

// Open opens the manifest, or creates it. It first raises the folder's format version if the compatibility mode needs a newer one.
func (r *Root) Open(version *format.Folder) (err error) {
	name := path.Join(r.Dir, manifest.Name)
	if info, err := r.FS.Stat(name); err == nil {
		r.ended = info.ModTime
	}
	if r.version = version; r.Mode != format.Cassandra4 {
		if err := version.StepUp(format.V7); err != nil {
			return err
		}
	}
	r.Manifest, err = manifest.Open(r.FS, name, version)
	return err
}

// KnowsOwnSSTables reports whether the manifest that was found at startup lists the node's own SSTables. It returns false if the manifest
// had been deleted, or if the whole node was restored from a backup.
func (r *Root) KnowsOwnSSTables() bool { return !r.Restored && !r.ended.IsZero() }

// KnowsColumns reports whether the folder's format allows SSTables of ColumnCompressor. It does once any table has used that compressor.
func (r *Root) KnowsColumns() bool { return r.version.Version() >= format.V13 }

// Admit raises the folder's format if an SSTable needs that, so that an older program refuses the folder instead of taking the SSTable for
// damaged. Usually the schema change has done so, but a stream can overtake it.
func (r *Root) Admit(table *sstable.Reader) error {
	if !table.ByColumn() {
		return nil
	}
	return r.version.StepUp(format.V13)
}

// VersionFor returns the format version for a new SSTable. The argument says which format features the SSTable's data requires.
func (r *Root) VersionFor(needs sstable.Needs) sstable.Version {
	if r.Mode != format.Cassandra4 {
		return needs.Version(sstable.OA)
	}
	return needs.Version(sstable.NB)
}

// Commit edits the manifest, and retries until the edit is durable or the engine closes. The edit takes effect in memory at once. If the
// engine closes before the edit is durable, the next start may or may not find it. The files that are needed in either case still exist
// then.
func (r *Root) Commit(ed manifest.Edit) {
	for pauses, err := background.Pauses(), r.Manifest.Commit(ed); err != nil && !r.Background.Stopped(); err = r.Manifest.Sync() {
		r.Background.Report(err, "manifest")
		_ = backoff.Sleep(r.Background.Context(), pauses.Next()) // if the engine stops, one last attempt follows
	}
}

// Conclusions returns a manifest edit that records which files an operator has replaced. Normally the next startup makes that edit, after
// recognising such files by their being newer than the manifest. An offline tool must include the returned edit in its own first edit. The
// reason is that any edit makes the manifest newer than the files, so the next startup would no longer notice them.
func (r *Root) Conclusions() (ed manifest.Edit, err error) {
	touched := false
	err = EachTableDir(r.FS, r.Dir, func(_, _ string, id schema.UUID, dir string) error {
		f, t := r.Folder(id, dir, false), r.Manifest.Entry(id)
		touched = touched || f.isTouched(t.Live)
		for d, retired := range t.Dead {
			if f.isBroughtBack(d, retired) {
				ed = ed.Forget(id, d)
			}
		}
		return nil
	})
	for _, id := range r.Manifest.Tables() {
		if touched && r.Manifest.Entry(id).Built {
			ed = ed.Built(id, false)
		}
	}
	return ed, err
}

// SortOutUnknown handles the tables that are in the manifest but not in the set "known". It always deletes the files of their indexes. The
// SSTables of a dropped table are passed to the Saver, if there is one, and are then deleted. A table that is not known to be dropped
// keeps its SSTables until its schema arrives. If such a table has any SSTables, it is reported to the callback "waits".
func (r *Root) SortOutUnknown(known map[schema.UUID]bool, dropped func(schema.UUID) bool, save Saver, waits func(id schema.UUID, dir string), stats *Findings) error {
	// The value in this map is true if the table has files.
	unknown := map[schema.UUID]bool{}
	for _, id := range r.Manifest.Tables() {
		if !known[id] {
			t := r.Manifest.Entry(id)
			unknown[id] = len(t.Live)+len(t.Dead)+len(t.Begun) > 0
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	fsys, waiting := r.FS, map[schema.UUID]bool{}
	err := EachTableDir(fsys, r.Dir, func(_, table string, id schema.UUID, dir string) error {
		if !unknown[id] {
			return nil
		}
		if err := RemoveIndexes(fsys, dir, nil); err != nil {
			return err
		}
		f := r.Folder(id, dir, false)
		if dropped(id) {
			// If the operator's files cannot be set aside, the table keeps its files and its entry until the next start.
			if !f.SetUnlistedAside(WhyDropped) {
				waiting[id] = true
				return nil
			}
			entry := r.Manifest.Entry(id)
			r.OfferToHistory(dir, slices.AppendSeq(slices.Collect(maps.Keys(entry.Live)), maps.Keys(entry.Dead)))
			if save != nil {
				if err := r.saveDropped(table, dir, entry, save); err != nil {
					return err
				}
			}
			return removeAllSSTables(fsys, dir)
		}
		here, _, err := f.sweep(false, stats)
		if len(here) > 0 {
			waits(id, dir)
			waiting[id] = true
		}
		return err
	})
	if err != nil {
		return err
	}
	var ed manifest.Edit
	for id := range unknown {
		if !waiting[id] {
			ed = r.Manifest.Forgotten(ed, id)
		}
	}
	return r.Manifest.Commit(ed)
}

// SkipGenerations is called on a node that was restored from a backup. It raises the SSTable generation numbers to the number of seconds
// since 2020. Otherwise the node would use numbers again that it had used after the backup was made. Later backups may hold other files
// under those numbers, and a differential backup would mistake these files for the new SSTables.
func (r *Root) SkipGenerations(tables map[schema.UUID]bool, now time.Time) error {
	if !r.Restored {
		return nil
	}
	next := max(now.Sub(time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC))/time.Second, 0)
	var ed manifest.Edit
	for id := range tables {
		ed = ed.Generation(id, uint64(min(next, FirstParcel/8*7)))
	}
	return r.Manifest.Commit(ed)
}
