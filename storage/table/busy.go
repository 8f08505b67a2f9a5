package table

import (
	"slices"
	"sync"
)

// busyStores lists the stores that the maintenance loop has to check: the stores with data in memtables, and the stores that are flushed
// periodically. So tables without writes cost the loop nothing.
type busyStores struct {
	mu   sync.Mutex // guards list, and the changes of Store.busy
	list []*Store
}

// add puts a store on the list of busy stores, unless it is there already. Call it after the store has become busy.
func (b *busyStores) add(st *Store) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !st.busy.Swap(true) {
		b.list = append(b.list, st)
	}
}

// Busy returns the stores that have data in memtables or are flushed periodically. The caller owns the slice.
func (ts *Set) Busy() []*Store {
	b := &ts.busy
	b.mu.Lock()
	defer b.mu.Unlock()
	b.list = slices.DeleteFunc(b.list, func(st *Store) bool {
		if st.needsWatching() {
			return false
		}
		// Clear the busy flag before checking the store again. If the second check misses a concurrent write, the writing goroutine finds
		// the flag cleared, and puts the store back on the list of busy stores.
		st.busy.Store(false)
		if st.needsWatching() {
			st.busy.Store(true)
			return false
		}
		return true
	})
	return slices.Clone(b.list)
}

// NoteBusy puts the store on the list that Set.Busy returns. The store stays there for as long as it has data in memtables or is flushed
// periodically.
func (st *Store) NoteBusy() {
	if !st.busy.Load() && st.Dir != "" { // an in-memory engine has no maintenance loop that would shorten the list
		st.set.busy.add(st)
	}
}

func (st *Store) needsWatching() bool {
	v := st.Current()
	_, dirty := v.Active()
	return dirty || len(v.Frozen) > 0 || st.FlushesByTime() && !st.gone.Load()
}

// FlushesByTime reports whether the table has a memtable_flush_period_in_ms.
func (st *Store) FlushesByTime() bool { return st.Schema().Options.MemtableFlushPeriodMs > 0 }
