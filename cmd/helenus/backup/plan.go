package backup

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// mergedID is the id of the delivery that merges all SSTables of a table. The other deliveries are numbered.
	mergedID = "merged"
	// A merge needs mergeRoom times the size of the table's SSTables in the temporary folder. It fills about half of that.
	mergeRoom = 3
	// maxMerged limits the SSTables of a merge, because each takes open files and a buffer.
	maxMerged = 1000
)

// plan divides the SSTables of a table into deliveries. The states say what the nodes have received in earlier attempts.
func (r *restorer) plan(t *schema.Table, sstables []*SSTable, states []operations.RestoreState) (deliveries []*delivery) {
	if r.merges(t, sstables, states) {
		return []*delivery{r.newDelivery(t, sstables, mergedID, r.Jobs)}
	}
	for i := range sstables {
		deliveries = append(deliveries, r.newDelivery(t, sstables[i:i+1], strconv.Itoa(i+1), 1))
	}
	return deliveries
}

// merges decides whether the replicas' copies of a table are merged before they are sent.
func (r *restorer) merges(t *schema.Table, sstables []*SSTable, states []operations.RestoreState) bool {
	// An attempt goes on as it began. Otherwise a node would keep half an SSTable that nothing completes.
	for _, s := range states {
		if len(s.Staged) > 0 {
			return strings.Contains(s.Staged[0], mergedID)
		}
	}
	if !r.hasCopies(t, sstables) || sliceutil.All(states, func(s operations.RestoreState) bool { return s.Imported }) {
		return false
	}
	dir, need := cmp.Or(r.TempDir, os.TempDir()), mergeRoom*sliceutil.Sum(sstables, (*SSTable).size)
	free, _, err := vfs.OS{}.Space(dir)
	var reason string
	switch {
	case len(sstables) > maxMerged:
		reason = "it has over " + strconv.Itoa(maxMerged) + " SSTables"
	case err == nil && free < need:
		reason = "merging them needs " + progressbar.Bytes(need) + " free in " + dir + " (--temp-dir)"
	default:
		return true
	}
	r.Report.printf("Warning: the nodes get each replica's copy of %s.%s, because %s. Afterwards, nodetool compact frees the space", t.Keyspace, t.Name, reason)
	return false
}

// hasCopies reports whether two of the nodes that wrote the SSTables were replicas of the same token.
func (r *restorer) hasCopies(t *schema.Table, sstables []*SSTable) bool {
	var seen token.Ranges
	for _, ofHost := range groupBy(sstables, func(s *SSTable) schema.UUID { return s.Host }) {
		// The delivery reports ranges that cannot be parsed.
		owned, _ := parseSpans(r.partitioner, r.manifest.Spans[ofHost[0].Host][t.Keyspace])
		ranges := owned.ranges(r.partitioner)
		if len(seen.Within(ranges)) > 0 {
			return true
		}
		seen = token.Union(r.partitioner, slices.Concat(seen, ranges)...)
	}
	return false
}

// batches groups the open inputs that are merged into one SSTable. Time windows stay apart, so that each can still expire as a whole. So
// do SSTables that only the format version nb can hold, because others may need the version oa.
func (d *delivery) batches() [][]*input {
	type batch struct {
		window int64
		onlyNB bool
	}
	window := compaction.Windows(d.table)
	return groupBy(d.inputs, func(s *input) batch {
		return batch{window(s.reader.Statistics().Stats.MaxTimestamp), s.reader.Needs().Version(sstable.OA) == sstable.NB}
	})
}

// groupBy returns the elements with equal keys, in the order in which the keys first occur.
func groupBy[T any, K comparable](list []T, key func(T) K) (groups [][]T) {
	index := map[K]int{}
	for _, x := range list {
		k := key(x)
		if _, known := index[k]; !known {
			index[k] = len(groups)
			groups = append(groups, nil)
		}
		groups[index[k]] = append(groups[index[k]], x)
	}
	return groups
}
