package undo

import (
	"maps"
	"reflect"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/table"
)

// marker remembers what the marks of the open chapter have said so far.
type marker struct {
	mu longlock.Disk // guards the rest; held while a mark is taken
	// looked is the time just before the last look at the engine.
	looked   int64
	sequence uint64
	// revision is the result of table.Set.Revision at the last look, and "stores" has that of each table.
	revision uint64
	stores   map[*table.Store]uint64
	shares   map[string]*Share
	// tallied is the record after which the next tally begins, and talliedSegment names the segment that has it.
	tallied        uint64
	talliedSegment string
}

// SetSchema must be called before the engine takes a schema.
func (k *Keeper) SetSchema(s *schema.Snapshot) { k.schema.Store(s) }

// Mark notes the engine's state in memory. It blocks writes for a moment if a table needs a new base.
func (k *Keeper) Mark() {
	mr := &k.marker
	mr.mu.Lock()
	defer mr.mu.Unlock()
	before := k.opts.Now().UnixMicro()
	k.mu.Lock()
	c, paused := k.open, k.paused
	k.mu.Unlock()
	if paused {
		return
	}
	begins := c == nil || before < mr.looked // the times of a chapter never go back
	if begins {
		mr.stores, mr.shares = nil, nil
	}
	m, held := k.look(begins)
	defer held.Release() // only now may the engine delete these SSTables, and offer them to Keeper.KeepSSTables
	m.At = max(k.opts.Now().UnixMicro(), before)
	if !begins && m.At-mr.looked > Slack.Microseconds() {
		m.Stalled = mr.looked
	}
	differs := begins || m.Tally != nil || m.Sequence != mr.sequence || len(m.Bases)+len(m.Dropped)+len(m.Shares) > 0
	mr.looked, mr.sequence = before, m.Sequence

	k.mu.Lock()
	defer k.mu.Unlock()
	if k.paused {
		return
	}
	if begins {
		k.numbered++
		c = newChapter(k.numbered)
		k.chapters, k.open = append(k.chapters, c), c
	}
	if differs {
		c.note(&m)
		c.unsaved = append(c.unsaved, m)
	}
	c.until = before
}

// look returns a mark without its times. The result "held" has the SSTables of its bases.
func (k *Keeper) look(begins bool) (m mark, held table.Held) {
	mr, tables := &k.marker, k.host.Tables
	before := k.opts.Shares()
	// The sequence number is read first. If no table has been revised by the time of the second read, none had been at that record.
	m.Sequence = k.host.Log.LastSequence()
	if begins || tables.Revision() != mr.revision {
		held = k.takeBases(&m)
	}
	k.takeTally(&m, begins)
	// A node gains a range after its rows have come, and loses it before they go. So it has the rows of what it serves both before and after.
	m.Shares = mr.changedShares(before, k.opts.Shares())
	return m, held
}

// takeBases adds the tables to a mark that have been revised, created or dropped since the last one.
func (k *Keeper) takeBases(m *mark) (held table.Held) {
	mr, tables := &k.marker, k.host.Tables
	stores := make(map[*table.Store]uint64, len(mr.stores))
	var states []*table.State
	tables.WithoutWrites(func() {
		m.Sequence, mr.revision = k.host.Log.LastSequence(), tables.Revision()
		for st := range tables.All().Values() {
			if t := st.Schema(); t.View != nil || schema.IsSystem(t.Keyspace) {
				continue
			}
			stores[st] = st.Revision()
			if revision, known := mr.stores[st]; !known || revision != stores[st] {
				states = append(states, st.Acquire())
			}
		}
	})
	for st := range mr.stores {
		if _, exists := stores[st]; !exists {
			m.Dropped = append(m.Dropped, st.ID)
		}
	}
	mr.stores = stores
	for _, v := range states {
		m.Bases, held = append(m.Bases, k.baseOf(v, m.Sequence)), append(held, v.Hold()...)
		v.Release()
	}
	return held
}

// baseOf describes the state that a table had at the log record with the given number. Its active memtable may have got later records since.
func (k *Keeper) baseOf(v *table.State, sequence uint64) *base {
	t, s := v.Layout.Table, k.schema.Load()
	b := &base{Keyspace: t.Keyspace, Table: t.Name, ID: t.ID, Definition: schema.AppendChange(nil, &schema.PutTable{Table: t}), Epoch: s.Epoch, From: sequence + 1}
	if s.ByID.At(t.ID) != t && b.Epoch > 0 { // the table is about to change
		b.Epoch--
	}
	for _, mem := range append(slices.Clip(v.Frozen), v.Mem) {
		if first := mem.First(); first != 0 {
			b.From = min(b.From, first)
		}
	}
	for _, f := range v.Files() {
		b.SSTables = append(b.SSTables, file{f.Descriptor(), f.Reader().DataSize(), f.MaxTimestamp()})
	}
	return b
}

// changedShares returns how the shares that two results of Options.Shares have in common differ from those of the last mark.
func (mr *marker) changedShares(before, after map[string]*Share) map[string]*Share {
	now := after
	if !maps.Equal(before, after) {
		now = map[string]*Share{}
		for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after)) {
			if a, b := shareOf(before, key), shareOf(after, key); a != nil && b != nil {
				now[key] = &Share{Ranges: a.Ranges.Within(b.Ranges), Replicas: b.Replicas, Group: b.Group}
			}
		}
	}
	if maps.Equal(now, mr.shares) {
		return nil
	}
	changed := map[string]*Share{}
	for key := range mr.shares {
		changed[key] = nil
	}
	for key, s := range now {
		changed[key] = s
		if reflect.DeepEqual(s, mr.shares[key]) {
			delete(changed, key)
		}
	}
	mr.shares = now
	return changed
}
