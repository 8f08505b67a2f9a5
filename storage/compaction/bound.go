package compaction

import (
	"cmp"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// purgeBounds decides which tombstones a compaction task can purge. A tombstone can be purged if it is older than all of its partition's
// data outside the task, in memtables and in other SSTables. purgeBounds follows changes of the store, so a memtable that is flushed
// during the task counts as an SSTable from then on. It is for one goroutine. Source:
// org.apache.cassandra.db.compaction.CompactionController.getPurgeEvaluator.
type purgeBounds struct {
	store  Store
	moment Moment // the store's state; nil until a key is requested, and after letGo
	inputs map[string]bool
	// This list holds the SSTables outside of the task that overlap the inputs' key range, ordered by first key. Keys must be requested in
	// ascending order, so a single sweep over the list is enough. The fields "next", "active" and "soonest" track that sweep.
	others []other
	// next is the position in b.others of the first SSTable that begins after the last requested key.
	next int
	// active holds the SSTables whose range contains the last requested key, ordered by lowest timestamp.
	active []*other
	// soonest is the SSTable in b.active whose key range ends first, or nil.
	soonest *other
	// These fields hold the lowest and highest key, and the lowest and highest timestamp, of all the task's inputs.
	first, last    Key
	oldest, newest int64
	// deadBefore, unless 0, excludes the SSTables whose data have all expired before that time, since nothing in them can come back.
	deadBefore int64
}

// other is an SSTable outside of the task.
type other struct {
	first, last  Key
	minTimestamp int64
	maxTimestamp int64
	reader       *sstable.Reader
	projection   *sstable.Projection
}

// newPurgeBounds returns the purgeBounds for a task's inputs, of which there must be at least one. The caller must close the result.
func newPurgeBounds(s Store, inputs []*Table) *purgeBounds {
	b := &purgeBounds{store: s, inputs: map[string]bool{}, first: inputs[0].First, last: inputs[0].Last, oldest: math.MaxInt64, newest: math.MinInt64}
	for _, t := range inputs {
		b.inputs[t.ID] = true
		b.oldest, b.newest = min(b.oldest, t.MinTimestamp), max(b.newest, t.MaxTimestamp)
		if t.First.Compare(b.first) < 0 {
			b.first = t.First
		}
		if t.Last.Compare(b.last) > 0 {
			b.last = t.Last
		}
	}
	return b
}

// refresh loads the current state of the store.
func (b *purgeBounds) refresh() {
	b.close()
	b.moment = b.store.Acquire()
	for _, t := range b.moment.Tables() {
		if dead := b.deadBefore != 0 && t.MaxLocal < b.deadBefore; !dead && !b.inputs[t.ID] && t.First.Compare(b.last) <= 0 && b.first.Compare(t.Last) <= 0 {
			b.others = append(b.others, other{t.First, t.Last, t.MinTimestamp, t.MaxTimestamp, t.Reader, t.Projection})
		}
	}
	slices.SortFunc(b.others, func(x, y other) int { return x.first.Compare(y.first) })
}

// This method returns the SSTables outside of the task whose key range contains k. Successive calls must pass keys in ascending order. If
// the store has changed, the method first loads the store's new state.
func (b *purgeBounds) at(k Key) []*other {
	if b.moment == nil || !b.moment.Current() {
		b.refresh()
	}
	known := len(b.active)
	for ; b.next < len(b.others) && b.others[b.next].first.Compare(k) <= 0; b.next++ {
		b.active = append(b.active, &b.others[b.next])
	}
	if len(b.active) == known && (b.soonest == nil || k.Compare(b.soonest.last) <= 0) {
		return b.active
	}
	b.active, b.soonest = slices.DeleteFunc(b.active, func(o *other) bool { return o.last.Compare(k) < 0 }), nil
	if len(b.active) > 0 {
		slices.SortFunc(b.active, func(x, y *other) int { return cmp.Compare(x.minTimestamp, y.minTimestamp) })
		b.soonest = slices.MinFunc(b.active, func(x, y *other) int { return x.last.Compare(y.last) })
	}
	return b.active
}

// This method returns the lowest timestamp that a partition's data may have outside of the task, in memtables or other SSTables. The
// timestamp is in microseconds. The result "any" is false if the partition has no data there. SSTables that are newer than all inputs are
// ignored, because no tombstone of an input can hide data in such an SSTable.
func (b *purgeBounds) of(tok token.Token, key []byte) (least int64, any bool) {
	least = math.MaxInt64
	for _, o := range b.at(Key{tok, key}) {
		if o.minTimestamp > b.newest {
			break
		}
		if o.reader.MayContain(key) {
			least, any = o.minTimestamp, true
			break
		}
	}
	if m, ok := b.moment.MemtableBound(tok, key); ok {
		least, any = min(least, m), true
	}
	return least, any
}

// mayHave reports whether a partition may have data with the given timestamp outside of the task.
func (b *purgeBounds) mayHave(tok token.Token, key []byte, timestamp int64) bool {
	for _, o := range b.at(Key{tok, key}) {
		if o.minTimestamp > timestamp {
			break
		}
		if timestamp <= o.maxTimestamp && o.reader.MayContain(key) {
			return true
		}
	}
	least, ok := b.moment.MemtableBound(tok, key)
	return ok && least <= timestamp
}

// hasMarker reports whether a row has a marker outside of the task. An SSTable that cannot be read counts as having one. It looks at the
// row and not only at its partition, because a busy partition of a view always has newer data, and would never lose its dead rows.
func (b *purgeBounds) hasMarker(tok token.Token, key []byte, clustering [][]byte) bool {
	at := row.Bound{Values: clustering, Inclusive: true}
	only := []row.Slice{{Start: at, End: at}}
	for _, o := range b.at(Key{tok, key}) {
		if o.projection == nil {
			return true
		}
		if p, err := o.projection.Lookup(key, only, false); err != nil || hasMarker(p) {
			return true
		}
	}
	return slices.ContainsFunc(b.moment.MemtableRows(tok, key, only), hasMarker)
}

// hasMarker reports whether a partition has a row with a marker, or cannot be read. The partition may be nil.
func hasMarker(p *row.Partition) bool {
	if p == nil {
		return false
	}
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if u.Row != nil && u.Row.Liveness.Timestamp != row.NoTimestamp {
			return true
		}
	}
	return p.Rows.Err() != nil
}

// letGo releases the store's state if it is no longer current, so that its memtables and replaced SSTables can be freed. Call it between
// two partitions.
func (b *purgeBounds) letGo() {
	if b.moment != nil && !b.moment.Current() {
		b.close()
	}
}

// close releases the store's state.
func (b *purgeBounds) close() {
	if b.moment != nil {
		b.moment.Release()
		b.moment, b.others, b.next, b.active, b.soonest = nil, nil, 0, nil, nil
	}
}
