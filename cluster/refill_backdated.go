package cluster

import (
	"errors"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/backdated"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// This file decides which writes a node records as backdated, and for how long (see package backdated).

// arriving implements storage.Hooks.Arriving.
func (rf *refillService) arriving(ms []request.Mutation) error {
	if rf.opts.Dir == "" || !rf.HasPeers() {
		return nil
	}
	for i := range ms {
		m, t := &ms[i], ms[i].Table
		misleads := func(below int64) bool { return m.Stats.MinTimestamp < below || m.Stats.MaxTimestamp >= row.Timeless }
		// Without a grace, every write counts as old right after its arrival, and package missed protects it. A view gets its rows from each
		// replica of its base table.
		if t.Options.GCGraceSeconds == 0 || t.View != nil || !misleads(rf.clock.Trusted().Add(-autorepair.Slack(t)).UnixMicro()) {
			continue
		}
		below, ok := rf.events.BackdatedBelow(t, m.Token)
		if !ok || !misleads(below) {
			continue
		}
		if err := rf.backdated.Add(m, below); err != nil {
			return err
		}
		if err := rf.events.NoteAbout(tableevents.Backdated, t.ID); err != nil {
			return err
		}
	}
	return nil
}

// recordTables holds the ids of the local tables that tell a row which only this node has from a deleted row.
var recordTables = []schema.UUID{eventsID, schema.TableID("system", backdated.TableName)}

// flushFirst implements storage.Hooks.FlushFirst.
func (rf *refillService) flushFirst(t *schema.Table) []schema.UUID {
	if schema.IsOwnSystem(t.Keyspace) || !rf.HasPeers() {
		return nil
	}
	return recordTables
}

// noteLostRecords is called for each table that has lost rows. Two local tables hold the records of late arrivals, which no other node
// can give back.
func (rf *refillService) noteLostRecords(t *schema.Table) (err error) {
	switch t.ID {
	case eventsID:
		err = rf.events.Note(tableevents.Untraced, rf.clock.Trusted().UnixMilli(), schema.UUID{})
	case rf.backdated.Table.ID:
		err = rf.events.NoteBackdatedLost()
	default:
		return nil
	}
	return errors.Join(err, rf.engine.FlushEssential(rf.life))
}

// sweepBackdated forgets each hour the backdated writes that repairs have spread. The function "shared" returns the ranges of a table that
// have other replicas.
func (rf *refillService) sweepBackdated(shared func(*schema.Table) token.Ranges) {
	spread := func(id schema.UUID) int64 {
		if t := rf.Schema().ByID.At(id); t != nil && (len(shared(t)) > 0 || rf.Joining()) {
			return rf.events.SpreadBefore(t, shared(t))
		}
		return rf.clock.Earliest().UnixMicro()
	}
	for backoff.Sleep(rf.life, time.Hour) == nil {
		if err := rf.backdated.Sweep(rf.life, spread); err != nil && rf.life.Err() == nil {
			rf.opts.Log.Warn("The records of backdated writes were not removed", slog.Any("reason", err))
		}
	}
}
