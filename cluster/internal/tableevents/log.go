// Package tableevents remembers when each table was truncated, dropped, imported into and repaired. Whatever has kept a
// write for later asks here before it applies the write, so that deleted rows stay deleted.
package tableevents

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/internal/replica"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Log holds the events of one node. Its exported fields are set before Load. It is safe for concurrent use.
type Log struct {
	Engine      *storage.Engine
	Table       *schema.Table // system.local
	Partitioner token.Partitioner
	Clock       *clock.Clock
	ByTime      bool // tombstone_gc: timeout

	// started is a mark of this run's start: after all that earlier runs have kept, and before all that this one keeps.
	started int64

	mu    sync.Mutex              // orders the changes of known and repairs with their writes
	known atomic.Pointer[Records] // without the repairs
	// repairs does not expire as the node's ledger does, and includes the repairs of the nodes whose data this one took.
	repairs autorepair.Ledger
	// elsewhere has the newest repair of each table that other nodes told of: id to time.Time.
	elsewhere sync.Map
}

// A drop is remembered for the default of gc_grace_seconds. Clocks may leap that far, so the newest drops stay at any age.
const (
	dropKept  = 10 * 24 * time.Hour
	dropsKept = 1000
)

func (g *Log) column() schema.ColumnID { return g.Table.ByName["truncated_at"].ID }

// Load reads what is stored.
func (g *Log) Load(ctx context.Context) error {
	open := request.KeyBound{Open: true}
	it, err := g.Engine.Read(ctx, &request.Read{Table: g.Table, Range: request.KeyRange{Start: open, End: open}})
	if err != nil {
		return err
	}
	defer it.Close()
	all := Records{}
	for it.NextPartition() {
		for x := it.NextRow(); x != nil; x = it.NextRow() {
			all.add(Kind(it.Key()), x, g.column(), g.Clock.Earliest().Unix())
			for _, c := range x.CellsOf(g.column()) { // the clock's own file may be lost, or newer than these
				g.Clock.Pass(c.Timestamp)
			}
		}
	}
	if err := it.Err(); err != nil {
		return err
	}
	for id := range all[repaired].Keys() {
		for _, x := range all.repairs(id) {
			g.repairs.Record(id, x)
		}
	}
	for _, kind := range []Kind{Truncated, Dropped} {
		for id := range all[kind].Keys() {
			g.Clock.Pass(all.Millis(kind, id) * 1000)
		}
	}
	delete(all, repaired)
	g.started = g.Mark()
	g.forgetOldDrops(all)
	g.known.Store(&all)
	return nil
}

func (g *Log) forgetOldDrops(all Records) {
	newestFirst := slices.SortedFunc(all[Dropped].Keys(), func(a, b schema.UUID) int { return cmp.Compare(all.Millis(Dropped, b), all.Millis(Dropped, a)) })
	for _, id := range newestFirst[min(dropsKept, len(newestFirst)):] {
		// A full disk must not stop the start. The next one tries again.
		if g.started-all.Millis(Dropped, id) > dropKept.Milliseconds() && g.store(Dropped, id, nil) == nil {
			all[Dropped] = all[Dropped].Without(id)
		}
	}
}

// Mark returns the present time for Note. The writes that the node keeps from now on are later.
func (g *Log) Mark() int64 {
	millis := g.Clock.Count() / 1000
	g.Clock.Pass((millis + 1) * 1000)
	return millis
}

// NoteFirstStart remembers the first start with other nodes, by the epochs of the metadata and of the schema. Truncations
// and drops from before it were not missed.
func (g *Log) NoteFirstStart(generation, epoch, schemaEpoch uint64) error {
	if g.Records().Millis(TruncationBegun, schema.UUID{}) != 0 {
		return nil
	}
	return errors.Join(g.Note(firstSchema, int64(schemaEpoch), schema.UUID{}),
		g.NoteMoment(TruncationBegun, Moment{uint32(generation), epoch, g.started}, schema.UUID{}))
}

// NoteMoment remembers a step of a TRUNCATE, unless that of a later one is known.
func (g *Log) NoteMoment(kind Kind, m Moment, table schema.UUID) error {
	return g.noteValue(kind, m.value(), func(f Records, id schema.UUID) bool { return m.after(f.Moment(kind, id)) }, table)
}

