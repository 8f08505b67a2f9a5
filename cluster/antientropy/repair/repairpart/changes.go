package repairpart

import (
	"context"
	"encoding/json"
	"hash/crc32"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/arrivals"
	"github.com/helenusdb/helenus/storage/row"
)

// A scheduled repair compares only the data that have changed since the previous scheduled repair. It first asks each replica for its
// baseline (see package arrivals). A baseline names the replica's last scheduled repair, and the lowest write timestamp that the replica
// has received since then. If all replicas name the same repair, they had equal data after that repair. So they can now differ only in
// data at or above the lowest timestamp that any of them reports.

// baselines is a replica's answer to the message that begins a scheduled repair. For each table id it gives a baseline: the last scheduled
// repair, and the lowest timestamp that the replica has received since. Tables without a baseline are omitted.
type baselines map[schema.UUID]arrivals.Baseline

// beginRound starts a scheduled repair on this replica, and returns the replica's baselines as JSON. A table's baseline names its last
// scheduled repair, and the lowest timestamp received since then. The message "note" must have exactly one range, and note.State must be
// the constant "beginning".
func (rs *Service) beginRound(ctx context.Context, note *Note) ([]byte, error) {
	out := baselines{}
	rs.openRepair(note)
	for _, id := range note.Tables {
		t := rs.opts.Cluster.Schema().ByID.At(id)
		if t == nil || len(note.Ranges) != 1 {
			continue
		}
		// The call of Begin below may flush a memtable that is older than an eighth of gc_grace_seconds. At least twice that time passes
		// between two scheduled repairs of a table.
		stale := time.Duration(graceOf(t)) * time.Second / 8
		if last, ok := rs.opts.Engine.Arrivals().Begin(ctx, id, note.Ranges[0], note.ID, stale); ok {
			out[id] = last
		}
	}
	return json.Marshal(out)
}

// findChanges decides, for each table, the lowest timestamp that a scheduled repair must compare, and stores it in the map c.since. A
// table gets an entry only if every replica has sent a usable baseline for it. Tables without an entry are compared in full.
func (c *repairCommand) findChanges(ctx context.Context, sessions []*repairSession) {
	replies, err := c.ask(ctx, sessions, beginning)
	if err != nil || len(replies) == 0 {
		return
	}
	all := make([]baselines, len(replies))
	for i, b := range replies {
		if json.Unmarshal(b, &all[i]) != nil {
			return
		}
	}
	c.since, c.backdated = map[schema.UUID]int64{}, map[schema.UUID][]repair.Part{}
	due := c.begun.Add(-fullAfter(c.rs.opts.Settings.AtStart().Duration(tuning.FullRepairInterval), c.ranges[0]))
	for _, t := range c.tables {
		if since := changedSince(t, all, due, c.begun); since > 0 {
			c.since[t.ID], c.backdated[t.ID] = since, c.backdatedIn(t, all)
		}
	}
}

// backdatedIn returns a part to repair for each token at which a replica has received a write with an unusually old timestamp.
func (c *repairCommand) backdatedIn(t *schema.Table, all []baselines) []repair.Part {
	var tokens []token.Token
	since := int64(arrivals.Nothing)
	for _, of := range all {
		b := of[t.ID]
		tokens, since = append(tokens, b.Arrived().Backdated...), min(since, b.Oldest)
		// A baseline does not show whether a backdated tombstone can be purged already. For the two kinds of tables, see changedSince.
		if b.Arrived().Local != row.NoLocal || t.Counter || t.IsStrict() {
			since = 0
		}
	}
	slices.SortFunc(tokens, token.Token.Compare)
	return sliceutil.Map(slices.Compact(tokens), func(at token.Token) repair.Part {
		return repair.Part{Table: t, Token: &at, Since: since, Among: c.among}
	})
}

// changedSince returns the lowest timestamp at which the replicas of a table can differ, except in the parts that backdatedIn returns. It
// returns 0 if all data must be compared. That is the case, for example, if the last full comparison began no later than the time "due",
// and so is too old. It is also the case if that comparison is dated after "now".
func changedSince(t *schema.Table, all []baselines, due, now time.Time) int64 {
	since := int64(arrivals.Nothing)
	for _, of := range all {
		b, ok := of[t.ID]
		if !ok || b.Round != all[0][t.ID].Round || !b.Full.After(due) || b.Full.After(now) {
			return 0
		}
		since = min(since, b.Arrived().Timestamp)
	}
	// For two kinds of tables, comparing only the new cells is not enough. A counter's value also includes its older shards. In some
	// materialized views (see IsStrict), a row is visible only together with its row marker, which may be older than its cells.
	if since != arrivals.Nothing && (t.Counter || t.IsStrict()) {
		return 0
	}
	return max(since, 0)
}

// fullAfter returns how long a range may go without a repair that compares all its data. The result is at least half of the given
// interval, and at most the whole interval. It differs from range to range, so that a node does not read all its ranges in full at the
// same time.
func fullAfter(interval time.Duration, r token.Range) time.Duration {
	end, _ := r.End.MarshalText() // it cannot fail
	return interval - interval/2/1024*time.Duration(crc32.ChecksumIEEE(end)%1024)
}
