package compaction

import "github.com/helenusdb/helenus/cql/schema"

// slicedShare is the part of a table's size, as a divisor, that should be free if its major compaction is sliced. One slice needs less.
// The rest is for the background compactions, of which several may run at once.
const slicedShare = 4

// SpaceNeeded returns how many bytes of the disk should be free for the compactions of a table. The table's SSTables have totalBytes
// together, and the largest of them has largestBytes. docs/disks.md gives operators the same rule.
func SpaceNeeded(t *schema.Table, totalBytes, largestBytes int64) int64 {
	switch New(t).(type) {
	case *leveled, *unified:
		return max(totalBytes/slicedShare, largestBytes) // an SSTable that spans several slices is first rewritten whole
	}
	return totalBytes
}
