package snapshot

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Snapshot is the snapshot of one table with one tag. Sizes are in bytes.
type Snapshot struct {
	Tag, Keyspace, Table string
	ID                   schema.UUID
	// Created is zero for a folder without a manifest.
	Created, Expires time.Time
	Size             int64
	// Freed is the disk space that removing the snapshot would free. TablesFreed is the part of that space which SSTables take.
	Freed, TablesFreed int64
	// Held says that a backup is copying the snapshot.
	Held bool
	// Ranges is that of the Manifest.
	Ranges string

	dir   string
	files []string // the data files that the manifest names; nil if it cannot be read
}

// Dir returns the folder of the snapshot.
func (s *Snapshot) Dir() string { return s.dir }

// List returns all snapshots, ordered by tag, keyspace and table. It includes the snapshots of dropped tables.
func (sn *Keeper) List() ([]Snapshot, error) {
	return sn.Tagged("")
}

// Tagged returns the complete snapshots with one tag, or with any tag if tag is "", in the order of List.
func (sn *Keeper) Tagged(tag string) ([]Snapshot, error) {
	all, err := sn.findSnapshots(tag)
	return slices.DeleteFunc(all, func(s Snapshot) bool { return s.Created.IsZero() }), err
}

// Clear removes the snapshots for which the callback "pick" returns true, including incomplete snapshots. It skips snapshots that
// Keeper.Hold protects. If a snapshot is being taken, Clear waits for it, so that the snapshot is removed completely or not at all. The
// callback may be called twice for the same snapshot.
func (sn *Keeper) Clear(pick func(*Snapshot) bool) error {
	taken := sn.taken.Load()
	all, err := sn.findSnapshots("")
	if err != nil {
		return err
	}
	tags := map[string][]Snapshot{}
	for _, s := range all {
		if pick(&s) && !s.Held {
			tags[s.Tag] = append(tags[s.Tag], s)
		}
	}
	for _, tag := range slices.Sorted(maps.Keys(tags)) {
		err = errors.Join(err, sn.clearTag(tags[tag], taken, pick))
	}
	return err
}

// clearTag removes those snapshots of one tag for which the callback "pick" returns true. The parameter "found" holds the snapshots that
// the caller has listed, and "taken" is the value that the counter sn.taken had at that time. If the counter has changed, a snapshot was
// taken meanwhile, so clearTag lists the snapshots again.
func (sn *Keeper) clearTag(found []Snapshot, taken int64, pick func(*Snapshot) bool) error {
	tag := found[0].Tag
	end, err := sn.tags.Take(sn.Root.Background.Context(), strings.ToLower(tag))
	if err != nil {
		return err
	}
	defer end()
	if sn.taken.Load() != taken { // the list may show a half-made snapshot, or an earlier one with this tag
		if found, err = sn.findSnapshots(tag); err != nil {
			return err
		}
	}
	var doomed pending
	for _, s := range found {
		if pick(&s) && !sn.holds.has(tag) {
			doomed.Dirs = append(doomed.Dirs, s.dir)
			if s.Created.After(doomed.Created) {
				doomed.Created = s.Created
			}
		}
	}
	if len(doomed.Dirs) == 0 {
		return nil
	}
	_ = sn.notePending(tag, doomed) // clearing must work on a full disk, where the record has no room
	return sn.removePending(tag, doomed.Dirs)
}

