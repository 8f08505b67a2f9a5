package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// This file decides when a node pins tombstones, which then stay until a later repair (see autorepair.Pin).

// shared returns the ranges of a table that this node replicates together with other nodes.
func (rs *repairService) shared(t *schema.Table) token.Ranges {
	if p := rs.placementOf(t); p != nil && p.Strategy.Kind != ring.Local {
		return rs.ledger.Shared(p)
	}
	return nil
}

// pin implements storage.Hooks.Pin.
func (rs *repairService) pin(t *schema.Table, from int64) (arrived func(), err error) {
	shared := rs.shared(t)
	if len(shared) == 0 || slices.Contains(unscheduled, t.Keyspace) {
		return func() {}, nil
	}
	return rs.pins.Add(t.ID, from, shared)
}

// delayed implements storage.Hooks.Delayed. The ledger allows for a short delay by itself. A tombstone that is past gc_grace_seconds can
// only come from the repair of another replica, which keeps it for as long as necessary. If the receiver pinned it too, the replicas
// would hand it to each other forever.
func (rs *repairService) delayed(t *schema.Table, from int64) bool {
	age := rs.clock.Trusted().Unix() - from
	return age > int64(autorepair.Slack(t)/time.Second) && age <= int64(t.Options.GCGraceSeconds)
}

// distrust makes all data of some tables count as not repaired, because data were lost or replaced.
func (rs *repairService) distrust(tables ...*schema.Table) error {
	for _, t := range tables {
		arrived, err := rs.pin(t, autorepair.Everything)
		if err != nil {
			return err
		}
		arrived()
	}
	return nil
}

// noteRestored distrusts some tables whose files an operator may have replaced. Until their next repair, no other replica may take a row for
// deleted because this node lacks it.
func (rs *repairService) noteRestored(tables []*schema.Table) error {
	err := rs.distrust(tables...)
	for _, t := range tables {
		if rs.pins.Limit(t.ID) == autorepair.Everything {
			err = errors.Join(err, rs.events.NoteRestored(t.ID))
		}
	}
	return err
}

// refilled is called before a table serves ranges again in which it had lost rows.
func (rs *repairService) refilled(t *schema.Table) error {
	if t.ID == eventsID { // the pins of all tables were stored there
		return rs.distrust(rs.engine.Tables()...)
	}
	return rs.distrust(t)
}

// load reads the records of table events, the pins and the ledger. The ledger comes last, because it allows compactions to purge.
func (rs *repairService) load() error {
	if err := rs.events.Load(rs.life); err != nil {
		return err
	}
	rs.pins.Load(rs.events.Pins())
	// An older version records its imports, but pins nothing.
	records := rs.events.Records()
	for id := range records[tableevents.Imported].Keys() {
		t := rs.Schema().ByID.At(id)
		if t != nil && records.Millis(tableevents.Imported, id) >= rs.events.RepairedAt(id, rs.shared(t)).UnixMilli() {
			_ = rs.distrust(t) // the pin holds even if it cannot be saved, and the next start makes it again
		}
	}
	return rs.loadRepaired()
}

// openRepair prepares this replica for a repair that has not read anything yet. It reports whether the repair must compare all data, even
// if it is incremental.
func (rs *repairService) openRepair(note *repairNote) (allData bool) {
	// This check only starts the recovery early. The same check at the end of the repair decides whether the repair counts.
	_ = rs.engine.CheckFiles(note.Tables...)
	for _, id := range note.Tables {
		allData = rs.pins.Begin(id, note.ID) || rs.mayHavePurgedEarly(id) || allData
	}
	return allData
}

// mayHavePurgedEarly reports whether a table may have purged a tombstone that no repair has seen. The deleted row may then be among the
// repaired data of another replica, which an incremental repair would not compare.
func (rs *repairService) mayHavePurgedEarly(id schema.UUID) bool {
	t := rs.Schema().ByID.At(id)
	if t == nil {
		return false
	}
	// A table that waits for repairs is checked too, because the node may have run with "tombstone_gc: timeout" until lately.
	unseen := rs.events.RepairedAt(id, rs.shared(t)).Add(-autorepair.Slack(t)).Unix()
	if rs.ledger.ByTime(t) {
		unseen = min(unseen, rs.pins.Limit(id))
	}
	return unseen <= rs.clock.Trusted().Unix()-int64(t.Options.GCGraceSeconds)
}

// followGrace distrusts each table that has purged tombstones by their age alone, and now gets a longer gc_grace_seconds. The new value no
// longer shows what the table may have purged.
func (rs *repairService) followGrace(old, next *schema.Snapshot) {
	for was, t := range next.ByID.Diff(old.ByID) {
		if was != nil && t != nil && was.Options.GCGraceSeconds < t.Options.GCGraceSeconds && rs.ledger.ByTime(was) {
			_ = rs.distrust(t) // the pin holds even if it cannot be saved
		}
	}
}

// open announces an operator's repair to the replicas, and finds out whether it must compare all data.
func (c *repairCommand) open(ctx context.Context, sessions []*repairSession) {
	replies, err := c.ask(ctx, sessions, opening)
	c.allData = err != nil || slices.ContainsFunc(replies, func(b []byte) bool { return string(b) == "true" })
}
