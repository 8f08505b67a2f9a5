package tableevents

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// This file keeps what a node tells a replica that has lost tombstones (see package refill).

// PurgeMark returns the highest write timestamp of a table's tombstones that are known to have been purged, or row.NoTimestamp.
func (f Records) PurgeMark(table schema.UUID) int64 {
	if !f[purgeMark].Has(table) {
		return row.NoTimestamp
	}
	return f.Millis(purgeMark, table)
}

// NotePurge raises a table's PurgeMark durably. On a full disk, the new mark waits in memory, because a purge is a way to get room.
func (g *Log) NotePurge(ctx context.Context, table schema.UUID, timestamp int64) (err error) {
	g.loading.Lock()
	defer g.loading.Unlock()
	known := g.Records()
	if !g.loaded { // compactions and imports begin before Load
		if known, err = g.stored(ctx); err != nil {
			return err
		}
	}
	if saved, ok := g.savedMarks.Load(table); ok && timestamp <= saved.(int64) {
		return nil
	}
	timestamp = max(timestamp, known.PurgeMark(table))
	if err = cmp.Or(g.storeMark(table, timestamp), g.Engine.Sync()); err == nil {
		g.savedMarks.Store(table, timestamp)
	} else if vfs.IsFull(err) {
		return nil
	}
	return err
}

// storeMark writes a mark unless a higher one is known.
func (g *Log) storeMark(table schema.UUID, timestamp int64) error {
	return g.noteValue(purgeMark, timeValue(timestamp), func(f Records, id schema.UUID) bool { return timestamp >= f.PurgeMark(id) }, table)
}

// NoteRestored records that an operator may have replaced the files of a table. The record ends with the table's pin Everything.
func (g *Log) NoteRestored(table schema.UUID) error { return g.Note(restored, 1, table) }

// IncompleteOn returns the ranges of a table in which a node may lack rows until their next repair. An older version does not record why
// it has pinned a table, so each such pin counts.
func (g *Log) IncompleteOn(theirs Records, table schema.UUID, olderVersion bool) token.Ranges {
	var list token.Ranges
	if bare := theirs.Millis(JoinedBare, schema.UUID{}); bare > 0 {
		list = token.Union(g.Partitioner, token.Range{})
		for _, x := range theirs.repairs(table) {
			if x.At.UnixMilli() >= bare {
				list = list.Without(x.Ranges)
			}
		}
	}
	for _, pin := range g.pinsIn(theirs, table) {
		if pinsEverything(pin) && (olderVersion || theirs[restored].Has(table)) {
			list = append(list, pin.Ranges...)
		}
	}
	return token.Union(g.Partitioner, list...)
}

// retired lists the kinds of records in which the versions of format 11 describe the arrival of rows.
var retired = []Kind{"import unkept", "repair opened", "backdated", "untraced", "missed writes", "unconfirmed writes"}

// TakeOver must be called after a version has run that keeps no purge marks. That version may have purged any tombstone of the given
// tables that was written until now.
func (g *Log) TakeOver(tables []*schema.Table) (err error) {
	for _, t := range tables {
		if err = errors.Join(err, g.cover(t.ID)); slices.ContainsFunc(g.pinsIn(g.Records(), t.ID), pinsEverything) {
			err = errors.Join(err, g.NoteRestored(t.ID))
		}
	}
	for _, kind := range retired {
		for id := range g.Records()[kind].Keys() {
			err = errors.Join(err, g.remove(id, kind))
		}
	}
	return err
}

// cover raises a table's mark above all that this node has of the table, and above the timestamps that clocks have given so far.
func (g *Log) cover(table schema.UUID) error {
	highest, now := g.Engine.MaxTimestamp(table), g.Clock.Latest().UnixMicro()
	if highest >= row.Timeless { // the table's timestamps may be nanoseconds
		now *= 1000
	}
	return g.storeMark(table, max(highest, now))
}

// HadOlderPeer reports whether an earlier release has recorded a peer without purge marks. The marks then prove nothing until EndOlderPeers.
func (f Records) HadOlderPeer() bool { return f[olderPeer].Has(schema.UUID{}) }

// EndOlderPeers must be called when all nodes keep purge marks. It raises the marks above all that older versions may have purged.
func (g *Log) EndOlderPeers(tables []*schema.Table) error {
	if !g.Records().HadOlderPeer() {
		return nil
	}
	for _, t := range tables {
		if err := g.cover(t.ID); err != nil {
			return err
		}
	}
	return g.remove(schema.UUID{}, olderPeer)
}
