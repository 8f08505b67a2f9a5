package tableevents

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair/autorepair"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
)

// Fetch reads the records of table events from another node.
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

// Learn copies truncations and drops from another node's records. It copies only the events that happened before this node joined, and of
// which this node therefore has no record. No copied event gets a later time than this node's first start, whatever the other node's clock
// said. Learn also raises the purge marks of this node to those of the other node.
func (g *Log) Learn(theirs Records) (err error) {
	first := min(cmp.Or(g.Records().Millis(TruncationBegun, schema.UUID{}), g.started), g.started)
	// Otherwise the nodes would keep teaching each other the records that they have forgotten.
	outdated := g.outdated(theirs)
	for _, kind := range []Kind{Truncated, Dropped} {
		for id := range theirs[kind].Keys() {
			if g.Records().Millis(kind, id) == 0 && !outdated(kind, id) {
				err = errors.Join(err, g.Note(kind, min(theirs.Millis(kind, id), first), id))
			}
		}
	}
	for id := range theirs[TruncationCompleted].Keys() {
		if at := theirs.Moment(TruncationCompleted, id); at.after(g.Records().Moment(TruncationCompleted, id)) && !outdated(TruncationCompleted, id) {
			err = errors.Join(err, g.NoteMoment(TruncationCompleted, at, id))
		}
	}
	for id := range theirs[purgeMark].Keys() {
		if mark := theirs.PurgeMark(id); mark > g.Records().PurgeMark(id) && g.Exists(id) {
			err = errors.Join(err, g.storeMark(id, mark))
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

// MissedTruncation returns the last TRUNCATE of a table if this node was a member at the time but has no record of taking part. Otherwise
// it returns nil.
func (g *Log) MissedTruncation(table schema.UUID) *Moment {
	f := g.Records()
	if at := f.Moment(TruncationCompleted, table); at.after(f.Moment(TruncationBegun, table)) && at.includes(f.Moment(TruncationBegun, schema.UUID{})) {
		return &at
	}
	return nil
}

// MissedDrop returns a drop of a table that this node has missed, or nil. A drop counts as missed if this node was a member at the time,
// but only other nodes have recorded the drop.
func (g *Log) MissedDrop(others []Records, table schema.UUID) *Drop {
	own := g.Records()
	for _, f := range others {
		d := f.Drop(table)
		there := d.Epoch > uint64(own.Millis(firstSchema, schema.UUID{}))
		// An older version recorded only the time of the first start, and not the schema's epoch.
		if !own[firstSchema].Has(schema.UUID{}) {
			there = f.Millis(Dropped, table) > own.Millis(TruncationBegun, schema.UUID{})
		}
		if there && d.Exact && d.Epoch > own.Drop(table).Epoch {
			return &d
		}
	}
	return nil
}

// NoteCaughtUp records that a table and its views were emptied to make up for a missed truncation or drop. The parameters "truncated" and
// "dropped" are the results of MissedTruncation and MissedDrop. Writes that the node stored for these tables before its last start, such
// as hints and batches, become void. Writes that it has stored since that start stay valid.
func (g *Log) NoteCaughtUp(tables []schema.UUID, truncated *Moment, dropped *Drop) (err error) {
	if truncated != nil {
		err = errors.Join(g.Note(Truncated, g.started, tables...), g.NoteMoment(TruncationBegun, *truncated, tables[0]))
	}
	if dropped != nil {
		err = errors.Join(err, g.NoteDrop(*dropped, g.started))
	}
	return err
}

// Inherit copies another node's repair records for the given ranges. It is called when this node takes over the data of those ranges from
// that node.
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
