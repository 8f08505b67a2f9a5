package tableevents

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Archived implements archive.Events. The records of table events pass through the commit log like all writes, so the archives of all
// versions show where a table was truncated or dropped.
type Archived struct{ *Log }

// promptly is how soon after emptying a table a node records that. A record that was written later repeats what the node has learned from
// another node, and says nothing about the writes before it.
const promptly = time.Minute

// Find implements archive.Events.
func (g Archived) Find(m *request.Mutation) (emptyings []archive.Emptying, forks []archive.Fork) {
	kind := Kind(m.Key)
	if m.Table.ID != g.Table.ID || kind != Truncated && kind != Dropped && kind != forked {
		return nil, nil
	}
	for change := m.Changes(); change.Next(); {
		if !change.Row {
			continue
		}
		var x row.Row
		r := row.Reader{B: change.Encoded}
		r.Values(nil, 0)
		r.Body(&x)
		for _, c := range x.CellsOf(g.column()) {
			var f archive.Fork
			if kind == forked && json.Unmarshal(c.Value, &f) == nil {
				forks = append(forks, f)
			}
			at := millisOf(c.Value) * 1000
			if kind != forked && len(c.Path) == len(schema.UUID{}) && c.Timestamp-at < promptly.Microseconds() {
				emptyings = append(emptyings, archive.Emptying{Table: schema.UUID(c.Path), At: at})
			}
		}
	}
	return emptyings, forks
}

// Knows implements archive.Events. It reads system.local, because a starting node has not called Load yet.
func (g Archived) Knows(e archive.Emptying) bool {
	all, err := g.stored(context.Background())
	return err != nil || all.EmptiedAt(e.Table) >= e.At/1000 // in doubt, the rows stay
}

// NoteEmptying implements archive.Events.
func (g Archived) NoteEmptying(e archive.Emptying) error {
	g.Clock.Pass(e.At + 1000)
	return g.Note(Truncated, e.At/1000, e.Table)
}

// NoteFork implements archive.Events. Only the archive needs the record, so it is deleted from the table at once.
func (g Archived) NoteFork(f archive.Fork) error {
	value, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return errors.Join(g.store(forked, schema.UUID{}, value), g.store(forked, schema.UUID{}, nil), g.Engine.Sync())
}

// TakeOver must be called after a restore, which writes records to system.local past the Log. It loads the truncations in which the node
// has taken part. Otherwise the node would hear of them from its peers, and would repeat them as missed.
func (g Archived) TakeOver(ctx context.Context) error {
	all, err := g.stored(ctx)
	for id := range all[TruncationBegun].Keys() {
		if id != (schema.UUID{}) {
			err = errors.Join(err, g.NoteMoment(TruncationBegun, all.Moment(TruncationBegun, id), id))
		}
	}
	return err
}
