package foreign

import (
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// usualLag is how far apart the last signs of life may be among nodes that have run together. Cassandra flushes its own tables once an hour,
// and an operator needs time to go from node to node.
const usualLag = 3 * time.Hour

// lastRun returns the newest timestamp in the keyspace "system" of a node's folders, or the zero time. A running node keeps writing there by
// its own clock, even without clients. The times of files would not do, because a copy changes them.
func lastRun(fsys vfs.FS, folders []folder.Listed) (last time.Time) {
	for _, f := range folders {
		if f.Keyspace != "system" {
			continue
		}
		found, _ := folder.FindSSTables(fsys, f.Dir) // these tables are not copied, so their damage must not stop a migration
		for _, d := range found {
			r, err := sstable.Open(fsys, f.Dir, d)
			if err != nil {
				continue
			}
			if at := time.UnixMicro(r.Statistics().Stats.MaxTimestamp); at.After(last) && time.Until(at) < usualLag {
				last = at
			}
			r.Close()
		}
	}
	return last
}

// CheckCurrent returns an error if a node has stopped so long before another one that its rows of the keyspaces may include deleted ones, whose
// tombstones the other replicas have purged. It compares the nodes with each other, so the age of all folders together does not matter.
func (c *Cluster) CheckCurrent(keyspaces []string) error {
	newest := slices.MaxFunc(c.Nodes, func(a, b *Node) int { return a.lastRun.Compare(b.lastRun) })
	for _, n := range c.Nodes {
		lag := newest.lastRun.Sub(n.lastRun)
		if n.lastRun.IsZero() || lag <= usualLag {
			continue
		}
		for _, change := range c.Changes {
			put, ok := change.(*schema.PutTable)
			if !ok || !slices.Contains(keyspaces, put.Table.Keyspace) {
				continue
			}
			if t := put.Table; lag > time.Duration(t.Options.GCGraceSeconds)*time.Second && c.sharesRows(n, t.Keyspace) {
				return fmt.Errorf("the node of %s last ran at %s, and that of %s at %s. That is longer apart than gc_grace_seconds of %s.%s, so deleted "+
					"rows could come back. Leave the older folder out, or give --force",
					n.Dir, n.lastRun.UTC().Format(time.RFC3339), newest.Dir, newest.lastRun.UTC().Format(time.RFC3339), t.Keyspace, t.Name)
			}
		}
	}
	return nil
}

// sharesRows reports whether a node may have rows of a keyspace that have another replica too.
func (c *Cluster) sharesRows(n *Node, keyspace string) bool {
	strategy, err := ring.ParseStrategy(c.Replication[keyspace])
	if err != nil || n.Self == nil {
		return true
	}
	for _, s := range ring.NewPlacement(ring.New(c.members(c.Missing())), strategy, n.Self).Spans() {
		if len(s.Replicas) > 1 && ring.Has(s.Replicas, n.Self.ID) {
			return true
		}
	}
	return false
}
