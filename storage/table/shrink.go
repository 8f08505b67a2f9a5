package table

import (
	"cmp"
	"errors"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
)

// Shrink replaces the memtable and the indexes of an in-memory table by a copy without deleted and purgeable data. Such a table has no
// compactions that would free them. Reads and writes go on meanwhile: the copy takes each new write too, and applying a write twice changes
// nothing. Shrink gives up if the table is altered or truncated, or if an index is being built. Only one call may run at a time.
func (ts *Set) Shrink(st *Store, purger func(*schema.Table) merge.Purger) (err error) {
	old := st.Current()
	if !sliceutil.All(old.Indexes, (*legacy.Index).Built) {
		return nil
	}
	t := old.Layout.Table
	next := &State{Mem: newMemtable(t, 0), Indexes: emptyIndexes(old.Indexes, t)}
	next.Mem.MarkUnlogged()
	ts.swapBetweenWrites(st, func(v *State) {
		if v.Mem == old.Mem && v.Layout == old.Layout {
			v.successor = next
		}
	})
	open := request.KeyBound{Open: true}
	src := merge.Purge(old.Mem.Source(request.KeyRange{Start: open, End: open}), purger(t))
	defer src.Close()
	var buffers WriteBuffers
	copier := request.Copier{Table: t, Write: func(m request.Mutation) error {
		if st.Current().successor != next || ts.bg.Stopped() {
			return errOvertaken
		}
		return next.apply(&m, &buffers)
	}}
	for p := src.Next(); p != nil && err == nil; p = src.Next() {
		err = copier.Copy(p)
	}
	err = cmp.Or(err, src.Err())
	ts.swapBetweenWrites(st, func(v *State) {
		if v.successor == next && err == nil {
			v.Mem, v.Indexes = next.Mem, next.Indexes
		}
		v.successor = nil
	})
	if errors.Is(err, errOvertaken) {
		return nil
	}
	return err
}

var errOvertaken = errors.New("the copy of the memtable is no longer wanted")

func (ts *Set) swapBetweenWrites(st *Store, change func(*State)) {
	st.publishing.Lock()
	defer st.publishing.Unlock()
	ts.gate.Lock()
	defer ts.gate.Unlock()
	st.swap(change)
}
