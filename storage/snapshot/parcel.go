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

// writeParcel wraps the given bytes in an SSTable (a parcel), and writes it into a folder of the table t. The file name is derived from
// the bytes, because differential backups treat files of the same name and size as equal.
func (sn *Keeper) writeParcel(dir string, t *schema.Table, content []byte) (sstable.Descriptor, error) {
	t = parcelTable(t)
	sum := sha256.Sum256(content)
	var b request.Builder
	b.Reset(t, sum[:], sn.Partitioner.Token(sum[:]))
	for at := 0; at < len(content); at += parcelPiece {
		b.Row([][]byte{binary.BigEndian.AppendUint32(nil, uint32(at/parcelPiece))})
		b.Cell(row.Cell{Column: t.Regular[0].ID, Value: content[at:min(at+parcelPiece, len(content))], Timestamp: 1, Local: row.NoLocal})
	}
	m, mem := b.Mutation(), memtable.New(t)
	d := sstable.Descriptor{Version: "nb", ID: strconv.Itoa(int(binary.BigEndian.Uint32(sum[:])>>2 + folder.FirstParcel)), Format: "big"}
	if err := mem.Apply(&m); err != nil {
		return d, err
	}
	w, err := sstable.NewWriter(sn.Root.FS, dir, d, sstable.WriterOptions{
		Table: t, Regular: t.Regular, Partitioner: sn.Partitioner.Class(), ExpectedKeys: 1, Encoding: table.EncodingOf(mem.Stats()),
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

// parcels lists the parcels in a folder: the SSTables that wrap other bytes for backup tools. The folder need not exist.
func parcels(fsys vfs.FS, dir string) (found []sstable.Descriptor, err error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, name := range names {
		if d, c, err := sstable.ParseFile(name); err == nil && c == sstable.CompData && manifest.GenerationOf(d) >= folder.FirstParcel {
			found = append(found, d)
		}
	}
	return found, err
}

// ReadParcels returns the bytes that are wrapped in each parcel in the folder of t. A parcel is an SSTable that carries other data through
// a backup. ReadParcels changes nothing.
func ReadParcels(fsys vfs.FS, root string, t *schema.Table) (out [][]byte, err error) {
	dir := folder.Dir(root, t)
	found, err := parcels(fsys, dir)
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
	found, err := parcels(fsys, dir)
	for _, d := range found {
		if err == nil {
			err = errors.Join(fsys.Remove(path.Join(dir, d.File(sstable.CompData))), fsys.SyncDir(dir))
		}
		if err == nil {
			err = folder.RemoveSSTables(fsys, dir, d)
		}
	}
	return err
}
