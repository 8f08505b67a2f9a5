package backup

// Until a live migration switches over, clients read from the source cluster, and this cluster may have only some of the rows. A backup
// still copies those rows, because they may be all that is left if the source cluster is lost. But the backup is marked as partial, so
// that nobody takes it for the complete keyspace.

// notePartial lists in m.Partial the keyspaces that the backup may hold only in part. A keyspace is listed if some node reports that the
// keyspace is in a live migration that has not yet made this cluster authoritative.
func (m *Manifest) notePartial(c *Cluster) {
	for _, n := range c.nodes {
		if len(n.Migrating) > 0 && (n.Switched == nil || !*n.Switched) {
			m.Partial = sortedSet(append(m.Partial, among(n.Migrating, m.Keyspaces)...))
		}
	}
}
