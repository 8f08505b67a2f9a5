package storage

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// snapshotter makes, lists and removes the snapshots and incremental backups in the folders of tables.
type snapshotter struct {
	unreadable sync.Map // has the damaged manifests that were logged
	*tableFolders
	links *compaction.Limiter // snapshot_links_per_second
}

// Names of the folders and files of snapshots and backups within a table's folder. Source:
// org.apache.cassandra.db.Directories.
const (
	snapshotsDir     = "snapshots"
	backupsDir       = "backups"
	snapshotManifest = "manifest.json"
	snapshotSchema   = "schema.cql"
)

// maxSnapshotManifest limits the size of manifest.json, which is read into memory.
const maxSnapshotManifest = 64 << 20

// SnapshotOptions say how to make a snapshot.
type SnapshotOptions struct {
	// SkipFlush leaves out data that is only in memtables.
	SkipFlush bool
	// Now is the creation time. Expires is when the snapshot may be removed; zero means never.
	Now, Expires time.Time
	// CQL returns the statements that recreate a table; nil writes no schema file.
	CQL func(*schema.Table) string
	// Parcel, unless nil, returns bytes that the snapshot of a table carries in one more SSTable, or nil for none.
	Parcel func(*schema.Table) ([]byte, error)

	// throttled is not set for the snapshot of a DROP or TRUNCATE, which others wait for.
	throttled bool
}

// Snapshot is the snapshot of one table with one tag. Sizes are in bytes.
type Snapshot struct {
	Tag, Keyspace, Table string
	ID                   schema.UUID
	// Created is zero for an incomplete snapshot that a crash left.
	Created, Expires time.Time
	Size             int64
	// Freed is the disk space that removing the snapshot would free, and TablesFreed the part of it used by SSTables.
	Freed, TablesFreed int64

	dir string
}

// manifestFile is the content of manifest.json. Source: org.apache.cassandra.service.snapshot.SnapshotManifest.
type manifestFile struct {
	Files     []string   `json:"files"`
	Created   *time.Time `json:"created_at"`
	Expires   *time.Time `json:"expires_at"`
	Ephemeral bool       `json:"ephemeral"`
}

// ErrSnapshotExists is wrapped by the error for a tag that is already used.
var ErrSnapshotExists = errors.New("the snapshot exists")

// snapshotExists is that error, with Cassandra's text.
type snapshotExists struct{ tag string }

func (e *snapshotExists) Error() string { return "Snapshot " + e.tag + " already exists." }
func (e *snapshotExists) Unwrap() error { return ErrSnapshotExists }

// errNoFiles is returned by operations on files if the engine is in memory.
var errNoFiles = errors.New("this node keeps everything in memory and has no files")

