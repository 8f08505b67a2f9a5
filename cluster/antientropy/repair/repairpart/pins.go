package repairpart

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// This file decides when a node pins tombstones, which then stay until a later repair (see autorepair.Pin).

// Shared returns the ranges of a table that this node replicates together with other nodes.
func (rt *Retention) Shared(t *schema.Table) token.Ranges {
	if p := rt.opts.Cluster.PlacementOf(t); p != nil && p.Strategy.Kind != ring.Local {
		return rt.ledger.Shared(p)
	}
	return nil
}

// Pin implements storage.Hooks.Pin.
func (rt *Retention) Pin(t *schema.Table, from int64) (arrived func(), err error) {
	shared := rt.Shared(t)
	if len(shared) == 0 || slices.Contains(unscheduled, t.Keyspace) {
		return func() {}, nil
	}
	return rt.ledger.Pins.Add(t.ID, from, shared)
}

// Delayed implements storage.Hooks.Delayed. The ledger allows for a short delay by itself. A tombstone that is past gc_grace_seconds can
// only come from the repair of another replica, which keeps it for as long as necessary. If the receiver pinned it too, the replicas
// would hand it to each other forever.
func (rt *Retention) Delayed(t *schema.Table, from int64) bool {
	age := rt.opts.Clock.Trusted().Unix() - from
	return age > int64(autorepair.Slack(t)/time.Second) && age <= int64(t.Options.GCGraceSeconds)
}

// distrust makes all data of some tables count as not repaired, because data were lost or replaced.
func (rt *Retention) distrust(tables ...*schema.Table) error {
	for _, t := range tables {
		arrived, err := rt.Pin(t, autorepair.Everything)
		if err != nil {
			return err
		}
		arrived()
	}
	return nil
}

// NoteRestored distrusts some tables whose files an operator may have replaced. Until their next repair, no other replica may take a row for
// deleted because this node lacks it.
func (rt *Retention) NoteRestored(events *tableevents.Log, tables []*schema.Table) error {
	err := rt.distrust(tables...)
	for _, t := range tables {
		if rt.ledger.Pins.Limit(t.ID) == autorepair.Everything {
			err = errors.Join(err, events.NoteRestored(t.ID))
		}
	}
	return err
}

// Refilled is called before a table serves ranges again in which it had lost rows.
func (rs *Service) Refilled(t *schema.Table) error {
	if t.ID == localdata.EventsID { // the pins of all tables were stored there
		return rs.opts.Retention.distrust(rs.opts.Engine.Tables()...)
	}
	return rs.opts.Retention.distrust(t)
}

// Load reads the records of table events, the pins and the ledger. The ledger comes last, because it allows compactions to purge.
func (rs *Service) Load() error {
	if err := rs.opts.Events.Load(rs.opts.Life); err != nil {
		return err
	}
	rs.opts.Retention.ledger.Pins.Load(rs.opts.Events.Pins())
	// An older version records its imports, but pins nothing.
	records := rs.opts.Events.Records()
	for id := range records[tableevents.Imported].Keys() {
		t := rs.opts.Cluster.Schema().ByID.At(id)
		if t != nil && records.Millis(tableevents.Imported, id) >= rs.opts.Events.RepairedAt(id, rs.opts.Retention.Shared(t)).UnixMilli() {
			_ = rs.opts.Retention.distrust(t) // the pin holds even if it cannot be saved, and the next start makes it again
		}
	}
	return rs.loadRepaired()
}

// openRepair prepares this replica for a repair that has not read anything yet. It returns the tables in which the repair must compare all
// data, even if it is incremental.
func (rs *Service) openRepair(note *Note) (allData []schema.UUID) {
	// This check only starts the recovery early. The same check at the end of the repair decides whether the repair counts.
	_ = rs.opts.Engine.CheckFiles(note.Tables...)
	for _, id := range note.Tables {
		if rs.opts.Retention.ledger.Pins.Begin(id, note.ID) || rs.mayHavePurgedEarly(id, token.Union(rs.opts.Partitioner, note.Ranges...)) {
			allData = append(allData, id)
		}
	}
	return allData
}

// mayHavePurgedEarly reports whether a table may have purged a tombstone that no repair has seen. The deleted row may then be among the
// repaired data of another replica, which an incremental repair would not compare.
func (rs *Service) mayHavePurgedEarly(id schema.UUID, ranges token.Ranges) bool {
	t := rs.opts.Cluster.Schema().ByID.At(id)
	if t == nil {
		return false
	}
	// A table that waits for repairs is checked too, because the node may have run with "tombstone_gc: timeout" until lately.
	unseen := rs.opts.Events.RepairedAt(id, ranges).Add(-autorepair.Slack(t)).Unix()
	if rs.opts.Retention.ledger.ByTime(t) {
		unseen = min(unseen, rs.opts.Retention.ledger.Pins.Limit(id))
	}
	return unseen <= rs.opts.Clock.Trusted().Unix()-int64(t.Options.GCGraceSeconds)
}

// FollowGrace distrusts each table that has purged tombstones by their age alone, and now gets a longer gc_grace_seconds. The new value no
// longer shows what the table may have purged.
func (rt *Retention) FollowGrace(old, next *schema.Snapshot) {
	for was, t := range next.ByID.Diff(old.ByID) {
		if was != nil && t != nil && was.Options.GCGraceSeconds < t.Options.GCGraceSeconds && rt.ledger.ByTime(was) {
			_ = rt.distrust(t) // the pin holds even if it cannot be saved
		}
	}
}

// open announces an operator's repair to the replicas, and finds out in which tables it must compare all data.
func (c *repairCommand) open(ctx context.Context, sessions []*repairSession) {
	replies, err := c.ask(ctx, sessions, opening)
	c.allData = map[schema.UUID]bool{}
	for _, t := range c.tables {
		c.allData[t.ID] = err != nil
	}
	for _, b := range replies {
		var tables []schema.UUID
		_ = json.Unmarshal(b, &tables) // the list comes from json.Marshal
		for _, id := range tables {
			c.allData[id] = true
		}
	}
}
