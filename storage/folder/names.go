package folder

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Folders within the folder of a table. Source: org.apache.cassandra.db.Directories.
const (
	SnapshotsDir = "snapshots"
	BackupsDir   = "backups"
)

// FirstParcel is the lowest generation number of a parcel. A parcel is an SSTable that wraps other bytes, such as the schema, so that
// backup tools save them. No other SSTable reaches this number.
const FirstParcel = 1 << 30

// lostDir is a folder that belongs to the file system. It appears in the engine's folder if a volume is mounted there. The first release
// also moved unrecognised SSTables into it.
const lostDir = "lost+found"

// Dir returns the folder of a table's files within the given data directory. Source: org.apache.cassandra.db.Directories.
func Dir(root string, t *schema.Table) string {
	return path.Join(root, t.Keyspace, fmt.Sprintf("%s-%x", t.Name, t.ID[:]))
}

// ParseTableDir splits the name of a table's folder.
func ParseTableDir(name string) (table string, id schema.UUID, ok bool) {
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

// CheckName returns an error if the given snapshot tag is not a valid folder name.
func CheckName(tag string) error {
	if tag == "" || tag == "." || tag == ".." || len(tag) > 255 || strings.ContainsAny(tag, "/\\\x00") {
		return fmt.Errorf("snapshot name %q cannot be used as a folder name", tag)
	}
	if err := vfs.CheckName(tag); err != nil {
		return fmt.Errorf("snapshot name %q cannot be used as a folder name: %w", tag, err)
	}
	return nil
}

// Listed is the folder of one table in a Cassandra data directory.
type Listed struct {
	Keyspace, Table string
	ID              schema.UUID
	Dir             string
}

// List returns the table folders in a data directory, which are named <keyspace>/<table>-<id>. A folder from before Cassandra 2.1 has no
// id in its name, and is returned with the zero id.
func List(fsys vfs.FS, root string) ([]Listed, error) {
	var out []Listed
	err := eachKeyspaceEntry(fsys, path.Clean(root), func(ks, name, dir string) error {
		if table, id, ok := ParseTableDir(name); ok {
			out = append(out, Listed{ks, table, id, dir})
		} else if IsDir(fsys, dir) {
			out = append(out, Listed{Keyspace: ks, Table: name, Dir: dir})
		}
		return nil
	})
	return out, err
}

// EachTableDir calls f with each table folder in the given data directory, in the order of their names. A table folder is named
// <keyspace>/<table>-<id>.
func EachTableDir(fsys vfs.FS, root string, f func(ks, table string, id schema.UUID, dir string) error) error {
	return eachKeyspaceEntry(fsys, root, func(ks, name, dir string) error {
		if table, id, ok := ParseTableDir(name); ok {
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
		if ks == lostDir || vfs.IsClutter(ks) || !IsDir(fsys, path.Join(root, ks)) {
			continue
		}
		folders, err := fsys.List(path.Join(root, ks))
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the keyspace may have been dropped meanwhile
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

// IsDir reports whether name exists and is a folder.
func IsDir(fsys vfs.FS, name string) bool {
	info, err := fsys.Stat(name)
	return err == nil && info.Dir
}

// FindSSTables returns the SSTables of a folder. It leaves out the SSTables that a transaction log of Cassandra marks as unfinished or
// replaced.
func FindSSTables(fsys vfs.FS, dir string) ([]sstable.Descriptor, error) {
	void, err := sstable.Void(fsys, dir)
	if err != nil {
		return nil, err
	}
	found, err := sstable.List(fsys, dir)
	return slices.DeleteFunc(found, func(d sstable.Descriptor) bool { return void[d] }), err
}

// Fingerprint identifies the content of an SSTable by its data checksum and statistics. It returns "" for an SSTable without a checksum.
func Fingerprint(fsys vfs.FS, dir string, d sstable.Descriptor) (string, error) {
	var both []byte
	for _, c := range []string{sstable.CompDigest, sstable.CompStatistics} {
		b, err := vfs.ReadFile(fsys, path.Join(dir, d.File(c)), math.MaxInt64)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		if err != nil {
			return "", err
		}
		both = append(both, b...)
	}
	return string(both), nil
}

// Identify returns a hash of a table's id and of the SSTables in a folder. The result is zero if the folder has no SSTables, or if an
// SSTable has no checksum.
func Identify(fsys vfs.FS, dir string, table schema.UUID) (id schema.UUID, err error) {
	found, err := FindSSTables(fsys, dir)
	if err != nil || len(found) == 0 {
		return id, err
	}
	hash := sha256.New()
	hash.Write(table[:])
	for _, d := range found {
		content, err := Fingerprint(fsys, dir, d)
		if err != nil || content == "" {
			return id, err
		}
		hash.Write([]byte(content))
	}
	return schema.UUID(hash.Sum(nil)), nil
}
