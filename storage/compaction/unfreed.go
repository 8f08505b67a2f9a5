package compaction

import "time"

// Rewrites count as useless once they have replaced 1/unfreedPart of the capacity, and that space has not come back for unfreedAfter. Some
// file systems take half a minute to free the blocks of a deleted file.
const unfreedPart, unfreedAfter = 32, time.Minute

// unfreed notices that the files which compaction deletes keep their space, as under a snapshot that the node cannot see. The capacity
// then falls by the size of each replaced SSTable.
type unfreed struct {
	// replaced is the size of the SSTables whose space has not come back yet. The first of them was replaced at the time "since", and the
	// capacity was "before" until then.
	replaced, before int64
	since            time.Time
}

// add records that a task has replaced some bytes, and gives the capacity from before that task.
func (u *unfreed) add(bytes, capacity int64) {
	if u.replaced == 0 {
		u.before, u.since = capacity, time.Now()
	}
	u.replaced += bytes
}

// check takes in the present capacity, and reports whether further rewrites would be useless.
func (u *unfreed) check(capacity int64) bool {
	if u.before-capacity <= u.replaced/2 {
		u.replaced = 0
	}
	return u.replaced > capacity/unfreedPart && time.Since(u.since) >= unfreedAfter
}
