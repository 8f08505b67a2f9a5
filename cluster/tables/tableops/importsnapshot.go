package tableops

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/snapshot"
)

// foldersToImport returns the folders of the snapshot that nodetool import --snapshot names. The snapshot may belong to a dropped table
// that had the name of t.
func (ops *Service) foldersToImport(t *schema.Table, i operations.Import) ([]string, error) {
	tag := i.Snapshot
	found, err := ops.opts.Engine.Snapshots().Tagged(tag)
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(s snapshot.Snapshot) bool { return s.Keyspace != t.Keyspace || s.Table != t.Name })
	switch len(found) {
	case 0:
		return nil, operations.Refused("This node has no snapshot %s of %s.%s. A TRUNCATE or DROP leaves none on a node that has no rows of the table, "+
			"and one with a later time on a node that learns of it late", tag, t.Keyspace, t.Name)
	case 1:
		dirs, ranges := ops.snapshotFolders(found[0].Dir()), found[0].Ranges
		if ranges != "" && !i.NoTokens && ranges != ops.opts.Cluster.HashOwnRanges(t.Keyspace) {
			return nil, operations.Refused("The token ranges of this node have changed since the snapshot, so an import would leave replicas "+
				"without their rows. Load the snapshot of each node instead, also of one that has left: helenus sstable load --nodes HOST %s. "+
				"That sets counters back to the snapshot's values. "+
				"If only the replication factor has grown, you can also import with --no-tokens, and then repair the table", strings.Join(dirs, " "))
		}
		return dirs, nil
	}
	dirs := sliceutil.Map(found, func(s snapshot.Snapshot) string { return s.Dir() })
	return nil, operations.Refused("Several tables of this name have a snapshot %s, so import the right folder on this node: %s", tag, strings.Join(dirs, ", "))
}
