package node

import (
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// MetadataLog is the metadata log of a stopped node, opened by an offline tool.
type MetadataLog struct {
	*metadata.Log
	lock io.Closer
}

// OpenMetadataLog opens the metadata log in dir. The node cannot start until Close.
func OpenMetadataLog(fsys vfs.FS, dir string) (*MetadataLog, error) {
	name := path.Join(dir, metadataName)
	if _, err := fsys.Stat(name); err != nil {
		return nil, fmt.Errorf("%s is not the folder of a node: %w", dir, err)
	}
	if _, err := format.ReadMark(fsys, dir); err != nil {
		return nil, err
	}
	lock, err := fsys.Lock(path.Join(dir, LockName))
	if err != nil {
		return nil, fmt.Errorf("the node in %s is running, or another tool has its folder open: %w", dir, err)
	}
	folder, err := format.Open(fsys, dir)
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	l, err := metadata.OpenLog(fsys, name, folder, schema.NewSnapshot(system.Keyspaces()...))
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return &MetadataLog{l, lock}, nil
}

// Close lets the node be started again.
func (l *MetadataLog) Close() error { return errors.Join(l.Log.Close(), l.lock.Close()) }
