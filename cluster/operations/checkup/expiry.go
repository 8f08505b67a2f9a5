package checkup

import (
	"fmt"

	"github.com/helenusdb/helenus/cluster/operations"
)

const expiryCheck = "expiry"

// Blocker is an SSTable that keeps the expired SSTables of a time-window table from being dropped.
type Blocker struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	// File is the path of the SSTable's data file.
	File string `json:"file"`
	// Blocked is the number of the expired SSTables, and Bytes is their size.
	Blocked int   `json:"blocked"`
	Bytes   int64 `json:"bytes"`
}

// blockers reports its findings as safe, because the check of the disks judges whether space is short.
func blockers(c *Cluster) (found []operations.Finding) {
	for _, n := range c.answered() {
		for _, b := range n.Facts.Blockers {
			found = append(found, operations.Finding{
				Verdict: operations.Safe,
				Problem: fmt.Sprintf("Node %s cannot drop %d expired SSTables of %s.%s (%s), because %s has older data that do not expire soon.",
					n.Address, b.Blocked, b.Keyspace, b.Table, size(b.Bytes), b.File),
				Fix:     "Find the rows with no TTL or a long one in that file, and delete them or write them again. Then compact the table on that node.",
				Command: fmt.Sprintf("nodetool compact %s %s", b.Keyspace, b.Table),
			})
		}
	}
	return found
}
