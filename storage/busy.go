package storage

import (
	"slices"
	"sync"
)

// busyStores lists the stores that the maintenance loop has to look at: those with data in memtables, and those that
// are flushed by time. So tables without writes cost it nothing.
type busyStores struct {
	mu   sync.Mutex // guards list, and the changes of store.busy
	list []*store
}

// add lists a store. Call it after the store has become busy.
func (b *busyStores) add(st *store) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !st.busy.Swap(true) {
		b.list = append(b.list, st)
	}
}

// all returns the busy stores and forgets the others. The caller owns the slice.
func (b *busyStores) all() []*store {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.list = slices.DeleteFunc(b.list, func(st *store) bool {
		if st.needsWatching() {
			return false
		}
		st.busy.Store(false) // before the second look: a write that it misses finds the flag cleared
		if st.needsWatching() {
			st.busy.Store(true)
			return false
		}
		return true
	})
	return slices.Clone(b.list)
}

// noteBusy is busyStores.add for the path of writes.
func (st *store) noteBusy() {
	if !st.busy.Load() {
		st.watchers.add(st)
	}
}

func (st *store) needsWatching() bool {
	v := st.state.Load()
	_, dirty := v.active()
	return dirty || len(v.frozen) > 0 || st.flushesByTime() && !st.gone.Load()
}

// flushesByTime reports whether the table has a memtable_flush_period_in_ms.
func (st *store) flushesByTime() bool { return st.table.Load().Options.MemtableFlushPeriodMs > 0 }
