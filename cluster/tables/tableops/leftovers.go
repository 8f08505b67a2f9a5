package tableops

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/snapshot"
)

// mostLeftovers limits the size of a node's answer to nodetool checkup.
const mostLeftovers = 100

// leftoverKinds has the names under which nodes exchange the kinds of unused files.
var leftoverKinds = map[folder.LeftoverKind]string{
	folder.LeftAside: checkup.LeftAside, folder.LeftParcel: checkup.LeftParcel, folder.LeftCopied: checkup.LeftCopied, folder.LeftSnapshot: checkup.LeftSnapshot,
	folder.LeftInvalid: checkup.LeftInvalid,
}

// AddFacts implements report.Checked. It lists the files that the node does not use, and describes the undo window.
func (ops *Service) AddFacts(_ context.Context, _ time.Time, f *checkup.Facts) error {
	f.Undo = ops.undoState()
	all, _ := ops.opts.Engine.Transfers().Leftovers() // a folder that cannot be listed must not hide the other facts
	for _, x := range all[:min(len(all), mostLeftovers)] {
		dir, _ := ops.opts.FS.Abs(x.Dir)
		f.Leftovers = append(f.Leftovers, checkup.Leftover{
			Kind: leftoverKinds[x.Kind], Keyspace: x.Keyspace, Table: x.Table, Dir: cmp.Or(dir, x.Dir), Bytes: x.Bytes,
			Dropped: ops.opts.Cluster.Schema().Table(x.Keyspace, x.Table) == nil,
		})
	}
	return nil
}

// unusedNote returns the warning for a refresh that has found nothing, although the table has SSTables that were set aside.
func (ops *Service) unusedNote(t *schema.Table) string {
	dir := path.Join(folder.Dir(ops.opts.Dir, t), folder.UnusedDir)
	numbers, _ := ops.opts.FS.List(dir) // the folder is usually missing
	if !slices.ContainsFunc(numbers, func(n string) bool {
		names, _ := ops.opts.FS.List(path.Join(dir, n))
		return len(names) > 0
	}) {
		return ""
	}
	return fmt.Sprintf("No new SSTables were found, but some are set aside in %s. nodetool checkup names the command that loads them.", dir)
}

// SetParcelsAside is called when the node goes on with work that a restore of the whole node would undo. A script that copies a snapshot
// back into all tables also copies its parcels, and the next start would return the node to that snapshot's schema. The result is a warning
// for the operator, or "".
func (ops *Service) SetParcelsAside() string {
	if ops.opts.Dir == "" {
		return ""
	}
	ops.parcels.Lock()
	defer ops.parcels.Unlock()
	warning, err := localdata.SetParcelsAside(ops.opts.FS, ops.opts.Dir, ops.opts.Cluster.Schema(), ops.opts.Log)
	if err != nil && ops.hasParcels() {
		warning = "The schema and the ring of a snapshot lie in the folders of system.peers and system_schema.keyspaces, and cannot be set aside. " +
			"Remove those files, or the next start returns the node to that snapshot"
		ops.opts.Log.Error(warning, slog.Any("reason", err))
	}
	return warning
}

// hasParcels reports whether the next start would restore the node from a snapshot.
func (ops *Service) hasParcels() bool {
	return slices.ContainsFunc(localdata.Carriers(ops.opts.Cluster.Schema()), func(t *schema.Table) bool {
		found, _ := snapshot.Parcels(ops.opts.FS, ops.opts.Dir, t) // the next look may succeed
		return len(found) > 0
	})
}
