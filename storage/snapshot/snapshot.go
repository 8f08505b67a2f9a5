// Package snapshot keeps snapshots and incremental backups, which are hard links to SSTables.
package snapshot

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/keylock"
	"github.com/helenusdb/helenus/internal/throttle"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Keeper makes, lists and removes the snapshots and incremental backups of one engine. It is safe for concurrent use.
type Keeper struct {
	Root        *folder.Root
	Tables      *table.Set
	Partitioner token.Partitioner
	Links       *throttle.Limiter // snapshot_links_per_second
	Flush       func(ctx context.Context, tables ...schema.UUID) error

	// tags lets one caller at a time take or clear the snapshots with a tag. Its keys are in lower case, because some file
	// systems ignore case.
	tags       keylock.Set[string]
	holds      holds
	taken      atomic.Int64 // counts the attempts to take a table's snapshot, successful or not
	stamped    atomic.Int64 // the last result of Stamp
	agreed     sync.Map     // the times that Agree has set, by table id
	unreadable sync.Map     // the damaged manifests that have already been logged
}

// snapshotSchema names the file of a snapshot that has the table's definition.
const snapshotSchema = "schema.cql"

// maxSnapshotSchema limits the size of schema.cql, which is read into memory.
const maxSnapshotSchema = 64 << 20

// Options say how to make a snapshot.
type Options struct {
	// SkipFlush leaves out data that is only in memtables.
	SkipFlush bool
	// Now is the snapshot's creation time. Expires is the time from which the snapshot may be removed, and the zero time means never.
	Now, Expires time.Time
	// CQL returns the statements that recreate a table; nil writes no schema file.
	CQL func(*schema.Table) string
	// Ranges, unless nil, returns the value of Manifest.Ranges.
	Ranges func(*schema.Table) string
	// Parcel, unless nil, returns extra bytes to include in the snapshot of a table, or nil if there are none. The bytes are wrapped in an
	// additional SSTable, so that backup tools save them.
	Parcel func(*schema.Table) ([]byte, error)

	// throttled says that the snapshot observes snapshot_links_per_second. It is not set for the snapshot of a DROP or TRUNCATE, because
	// other operations wait for that snapshot.
	throttled bool
}

// Manifest is the content of manifest.json. Source: org.apache.cassandra.service.snapshot.SnapshotManifest.
type Manifest struct {
	Files     []string   `json:"files"`
	Created   *time.Time `json:"created_at"`
	Expires   *time.Time `json:"expires_at"`
	Ephemeral bool       `json:"ephemeral"`
	// Flushed says whether the memtables were flushed for the snapshot. Cassandra lacks this field, so it is written only into the snapshots
	// from which another cluster migrates this node's data.
	Flushed *bool `json:"flushed,omitempty"`
	// Ranges is a hash of the token ranges of which the node was a replica, or "" if they are not known. Cassandra lacks this field too.
	Ranges string `json:"ranges,omitempty"`
}

// MigrationTagPrefix begins the tags that a live migration chooses for the snapshots of its origin.
const MigrationTagPrefix = "helenus-"

// ErrExists is wrapped by the error for a tag that is already used.
var ErrExists = errors.New("the snapshot exists")

// snapshotExists is the error for a tag that is already used. It has Cassandra's text, and wraps ErrExists.
type snapshotExists struct{ tag string }

func (e *snapshotExists) Error() string { return "Snapshot " + e.tag + " already exists." }

func (e *snapshotExists) Unwrap() error { return ErrExists }

