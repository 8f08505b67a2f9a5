package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/persistent"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/attached"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// store holds the data of one table.
//
// Lock order: Engine.change, publishing, Engine.gate, mu.
type store struct {
	id    schema.UUID
	dir   string // folder of the files; "" in memory
	table atomic.Pointer[schema.Table]
	state atomic.Pointer[readState]
	mu    sync.Mutex // held while state is replaced
	// publishing is held while the set of SSTables changes, first in the manifest and then in state.
	publishing sync.Mutex
	gone       atomic.Bool // the table was dropped
	unlisted   atomic.Bool // the schema lacks the table, but no DROP is known
	// busy says that watchers lists the store.
	busy     atomic.Bool
	watchers *busyStores // nil for the store of an index
	// queued says that the store is in the flush queue. Guarded by the queue's lock.
	queued bool
	// flushFailure is set while flushes fail.
	flushFailure atomic.Pointer[flushFailure]
	flushRetry   atomic.Pointer[time.Timer] // starts the next attempt
	made         atomic.Bool                // the folder exists
	touched      bool                       // an operator replaced live files before the start
	tidy         bool                       // at the start the folder had only live SSTables, snapshots and backups
	metrics      Metrics
	ttl          ttlRecord
	rows         *rowCache // nil for none
	// ofIndex marks the store of an index's hidden table. It is flushed, truncated and dropped with the store of the
	// base table.
	ofIndex bool
	// truncations counts how often the store was emptied since the start.
	truncations atomic.Int64
	// adopting is held while SSTables from elsewhere become live and are indexed. It comes before all other locks.
	adopting sync.Mutex
}

// tableMap holds tables by their ids.
type tableMap = persistent.Map[schema.UUID, *schema.Table]

// storeMap holds stores by the ids of their tables.
type storeMap = persistent.Map[schema.UUID, *store]

func (e *Engine) newStore(t *schema.Table) *store {
	dir := ""
	if e.dir != "" {
		dir = tableDir(e.dir, t)
	}
	st := newStoreAt(t, dir)
	st.rows, st.watchers = e.rows, &e.busy
	st.ttl.note(e.ttls.of(t.ID), false)
	v := st.state.Load()
	v.indexes = e.newIndexes(t, dir, nil)
	v.setBuilt()
	return st
}

// newStoreAt returns an empty store without indexes.
func newStoreAt(t *schema.Table, dir string) *store {
	st := &store{id: t.ID, dir: dir}
	st.table.Store(t)
	st.state.Store(newReadState(t))
	return st
}

// newReadState returns the state of an empty table without indexes.
func newReadState(t *schema.Table) *readState {
	return &readState{mem: newFlushable(t), attached: attached.Of(t), layout: row.NewLayout(t)}
}

func (e *Engine) store(id schema.UUID) *store { return e.stores.Load().At(id) }

// storeOrIndex returns the store of a table, or of a hidden table from IndexTables; nil if there is none.
func (e *Engine) storeOrIndex(id schema.UUID) *store {
	if st := e.store(id); st != nil {
		return st
	}
	if st := e.indexed.Load().At(id); st != nil {
		for _, s := range st.state.Load().entryStores() {
			if s.id == id {
				return s
			}
		}
	}
	return nil
}

// IndexTables returns the hidden tables of a table's indexes, named <table>.<index>. Live, TableStats and Latencies
// accept them.
func (e *Engine) IndexTables(table schema.UUID) []*schema.Table {
	st := e.store(table)
	if st == nil {
		return nil
	}
	var out []*schema.Table
	for _, s := range st.state.Load().entryStores() {
		out = append(out, s.table.Load())
	}
	return out
}

