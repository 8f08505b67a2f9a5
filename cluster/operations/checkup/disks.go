package checkup

import (
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations"
)

// A disk is reported as nearly full if its free space is less than both 1/lowShare of its size and lowBytes. The space that compaction can
// free counts as free, because a node frees it when it needs it.
const (
	lowShare = 10
	lowBytes = 50 << 30
)

// DiskUse splits the bytes that a node has on its disks.
type DiskUse struct {
	// Live and Freeable divide the SSTables of the tables into current data, and data that are overwritten, deleted or expired. The
	// division is an estimate.
	Live      int64 `json:"live"`
	Freeable  int64 `json:"freeable"`
	Indexes   int64 `json:"indexes"`
	Snapshots int64 `json:"snapshots"` // only the files that are no longer live, with those of incremental backups
	Hints     int64 `json:"hints"`
	CommitLog int64 `json:"commit_log"`
	// LargestSnapshot is the tag of the snapshot that keeps the most bytes. It is empty if the incremental backups keep more.
	LargestSnapshot string `json:"largest_snapshot,omitempty"`
	// Oversized is the path of an SSTable that is too large to be compacted in the free space. Missing is the space that it lacks.
	Oversized string `json:"oversized,omitempty"`
	Missing   int64  `json:"missing,omitempty"`
	// Refusing is true if the node refuses writes.
	Refusing bool `json:"refusing,omitempty"`
}

// moreSpace is the advice for a disk that is full of data which the node needs.
const moreSpace = "Enlarge the disk, add a data directory, or add a node and then run nodetool --all-nodes cleanup."

// disks reports the nodes whose disks are too full, and then says where the bytes of each node are.
func disks(c *Cluster) []operations.Finding {
	found := c.onNodes(func(f *Facts) bool { return f.InMemory },
		"The data on %s are in memory, and end with the process.",
		"A restart would lose them. So add nodes that have --data-dir, and then decommission these. On a single node, save the tables with helenus unload.", "")
	var figures []operations.Finding
	for _, n := range c.answered() {
		f, u := n.Facts, n.Facts.Use
		var command string
		fix, verb := u.advice()
		if verb != "" {
			command = "nodetool --nodes " + n.HostID + " " + verb
		}
		if i := slices.IndexFunc(f.Disks, f.nearlyFull); i >= 0 {
			d := f.Disks[i]
			found = append(found, unsafe(fmt.Sprintf("Node %s has %s of %s free in %s.", n.Address, size(d.Free), size(d.Total), d.Dir), fix, command))
		} else if u == nil && f.Room < f.LargestBytes {
			found = append(found, unsafe(fmt.Sprintf("Node %s has %s free, and a compaction of %s may need %s.", n.Address, size(f.Room), f.Largest, size(f.LargestBytes)), fix, command))
		}
		if u == nil {
			continue
		}
		if u.Oversized != "" {
			found = append(found, unsafe(fmt.Sprintf("Node %s lacks up to %s to compact the SSTable %s.", n.Address, ampleSize(u.Missing), u.Oversized),
				"Free that much space, or add a data directory for a while. The node then divides the SSTable by itself.", ""))
		}
		figures = append(figures, operations.Finding{Verdict: operations.Safe, Problem: fmt.Sprintf(
			"Node %s stores about %s of live data and %s that compaction can free, and %s of indexes, %s of snapshots, %s of hints and %s of commit log.",
			n.Address, size(u.Live), size(u.Freeable), size(u.Indexes), size(u.Snapshots), size(u.Hints), size(u.CommitLog))})
	}
	return append(found, figures...)
}

// nearlyFull reports whether one of the node's disks has too little space left.
func (f *Facts) nearlyFull(d Disk) bool {
	free := d.Free
	if u := f.Use; u != nil && !u.Refusing && u.Oversized == "" && d.Free >= min(d.Total/lowShare, lowBytes)/2 {
		free += u.Freeable
	}
	return free < min(d.Total/lowShare, lowBytes)
}

// advice says how to get space on a full disk, beginning with the largest part that is not live data. The result "verb" is a command of
// nodetool for that node, or "". The receiver may be nil.
func (u *DiskUse) advice() (fix, verb string) {
	if u == nil {
		return "Enlarge the disk, add a node, or clear the snapshots that you no longer need.", "listsnapshots"
	}
	most := max(u.Snapshots, u.Freeable, u.Hints)
	switch {
	case most <= (u.Live+u.Indexes)/lowShare:
		return moreSpace, ""
	case most == u.Snapshots && u.LargestSnapshot == "":
		return fmt.Sprintf("Snapshots and incremental backups keep %s. Move the files in the tables' folders \"backups\" to another disk.", size(most)), ""
	case most == u.Snapshots:
		return fmt.Sprintf("Snapshots keep %s, and the largest is %q. Clear those that you no longer need.", size(most), u.LargestSnapshot), "listsnapshots"
	case most == u.Freeable:
		return fmt.Sprintf("A compaction can free about %s. Check that automatic compaction is on, or compact now.", size(most)), "compact"
	}
	return fmt.Sprintf("Hints take %s. Start the nodes that are down, or remove them.", size(most)), "listpendinghints"
}
