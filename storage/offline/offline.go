// Package offline reads and rewrites SSTables without a running storage engine. It works on the SSTables of a stopped node, and on
// SSTables that Cassandra has written.
package offline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/counterid"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Folder gives offline tools access to the SSTables of one table on a stopped node. It does not touch the commit log, and works even if a
// damaged SSTable keeps the node from starting. Every change is one edit of the manifest. A Folder is not safe for concurrent use.
type Folder struct {
	Table *schema.Table
	Dir   string // the table's folder

	fs       vfs.FS
	root     *folder.Root
	host     schema.UUID
	manifest *manifest.Manifest
	changed  bool // the manifest was edited
}

// Open opens the manifest in the data folder of a stopped node, for work on the table t. The caller must keep the node from starting until
// it has called Close.
func Open(fsys vfs.FS, root string, mode format.Mode, host schema.UUID, t *schema.Table) (*Folder, error) {
	if _, err := fsys.Stat(path.Join(root, manifest.Name)); err != nil {
		return nil, err
	}
	version, err := format.Open(fsys, root)
	if err != nil {
		return nil, err
	}
	r := &folder.Root{FS: fsys, Dir: root, Mode: mode}
	err = r.Open(version)
	return &Folder{Table: t, Dir: folder.Dir(root, t), fs: fsys, root: r, host: host, manifest: r.Manifest}, err
}

// Close closes the manifest.
func (o *Folder) Close() error { return o.manifest.Close() }

func byGeneration(a, b sstable.Descriptor) int {
	return cmp.Or(cmp.Compare(manifest.GenerationOf(a), manifest.GenerationOf(b)), cmp.Compare(a.String(), b.String()))
}

// Live returns the live SSTables, oldest first.
func (o *Folder) Live() (out []manifest.Written) {
	live := o.manifest.Entry(o.Table.ID).Live
	return sliceutil.Append(out, slices.SortedFunc(maps.Keys(live), byGeneration), func(d sstable.Descriptor) manifest.Written { return live[d] })
}

// Obsolete returns the SSTables that were replaced or never finished, but may still have files.
func (o *Folder) Obsolete() (out []sstable.Descriptor) {
	t := o.manifest.Entry(o.Table.ID)
	maps.DeleteFunc(t.Begun, func(_ sstable.Descriptor, mark manifest.Mark) bool { return mark < 0 }) // the next start sets these aside
	out = slices.AppendSeq(slices.Collect(maps.Keys(t.Dead)), maps.Keys(t.Begun))
	slices.SortFunc(out, byGeneration)
	return out
}

// Files returns the paths of the files that an SSTable has.
func (o *Folder) Files(d sstable.Descriptor) (out []string, err error) {
	names, err := o.fs.List(o.Dir)
	for _, name := range names {
		if strings.HasPrefix(name, d.String()+"-") {
			out = append(out, path.Join(o.Dir, name))
		}
	}
	return out, err
}

// Open opens an SSTable.
func (o *Folder) Open(d sstable.Descriptor) (*sstable.Reader, error) {
	return sstable.Open(o.fs, o.Dir, d, sstable.OpenOptions{Table: o.Table})
}

// commit edits the manifest. The first edit also includes the changes that the next startup would have made (see Root.Conclusions).
func (o *Folder) commit(ed manifest.Edit) error {
	if o.changed {
		return o.manifest.Commit(ed)
	}
	first, err := o.root.Conclusions()
	if err != nil {
		return err
	}
	o.changed = true
	return o.manifest.Commit(append(first, ed...))
}

// Exchange replaces SSTables and deletes their files. If an added SSTable is already live, it only gets the new level and repair time.
func (o *Folder) Exchange(added []manifest.Written, removed ...sstable.Descriptor) error {
	var ed manifest.Edit
	f := o.root.Folder(o.Table.ID, o.Dir, false)
	for _, w := range added {
		ed = f.Enlist(ed, w)
	}
	for _, d := range removed {
		ed = f.Retire(ed, d)
	}
	if err := o.commit(ed); err != nil {
		return err
	}
	for _, d := range o.Obsolete() {
		if err := folder.RemoveSSTables(o.fs, o.Dir, d); err != nil {
			return err
		}
		o.manifest.Forget(o.Table.ID, d)
	}
	return o.commit(nil)
}

// NoteLoss makes the node's next start treat the table as one that has lost rows, so that it checks the views. Call it before the loss.
func (o *Folder) NoteLoss() error {
	return errors.Join(vfs.WriteFile(o.fs, path.Join(o.Dir, folder.RestoredMark), nil), o.fs.SyncDir(o.Dir))
}

// Snapshot hard-links the existing files of some SSTables into a snapshot, even if some components are missing.
func (o *Folder) Snapshot(tag string, tables []manifest.Written) error {
	dir, m := path.Join(o.Dir, folder.SnapshotsDir, tag), snapshot.Manifest{Created: new(time.Now().UTC().Truncate(time.Millisecond))}
	if err := o.fs.MkdirAll(dir); err != nil {
		return err
	}
	for _, w := range tables {
		files, err := o.Files(w.Descriptor)
		for _, name := range files {
			err = errors.Join(err, o.fs.Link(name, path.Join(dir, path.Base(name))))
		}
		if err != nil {
			return err
		}
		m.Files = append(m.Files, w.Descriptor.File(sstable.CompData))
	}
	return errors.Join(m.Write(o.fs, dir), o.fs.SyncDir(path.Dir(dir)), o.fs.SyncDir(o.Dir))
}