// SetSchema sets the tables and indexes. New tables start empty; dropped ones are freed and their files deleted. A new
// index on a table with data receives all later writes, and BuildIndex adds the existing rows. A schema that is not a
// later one drops no table.
func (e *Engine) SetSchema(s *schema.Snapshot) {
	e.change.Lock()
	defer e.change.Unlock()
	e.checkpointChanges(s)
	next := *e.stores.Load()
	changed := map[*store]*schema.Table{}
	var fresh, arrived, dropped []*store
	for was, t := range s.ByID.Diff(e.listed) {
		id := cmp.Or(t, was).ID
		st := next.At(id)
		switch {
		case t == nil || t.Virtual:
			if st != nil && e.isDropped(id, s) {
				next, dropped = next.Without(id), append(dropped, st)
			} else if st != nil {
				st.unlisted.Store(true)
			}
			continue
		case st == nil && e.waiting[id]:
			st = e.newStore(t)
			e.report(e.openWaiting(st), "opening of "+t.Keyspace+"."+t.Name)
			next, arrived = next.With(id, st), append(arrived, st)
		case st == nil:
			st = e.newStore(t)
			next, fresh = next.With(id, st), append(fresh, st)
		case st.table.Load() != t:
			changed[st] = t
		}
		st.unlisted.Store(false)
	}
	if e.ready.Load() {
		e.noteSchema(s, dropped)
	}
	e.indexed.Store(indexedAfter(*e.indexed.Load(), e.listed, s.ByID, next))
	e.listed = s.ByID
	// The SSTables must not change while the states are replaced.
	for st := range changed {
		st.publishing.Lock()
	}
	views := make(map[*store]func(*readState), len(changed))
	indexes := make(map[*store][]*index.Index, len(changed))
	for st, t := range changed {
		v := st.state.Load()
		indexes[st] = v.indexes
		views[st] = redefined(v, t, e.newIndexes(t, st.dir, v.indexes))
	}
	e.viewed.Store(s.Views().Len() > 0)
	e.gate.Lock()
	for st, t := range changed {
		st.swap(views[st])
		st.table.Store(t)
	}
	e.stores.Store(&next)
	e.gate.Unlock()
	for st := range changed {
		st.publishing.Unlock()
		e.changeIndexes(indexes[st], st)
		e.indexer.check(st)
	}
	e.adoptIndexes(fresh)
	for _, st := range fresh {
		if st.dir != "" { // operators copy snapshots into it; flushes make sure that it is durable
			e.report(e.opts.FS.MkdirAll(st.dir), "folder of a table")
		}
	}
	added := slices.Concat(fresh, arrived)
	e.compactSchema(added, dropped, changed)
	e.discard(dropped)
	e.admit(arrived)
	for _, st := range arrived {
		e.indexer.check(st)
	}
	for _, st := range slices.AppendSeq(added, maps.Keys(changed)) {
		if st.flushesByTime() {
			st.noteBusy()
			e.kick()
		}
	}
}

// indexedAfter returns the value of Engine.indexed after a change of the tables.
func indexedAfter(indexed storeMap, before, after tableMap, stores storeMap) *storeMap {
	next := indexed
	for was, is := range after.Diff(before) {
		for i := 0; was != nil && i < len(was.Indexes); i++ {
			next = next.Without(indexID(was, was.Indexes[i]))
		}
		for i := 0; is != nil && i < len(is.Indexes); i++ {
			next = next.With(indexID(is, is.Indexes[i]), stores.At(is.ID))
		}
	}
	return &next
}

// redefined returns the function that changes state v to a new definition of its table. Until it is applied, only
// memtables may change.
func redefined(v *readState, t *schema.Table, indexes []*index.Index) func(*readState) {
	tables := make([]table, len(v.tables))
	for i := range v.tables {
		tables[i] = tableOf(v.tables[i].File, t)
	}
	layout, others := row.NewLayout(t), attached.Of(t)
	return func(next *readState) {
		next.mem.redefine(t, others)
		for _, m := range next.frozen {
			m.redefine(t, others)
		}
		next.tables, next.indexes, next.attached, next.layout = tables, indexes, others, layout
	}
}

// BuildIndex fills a new classic index from the table's data and returns when reads can use it. The Indexer builds the others.
func (e *Engine) BuildIndex(ctx context.Context, table schema.UUID, name string) error {
	return e.fillIndex(ctx, table, name, false)
}