// Records returns what is known, without the repairs.
func (g *Log) Records() Records {
	if f := g.known.Load(); f != nil {
		return *f
	}
	return nil
}

// Note remembers a time for some tables, unless a later one is known. It does not wait for the disk.
func (g *Log) Note(kind Kind, millis int64, tables ...schema.UUID) error {
	return g.noteWith(kind, nil, millis, tables...)
}

// noteWith is Note for a value that begins with head.
func (g *Log) noteWith(kind Kind, head []byte, millis int64, tables ...schema.UUID) error {
	value := timeValue(millis)
	copy(value, head)
	return g.noteValue(kind, value, func(f Records, id schema.UUID) bool { return millis >= f.Millis(kind, id) }, tables...)
}

// noteValue remembers a value for the tables for which it is news.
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

// store writes a value, or deletes it for nil.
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

// NoteDrop remembers that a table is gone. A new table with its id must get none of the writes that were kept for it
// before a mark.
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
	return errors.Join(err, g.store(repaired, table, nil))
}

// Truncations returns the values of system.local.truncated_at, by the ids of tables. As in Cassandra, a table that has
// left the schema has none.
func (g *Log) Truncations(s *schema.Snapshot) map[schema.UUID][]byte {
	all := map[schema.UUID][]byte{}
	for id, value := range g.Records()[Truncated].All() {
		if s.ByID.Has(id) {
			all[id] = []byte(value)
		}
	}
	return all
}

// Recall takes a repair that is stored elsewhere, as earlier versions did.
func (g *Log) Recall(table schema.UUID, r autorepair.Repaired) { g.repairs.Record(table, r) }

// EmptiedAt returns the mark of a table's last truncation or drop; 0 for never.
func (g *Log) EmptiedAt(table schema.UUID) int64 { return g.Records().EmptiedAt(table) }

// LowerRepairs sets the repairs back that a clock which was ahead has recorded after a time.
func (g *Log) LowerRepairs(to time.Time) (err error) {
	tables, _ := g.repairs.Lower(to)
	for _, table := range tables {
		err = errors.Join(err, g.NoteRepairs(table))
	}
	return err
}

// NoteRepairs remembers repairs among all replicas.
func (g *Log) NoteRepairs(table schema.UUID, list ...autorepair.Repaired) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, x := range list {
		g.repairs.Record(table, x)
	}
	b, _ := json.Marshal(g.repairs.Repairs(table)) // it has nothing that could fail
	return g.store(repaired, table, b)
}

// repairedBefore returns the time, in Unix seconds, before which all replicas have each write to a token or are given up on.
// Only tombstones from before it can have been purged. Where they go by time alone, the time is at least least ago.
func (g *Log) repairedBefore(t *schema.Table, repaired time.Time, least time.Duration) int64 {
	at := max(repaired.Add(-autorepair.Slack(t)).Unix(), 0)
	if grace := time.Duration(t.Options.GCGraceSeconds) * time.Second; g.ByTime || grace == 0 {
		at = max(at, g.Clock.Trusted().Add(-max(grace, least)).Unix())
	}
	return at
}

// Purged returns the time, in Unix seconds, before which a write must not be applied again, because a tombstone that hides
// it may be gone. shared says that the token has several replicas.
func (g *Log) Purged(t *schema.Table, at token.Token, shared bool) int64 {
	now, grace := g.Clock.Trusted(), time.Duration(t.Options.GCGraceSeconds)*time.Second
	before := g.repairedBefore(t, g.repairs.At(t.ID, at), replica.PaxosKept)
	if !shared {
		before = max(before, now.Add(-replica.PaxosKept).Unix())
	}
	return min(before, now.Add(-grace).Unix())
}

// PurgedAnywhere is like Purged for a node that need not be a replica. It knows only of the table as a whole.
func (g *Log) PurgedAnywhere(t *schema.Table) int64 {
	_, newest := g.repairs.Times(t.ID, token.Union(g.Partitioner, token.Range{}))
	if at, ok := g.elsewhere.Load(t.ID); ok && at.(time.Time).After(newest) {
		newest = at.(time.Time)
	}
	return min(g.repairedBefore(t, newest, 0), g.Clock.Trusted().Unix()-int64(t.Options.GCGraceSeconds))
}
