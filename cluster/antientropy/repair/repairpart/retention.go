package repairpart

import (
	"slices"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/row"
)

// Retention decides which tombstones a node must keep until a repair. It is apart from the Service because the engine needs it to open.
type Retention struct {
	opts   RetentionOptions
	ledger *autorepair.Ledger
}

// SavePinsIn names the log that makes the pins durable. Call it before the engine gets its hooks.
func (rt *Retention) SavePinsIn(events *tableevents.Log) { rt.ledger.Pins.Save = events.SavePins }

// Forget releases the pins and the repair times of dropped tables, unless a table of the schema s has taken over the id.
func (rt *Retention) Forget(dropped []schema.UUID, s *schema.Snapshot) {
	for _, id := range dropped {
		if !s.ByID.Has(id) {
			rt.ledger.Pins.Forget(id)
		}
	}
	if len(dropped) > 0 {
		rt.ledger.Forget(s.ByID.Has)
	}
}

// newLedger returns an empty ledger, which records when each range was last repaired. While the ledger is empty, tombstones that must wait
// for a repair cannot be purged.
func (rt *Retention) newLedger() *autorepair.Ledger {
	return &autorepair.Ledger{Self: rt.opts.Self.ID, Partitioner: rt.opts.Partitioner, ByTime: func(t *schema.Table) bool {
		return rt.opts.PurgeByTime || t.Options.GCGraceSeconds == 0 || slices.Contains(unscheduled, t.Keyspace)
	}}
}

// PurgeLimit implements compaction.Options.PurgeLimit. Besides repairs, it considers migrations, owed rows and change feeds.
func (rt *Retention) PurgeLimit(t *schema.Table) compaction.Limit {
	l := rt.ledger.PurgeLimit(t, rt.opts.Cluster.State().Placements.Of(t.Keyspace))
	if m := &rt.opts.Cluster.Metadata().Migration; m.Moves(t.Keyspace) && m.Phase != metadata.Mirroring {
		// No tombstone is purged during a migration. The rows that a tombstone hides may still arrive from the origin cluster.
		l.From = 0
	}
	if rt.opts.Cluster.Metadata().KeepsTombstones(t.Keyspace) {
		l.From = 0
	}
	l.From = max(feed.PurgeLimit(rt.opts.Cluster.Metadata(), rt.opts.Self.ID, t, l.From), row.LongAgo+1)
	return l
}