// Take makes a snapshot of the given tables. For each table, it hard-links the live SSTables into a folder named after the tag, and adds a
// manifest and the schema. It fails if one of the tables already has a snapshot with this tag. It skips a table that is dropped meanwhile.
// If Take returns nil, the snapshot is durable. If it returns an error, no part of the new snapshot remains.
func (sn *Keeper) Take(ctx context.Context, tag string, o Options, tables ...schema.UUID) error {
	if sn.Root.Dir == "" {
		return folder.ErrNoFiles
	}
	if err := folder.CheckName(tag); err != nil {
		return err
	}
	end, err := sn.tags.Take(ctx, strings.ToLower(tag))
	if err != nil {
		return err
	}
	defer end()
	for _, id := range tables {
		st := sn.Tables.Get(id)
		if st == nil {
			continue
		}
		if _, err := sn.Root.FS.Stat(path.Join(st.Dir, folder.SnapshotsDir, tag, smallfile.SnapshotManifest.Name)); err == nil {
			return &snapshotExists{tag}
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	o.throttled = true
	if !o.SkipFlush && len(tables) > 0 {
		if err := sn.Flush(ctx, tables...); err != nil && !errors.Is(err, table.ErrUnknownTable) {
			return err
		}
	}
	var stores []*table.Store
	var dirs []string
	for _, id := range tables {
		if st := sn.Tables.GetOrIndex(id); st != nil {
			stores, dirs = append(stores, st), append(dirs, sn.dirOf(st.Schema(), tag))
		}
	}
	return sn.allOrNone(tag, o.Now, dirs, func() error {
		for _, st := range stores {
			if err := sn.takeStore(ctx, tag, o, st); err != nil {
				return err
			}
		}
		return nil
	})
}

// takeStore makes the snapshot of one table.
func (sn *Keeper) takeStore(ctx context.Context, tag string, o Options, st *table.Store) error {
	v := st.Acquire()
	def, files := v.Layout.Table, v.Hold()
	defer files.Release()
	// Skip a table that was dropped meanwhile. The drop may already have emptied the table's state v, and the snapshot would then wrongly
	// show an empty table.
	if v.Release(); sn.Tables.GetOrIndex(st.ID) != st {
		return nil
	}
	return sn.takeFiles(ctx, tag, o, def, files)
}

// dirOf returns the folder of a table's snapshot.
func (sn *Keeper) dirOf(t *schema.Table, tag string) string {
	return path.Join(folder.Dir(sn.Root.Dir, t), folder.SnapshotsDir, tag)
}

// Stamp returns a time in Unix milliseconds for the tag of an automatic snapshot. No two calls return the same.
func (sn *Keeper) Stamp(now time.Time) int64 {
	for {
		last := sn.stamped.Load()
		if next := max(now.UnixMilli(), last+1); sn.stamped.CompareAndSwap(last, next) {
			return next
		}
	}
}

// Agree sets the time that AutomaticTag uses for the given tables, until "end" is called. All nodes pass the same time for one statement, so
// that one tag names its snapshots in the whole cluster.
func (sn *Keeper) Agree(tables []schema.UUID, millis int64) (end func()) {
	for _, id := range tables {
		sn.agreed.Store(id, millis)
	}
	return func() {
		for _, id := range tables {
			sn.agreed.CompareAndDelete(id, millis)
		}
	}
}

// AutomaticTag returns a new tag of the form KIND-TIME-TABLE. The time is the agreed one, unless there is none or its tag is taken.
func (sn *Keeper) AutomaticTag(kind string, t *schema.Table, now time.Time) string {
	millis, ok := sn.agreed.Load(t.ID)
	if !ok {
		millis = sn.Stamp(now)
	}
	for {
		tag := fmt.Sprintf("%s-%d-%s", kind, millis, t.Name)
		if _, err := sn.Root.FS.Stat(sn.dirOf(t, tag)); err != nil {
			return tag
		}
		millis = sn.Stamp(now)
	}
}

// TakeFiles makes a snapshot of the given SSTables, to which the caller must hold references. The engine's hooks use it for tables that
// are about to be truncated or dropped.
func (sn *Keeper) TakeFiles(ctx context.Context, tag string, o Options, t *schema.Table, files []*table.File) error {
	if sn.Root.Dir == "" {
		return folder.ErrNoFiles
	}
	if err := folder.CheckName(tag); err != nil {
		return err
	}
	end, err := sn.tags.Take(ctx, strings.ToLower(tag))
	if err != nil {
		return err
	}
	defer end()
	return sn.allOrNone(tag, o.Now, []string{sn.dirOf(t, tag)}, func() error { return sn.takeFiles(ctx, tag, o, t, files) })
}

func (sn *Keeper) takeFiles(ctx context.Context, tag string, o Options, t *schema.Table, files []*table.File) error {
	fsys, parent := sn.Root.FS, folder.Dir(sn.Root.Dir, t)
	dir := sn.dirOf(t, tag)
	defer sn.Root.Use(dir)()
	defer sn.taken.Add(1)
	// A folder without a manifest is no snapshot, and must not add its files to this one.
	if err := vfs.RemoveAll(fsys, dir); err != nil {
		return err
	}
	if err := sn.makeSnapshot(ctx, dir, o, t, files); err != nil {
		return err
	}
	return vfs.SyncDirs(fsys, dir, path.Join(parent, folder.SnapshotsDir), parent, path.Dir(parent), sn.Root.Dir)
}

// makeSnapshot creates the folder dir and writes a table's snapshot into it. The caller must sync the folder.
func (sn *Keeper) makeSnapshot(ctx context.Context, dir string, o Options, t *schema.Table, files []*table.File) error {
	fsys := sn.Root.FS
	if err := fsys.MkdirAll(dir); err != nil {
		return err
	}
	m := Manifest{Files: []string{}}
	for _, f := range files {
		if err := ctx.Err(); err != nil {
			return err
		}
		links, err := linkFiles(fsys, f, dir)
		if err == nil && o.throttled {
			err = sn.Links.Wait(ctx, int64(links))
		}
		if err != nil {
			return err
		}
		m.Files = append(m.Files, f.Descriptor().File(sstable.CompData))
	}
	if o.Parcel != nil {
		content, err := o.Parcel(t)
		if err == nil && content != nil {
			var d sstable.Descriptor
			d, err = WriteParcel(sn.Root.FS, sn.Partitioner, dir, t, content)
			m.Files = append(m.Files, d.File(sstable.CompData))
		}
		if err != nil {
			return err
		}
	}
	writeSchema := func() error {
		if o.CQL == nil {
			return nil
		}
		return vfs.WriteFile(fsys, path.Join(dir, snapshotSchema), []byte(o.CQL(t)))
	}
	created := o.Now.UTC().Truncate(time.Millisecond)
	m.Created = &created
	if strings.HasPrefix(path.Base(dir), MigrationTagPrefix) {
		m.Flushed = new(!o.SkipFlush)
	}
	if o.Ranges != nil {
		m.Ranges = o.Ranges(t)
	}
	if !o.Expires.IsZero() {
		expires := o.Expires.UTC().Truncate(time.Millisecond)
		m.Expires = &expires
	}
	return m.Write(fsys, dir, writeSchema)
}

// Write writes the manifest into a folder, which completes the snapshot. The caller must sync the folder. The functions in "others" write
// further files of the snapshot. They finish before the manifest appears under its final name.
func (m *Manifest) Write(fsys vfs.FS, dir string, others ...func() error) error {
	b, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	name, content := smallfile.SnapshotManifest.Path(dir), smallfile.SnapshotManifest.Encode(append(b, '\n'))
	if err := fsys.Together(append(others, func() error { return vfs.WriteFile(fsys, name+".tmp", content) })...); err != nil {
		return err
	}
	// The manifest is renamed to its final name as the last step, because a folder counts as a snapshot only once it has a manifest.
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	return fsys.Rename(name+".tmp", name)
}

// linkFiles hard-links the components of an SSTable into a folder, and returns their number.
func linkFiles(fsys vfs.FS, f *table.File, dir string) (int, error) {
	components, err := sstable.Components(fsys, f.Dir(), f.Descriptor())
	if err != nil {
		return 0, err
	}
	for _, c := range components {
		name := f.Descriptor().File(c)
		if err := fsys.Link(path.Join(f.Dir(), name), path.Join(dir, name)); err != nil && (c != sstable.CompAttached || !errors.Is(err, fs.ErrNotExist)) {
			return 0, err
		}
	}
	return len(components), nil
}

// Backup hard-links an SSTable into the folder of incremental backups. A hook may call it. Source:
// org.apache.cassandra.db.ColumnFamilyStore, incremental_backups.
func (sn *Keeper) Backup(f *table.File) error {
	fsys, dir := sn.Root.FS, path.Join(f.Dir(), folder.BackupsDir)
	if err := fsys.MkdirAll(dir); err != nil {
		return err
	}
	if _, err := linkFiles(fsys, f, dir); err != nil {
		return err
	}
	return errors.Join(fsys.SyncDir(dir), fsys.SyncDir(f.Dir()))
}
