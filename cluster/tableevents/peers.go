package tableevents

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/upkeep"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// Fetch returns what another node remembers.
func (g *Log) Fetch(ctx context.Context, c *coordinator.Coordinator, n *ring.Node) (Records, error) {
	all, open := Records{}, request.KeyBound{Open: true}
	return all, c.ScanNode(ctx, n, g.Table, request.KeyRange{Start: open, End: open}, coordinator.AskData, func(p *answer.Partition) error {
		for _, u := range p.Items {
			if u.Row != nil {
				all.add(Kind(p.Key), u.Row, g.column())
			}
		}
		return nil
	})
}

// Learn takes over the truncations and drops from before this node's time.
func (g *Log) Learn(theirs Records) (err error) {
	for _, kind := range []Kind{Truncated, Dropped} {
		for id := range theirs[kind].Keys() {
			if g.Records().Millis(kind, id) == 0 { // else its own time is the right one, whatever the other clock said
				err = errors.Join(err, g.Note(kind, theirs.Millis(kind, id), id))
			}
		}
	}
	for id := range theirs[TruncationCompleted].Keys() {
		if at := theirs.Millis(TruncationCompleted, id); at > g.Records().Millis(TruncationCompleted, id) {
			err = errors.Join(err, g.Note(TruncationCompleted, at, id))
		}
	}
	for id := range theirs[repaired].Keys() {
		for _, x := range theirs.repairs(id) {
			if at, ok := g.elsewhere.Load(id); !ok || x.At.After(at.(time.Time)) {
				g.elsewhere.Store(id, x.At)
			}
		}
	}
	return err
}

// MissedTruncation returns the time of the last TRUNCATE of a table if this node was there and has no trace of it; else 0.
func (g *Log) MissedTruncation(table schema.UUID) int64 {
	f := g.Records()
	if at := f.Millis(TruncationCompleted, table); at > max(f.Millis(TruncationBegun, table), f.Millis(TruncationBegun, schema.UUID{})) {
		return at
	}
	return 0
}

// MissedDrop returns a drop of a table that other nodes have seen and this one has not, although it was there; or nil.
func (g *Log) MissedDrop(others []Records, table schema.UUID) *Drop {
	own := g.Records()
	for _, f := range others {
		if d := f.Drop(table); d.Exact && d.Epoch > own.Drop(table).Epoch && f.Millis(Dropped, table) > own.Millis(TruncationBegun, schema.UUID{}) {
			return &d
		}
	}
	return nil
}

// NoteCaughtUp records that a table and its views were emptied for the results of MissedTruncation and MissedDrop. It
// takes the times of the other nodes, so the writes since then count.
func (g *Log) NoteCaughtUp(others []Records, tables []schema.UUID, truncated int64, dropped *Drop) (err error) {
	table := tables[0]
	newest := func(kind Kind) (millis int64) {
		for _, f := range others {
			millis = max(millis, f.Millis(kind, table))
		}
		return millis
	}
	if truncated != 0 {
		err = errors.Join(g.Note(Truncated, newest(Truncated), tables...), g.Note(TruncationBegun, truncated, table))
	}
	if dropped != nil {
		err = errors.Join(err, g.NoteDrop(*dropped, time.UnixMilli(newest(Dropped))))
	}
	return err
}

// Inherit takes over the repairs of ranges whose data come from another node.
func (g *Log) Inherit(theirs Records, table schema.UUID, ranges token.Ranges) error {
	list := theirs.repairs(table)
	for i := range list {
		list[i].Ranges = list[i].Ranges.Within(ranges)
	}
	if list = slices.DeleteFunc(list, func(x upkeep.Repaired) bool { return len(x.Ranges) == 0 }); len(list) == 0 {
		return nil
	}
	return g.NoteRepairs(table, list...)
}

// inFlight is how long a write may be on one replica and not yet on the others.
const inFlight = 2 * time.Second

// PurgedOn implements refill.Others.Purged with what the other node remembers. Rows that were imported here after a
// repair are old by their timestamps, but no other replica has had them.
func (g *Log) PurgedOn(theirs Records, t *schema.Table) func(token.Token) int64 {
	var repairs upkeep.Ledger
	brought := time.UnixMilli(g.Records().Millis(Imported, t.ID))
	for _, x := range theirs.repairs(t.ID) {
		if x.At.After(brought) {
			repairs.Record(t.ID, x)
		}
	}
	if len(repairs.Repairs(t.ID)) == 0 && g.repairedBefore(t, time.Time{}, inFlight) <= max(brought.Unix(), 0) {
		return nil
	}
	return func(at token.Token) int64 { return g.repairedBefore(t, repairs.At(t.ID, at), inFlight) }
}
