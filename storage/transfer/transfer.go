// Package transfer moves SSTables into and out of a running storage engine: imports from folders, refreshes, restores
// from backups, and streams between nodes.
package transfer

import (
	"context"
	"errors"
	"path"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/keylock"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Host holds the functions and settings of the storage engine that imports and streams need.
type Host struct {
	Apply   func([]request.Mutation) (commitlog.Commit, error)
	SyncLog func() error
	Flush   func(ctx context.Context, tables ...schema.UUID) error
	// Bringing is called before SSTables from a folder are added to a table. It runs within a call of Host.Steady. If it returns an error,
	// no SSTable is added.
	Bringing func(*schema.Table) error
	// UnlessTruncated runs f while no truncation can begin. The caller passes an earlier result of st.Truncations. If the table has been
	// truncated since then, UnlessTruncated returns an error instead of running f.
	UnlessTruncated func(st *table.Store, truncations int64, f func() error) error
	// Steady runs f while the schema cannot change, no truncation can begin, and no write derives view rows from the store.
	Steady func(st *table.Store, f func() error) error
	// RebuildIndexes stops the use of a store's classic indexes until they are built again.
	RebuildIndexes func(*table.Store)
	// Room returns the space that new SSTables may take in a folder, and the size of its volume, in bytes.
	Room func(dir string) (room, total int64, err error)

	Partitioner     token.Partitioner
	ColumnIndexSize int // in bytes
	// Columns counts the chunks that streams give to ColumnCompressor.
	Columns *sstable.ColumnCounts
}

// Service begins the transfers of one engine. It is safe for concurrent use.
type Service struct {
	host   Host
	root   *folder.Root
	tables *table.Set
	// imports allows one import or restore step at a time for each table. They share folders, so concurrent ones could import the same
	// files twice.
	imports keylock.Set[schema.UUID]
}

// New returns the service for a set of tables.
func New(root *folder.Root, tables *table.Set, host Host) *Service {
	return &Service{host: host, root: root, tables: tables}
}

// find returns the store of a table that has files.
func (tr *Service) find(id schema.UUID) (*table.Store, error) {
	if tr.root.Dir == "" {
		return nil, folder.ErrNoFiles
	}
	if st := tr.tables.Get(id); st != nil {
		return st, nil
	}
	return nil, table.ErrUnknownTable
}

// begin waits until no other import works on a table, and returns the table's store. After success, the caller must call the returned
// function when it is done.
func (tr *Service) begin(ctx context.Context, id schema.UUID) (st *table.Store, end func(), err error) {
	if end, err = tr.imports.Take(ctx, id); err != nil {
		return nil, nil, err
	}
	if st, err = tr.find(id); err != nil {
		end()
	}
	return st, end, err
}

// Abandon removes the files that restores have staged for a dropped table.
func (tr *Service) Abandon(st *table.Store) {
	// The removal fails if a restore is writing there. That restore then calls Abandon again.
	_ = vfs.RemoveAll(tr.root.FS, path.Join(st.Dir, stagingDir))
}

// holds reports whether a table has any data.
func (tr *Service) holds(id schema.UUID) bool {
	st := tr.tables.Get(id)
	return st != nil && !st.Current().Empty()
}

// makeLive calls the callback "publish", which must make the SSTables in "added" live. These SSTables are already in the store's folder.
// makeLive then adds their rows to the indexes. If the callback fails, makeLive removes the new SSTables.
func (tr *Service) makeLive(ctx context.Context, st *table.Store, added []manifest.Written, publish func() error) error {
	return st.Adopt(ctx, func() error {
		older := map[*table.File]bool{}
		for _, f := range st.Current().Files() {
			older[f] = true
		}
		if err := publish(); err != nil {
			return errors.Join(err, st.RemoveUnused(added))
		}
		err := tr.indexTables(ctx, st, older)
		if err != nil { // the rows are live, but some are missing from the indexes
			tr.host.RebuildIndexes(st)
		}
		return err
	})
}

// indexTables adds the rows of newly imported SSTables to the table's classic indexes. The parameter "older" is the set of SSTables that
// were live before the import. indexTables indexes every live SSTable that is not in this set. So if a compaction has already replaced an
// imported SSTable, the compaction's output is indexed instead.
func (tr *Service) indexTables(ctx context.Context, st *table.Store, older map[*table.File]bool) error {
	v := st.Acquire()
	indexes, def := v.Indexes, v.Layout.Table
	var fresh table.Held
	for _, f := range v.Files() {
		if len(indexes) > 0 && !older[f] && f.Hold() {
			fresh = append(fresh, f)
		}
	}
	v.Release()
	defer fresh.Release()
	for _, f := range fresh {
		projection, err := f.Reader().Project(def)
		if err != nil {
			return err
		}
		src := projection.Stream(sstable.All())
		for p := src.Next(); p != nil && ctx.Err() == nil; p = src.Next() {
			tr.tables.AsWrite(func() {
				for _, x := range indexes {
					x.AddPartition(p.Token, p.Key)
					if p.Static != nil {
						x.AddRow(p.Token, p.Key, true, nil, p.Static)
					}
				}
			})
			var encoded []byte
			for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
				if u.Row == nil {
					continue
				}
				encoded = row.AppendValues(encoded[:0], u.Row.Clustering)
				tr.tables.AsWrite(func() {
					for _, x := range indexes {
						x.AddRow(p.Token, p.Key, false, encoded, u.Row)
					}
				})
			}
			if err := p.Rows.Err(); err != nil {
				src.Close()
				return err
			}
		}
		src.Close()
		if err := errors.Join(src.Err(), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}
