package backup

import (
	"context"

	"github.com/helenusdb/helenus/cluster/admin"
)

// Until a live migration switches over, clients read from the source cluster, and this cluster may have only some of the rows. A backup
// still copies those rows, because they may be all that is left if the source cluster is lost. But the backup is marked as partial, so
// that nobody takes it for the complete keyspace.

// notePartial lists in m.Partial the keyspaces that the backup may hold only in part. A keyspace is listed if some node reports that the
// keyspace is in a live migration that has not yet made this cluster authoritative.
func (m *Manifest) notePartial(ctx context.Context, c *Cluster) {
	for _, n := range c.nodes {
		if len(n.Migrating) > 0 && !n.hasSwitched(ctx) {
			m.Partial = sortedSet(append(m.Partial, among(n.Migrating, m.Keyspaces)...))
		}
	}
}

// hasSwitched reports whether the node's live migration is known to have made this cluster authoritative. The layout of an older version
// may not say so, and the status of the migration is asked then.
func (n *node) hasSwitched(ctx context.Context) bool {
	if n.Switched != nil {
		return *n.Switched
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	var status admin.MigrationStatus
	return n.Call(ctx, admin.MigrationStatusVerb.Name, admin.Nothing{}, &status) == nil && status.Phase == "switched"
}