// Scrub rewrites an SSTable without its damaged partitions, and returns the number of those partitions. Unless the parameter "harmful" allows
// it, Scrub fails instead of dropping counters, or deletions that other SSTables need.
func (o *Folder) Scrub(ctx context.Context, w manifest.Written, harmful bool) (lost int, err error) {
	_, err = o.rewrite(ctx, w, math.MaxInt64, func(p *sstable.Projection) (row.Source, error) {
		layout := row.NewLayout(o.Table)
		found, err := compaction.FindDamage(layout, p, func(int64) error { return ctx.Err() })
		if err != nil {
			return nil, err
		}
		lost = found.Lost
		switch {
		case lost == 0:
		case !harmful && o.Table.Counter:
			return nil, fmt.Errorf("%d partitions are damaged", lost)
		case !harmful && o.mayHideRows(w.Descriptor):
			return nil, fmt.Errorf("%d partitions are damaged and may hold deletions or TTLs, so deleted rows could come back from older SSTables", lost)
		default:
			if err := o.NoteLoss(); err != nil {
				return nil, err
			}
			counterid.Open(counterid.Options{FS: o.fs, Dir: o.root.Dir, Log: slog.New(slog.DiscardHandler)}).Forget(o.Table.ID)
		}
		return merge.Sources(layout, found.Sources()), nil
	})
	return lost, err
}

// mayHideRows reports whether deleted rows could come back from the other live SSTables if a part of the given one is lost. It passes over
// SSTables that cannot be opened, because no rows come back from them.
func (o *Folder) mayHideRows(d sstable.Descriptor) bool {
	var own *sstable.Stats
	var all []*sstable.Stats
	for _, w := range o.Live() {
		r, err := o.Open(w.Descriptor)
		if err != nil {
			continue
		}
		stats := r.Statistics().Stats
		r.Close()
		all = append(all, &stats)
		if w.Descriptor == d {
			own = &stats
		}
	}
	return own != nil && compaction.MayHideRows(own, all)
}

// Split replaces an SSTable with several SSTables of about the given size in bytes, and returns how many it has written. It does not split
// partitions.
func (o *Folder) Split(ctx context.Context, w manifest.Written, size int64) (int, error) {
	return o.rewrite(ctx, w, size, func(p *sstable.Projection) (row.Source, error) { return p.Stream(sstable.All()), nil })
}

func (o *Folder) rewrite(ctx context.Context, old manifest.Written, size int64, read func(*sstable.Projection) (row.Source, error)) (int, error) {
	parts, err := o.writeParts(ctx, old, size, read)
	if err != nil {
		return 0, errors.Join(err, o.Exchange(nil))
	}
	return len(parts), o.Exchange(parts, old.Descriptor)
}

func (o *Folder) writeParts(ctx context.Context, old manifest.Written, size int64, read func(*sstable.Projection) (row.Source, error)) (parts []manifest.Written, err error) {
	r, err := o.Open(old.Descriptor)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	projection, err := r.Project(o.Table)
	if err != nil {
		return nil, err
	}
	source, err := read(projection)
	if err != nil {
		return nil, err
	}
	defer source.Close()
	options := r.RewriteOptions(o.Table)
	options.Level, options.RepairedAt, options.HostID = int32(old.Level), old.RepairedAt, &o.host
	options.Finishing = func(d sstable.Descriptor, digest []byte) error {
		return o.commit(manifest.Edit(nil).Begun(o.Table.ID, d, folder.MarkOf(digest)))
	}
	options.ExpectedKeys /= max(r.DataSize()/size, 1)
	for p := source.Next(); p != nil; {
		part := old
		if part.Descriptor, err = o.reserve(o.root.VersionFor(r.Needs())); err != nil {
			return nil, err
		}
		w, err := sstable.NewWriter(o.fs, o.Dir, part.Descriptor, options)
		if err != nil {
			return nil, err
		}
		for ; err == nil && p != nil && (w.Keys() == 0 || w.Size() < size); p = source.Next() {
			err = errors.Join(w.Append(p), ctx.Err())
		}
		if err == nil {
			err = w.Finish()
		}
		if err != nil {
			return nil, errors.Join(err, w.Abort())
		}
		if w.Keys() > 0 {
			parts = append(parts, part)
		}
	}
	return parts, source.Err()
}

// reserve returns an unused name for a new SSTable. The next startup deletes the files with that name, unless the SSTable has become live.
func (o *Folder) reserve(v sstable.Version) (sstable.Descriptor, error) {
	for {
		d := sstable.Descriptor{Version: v, ID: strconv.FormatUint(o.manifest.NextGeneration(o.Table.ID), 10), Format: "big"}
		if files, err := o.Files(d); err != nil {
			return d, err
		} else if len(files) == 0 {
			return d, o.commit(manifest.Edit(nil).Begun(o.Table.ID, d, manifest.Unfinished))
		}
	}
}
