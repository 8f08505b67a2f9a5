package storage

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"path"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// SnapshotSSTable is an SSTable in a snapshot.
type SnapshotSSTable struct {
	Descriptor sstable.Descriptor
	// Fingerprint is a hash of the data checksum and the statistics; "" if the SSTable has no checksum.
	Fingerprint string
	// Sizes holds the size in bytes of each component.
	Sizes map[string]int64
}

// SnapshotSSTables lists the SSTables of a snapshot that Snapshots returned.
func (sn *snapshotter) SnapshotSSTables(s *Snapshot) ([]SnapshotSSTable, error) {
	found, err := sstable.List(sn.opts.FS, s.dir)
	if err != nil {
		return nil, err
	}
	out := make([]SnapshotSSTable, len(found))
	for i, d := range found {
		out[i] = SnapshotSSTable{Descriptor: d, Sizes: map[string]int64{}}
		components, err := sstable.Components(sn.opts.FS, s.dir, d)
		if err != nil {
			return nil, err
		}
		for _, c := range components {
			if c == sstable.CompAttached || c == sstable.CompChecksums { // they may change while the fingerprint stays, and a restore makes them
				continue
			}
			info, err := sn.opts.FS.Stat(path.Join(s.dir, d.File(c)))
			if err != nil {
				return nil, err
			}
			out[i].Sizes[c] = info.Size
		}
		content, err := sn.fingerprint(s.dir, d)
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

// OpenSnapshotFile opens a file of a snapshot. The table may have been dropped since.
func (sn *snapshotter) OpenSnapshotFile(keyspace, table string, id schema.UUID, tag, name string) (vfs.File, error) {
	if sn.dir == "" {
		return nil, errNoFiles
	}
	if err := errors.Join(checkTag(keyspace), checkTag(table), checkTag(tag), checkTag(name)); err != nil {
		return nil, err
	}
	t := &schema.Table{Keyspace: keyspace, Name: table, ID: id}
	return sn.opts.FS.Open(path.Join(tableDir(sn.dir, t), snapshotsDir, tag, name))
}

// ReadAll returns everything that is stored of a table, as Read does. No limit on tombstones applies.
func (e *Engine) ReadAll(ctx context.Context, table schema.UUID) (row.Iterator, error) {
	st := e.store(table)
	if st == nil {
		return nil, ErrUnknownTable
	}
	open := request.KeyBound{Open: true}
	return e.readStore(ctx, &request.Read{Table: st.table.Load(), Range: request.KeyRange{Start: open, End: open}}, st), nil
}
