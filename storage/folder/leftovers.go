package folder

import (
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/sstable"
)

// LeftoverKind says why the node does not use some files.
type LeftoverKind int

// These are the kinds of files that the node does not use.
const (
	// LeftAside are SSTables in a folder that no start reads.
	LeftAside LeftoverKind = iota
	// LeftParcel is the schema or the identity of a snapshot, in a folder that no start reads.
	LeftParcel
	// LeftCopied are SSTables that an operator has copied into the table's folder, and that the next start would load.
	LeftCopied
	// LeftSnapshot is the folder of a snapshot without a manifest.
	LeftSnapshot
	// LeftInvalid are the bytes of writes that the table could not take whole.
	LeftInvalid
)

// olderImportDir is the subfolder of a table's folder into which versions up to 0.3.0 copied the files of an import. A crash left the
// copies there. They are not deleted, because an operator may have made a folder of that name.
const olderImportDir = "import"

// Leftover is a folder with files that the node neither uses nor deletes.
type Leftover struct {
	Kind            LeftoverKind
	Keyspace, Table string
	Dir             string
	Bytes           int64
}

// Leftovers searches the folders of all tables, also of dropped ones. The callback returns the Folder of a table in the schema, or nil.
// After an error, the result has what was found elsewhere.
func (r *Root) Leftovers(folderOf func(schema.UUID) *Folder) (found []Leftover, failed error) {
	if r.Dir == "" {
		return nil, nil
	}
	list := func(dir string) []string {
		names, err := r.FS.List(dir)
		if !errors.Is(err, fs.ErrNotExist) && IsDir(r.FS, dir) {
			failed = errors.Join(failed, err)
		}
		return names
	}
	err := EachTableDir(r.FS, r.Dir, func(keyspace, table string, id schema.UUID, dir string) error {
		add := func(kind LeftoverKind, in string, names []string) {
			if kind == LeftAside && slices.ContainsFunc(names, isParcelFile) {
				kind = LeftParcel
			}
			if len(names) > 0 {
				found = append(found, Leftover{kind, keyspace, table, in, r.sizeOf(in, names)})
			}
		}
		names := list(dir)
		for _, name := range names {
			switch sub := path.Join(dir, name); name {
			case doubtfulDir, olderImportDir:
				add(LeftAside, sub, list(sub))
			case invalidDir:
				add(LeftInvalid, sub, list(sub))
			case UnusedDir:
				for _, number := range list(sub) {
					add(LeftAside, path.Join(sub, number), list(path.Join(sub, number)))
				}
			case SnapshotsDir:
				for _, tag := range list(sub) {
					if _, err := r.FS.Stat(smallfile.SnapshotManifest.Path(path.Join(sub, tag))); errors.Is(err, fs.ErrNotExist) && !r.inUse(path.Join(sub, tag)) {
						add(LeftSnapshot, path.Join(sub, tag), list(path.Join(sub, tag)))
					}
				}
			}
		}
		if f := folderOf(id); f != nil && !f.Claimed() {
			copied, err := f.unlisted()
			failed = errors.Join(failed, err)
			add(LeftCopied, dir, filesOf(names, copied...))
		}
		return nil
	})
	return found, errors.Join(failed, err)
}

// isParcelFile reports whether a file belongs to an SSTable that wraps other bytes (see FirstParcel).
func isParcelFile(name string) bool {
	d, _, err := sstable.ParseFile(name)
	return err == nil && manifest.GenerationOf(d) >= FirstParcel
}

// sizeOf returns the size in bytes of some files of a folder.
func (r *Root) sizeOf(dir string, names []string) (bytes int64) {
	for _, name := range names {
		info, _ := r.FS.Stat(path.Join(dir, name)) // a file that is gone has no size
		bytes += info.Size
	}
	return bytes
}
