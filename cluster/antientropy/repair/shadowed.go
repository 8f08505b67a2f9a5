package repair

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A replica leaves a tombstone out of its answers once the tombstone can be purged. Until a compaction removes it, that tombstone still
// deletes the old rows that a repair brings. The replicas would then stay different after the repair. So the partitions that have got old
// rows are compared a second time, with all their tombstones.

// beforeAnyPurge returns a time for request.Read.Now at which replicas of all versions show their tombstones. Only those with the deletion
// time row.LongAgo stay hidden, because they are meant for one replica alone.
func beforeAnyPurge(t *schema.Table) int64 {
	return int64(t.Options.GCGraceSeconds) + row.LongAgo + 1
}

// watchOld takes the mutations that a replica lacks, and returns those to send. It notes the partitions that need a second comparison.
func (r *repair) watchOld(rd *request.Read, ms []request.Mutation) []request.Mutation {
	if r.shadowed != nil {
		return slices.DeleteFunc(ms, func(m request.Mutation) bool { return !r.shadowed[string(m.Key)] })
	}
	// If the grace reaches back before 1970, no tombstone is hidden.
	if r.Pull || r.Preview || rd.Now <= beforeAnyPurge(r.Table) {
		return ms
	}
	for i := range ms {
		m := &ms[i]
		old := m.Stats.MinTimestamp/1e6 < rd.Now-int64(r.Table.Options.GCGraceSeconds) || m.Stats.MaxTimestamp >= merge.Timeless(r.Table)
		if hasValues := m.Stats.MaxTTL > 0; old && hasValues {
			r.old = append(r.old, request.KeyBound{Token: m.Token, Key: bytes.Clone(m.Key), Inclusive: true})
		}
	}
	return ms
}

// unshadow runs the second comparison for the partitions that watchOld has noted.
func (r *repair) unshadow() error {
	if len(r.old) == 0 {
		return nil
	}
	order := func(a, b request.KeyBound) int { return cmp.Or(a.Token.Compare(b.Token), bytes.Compare(a.Key, b.Key)) }
	again := *r.Repair
	again.Range = request.KeyRange{Start: slices.MinFunc(r.old, order), End: slices.MaxFunc(r.old, order)}
	again.Reached, again.shadowed = nil, map[string]bool{}
	for _, at := range r.old {
		again.shadowed[string(at.Key)] = true
	}
	r.old = nil
	return again.Run(r.ctx, r.c.Coordinator)
}
