package snapshot

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/memtable"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Backup tools save the SSTables of a snapshot and nothing else. A parcel is an SSTable that wraps other bytes, so that these tools save
// those bytes too. A parcel has one partition, whose key is the SHA-256 hash of the bytes. The bytes are cut into pieces, and each piece
// is one row.

const (
	parcelColumn = "helenus_parcel"
	parcelPiece  = 1 << 20 // bytes
)

// parcelTable returns the schema for a parcel in the folder of t. A parcel is an SSTable that wraps other bytes, so that backup tools save
// them.
func parcelTable(t *schema.Table) *schema.Table {
	column := func(id schema.ColumnID, name string, kind schema.ColumnKind, typ *types.Type) []*schema.Column {
		return []*schema.Column{{Keyspace: t.Keyspace, Table: t.Name, Name: name, ID: id, Kind: kind, Type: typ, DroppedAt: row.NoTimestamp}}
	}
	out := &schema.Table{
		Keyspace: t.Keyspace, Name: t.Name, ID: t.ID, Options: schema.DefaultOptions(), NextColumn: 4,
		PartitionKey: column(1, "sum", schema.PartitionKey, types.TBlob), Clustering: column(2, "piece", schema.Clustering, types.TInt),
		Regular: column(3, parcelColumn, schema.Regular, types.TBlob),
	}
	out.Finish()
	return out
}

// WriteParcel wraps the given bytes in an SSTable (a parcel), and writes it into a folder of the table t. The file name is derived from
// the bytes, because differential backups treat files of the same name and size as equal.
func WriteParcel(fsys vfs.FS, p token.Partitioner, dir string, t *schema.Table, content []byte) (sstable.Descriptor, error) {
	t = parcelTable(t)
	sum := sha256.Sum256(content)
	var b request.Builder
	b.Reset(t, sum[:], p.Token(sum[:]))
	for at := 0; at < len(content); at += parcelPiece {
		b.Row([][]byte{binary.BigEndian.AppendUint32(nil, uint32(at/parcelPiece))})
		b.Cell(row.Cell{Column: t.Regular[0].ID, Value: content[at:min(at+parcelPiece, len(content))], Timestamp: 1, Local: row.NoLocal})
	}
	m, mem := b.Mutation(), memtable.New(t)
	d := sstable.Descriptor{Version: "nb", ID: strconv.Itoa(int(binary.BigEndian.Uint32(sum[:])>>2 + folder.FirstParcel)), Format: "big"}
	if err := mem.Apply(&m); err != nil {
		return d, err
	}
	w, err := sstable.NewWriter(fsys, dir, d, sstable.WriterOptions{
		Table: t, Regular: t.Regular, Partitioner: p.Class(), ExpectedKeys: 1, Encoding: table.EncodingOf(mem.Stats()),
	})
	if err != nil {
		return d, err
	}
	open := request.KeyBound{Open: true}
	src := mem.Source(request.KeyRange{Start: open, End: open})
	defer src.Close()
	if err = w.Append(src.Next()); err == nil {
		err = w.Finish()
	}
	if err != nil {
		return d, errors.Join(err, w.Abort())
	}
	return d, nil
}

// Parcels lists the parcels in the folder of t: the SSTables that wrap other bytes for backup tools. The folder need not exist.
func Parcels(fsys vfs.FS, root string, t *schema.Table) ([]sstable.Descriptor, error) {
	return parcelFiles(fsys, folder.Dir(root, t), func(component string) bool { return component == sstable.CompData })
}

// parcelFiles lists the parcels in a folder that have a component which the callback accepts.
func parcelFiles(fsys vfs.FS, dir string, counts func(component string) bool) (found []sstable.Descriptor, err error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, name := range names {
		if d, c, err := sstable.ParseFile(name); err == nil && counts(c) && manifest.GenerationOf(d) >= folder.FirstParcel {
			found = append(found, d)
		}
	}
	return slices.Compact(found), err
}

// ReadParcels returns the bytes that are wrapped in each parcel in the folder of t. A parcel is an SSTable that carries other data through
// a backup. ReadParcels changes nothing.
func ReadParcels(fsys vfs.FS, root string, t *schema.Table) (out [][]byte, err error) {
	dir := folder.Dir(root, t)
	found, err := Parcels(fsys, root, t)
	for _, d := range found {
		content, err := readParcel(fsys, dir, d, parcelTable(t))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path.Join(dir, d.String()), err)
		}
		out = append(out, content)
	}
	return out, err
}

func readParcel(fsys vfs.FS, dir string, d sstable.Descriptor, t *schema.Table) (content []byte, err error) {
	r, err := sstable.Open(fsys, dir, d)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	projection, err := r.Project(t)
	if err != nil {
		return nil, err
	}
	it := merge.Rows(context.Background(), row.NewLayout(t), projection.Stream(sstable.All()))
	defer it.Close()
	var key []byte
	for it.NextPartition() {
		key = slices.Clone(it.Key())
		for x := it.NextRow(); x != nil && len(x.Cells) == 1; x = it.NextRow() {
			content = append(content, x.Cells[0].Value...)
		}
	}
	if sum := sha256.Sum256(content); it.Err() != nil || !slices.Equal(sum[:], key) {
		return nil, cmp.Or(it.Err(), commitlog.ErrCorrupt)
	}
	return content, nil
}

// RemoveParcels deletes the parcels (SSTables that wrap other data for backup tools) in the folder of t. After a crash, each parcel is
// either complete or no longer listed.
func RemoveParcels(fsys vfs.FS, root string, t *schema.Table) error {
	dir := folder.Dir(root, t)
	found, err := parcelFiles(fsys, dir, func(string) bool { return true })
	for _, d := range found {
		if err == nil {
			if err = fsys.Remove(path.Join(dir, d.File(sstable.CompData))); err == nil || errors.Is(err, fs.ErrNotExist) {
				err = fsys.SyncDir(dir)
			}
		}
		if err == nil {
			err = folder.RemoveSSTables(fsys, dir, d)
		}
	}
	return err
}

// SetParcelsAside moves the parcels in the folder of t to where no start looks for them. It returns that folder, or "" if there are none.
func SetParcelsAside(fsys vfs.FS, root string, t *schema.Table) (string, error) {
	found, err := Parcels(fsys, root, t)
	if len(found) == 0 {
		return "", err
	}
	to, err := folder.LinkUnused(fsys, folder.Dir(root, t), found...)
	if err != nil {
		return "", err
	}
	return to, RemoveParcels(fsys, root, t)
}