// Snapshot hard-links the live SSTables of some tables into a folder named after the tag, with a manifest and the
// schema. It fails if one of the tables already has a snapshot with this tag. When it returns nil the snapshot is
// durable; a crash before leaves nothing that Snapshots would list. It passes over a table that is dropped meanwhile.
func (e *Engine) Snapshot(ctx context.Context, tag string, o SnapshotOptions, tables ...schema.UUID) error {
	if e.dir == "" {
		return errNoFiles
	}
	if err := checkTag(tag); err != nil {
		return err
	}
	for _, id := range tables {
		st := e.store(id)
		if st == nil {
			continue
		}
		if _, err := e.opts.FS.Stat(path.Join(st.dir, snapshotsDir, tag, snapshotManifest)); err == nil {
			return &snapshotExists{tag}
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	o.throttled = true
	if !o.SkipFlush && len(tables) > 0 {
		if err := e.Flush(ctx, tables...); err != nil && !errors.Is(err, ErrUnknownTable) {
			return err
		}
	}
	for _, id := range tables {
		live, err := e.Live(id)
		if err == nil {
			err = e.snapshotFiles(ctx, tag, o, live.Table, live.Files)
			live.Release()
		}
		if err != nil && e.store(id) != nil {
			return err
		}
	}
	return nil
}

// checkTag returns an error if the tag cannot be the name of a folder.
func checkTag(tag string) error {
	if tag == "" || tag == "." || tag == ".." || len(tag) > 255 || strings.ContainsAny(tag, "/\\\x00") {
		return fmt.Errorf("snapshot name %q cannot be used as a folder name", tag)
	}
	return nil
}

// SnapshotFiles makes a snapshot of the given SSTables, which the caller holds. Hooks use it for tables about to be
// truncated or dropped.
func (sn *snapshotter) SnapshotFiles(ctx context.Context, tag string, o SnapshotOptions, t *schema.Table, files []*File) error {
	if sn.dir == "" {
		return errNoFiles
	}
	if err := checkTag(tag); err != nil {
		return err
	}
	return sn.snapshotFiles(ctx, tag, o, t, files)
}

func (sn *snapshotter) snapshotFiles(ctx context.Context, tag string, o SnapshotOptions, t *schema.Table, files []*File) error {
	fsys, parent := sn.opts.FS, tableDir(sn.dir, t)
	dir := path.Join(parent, snapshotsDir, tag)
	// A folder without a manifest is left over from a crash.
	if err := vfs.RemoveAll(fsys, dir); err != nil {
		return err
	}
	if err := sn.makeSnapshot(ctx, dir, o, t, files); err != nil {
		return errors.Join(err, vfs.RemoveAll(fsys, dir))
	}
	return vfs.SyncDirs(fsys, dir, path.Join(parent, snapshotsDir), parent, path.Dir(parent), sn.dir)
}

// makeSnapshot fills a folder, which the caller syncs.
func (sn *snapshotter) makeSnapshot(ctx context.Context, dir string, o SnapshotOptions, t *schema.Table, files []*File) error {
	fsys := sn.opts.FS
	if err := fsys.MkdirAll(dir); err != nil {
		return err
	}
	m := manifestFile{Files: []string{}}
	for _, f := range files {
		if err := ctx.Err(); err != nil {
			return err
		}
		links, err := linkFiles(fsys, f, dir)
		if err == nil && o.throttled {
			err = sn.links.Wait(ctx, int64(links))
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
			d, err = sn.writeParcel(dir, t, content)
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
	if !o.Expires.IsZero() {
		expires := o.Expires.UTC().Truncate(time.Millisecond)
		m.Expires = &expires
	}
	return m.write(fsys, dir, writeSchema)
}

// write completes the snapshot in a folder, which the caller syncs. others write further files.
func (m *manifestFile) write(fsys vfs.FS, dir string, others ...func() error) error {
	b, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	name := path.Join(dir, snapshotManifest)
	if err := fsys.Together(append(others, func() error { return vfs.WriteFile(fsys, name+".tmp", vfs.Seal(append(b, '\n'))) })...); err != nil {
		return err
	}
	// The manifest gets its name last, because a folder without one is not a snapshot.
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	return fsys.Rename(name+".tmp", name)
}

// linkFiles hard-links the components of an SSTable into a folder, and returns their number.
func linkFiles(fsys vfs.FS, f *File, dir string) (int, error) {
	components, err := sstable.Components(fsys, f.dir, f.Descriptor())
	if err != nil {
		return 0, err
	}
	for _, c := range components {
		name := f.Descriptor().File(c)
		if err := fsys.Link(path.Join(f.dir, name), path.Join(dir, name)); err != nil && (c != sstable.CompAttached || !errors.Is(err, fs.ErrNotExist)) {
			return 0, err
		}
	}
	return len(components), nil
}

// Backup hard-links an SSTable into the folder of incremental backups. A hook may call it. Source:
// org.apache.cassandra.db.ColumnFamilyStore, incremental_backups.
func (sn *snapshotter) Backup(f *File) error {
	fsys, dir := sn.opts.FS, path.Join(f.dir, backupsDir)
	if err := fsys.MkdirAll(dir); err != nil {
		return err
	}
	if _, err := linkFiles(fsys, f, dir); err != nil {
		return err
	}
	return errors.Join(fsys.SyncDir(dir), fsys.SyncDir(f.dir))
}

// Snapshots returns all snapshots, including those of dropped tables, ordered by tag, keyspace and table.
func (sn *snapshotter) Snapshots() ([]Snapshot, error) {
	all, err := sn.findSnapshots()
	return slices.DeleteFunc(all, func(s Snapshot) bool { return s.Created.IsZero() }), err
}

// ClearSnapshots removes the snapshots for which pick returns true, including incomplete ones.
func (sn *snapshotter) ClearSnapshots(pick func(*Snapshot) bool) error {
	all, err := sn.findSnapshots()
	if err != nil {
		return err
	}
	var errs []error
	for i := range all {
		if pick(&all[i]) {
			errs = append(errs, sn.removeSnapshot(all[i].dir))
			if sn.runs.lacks(all[i].ID) {
				removeDropped(sn.opts.FS, path.Dir(path.Dir(all[i].dir)))
			}
		}
	}
	return errors.Join(errs...)
}

// removeSnapshot removes a snapshot's folder, manifest first, and then the parent folders that are empty.
func (sn *snapshotter) removeSnapshot(dir string) error {
	fsys := sn.opts.FS
	if err := fsys.Remove(path.Join(dir, snapshotManifest)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	if err := vfs.RemoveAll(fsys, dir); err != nil {
		return err
	}
	removeEmpty(fsys, path.Dir(dir))
	return nil
}

// findSnapshots searches the folders of all tables.
func (sn *snapshotter) findSnapshots() ([]Snapshot, error) {
	if sn.dir == "" {
		return nil, nil
	}
	var out []Snapshot
	err := eachTableDir(sn.opts.FS, sn.dir, func(ks, table string, id schema.UUID, dir string) error {
		tags, err := sn.opts.FS.List(path.Join(dir, snapshotsDir))
		if err != nil {
			if errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
			return err
		}
		for _, tag := range tags {
			if !isDir(sn.opts.FS, path.Join(dir, snapshotsDir, tag)) {
				continue
			}
			s := Snapshot{Tag: tag, Keyspace: ks, Table: table, ID: id, dir: path.Join(dir, snapshotsDir, tag)}
			if err := sn.measure(&s, dir); err != nil {
				if errors.Is(err, fs.ErrNotExist) {
					continue // removed since it was listed
				}
				return err
			}
			out = append(out, s)
		}
		return nil
	})
	slices.SortFunc(out, func(a, b Snapshot) int {
		return cmp.Or(strings.Compare(a.Tag, b.Tag), strings.Compare(a.Keyspace, b.Keyspace), strings.Compare(a.Table, b.Table))
	})
	return out, err
}

// measure computes the sizes of a snapshot. live is the table's folder.
func (sn *snapshotter) measure(s *Snapshot, live string) error {
	fsys := sn.opts.FS
	names, err := fsys.List(s.dir)
	if err != nil {
		return err
	}
	for _, n := range names {
		info, err := fsys.Stat(path.Join(s.dir, n))
		if err != nil {
			return err
		}
		s.Size += info.Size
		// SSTable names are never reused, so a live file with the same name is the same file.
		_, _, notTable := sstable.ParseFile(n)
		if _, err := fsys.Stat(path.Join(live, n)); notTable == nil && err == nil {
			continue
		}
		s.Freed += info.Size
		if notTable == nil {
			s.TablesFreed += info.Size
		}
	}
	b, err := vfs.ReadFile(fsys, path.Join(s.dir, snapshotManifest), maxSnapshotManifest)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var m manifestFile
	if b, err = vfs.Unseal(b); err != nil || json.Unmarshal(b, &m) != nil {
		// The SSTables may be the last copy of their rows, so the snapshot stays until somebody clears it.
		name := path.Join(s.dir, snapshotManifest)
		if _, told := sn.unreadable.LoadOrStore(name, true); !told {
			sn.opts.Log.Warn("The manifest of a snapshot is damaged, so the snapshot does not expire", slog.String("file", name))
		}
		info, err := fsys.Stat(name)
		s.Created = info.ModTime
		return err
	}
	if m.Created != nil {
		s.Created = *m.Created
	}
	if m.Expires != nil {
		s.Expires = *m.Expires
	}
	return nil
}

// eachTableDir calls f with each table folder below root, <keyspace>/<table>-<id>, in the order of their names.
func eachTableDir(fsys vfs.FS, root string, f func(ks, table string, id schema.UUID, dir string) error) error {
	return eachKeyspaceEntry(fsys, root, func(ks, name, dir string) error {
		if table, id, ok := parseTableDir(name); ok {
			return f(ks, table, id, dir)
		}
		return nil
	})
}

// eachKeyspaceEntry calls f with the name and the path of each entry in the folders of keyspaces.
func eachKeyspaceEntry(fsys vfs.FS, root string, f func(ks, name, dir string) error) error {
	keyspaces, err := fsys.List(root)
	if err != nil {
		return err
	}
	for _, ks := range keyspaces {
		if ks == lostDir || vfs.IsClutter(ks) || !isDir(fsys, path.Join(root, ks)) {
			continue
		}
		folders, err := fsys.List(path.Join(root, ks))
		if err != nil {
			return err
		}
		for _, name := range folders {
			if vfs.IsClutter(name) {
				continue
			}
			if err := f(ks, name, path.Join(root, ks, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// parseTableDir splits the name of a table's folder.
func parseTableDir(name string) (table string, id schema.UUID, ok bool) {
	at := len(name) - 33
	if at < 1 || name[at] != '-' {
		return "", id, false
	}
	for i := range id {
		b, err := strconv.ParseUint(name[at+1+2*i:at+3+2*i], 16, 8)
		if err != nil {
			return "", id, false
		}
		id[i] = byte(b)
	}
	return name[:at], id, true
}