// fillIndex implements BuildIndex. With again it also fills an index that is built.
func (e *Engine) fillIndex(ctx context.Context, table schema.UUID, name string, again bool) error {
	st := e.store(table)
	if st == nil {
		return ErrUnknownTable
	}
	v := st.acquire()
	defer v.release()
	x := v.index(name)
	if def := st.table.Load().Index(name); x == nil && def != nil && !def.IsClassic() {
		return nil
	}
	if x == nil {
		return fmt.Errorf("index %s of table %s: %w", name, st.table.Load().Name, ErrUnknownTable)
	}
	if x.Built() && !again {
		return nil
	}
	// Writes that began before the index existed are in the read state, because SetSchema waited for them at the gate.
	t := st.table.Load()
	open := request.KeyBound{Open: true}
	everything := request.Read{Table: t, Range: request.KeyRange{Start: open, End: open}}
	it := e.readFrom(ctx, &everything, st, v)
	defer it.Close()
	var encoded []byte
	for it.NextPartition() {
		e.addIndexed(func() {
			x.AddPartition(it.Token(), it.Key())
			if s := it.Static(); s != nil {
				x.AddRow(it.Token(), it.Key(), true, nil, s)
			}
		})
		if x.OfPartition() {
			continue
		}
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			encoded = row.AppendValues(encoded[:0], r.Clustering)
			e.addIndexed(func() { x.AddRow(it.Token(), it.Key(), false, encoded, r) })
		}
	}
	if err := it.Err(); err != nil {
		return err
	}
	x.SetBuilt()
	e.report(e.keepBuilt(ctx, st, []*index.Index{x}), "flush of an index") // without this the next start builds it again
	return nil
}

// IndexBuilt reports whether reads can use a classic index.
func (e *Engine) IndexBuilt(table schema.UUID, name string) bool {
	if st := e.store(table); st != nil {
		if x := st.state.Load().index(name); x != nil {
			return x.Built()
		}
	}
	return false
}

// Truncate deletes the data of a table and its materialized views. When it returns nil, no restart brings the data
// back. After an error the data is gone from memory, but may return at the next start.
func (e *Engine) Truncate(table schema.UUID) error {
	return e.TruncateAfter(table, nil)
}

// ErrUnsettled is wrapped by the error of a truncation that has happened, but that a crash could still undo. It is durable
// once Sync and SyncManifest have succeeded. The engine goes on trying by itself.
var ErrUnsettled = errors.New("the rows are gone, but may return after a crash")

// TruncateAfter is Truncate for a caller who can be refused. It calls ready when the Discard hook has succeeded and the
// disk has taken a write; what ready writes is durable before the truncation is. After an error the data are still
// there, unless it wraps ErrUnsettled. A nil ready makes it Truncate.
func (e *Engine) TruncateAfter(table schema.UUID, ready func() error) error {
	e.change.Lock()
	defer e.change.Unlock()
	st := e.store(table)
	if st == nil {
		return ErrUnknownTable
	}
	list := []*store{st}
	for _, v := range st.table.Load().Views {
		if s := e.store(v.ID); s != nil {
			list = append(list, s)
		}
	}
	err := e.beforeDiscard(list, false)
	if ready != nil {
		if err == nil && e.manifest != nil {
			err = e.manifest.commit(edit(nil).reached(0)) // changes nothing
		}
		if err == nil {
			err = vfs.InOrder(ready, e.Sync)
		}
		if err != nil {
			return err
		}
	}
	if err = e.empty(list, false); err != nil {
		err = fmt.Errorf("%w: %w", ErrUnsettled, err)
	}
	if e.manifest != nil {
		e.report(e.runs.noteTruncation(e.manifest), "record of the last truncation")
		e.obsolete.deleteUnused() // an operator may restore a snapshot with the same file names
	}
	return err
}

// SyncManifest writes the edits of the manifest again that the disk has refused.
func (tf *tableFolders) SyncManifest() error {
	if tf.manifest == nil {
		return nil
	}
	if err := tf.manifest.sync(); err != nil {
		return err
	}
	tf.report(tf.runs.noteTruncation(tf.manifest), "record of the last truncation")
	return nil
}

