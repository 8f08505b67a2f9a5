// Package tableevents remembers when each table was truncated, dropped, imported into and repaired. A node stores some writes for later,
// such as hints and logged batches. It checks these records before it applies such a write, so that deleted rows stay deleted.
package tableevents

import (
	"context"
	"encoding/binary"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// PaxosKept is the least time for which the Paxos state of a partition stays on disk. Ballots that are older than this are refused, so
// removing the state breaks no promise. Source: SystemKeyspace.legacyPaxosTtlSec.
const PaxosKept = 3 * time.Hour

// Log holds the table events that one node knows of. Set its exported fields before calling Load. It is safe for concurrent use.
type Log struct {
	Engine      *storage.Engine
	Table       *schema.Table // system.local
	Partitioner token.Partitioner
	Clock       *clock.Clock
	// ByTime is set if tombstone_gc is timeout, so that tombstones are purged by their age alone.
	ByTime bool
	// Exists reports whether the schema has a table.
	Exists func(table schema.UUID) bool
	// AllowsAddenda reports whether all nodes can read the records of single repairs. It may be nil.
	AllowsAddenda func() bool

	// This is what Log.Mark returned when the node last started. Hints and batches from before that start have earlier times, and all
	// others have later times.
	started int64

	// mu is held while a change is made in memory (Log.known or Log.repairs) and written to system.local. So the changes reach both places
	// in the same order.
	mu longlock.Disk
	// loading is held during Load and NotePurge, and guards the flag "loaded".
	loading longlock.Disk
	loaded  bool
	// This pointer holds all records except the repairs.
	known atomic.Pointer[Records]
	// This ledger holds the time at which each range was repaired. It differs from the repair scheduler's ledger in two ways. Its entries
	// do not expire. It also includes the repair records of other nodes, if this node has taken over their data.
	repairs autorepair.Ledger
	// addenda has an entry for each table whose repairs may be stored singly. It is nil before Load, and mu guards it.
	addenda map[schema.UUID]*addenda
	// This map holds the newest repair that other nodes have reported for each table. The key is the table's id, and the value is the
	// repair's time.Time.
	elsewhere sync.Map
	// savedMarks holds, by table id, a purge mark that is known to be on disk. The one in Log.known may not be.
	savedMarks sync.Map
	// forgetDue is the value of the node's counter from which a drop makes the Log forget old drops again.
	forgetDue atomic.Int64
}

func (g *Log) column() schema.ColumnID { return g.Table.ByName["truncated_at"].ID }

// stored reads all records from system.local.
func (g *Log) stored(ctx context.Context) (Records, error) {
	open := request.KeyBound{Open: true}
	it, err := g.Engine.Read(ctx, &request.Read{Table: g.Table, Range: request.KeyRange{Start: open, End: open}})
	if err != nil {
		return nil, err
	}
	defer it.Close()
	all := Records{}
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			all.add(Kind(it.Key()), x, g.column(), g.Clock.Earliest().Unix())
			// Advance the node's counter past the stored timestamps, because the clock's own file may be lost or may not match them.
			for _, c := range x.CellsOf(g.column()) {
				g.Clock.Pass(c.Timestamp)
			}
		}
	}
	return all, it.Err()
}

// Load takes over the records of the node's previous run.
func (g *Log) Load(ctx context.Context) error {
	g.loading.Lock()
	defer g.loading.Unlock()
	all, err := g.stored(ctx)
	if err != nil {
		return err
	}
	g.loadRepairs(all)
	for _, kind := range []Kind{Truncated, Dropped} {
		for id := range all[kind].Keys() {
			g.Clock.Pass(all.Millis(kind, id) * 1000)
		}
	}
	delete(all, repaired)
	g.started, g.loaded = g.Mark(), true
	g.known.Store(&all)
	g.forgetOldDrops()
	_ = g.noteForgotten(0) // a full disk must not stop the start
	return nil
}

// Mark returns the current value of the node's counter in milliseconds, to be passed to Note. Every write that the node stores from now
// on, such as a hint or a batch, gets a later time.
func (g *Log) Mark() int64 {
	millis := g.Clock.Count() / 1000
	g.Clock.Pass((millis + 1) * 1000)
	return millis
}

// NoteFirstStart records the metadata epoch and the schema epoch when this node first starts in a cluster. The node cannot have missed a
// truncation or a drop from before that time. Later calls do nothing.
func (g *Log) NoteFirstStart(generation, epoch, schemaEpoch uint64) error {
	if g.Records().Millis(TruncationBegun, schema.UUID{}) != 0 {
		return nil
	}
	return errors.Join(g.Note(firstSchema, int64(schemaEpoch), schema.UUID{}),
		g.NoteMoment(TruncationBegun, Moment{uint32(generation), epoch, g.started}, schema.UUID{}))
}

// NoteMoment records that a TRUNCATE of a table has begun or completed, unless the same step of a later TRUNCATE is already recorded.
func (g *Log) NoteMoment(kind Kind, m Moment, table schema.UUID) error {
	return g.noteValue(kind, m.value(), func(f Records, id schema.UUID) bool { return m.after(f.Moment(kind, id)) }, table)
}

// Records returns all of this node's records except the repairs.
func (g *Log) Records() Records {
	if f := g.known.Load(); f != nil {
		return *f
	}
	return nil
}

// Note records the time of an event for some tables, unless a later time is already recorded. It does not wait for the disk.
func (g *Log) Note(kind Kind, millis int64, tables ...schema.UUID) error {
	return g.noteWith(kind, nil, millis, tables...)
}

