package node

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Backup tools restore a node by copying a snapshot's SSTables into the table folders. That is enough for Cassandra, which keeps
// everything in tables. Helenus keeps its metadata in a log instead. So a snapshot carries the metadata in two special SSTables, called
// parcels, which only wrap the metadata's bytes.
//
// The parcel in system.peers (see localdata.NodeCarrier) holds the node's identity, the ring and the schema. The parcel in
// system_schema.keyspaces (see localdata.SchemaCarrier) holds only the schema. The schema-only parcel is needed because tools leave out
// system.peers when they restore into another cluster.

// replacedName is the file in which a restore keeps the metadata log that it has replaced.
var replacedName = metadataName + ".replaced"

// savedSchema is the schema as a snapshot carries it, encoded as JSON.
type savedSchema struct {
	Epoch   uint64   `json:"epoch"`
	Changes [][]byte `json:"changes"`
	// Logins is like that of metadata.Saved.
	Logins map[string]string `json:"logins,omitzero"`
}

// nodeRestore is a snapshot of a whole node that an operator has put into a data folder.
type nodeRestore struct {
	fs   vfs.FS
	dir  string
	base *schema.Snapshot
	// This field holds the saved identity, ring and schema. It is nil if the operator has restored only the schema.
	node *metadata.Saved
	// This field holds the encoded savedSchema. It is used only if the field "node" is nil.
	schema []byte
	// This flag is true if the restore creates a new node in the folder. That happens when the operator has restored only the schema, and
	// has removed the former node's identity from the folder.
	anew bool
	// logins are the saved settings for logins, or nil if the snapshot has none.
	logins map[string]string
}

// findNodeRestore looks for a snapshot of a whole node in a data folder, and changes nothing. If there are several snapshots, it uses the
// newest. It returns nil if the folder has neither such a snapshot nor an interrupted restore, or if an older version has run on beside
// the snapshot.
func findNodeRestore(fsys vfs.FS, dir string) (*nodeRestore, error) {
	base := schema.NewSnapshot(system.Keyspaces()...)
	if hasOverlookedParcels(fsys, dir, base) {
		return nil, nil
	}
	r, nodeDir := &nodeRestore{fs: fsys, dir: dir, base: base}, folder.Dir(dir, localdata.NodeCarrier(base))
	nodes, err := snapshot.ReadParcels(fsys, dir, localdata.NodeCarrier(base))
	if err != nil {
		return nil, unreadable(err)
	}
	for _, b := range nodes {
		x, err := metadata.DecodeSaved(nodeDir, b, base)
		if err != nil {
			return nil, err
		}
		if r.node != nil && r.node.Log.Host != x.Log.Host {
			return nil, fmt.Errorf("%s holds snapshots of different nodes: leave only the files of one there. Nothing was changed", nodeDir)
		}
		if s := x.Log.State; r.node == nil || cmp.Or(cmp.Compare(s.Generation, r.node.Log.State.Generation), cmp.Compare(s.Epoch, r.node.Log.State.Epoch)) > 0 {
			r.node = x
		}
	}
	if r.node != nil {
		r.logins = r.node.Logins
		return r, nil
	}
	schemas, err := snapshot.ReadParcels(fsys, dir, localdata.SchemaCarrier(base))
	if err != nil {
		return nil, unreadable(err)
	}
	var newest uint64
	for _, b := range schemas {
		var x savedSchema
		if err := json.Unmarshal(b, &x); err != nil {
			return nil, unreadable(err)
		}
		if x.Epoch >= newest {
			r.schema, newest, r.anew = b, x.Epoch, !vfs.Exists(fsys, nodeDir)
			r.logins = x.Logins
		}
	}
	if r.schema == nil && !vfs.Exists(fsys, smallfile.RestoreMark.Path(r.dir)) {
		return nil, nil
	}
	return r, nil
}

func unreadable(err error) error {
	return fmt.Errorf("%w. Put the files of the snapshot there again. Nothing was changed", err)
}

func (r *nodeRestore) path(name string) string { return path.Join(r.dir, name) }

// This method reports whether the restore discards the metadata log that is in the folder.
func (r *nodeRestore) replaces() bool { return r.node != nil || r.anew }

