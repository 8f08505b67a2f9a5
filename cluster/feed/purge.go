package feed

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// PurgeLimit returns the time from which a node must keep a table's tombstones for its feeds, in Unix seconds, or "limit" if that is earlier. A
// scan could not tell the consumer of a deletion whose tombstone is gone. For a feed, gc_grace_seconds count from its last complete mark.
func PurgeLimit(s *metadata.State, self schema.UUID, t *schema.Table, limit int64) int64 {
	for _, f := range s.Feeds {
		if !follows(f, t) {
			continue
		}
		// Such a scan may look for imported tombstones, which can be of any age.
		if slices.ContainsFunc(f.Scans, func(s metadata.Scan) bool {
			return s.Table == t.ID && s.Since == 0 && (!s.NeedsAll || !isReleased(f, self))
		}) {
			return 0
		}
		limit = min(limit, delivered(f, self)-int64(t.Options.GCGraceSeconds))
	}
	return limit
}

// ExpiryLimit returns a time in Unix seconds. A node must keep the data of a table that have expired later, so that scans and sweeps find them.
func ExpiryLimit(s *metadata.State, self schema.UUID, t *schema.Table) int64 {
	limit := row.NoLocal
	for _, f := range s.Feeds {
		if follows(f, t) {
			limit = min(limit, delivered(f, self), cmp.Or(f.Expired, limit))
		}
	}
	return limit
}

func follows(f *metadata.Feed, t *schema.Table) bool {
	return f.State != metadata.FeedFailed && slices.Contains(f.Tables, t.ID)
}

// isReleased reports whether a node no longer keeps tombstones for the nodes that are down.
func isReleased(f *metadata.Feed, self schema.UUID) bool {
	return f.Memo.Released > f.Complete && !slices.Contains(f.Absent, self)
}

// delivered returns a time, in Unix seconds, up to which the sink has all changes of a node.
func delivered(f *metadata.Feed, self schema.UUID) int64 {
	if isReleased(f, self) {
		return f.Memo.Released
	}
	return f.Complete
}
