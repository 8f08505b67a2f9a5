package tableevents

import (
	"errors"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// This file tells which data look older than a table's last repair, although that repair has not seen them.

// BackdatedBelow returns the timestamp below which a write that arrives now looks older than a repair. The repair may still be running.
// The result "ok" is false if no write can look so.
func (g *Log) BackdatedBelow(t *schema.Table, at token.Token) (micros int64, ok bool) {
	last := max(g.Records().Millis(RepairOpened, t.ID), g.repairs.At(t.ID, at).UnixMilli())
	if reported, ok := g.elsewhere.Load(t.ID); ok {
		last = max(last, reported.(time.Time).UnixMilli())
	}
	if g.ByTime {
		last = g.Clock.Trusted().UnixMilli()
	}
	return last*1000 - autorepair.Slack(t).Microseconds(), last > 0
}

// NoteAbout records that a frequent event happens now. It records a time up to a minute later, so that most calls write nothing.
func (g *Log) NoteAbout(kind Kind, table schema.UUID) error {
	now := g.Clock.Trusted()
	if now.UnixMilli() <= g.Records().Millis(kind, table) {
		return nil
	}
	return g.Note(kind, now.Add(time.Minute).UnixMilli(), table)
}

// SpreadBefore returns a time in microseconds. All data that have arrived in some ranges before that time have reached all replicas, or are
// no longer expected to.
func (g *Log) SpreadBefore(t *schema.Table, ranges token.Ranges) int64 {
	return g.repairedBefore(t, g.RepairedAt(t.ID, ranges), 0) * 1e6
}

// UntracedUntil returns the time of the kind Untraced for a table.
func (f Records) UntracedUntil(table schema.UUID) int64 {
	return max(f.Millis(Untraced, table), f.Millis(Untraced, schema.UUID{}))
}

// NoteBackdatedLost records that the entries of package backdated may be incomplete.
func (g *Log) NoteBackdatedLost() (err error) {
	f := g.Records()
	for id := range f[Backdated].Keys() {
		err = errors.Join(err, g.Note(Untraced, f.Millis(Backdated, id), id))
	}
	return err
}

// HasBackdatedOn reports whether another node has imported rows or taken backdated writes since the last repair of a range.
func (g *Log) HasBackdatedOn(theirs Records, t *schema.Table, r token.Range) bool {
	table := t.ID
	last := max(theirs.Millis(Imported, table), theirs.Millis(Backdated, table), theirs.UntracedUntil(table))
	if last == 0 {
		return false
	}
	// A range without a repair counts too. The node may have lost its record of repairs, or the table may later purge tombstones by age.
	oldest, _ := theirs.ledger(table).Times(table, token.Union(g.Partitioner, r))
	return last >= oldest.UnixMilli()
}