// removeSnapshot removes a snapshot's folder, manifest first, and then the parent folders that are empty.
func (sn *Keeper) removeSnapshot(dir string) error {
	fsys := sn.Root.FS
	if err := fsys.Remove(smallfile.SnapshotManifest.Path(dir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	// The folder may be gone, because another caller may have cleared the snapshot.
	if err := fsys.SyncDir(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := vfs.RemoveAll(fsys, dir); err != nil {
		return err
	}
	_ = fsys.SyncDir(path.Dir(dir)) // otherwise a power cut could bring back files without a manifest, which never expire
	sn.Root.RemoveEmpty(path.Dir(dir))
	// This removes the table's folder only if the table was dropped.
	sn.Root.RemoveDropped(path.Dir(path.Dir(dir)))
	return nil
}

// findSnapshots searches the folders of all tables for the snapshots with the given tag. If the tag is empty, it returns all snapshots.
func (sn *Keeper) findSnapshots(only string) ([]Snapshot, error) {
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
			if only != "" && tag != only || !folder.IsDir(sn.Root.FS, path.Join(dir, folder.SnapshotsDir, tag)) {
				continue
			}
			s := Snapshot{Tag: tag, Keyspace: ks, Table: table, ID: id, Held: sn.holds.has(tag), dir: path.Join(dir, folder.SnapshotsDir, tag)}
			sn.respell(&s, dir)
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

// createdIn finds the keyspace in a snapshot's schema file.
var createdIn = regexp.MustCompile(`(?m)^CREATE (?:TABLE|MATERIALIZED VIEW) (?:IF NOT EXISTS )?"?(\w+)"?\.`)

// respell corrects the upper and lower case in a snapshot's keyspace name. It takes the right spelling from the current schema, or else
// from the snapshot's schema file. This is needed on a file system that ignores case, where a keyspace's folder may keep the spelling of
// an earlier keyspace. The parameter "live" is the path of the table's folder.
func (sn *Keeper) respell(s *Snapshot, live string) {
	if st := sn.Tables.Get(s.ID); st != nil && strings.EqualFold(st.Dir, live) {
		s.Keyspace, s.Table = st.Schema().Keyspace, st.Schema().Name
		return
	}
	// If the schema file cannot be read, the spelling of the folder's name is kept.
	text, _ := vfs.ReadFile(sn.Root.FS, path.Join(s.dir, snapshotSchema), maxSnapshotSchema)
	if m := createdIn.FindSubmatch(text); m != nil && strings.EqualFold(string(m[1]), s.Keyspace) {
		s.Keyspace = string(m[1])
	}
}

// This method computes the sizes of a snapshot. The parameter "live" is the path of the table's folder.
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
		// SSTable names are never reused. So if the table's folder has a file of this name, it is a link to the same file, and removing
		// the snapshot does not free it.
		_, _, notTable := sstable.ParseFile(n)
		if _, err := fsys.Stat(path.Join(live, n)); notTable == nil && err == nil {
			continue
		}
		s.Freed += info.Size
		if notTable == nil {
			s.TablesFreed += info.Size
		}
	}
	var m Manifest
	err = smallfile.SnapshotManifest.LoadJSON(fsys, s.dir, &m)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if smallfile.SnapshotManifest.Fatal(err) {
		return err
	}
	if err != nil {
		// The manifest is damaged, so the snapshot's expiry time is unknown. Keep the snapshot until somebody clears it, because its
		// SSTables may be the last copy of their rows.
		name := smallfile.SnapshotManifest.Path(s.dir)
		if _, told := sn.unreadable.LoadOrStore(name, true); !told {
			sn.Root.Background.Log.Warn("The manifest of a snapshot is damaged, so the snapshot does not expire", slog.String("file", name))
		}
		info, err := fsys.Stat(name)
		s.Created = info.ModTime
		return err
	}
	s.Ranges = m.Ranges
	if s.files = m.Files; m.Created != nil {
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
	// ByColumn says that the SSTable was written with ColumnCompressor.
	ByColumn bool
}

// SSTables returns the SSTables that a snapshot had when it was taken. It returns an error if one of their files is gone.
func (sn *Keeper) SSTables(s *Snapshot) ([]SSTable, error) {
	manifest := smallfile.SnapshotManifest.Path(s.dir)
	if s.files == nil {
		return nil, fmt.Errorf("%s is damaged", manifest)
	}
	out := make([]SSTable, len(s.files))
	for i, name := range s.files {
		d, _, err := sstable.ParseFile(name)
		if err != nil {
			return nil, err
		}
		out[i] = SSTable{Descriptor: d, Sizes: map[string]int64{}}
		components, err := sstable.Components(sn.Root.FS, s.dir, d)
		if err != nil {
			return nil, err
		}
		for _, c := range components {
			// Skip these components: they may change while the fingerprint stays the same, and a restore rebuilds them.
			if c == sstable.CompAttached || c == sstable.CompChecksums {
				continue
			}
			info, err := sn.Root.FS.Stat(path.Join(s.dir, d.File(c)))
			if err != nil {
				return nil, err
			}
			out[i].Sizes[c] = info.Size
		}
		if out[i].ByColumn, err = sstable.IsByColumn(sn.Root.FS, s.dir, d); err != nil {
			return nil, err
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
	// A removal deletes the manifest first. If the manifest is still there, the listing above was complete.
	_, err := sn.Root.FS.Stat(manifest)
	return out, err
}

// OpenFile opens a file of a snapshot, as vfs.OpenOnce does. The table may have been dropped since.
func (sn *Keeper) OpenFile(keyspace, table string, id schema.UUID, tag, name string) (vfs.File, error) {
	if sn.Root.Dir == "" {
		return nil, folder.ErrNoFiles
	}
	if err := errors.Join(folder.CheckName(keyspace), folder.CheckName(table), folder.CheckName(tag), folder.CheckName(name)); err != nil {
		return nil, err
	}
	t := &schema.Table{Keyspace: keyspace, Name: table, ID: id}
	return vfs.OpenOnce(sn.Root.FS, path.Join(folder.Dir(sn.Root.Dir, t), folder.SnapshotsDir, tag, name))
}