// Rewinder begins a restore to a point in time.
type Rewinder interface {
	// CheckSnapshot may refuse the snapshot of a whole node by its position. The node has changed nothing yet, so each start asks again.
	CheckSnapshot(vfs.FS, *archive.Position) error
	// Rewind is called once the engine has opened, before anything else reads its rows.
	Rewind(*storage.Engine, archive.Events) error
}

// checkTime lets a Rewinder judge the time of the snapshot. It does nothing if either is nil, or if the snapshot does not record its time.
func (r *nodeRestore) checkTime(by Rewinder) error {
	if r == nil || by == nil || r.node == nil || r.node.Position == nil {
		return nil
	}
	return by.CheckSnapshot(r.fs, r.node.Position)
}

// putBack installs the snapshot's metadata in the data folder, which the caller has locked. The SSTables that carried the metadata are
// removed last, so that a start after a crash repeats the restore.
func (r *nodeRestore) putBack(folder *format.Folder) error {
	fsys, log := r.fs, r.path(metadataName)
	if r.node == nil && r.schema == nil { // an earlier start has crashed after it had installed the metadata
		return r.removeParcels()
	}
	if r.replaces() && vfs.Exists(fsys, log) && !vfs.Exists(fsys, smallfile.RestoreMark.Path(r.dir)) {
		if err := errors.Join(remove(fsys, r.path(replacedName)), fsys.Link(log, r.path(replacedName))); err != nil {
			return err
		}
	}
	var mark []byte
	if r.schema != nil {
		mark = smallfile.RestoreMark.Encode(r.schema)
	}
	// Remove the record of the node's last run. Otherwise the starting node would see that the snapshot's schema is older than in that
	// run, and would wait for a newer schema. Tables that the snapshot lacks would also count as dropped.
	err := errors.Join(vfs.WriteFile(fsys, smallfile.RestoreMark.Path(r.dir), mark), remove(fsys, r.path(manifest.RunName)), fsys.SyncDir(r.dir))
	// Also remove the node's record of its past runs. The peers still remember those runs. From this mismatch the node will learn that it
	// was restored and lacks rows. The snapshot also lacks the archived segments that an earlier restore has applied.
	if err == nil && r.replaces() {
		err = errors.Join(remove(fsys, smallfile.Life.Path(r.dir)), remove(fsys, r.path(archive.RestoredName)))
	}
	switch {
	case err != nil:
	case r.node != nil:
		err = r.node.PutBack(fsys, log, folder)
	case r.anew:
		err = errors.Join(remove(fsys, log), fsys.SyncDir(r.dir))
	}
	if err != nil {
		return err
	}
	return r.removeParcels()
}

// removeParcels deletes the SSTables that have carried the metadata.
func (r *nodeRestore) removeParcels() error {
	for _, t := range localdata.Carriers(r.base) {
		if err := snapshot.RemoveParcels(r.fs, r.dir, t); err != nil {
			return err
		}
	}
	return nil
}

