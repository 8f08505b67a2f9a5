package storage

import (
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/counterid"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// ApplyCounter applies counter mutations on the replica that leads the counter write. It locks the partitions, reads this node's counter
// shards, and adds the increments. It then writes the new shards as one commit log record. It returns the mutations with these
// shards, and the caller sends them to the other replicas. clockMicros is the current time in microseconds; the clock of a shard never
// goes back. Other mutations in the batch are applied unchanged.
//
// As in Cassandra, an increment continues from the last count that the node wrote, even if the row was deleted since.
//
// Source: org.apache.cassandra.db.CounterMutation.
func (e *Engine) ApplyCounter(ms []request.Mutation, clockMicros int64) (led []request.Mutation, commit Commit, err error) {
	if !e.ready.Load() {
		return nil, Commit{}, ErrNotReplayed
	}
	if err := request.Invalid(ms); err != nil {
		return nil, Commit{}, err
	}
	unlock := e.lockAll(ms)
	defer unlock()
	l := leader{clock: clockMicros}
	out := make([]request.Mutation, len(ms))
	for i := range ms {
		out[i] = ms[i]
		if !ms[i].Counter {
			continue
		}
		st := e.tables.Serving(ms[i].Table)
		if st == nil {
			return nil, Commit{}, unknownTable(ms[i].Table)
		}
		l.state = st.Acquire()
		l.id = e.counterIDs.Of(st.ID, ms[i].Token)
		out[i], err = l.lead(&ms[i])
		l.state.Release()
		if err != nil {
			return nil, Commit{}, err
		}
	}
	commit, err = e.Apply(out)
	return out, commit, err
}

// CounterIDs returns the keeper of the ids under which this node leads increments.
func (e *Engine) CounterIDs() *counterid.Keeper { return e.counterIDs }

// lockAll locks all partitions of a batch.
func (e *Engine) lockAll(ms []request.Mutation) (unlock func()) {
	stripes := make([]int, 0, 4)
	for i := range ms {
		stripes = append(stripes, e.stripe(ms[i].Table, ms[i].Key))
	}
	return lockInOrder(e.locks[:], stripes)
}

// leader does the work of the replica that leads a counter write: it turns increments into counter shards.
type leader struct {
	state   *table.State
	id      schema.UUID // the counter id for the mutation that is being led
	clock   int64
	builder request.Builder
	// This map holds the counter shards that earlier rows of the batch have produced. These shards are not in a memtable yet.
	made map[counterPlace]counterShard
	// This map holds the stored counter shards of the row that is being incremented, as read from memtables and SSTables.
	there map[schema.ColumnID]counterShard
	row   row.Row
	buf   []byte
}

// counterPlace identifies a shard by its counter id, partition key, encoded clustering and column. The clustering is "" for a static counter.
type counterPlace struct {
	id              schema.UUID
	key, clustering string
	column          schema.ColumnID
}

// counterShard is the state of one shard.
type counterShard struct{ clock, count int64 }

// lead returns m with its increments replaced by shards.
func (l *leader) lead(m *request.Mutation) (request.Mutation, error) {
	b := &l.builder
	b.Reset(m.Table, m.Key, m.Token)
	c := m.Changes()
	var r row.Row
	for c.Next() {
		switch {
		case c.Range:
			b.DeleteRange(c.Slice, c.Deletion)
			continue
		case !c.Row && !c.Static:
			b.DeletePartition(c.Deletion)
			continue
		}
		in := row.Reader{B: c.Encoded}
		place := counterPlace{id: l.id, key: string(m.Key)}
		if c.Row {
			r.Clustering = in.Values(nil, len(m.Table.Clustering))
			place.clustering = string(c.Encoded[:len(c.Encoded)-len(in.B)])
			b.Row(r.Clustering)
		} else {
			b.Static()
		}
		in.Body(&r)
		if err := l.read(m, c.Static, r.Clustering); err != nil {
			return request.Mutation{}, err
		}
		if r.Liveness.Timestamp != row.NoTimestamp {
			b.Liveness(r.Liveness)
		}
		if !r.Deletion.IsLive() {
			b.DeleteRow(r.Deletion)
		}
		for i := range r.Cells {
			cell := r.Cells[i]
			if cell.IsTombstone() || len(cell.Value) != 8 {
				b.Cell(cell)
				continue
			}
			place.column = cell.Column
			s := l.advance(place, int64(binary.BigEndian.Uint64(cell.Value)))
			l.buf = row.AppendCounter(l.buf[:0], l.id, s.clock, s.count)
			b.Cell(row.Cell{Column: cell.Column, Value: l.buf, Timestamp: cell.Timestamp, Local: row.NoLocal})
		}
	}
	return b.Mutation(), c.Err()
}

// This method loads the stored counter shards of one row, or of the static row, into the map l.there. It ignores deletions.
func (l *leader) read(m *request.Mutation, static bool, clustering [][]byte) error {
	clear(l.there)
	for _, mem := range append(slices.Clip(l.state.Frozen), l.state.Mem) {
		if mem.Raw(m.Token, m.Key, static, clustering, &l.row) {
			l.note(&l.row)
		}
	}
	wanted := []row.Slice{}
	if !static {
		wanted = []row.Slice{row.All}
		if len(clustering) > 0 {
			b := row.Bound{Values: clustering, Inclusive: true}
			wanted[0] = row.Slice{Start: b, End: b}
		}
	}
	tables := l.state.SSTables
	if len(tables) > table.FewSSTables {
		tables = new(table.Excerpt).At(l.state, m.Token).SSTables
	}
	for i := range tables {
		t := &tables[i]
		if t.Err != nil {
			return t.Err
		}
		p, err := t.Projection.Lookup(m.Key, wanted, false)
		if err != nil {
			return err
		}
		if p == nil {
			continue
		}
		if static {
			l.note(p.Static)
			continue
		}
		for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
			l.note(u.Row)
		}
		if err := p.Rows.Err(); err != nil {
			return err
		}
	}
	return nil
}

// This method copies the shards with the leader's id from the row r into the map l.there. It skips a shard if the map already has one that
// is at least as new. r may be nil.
func (l *leader) note(r *row.Row) {
	if r == nil {
		return
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		clock, count := row.CounterShard(c.Value, l.id)
		if clock > l.there[c.Column].clock {
			if l.there == nil {
				l.there = map[schema.ColumnID]counterShard{}
			}
			l.there[c.Column] = counterShard{clock, count}
		}
	}
}

// advance returns the counter's shard after an increment.
func (l *leader) advance(place counterPlace, delta int64) counterShard {
	s, ok := l.made[place]
	if !ok {
		s = l.there[place.column]
	}
	s = counterShard{max(l.clock, s.clock+1), s.count + delta}
	if l.made == nil {
		l.made = map[counterPlace]counterShard{}
	}
	l.made[place] = s
	return s
}
