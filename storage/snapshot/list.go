package snapshot

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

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

// List returns all snapshots, including those of dropped tables, ordered by tag, keyspace and table.
func (sn *Keeper) List() ([]Snapshot, error) {
	all, err := sn.findSnapshots()
	return slices.DeleteFunc(all, func(s Snapshot) bool { return s.Created.IsZero() }), err
}

// Clear removes the snapshots for which pick returns true, including incomplete ones.
func (sn *Keeper) Clear(pick func(*Snapshot) bool) error {
	all, err := sn.findSnapshots()
	if err != nil {
		return err
	}
	var errs []error
	for i := range all {
		if pick(&all[i]) {
			errs = append(errs, sn.removeSnapshot(all[i].dir))
			if sn.Dropped(all[i].ID) {
				folder.RemoveDropped(sn.Root.FS, path.Dir(path.Dir(all[i].dir)))
			}
		}
	}
	return errors.Join(errs...)
}

// removeSnapshot removes a snapshot's folder, manifest first, and then the parent folders that are empty.
func (sn *Keeper) removeSnapshot(dir string) error {
	fsys := sn.Root.FS
	if err := fsys.Remove(path.Join(dir, snapshotManifest)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	if err := vfs.RemoveAll(fsys, dir); err != nil {
		return err
	}
	folder.RemoveEmpty(fsys, path.Dir(dir))
	return nil
}

// findSnapshots searches the folders of all tables.
func (sn *Keeper) findSnapshots() ([]Snapshot, error) {
	if sn.Root.Dir == "" {
		return nil, nil
	}
	var out []Snapshot
	err := folder.EachTableDir(sn.Root.FS, sn.Root.Dir, func(ks, table string, id schema.UUID, dir string) error {
		tags, err := sn.Root.FS.List(path.Join(dir, folder.SnapshotsDir))
		if err != nil {
			if errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
			return err
		}
		for _, tag := range tags {
			if !folder.IsDir(sn.Root.FS, path.Join(dir, folder.SnapshotsDir, tag)) {
				continue
			}
			s := Snapshot{Tag: tag, Keyspace: ks, Table: table, ID: id, dir: path.Join(dir, folder.SnapshotsDir, tag)}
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
func (sn *Keeper) measure(s *Snapshot, live string) error {
	fsys := sn.Root.FS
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
	var m Manifest
	if b, err = vfs.Unseal(b); err != nil || json.Unmarshal(b, &m) != nil {
		// The SSTables may be the last copy of their rows, so the snapshot stays until somebody clears it.
		name := path.Join(s.dir, snapshotManifest)
		if _, told := sn.unreadable.LoadOrStore(name, true); !told {
			sn.Root.Background.Log.Warn("The manifest of a snapshot is damaged, so the snapshot does not expire", slog.String("file", name))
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

// SSTable is an SSTable in a snapshot.
type SSTable struct {
	Descriptor sstable.Descriptor
	// Fingerprint is a hash of the data checksum and the statistics; "" if the SSTable has no checksum.
	Fingerprint string
	// Sizes holds the size in bytes of each component.
	Sizes map[string]int64
}

// SSTables lists the SSTables of a snapshot that Snapshots returned.
func (sn *Keeper) SSTables(s *Snapshot) ([]SSTable, error) {
	found, err := sstable.List(sn.Root.FS, s.dir)
	if err != nil {
		return nil, err
	}
	out := make([]SSTable, len(found))
	for i, d := range found {
		out[i] = SSTable{Descriptor: d, Sizes: map[string]int64{}}
		components, err := sstable.Components(sn.Root.FS, s.dir, d)
		if err != nil {
			return nil, err
		}
		for _, c := range components {
			if c == sstable.CompAttached || c == sstable.CompChecksums { // they may change while the fingerprint stays, and a restore makes them
				continue
			}
			info, err := sn.Root.FS.Stat(path.Join(s.dir, d.File(c)))
			if err != nil {
				return nil, err
			}
			out[i].Sizes[c] = info.Size
		}
		content, err := folder.Fingerprint(sn.Root.FS, s.dir, d)
		if err != nil {
			return nil, err
		}
		if content != "" {
			sum := sha256.Sum256([]byte(content))
			out[i].Fingerprint = hex.EncodeToString(sum[:12])
		}
	}
	return out, nil
}

// OpenFile opens a file of a snapshot. The table may have been dropped since.
func (sn *Keeper) OpenFile(keyspace, table string, id schema.UUID, tag, name string) (vfs.File, error) {
	if sn.Root.Dir == "" {
		return nil, folder.ErrNoFiles
	}
	if err := errors.Join(folder.CheckName(keyspace), folder.CheckName(table), folder.CheckName(tag), folder.CheckName(name)); err != nil {
		return nil, err
	}
	t := &schema.Table{Keyspace: keyspace, Name: table, ID: id}
	return sn.Root.FS.Open(path.Join(folder.Dir(sn.Root.Dir, t), folder.SnapshotsDir, tag, name))
}
