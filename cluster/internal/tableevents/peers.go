package tableevents

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/autorepair"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// Fetch returns what another node remembers.
func (g *Log) Fetch(ctx context.Context, c *coordinator.Coordinator, n *ring.Node) (Records, error) {
	all, open := Records{}, request.KeyBound{Open: true}
	return all, c.ScanNode(ctx, n, g.Table, []request.KeyRange{{Start: open, End: open}}, coordinator.AskData, func(p *answer.Partition) error {
		for _, u := range p.Items {
			if u.Row != nil {
				all.add(Kind(p.Key), u.Row, g.column(), g.Clock.Earliest().Unix())
			}
		}
		return nil
	})
}

// Learn takes over the truncations and drops from before this node's time. They get marks from before its first start,
// whatever the other node's clock has said.
func (g *Log) Learn(theirs Records) (err error) {
	first := min(cmp.Or(g.Records().Millis(TruncationBegun, schema.UUID{}), g.started), g.started)
	for _, kind := range []Kind{Truncated, Dropped} {
		for id := range theirs[kind].Keys() {
			if g.Records().Millis(kind, id) == 0 {
				err = errors.Join(err, g.Note(kind, min(theirs.Millis(kind, id), first), id))
			}
		}
	}
	for id := range theirs[TruncationCompleted].Keys() {
		if at := theirs.Moment(TruncationCompleted, id); at.after(g.Records().Moment(TruncationCompleted, id)) {
			err = errors.Join(err, g.NoteMoment(TruncationCompleted, at, id))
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

// MissedTruncation returns the last TRUNCATE of a table if this node was there and has no trace of it; else nil.
func (g *Log) MissedTruncation(table schema.UUID) *Moment {
	f := g.Records()
	if at := f.Moment(TruncationCompleted, table); at.after(f.Moment(TruncationBegun, table)) && at.includes(f.Moment(TruncationBegun, schema.UUID{})) {
		return &at
	}
	return nil
}

// MissedDrop returns a drop of a table that other nodes have seen and this one has not, although it was there; or nil.
func (g *Log) MissedDrop(others []Records, table schema.UUID) *Drop {
	own := g.Records()
	for _, f := range others {
		d := f.Drop(table)
		there := d.Epoch > uint64(own.Millis(firstSchema, schema.UUID{}))
		if !own[firstSchema].Has(schema.UUID{}) { // an earlier version has noted only the time
			there = f.Millis(Dropped, table) > own.Millis(TruncationBegun, schema.UUID{})
		}
		if there && d.Exact && d.Epoch > own.Drop(table).Epoch {
			return &d
		}
	}
	return nil
}

// NoteCaughtUp records that a table and its views were emptied for the results of MissedTruncation and MissedDrop. The
// writes that the folder has brought along are void, and those of this run count.
func (g *Log) NoteCaughtUp(tables []schema.UUID, truncated *Moment, dropped *Drop) (err error) {
	if truncated != nil {
		err = errors.Join(g.Note(Truncated, g.started, tables...), g.NoteMoment(TruncationBegun, *truncated, tables[0]))
	}
	if dropped != nil {
		err = errors.Join(err, g.NoteDrop(*dropped, g.started))
	}
	return err
}

// Inherit takes over the repairs of ranges whose data come from another node.
func (g *Log) Inherit(theirs Records, table schema.UUID, ranges token.Ranges) error {
	list := theirs.repairs(table)
	for i := range list {
		list[i].Ranges = list[i].Ranges.Within(ranges)
	}
	if list = slices.DeleteFunc(list, func(x autorepair.Repaired) bool { return len(x.Ranges) == 0 }); len(list) == 0 {
		return nil
	}
	return g.NoteRepairs(table, list...)
}

// inFlight is how long a write may be on one replica and not yet on the others.
const inFlight = 2 * time.Second

// PurgedOn implements refill.Others.Purged with what the other node remembers. Rows that were imported here after a
// repair are old by their timestamps, but no other replica has had them.
func (g *Log) PurgedOn(theirs Records, t *schema.Table) func(token.Token) int64 {
	var repairs autorepair.Ledger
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