// noteWith records the time of an event as Note does. It also stores the bytes "head" at the start of the record's value.
func (g *Log) noteWith(kind Kind, head []byte, millis int64, tables ...schema.UUID) error {
	value := timeValue(millis)
	copy(value, head)
	return g.noteValue(kind, value, func(f Records, id schema.UUID) bool { return millis >= f.Millis(kind, id) }, tables...)
}

// noteValue stores a value for each of the tables for which isNews returns true.
func (g *Log) noteValue(kind Kind, value []byte, isNews func(Records, schema.UUID) bool, tables ...schema.UUID) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	next := Records{}
	maps.Copy(next, g.Records())
	var err error
	for _, id := range tables {
		if isNews(next, id) {
			next[kind] = next[kind].With(id, string(value))
			err = errors.Join(err, g.store(kind, id, value))
		}
	}
	g.known.Store(&next)
	return err
}

// remove deletes a table's records of the given kinds.
func (g *Log) remove(table schema.UUID, kinds ...Kind) (err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	next := maps.Clone(g.Records())
	for _, kind := range kinds {
		if next[kind].Has(table) {
			next[kind], err = next[kind].Without(table), errors.Join(err, g.store(kind, table, nil))
		}
	}
	g.known.Store(&next)
	return err
}

// store writes the value of one record to system.local. A nil value deletes the record.
func (g *Log) store(kind Kind, table schema.UUID, value []byte) error {
	var b request.Builder
	b.Reset(g.Table, []byte(kind), g.Partitioner.Token([]byte(kind)))
	b.Row(nil)
	c := row.Cell{Column: g.column(), Path: table[:], Value: value, Timestamp: g.Clock.Count(), Local: row.NoLocal}
	if value == nil {
		c.Local = g.Clock.Latest().Unix()
	}
	b.Cell(c)
	_, err := g.Engine.Apply([]request.Mutation{b.Mutation()})
	return err
}

// NoteDrop records that a table was dropped at the given time, which comes from Mark. A new table with the same id must get none of the
// writes that were stored for the old table before that time.
func (g *Log) NoteDrop(d Drop, at int64) error {
	table, head := d.Table, binary.BigEndian.AppendUint64(nil, d.Epoch)
	if d.Exact {
		head = append(head, 1)
	}
	err := g.noteWith(Dropped, head, max(at, g.Records().Millis(Dropped, table)), table)
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.repairs.Repairs(table)) == 0 {
		return err
	}
	g.repairs.Forget(func(id schema.UUID) bool { return id != table })
	return errors.Join(err, g.removeAddendaLocked(table), g.store(repaired, table, nil))
}

// Truncations returns the entries of system.local.truncated_at, by table id. As in Cassandra, a table that is no longer in the schema has
// no entry.
func (g *Log) Truncations(s *schema.Snapshot) map[schema.UUID][]byte {
	all := map[schema.UUID][]byte{}
	for id, value := range g.Records()[Truncated].All() {
		if s.ByID.Has(id) {
			all[id] = []byte(value)
		}
	}
	return all
}

// Recall adds a repair to the records in memory, without writing it to system.local. It is meant for repairs that older versions have
// already stored in another place.
func (g *Log) Recall(table schema.UUID, r autorepair.Repaired) { g.repairs.Record(table, r) }

// RepairedAt returns the time since which all the given ranges of a table have been repaired, or the zero time.
func (g *Log) RepairedAt(table schema.UUID, ranges token.Ranges) time.Time {
	oldest, _ := g.repairs.Times(table, ranges)
	return oldest
}

// EmptiedAt returns the time of a table's last truncation or drop, in the unit of Mark. It returns 0 if there was none.
func (g *Log) EmptiedAt(table schema.UUID) int64 { return g.Records().EmptiedAt(table) }

// repairedBefore returns a cutoff time in Unix seconds, given the time of a token's last repair. The token's tombstones may have been
// purged if they are older than the cutoff. Every write from before the cutoff has reached all replicas, or is no longer expected to reach
// them.
//
// If the table's tombstones are purged by age alone, the cutoff depends on gc_grace_seconds. The duration "least" is then used in place of
// gc_grace_seconds if it is longer.
func (g *Log) repairedBefore(t *schema.Table, repaired time.Time, least time.Duration) int64 {
	at := max(repaired.Add(-autorepair.Slack(t)).Unix(), 0)
	if grace := time.Duration(t.Options.GCGraceSeconds) * time.Second; g.ByTime || grace == 0 {
		at = max(at, g.Clock.Trusted().Add(-max(grace, least)).Unix())
	}
	return at
}

// Purged returns a time in Unix seconds. A write from before that time must not be applied again, because a tombstone that hides the write
// may have been purged. The parameter "shared" is true if the token has more than one replica.
func (g *Log) Purged(t *schema.Table, at token.Token, shared bool) int64 {
	now, grace := g.Clock.Trusted(), time.Duration(t.Options.GCGraceSeconds)*time.Second
	before := g.repairedBefore(t, g.repairs.At(t.ID, at), PaxosKept)
	if !shared {
		before = max(before, now.Add(-PaxosKept).Unix())
	}
	return min(before, now.Add(-grace).Unix())
}

// PurgedAnywhere returns a cutoff time in Unix seconds. Older tombstones may have been purged somewhere in the table. Unlike Purged, the
// method also works on a node that is not a replica. Such a node knows only the newest repair of the table as a whole.
func (g *Log) PurgedAnywhere(t *schema.Table) int64 {
	_, newest := g.repairs.Times(t.ID, token.Union(g.Partitioner, token.Range{}))
	if at, ok := g.elsewhere.Load(t.ID); ok && at.(time.Time).After(newest) {
		newest = at.(time.Time)
	}
	return min(g.repairedBefore(t, newest, 0), g.Clock.Trusted().Unix()-int64(t.Options.GCGraceSeconds))
}
