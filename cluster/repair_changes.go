package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"hash/crc32"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/arrivals"
)

// A scheduled repair compares only what has changed since the last round. It first asks each replica for its baseline
// (package arrivals). If all name the same last round, they were equal after it. Then only data with timestamps from the
// lowest one that any replica has received since can differ.

// DefaultFullRepair is the default of auto_repair_full_interval.
const DefaultFullRepair = 30 * 24 * time.Hour

// baselines is a replica's answer to a repairNote in the state beginning. It lacks the tables that have no baseline.
type baselines map[schema.UUID]arrivals.Baseline

// beginRound answers a repairNote in the state beginning. Such a note has one range.
func (rs *repairService) beginRound(ctx context.Context, note *repairNote) ([]byte, error) {
	out := baselines{}
	for _, id := range note.Tables {
		t := rs.Schema().ByID.At(id)
		if t == nil || len(note.Ranges) != 1 {
			continue
		}
		stale := time.Duration(graceOf(t)) * time.Second / 8 // half of the shortest time between two rounds
		if last, ok := rs.engine.Arrivals().Begin(ctx, id, note.Ranges[0], note.ID, stale); ok {
			out[id] = last
		}
	}
	return json.Marshal(out)
}

// findChanges sets from which timestamp on a scheduled repair compares each table. A table stays without one, and is
// compared in full, unless every replica has answered.
func (c *repairCommand) findChanges(ctx context.Context, sessions []*repairSession) {
	replies, err := c.ask(ctx, sessions, beginning)
	if err != nil || len(replies) == 0 {
		return
	}
	all := make([]baselines, len(replies))
	for i, b := range replies {
		if json.Unmarshal(b, &all[i]) != nil { // an earlier version sends an empty reply
			return
		}
	}
	c.since = map[schema.UUID]int64{}
	due := c.begun.Add(-fullAfter(cmp.Or(c.rs.opts.Peers.FullRepairInterval, DefaultFullRepair), c.ranges[0]))
	for _, t := range c.tables {
		if since := changedSince(t, all, due, c.begun); since > 0 {
			c.since[t.ID] = since
		}
	}
}

// changedSince returns the lowest timestamp in which the replicas of a table can differ, or 0 if all data must be compared.
// The last full comparison must have begun between due and now.
func changedSince(t *schema.Table, all []baselines, due, now time.Time) int64 {
	since := int64(arrivals.Nothing)
	for _, of := range all {
		b, ok := of[t.ID]
		if !ok || b.Round != all[0][t.ID].Round || !b.Full.After(due) || b.Full.After(now) {
			return 0
		}
		since = min(since, b.Oldest)
	}
	// A counter is the sum of its older shards too, and a row of a strict view shows only with its older marker.
	if since != arrivals.Nothing && (t.Counter || t.IsStrict()) {
		return 0
	}
	return max(since, 0)
}

// fullAfter returns how long a range goes without a full comparison: between half of the interval and all of it. So the
// ranges of a node are not all read in the same round.
func fullAfter(interval time.Duration, r token.Range) time.Duration {
	end, _ := r.End.MarshalText() // it cannot fail
	return interval - interval/2/1024*time.Duration(crc32.ChecksumIEEE(end)%1024)
}