// discard frees the stores of dropped tables. If the manifest cannot be written now, the next start sees that they were
// dropped and deletes their files.
func (e *Engine) discard(list []*store) {
	if len(list) == 0 {
		return
	}
	_ = e.beforeDiscard(list, true) // it is logged, and the cluster has decided on the drop
	for _, st := range list {
		for _, s := range st.state.Load().entryStores() {
			e.compactions.Remove(s.id)
		}
	}
	e.report(e.empty(list, true), "drop of a table")
	if e.dir != "" {
		e.obsolete.deleteUnused()
		dirs := make([]string, len(list))
		for i, st := range list {
			dirs[i] = st.dir
		}
		removeDropped(e.opts.FS, dirs...)
	}
}

// empty voids the data of some stores and their indexes in one step. With gone set, they accept no more writes.
func (e *Engine) empty(list []*store, gone bool) error {
	var all []*store
	for _, st := range list {
		st.publishing.Lock()
		defer st.publishing.Unlock()
		all = append(append(all, st), st.state.Load().entryStores()...)
	}
	fresh := make([]*readState, len(all))
	for i, s := range all {
		if s.ofIndex {
			s.publishing.Lock()
			defer s.publishing.Unlock()
		}
		if gone {
			s.gone.Store(true)
		}
		fresh[i] = newReadState(s.table.Load())
		fresh[i].indexes = emptyIndexes(s.state.Load().indexes, s.table.Load())
	}
	old := make([]emptied, len(all))
	e.gate.Lock()
	var seq uint64
	if e.log != nil {
		seq = e.sequence()
	}
	for i, s := range all {
		old[i] = s.clear(fresh[i])
		s.truncations.Add(1)
		s.ttl.longest.Store(0)
	}
	e.gate.Unlock()
	err := e.voidUpTo(all, seq)
	for i := range old {
		if old[i].finish(e); err == nil {
			e.report(e.ttls.forget(all[i].id), "record of TTLs")
		}
	}
	e.relieved()
	return err
}

// voidUpTo durably records that the stores have no data from log records up to seq, and no live SSTables. This also
// holds for a later table with the same id.
func (e *Engine) voidUpTo(all []*store, seq uint64) error {
	if e.log == nil {
		return nil
	}
	// The recorded sequence number must not belong to a record that a crash can lose: the number would be used again.
	if !e.manifest.hasReached(seq) {
		if err := e.syncLog(); err != nil {
			return err
		}
	}
	var ed edit
	for _, s := range all {
		if ed = e.void(ed, s.id); s.ofIndex {
			ed = ed.built(s.id, true) // an empty index is complete
		} else {
			ed = ed.truncated(s.id, seq)
		}
	}
	return e.manifest.commit(ed)
}

// emptied is the data that a store had before clear.
type emptied struct {
	frozen []*flushable
	tables []*File
}

// clear replaces the state of a store. The caller holds the gate exclusively, and must call finish on the result.
func (st *store) clear(fresh *readState) emptied {
	var old emptied
	st.swap(func(v *readState) {
		old.frozen = v.frozen
		for i := range v.tables {
			f := v.tables[i].File
			f.refs.Add(1)
			old.tables = append(old.tables, f)
		}
		v.mem, v.frozen, v.tables, v.indexes, v.layout = fresh.mem, nil, nil, fresh.indexes, fresh.layout
		v.rebuilding = false
	})
	return old
}

// finish frees the old data. Files are deleted when they have no readers, unless the manifest could not be written.
func (old *emptied) finish(e *Engine) {
	for _, m := range old.frozen {
		close(m.done)
		for _, f := range m.files {
			if f != nil {
				old.tables = append(old.tables, f)
			}
		}
		m.files = nil
	}
	for _, f := range old.tables {
		if e.manifest.isLive(f.store.id, f.Descriptor()) {
			f.unref()
		} else {
			e.obsolete.add(f)
		}
	}
}