// setAside moves the files that match the pattern from the folder "from" into the folder "to".
func (r *nodeRestore) setAside(from, pattern, to string) error {
	names, err := r.fs.List(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err = errors.Join(err, r.fs.MkdirAll(to)); err != nil {
		return err
	}
	for _, name := range names {
		if ok, _ := path.Match(pattern, name); !ok {
			continue
		}
		if err := r.fs.Rename(path.Join(from, name), path.Join(to, name)); err != nil {
			return err
		}
	}
	return errors.Join(r.fs.SyncDir(to), r.fs.SyncDir(from))
}

// remove deletes a file that may be missing.
func remove(fsys vfs.FS, name string) error {
	if err := fsys.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// beginRestore installs the metadata of a snapshot that findNodeRestore has found. If r is nil, it sets aside any parcels that
// findNodeRestore has passed over.
func (n *Node) beginRestore(r *nodeRestore) error {
	if r == nil {
		_, err := localdata.SetParcelsAside(n.opts.FS, n.opts.Dir, schema.NewSnapshot(system.Keyspaces()...), n.opts.Log)
		return err
	}
	n.opts.Storage.Restored = true
	switch log := n.opts.Log; {
	case r.node != nil:
		n.opts.Storage.RestoredFrom = r.node.Position
		log.Warn("Restoring this node from a snapshot: its identity, the ring and the schema", slog.String("host_id", r.node.Log.Host.String()))
	case r.anew:
		log.Warn("Restoring the schema and the data of a snapshot into a new node, because it came without system.peers")
	default:
		log.Warn("Restoring the schema of a snapshot: what is missing is created")
	}
	var err error
	if r.replaces() {
		// Hints and the commit log are set aside, because they would bring back writes from after the snapshot. The commit log needs this
		// only if commitlog_directory is not set. If it is set, backup tools empty that directory themselves. Otherwise the tools look in
		// Cassandra's default location and miss this node's log.
		hints := n.opts.hintsDir()
		if err = r.setAside(hints, hint.Pattern, path.Join(hints, "replaced")); err == nil && n.opts.Storage.CommitLogDir == "" {
			err = r.setAside(r.path("commitlog"), "commitlog-*", r.path("commitlog.replaced"))
		}
	}
	if err == nil {
		err = r.putBack(n.folder)
	}
	if err != nil {
		return fmt.Errorf("restore of a snapshot: %w", err)
	}
	return nil
}

// finishRestore ends a restore. If the snapshot had only the schema and not the node's identity, finishRestore creates the schema's tables
// and loads their SSTables.
func (n *Node) finishRestore(ctx context.Context) error {
	if !n.opts.Storage.Restored {
		return nil
	}
	mark := smallfile.RestoreMark.Path(n.opts.Dir)
	b, err := smallfile.RestoreMark.Load(n.opts.FS, n.opts.Dir)
	if err == nil && len(b) > 0 {
		err = n.restoreSchema(ctx, b)
	}
	if err != nil {
		return fmt.Errorf("restore of a snapshot's schema: %w. The next start tries again. To go without it, delete %s", err, mark)
	}
	return errors.Join(n.opts.FS.Remove(mark), n.opts.FS.SyncDir(n.opts.Dir))
}

func (n *Node) restoreSchema(ctx context.Context, parcel []byte) error {
	var saved savedSchema
	if err := json.Unmarshal(parcel, &saved); err != nil {
		return err
	}
	var tables, views []*schema.Table
	for _, b := range saved.Changes {
		c, err := schema.DecodeChange(b)
		if put, ok := c.(*schema.PutTable); ok && put.Table.View != nil {
			views = append(views, put.Table)
		} else if ok {
			tables = append(tables, put.Table)
		} else if err == nil {
			err = n.Schemas.CreateMissing(ctx, c)
		}
		if err != nil {
			return err
		}
	}
	for _, t := range append(tables, views...) {
		if err := n.Schemas.CreateMissing(ctx, &schema.PutTable{Table: t}); err != nil {
			return err
		}
		if n.Schema().ByID.At(t.ID) == nil {
			return fmt.Errorf("another table %s.%s exists, so the files in %s are not loaded", t.Keyspace, t.Name, folder.Dir(n.opts.Dir, t))
		}
		if _, err := n.engine.Transfers().RefreshRestored(ctx, t.ID); err != nil {
			return fmt.Errorf("table %s.%s: %w", t.Keyspace, t.Name, err)
		}
	}
	return nil
}

// snapshotParcel returns the metadata that a snapshot of the given table must carry besides its rows. Only two system tables carry
// metadata (see the functions localdata.NodeCarrier and localdata.SchemaCarrier). For all other tables the result is nil.
func (n *Node) snapshotParcel(t *schema.Table, at *archive.Position) ([]byte, error) {
	switch s := n.meta.State(); t.ID {
	case localdata.NodeCarrier(s.Schema).ID:
		return metadata.Save(n.opts.FS, path.Join(n.opts.Dir, metadataName), n.folder, n.self.ID, s, at, n.opts.Admission)
	case localdata.SchemaCarrier(s.Schema).ID:
		x := savedSchema{Epoch: s.Schema.Epoch}
		if a := n.opts.Admission; a != nil {
			x.Logins = a.Protections()
		}
		x.Changes = sliceutil.Append(x.Changes, s.Schema.Changes(), func(c schema.Change) []byte { return schema.AppendChange(nil, c) })
		return json.Marshal(&x)
	}
	return nil, nil
}
