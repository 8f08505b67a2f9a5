package table

import (
	"slices"
	"sort"

	"github.com/helenusdb/helenus/storage/internal/interval"
	"github.com/helenusdb/helenus/storage/request"
)

// AcquireFlushed returns the store's SSTables as a State without the data of its memtables, so that a long reader keeps no memory. The
// caller must release it.
func (st *Store) AcquireFlushed() *State {
	v := st.Acquire()
	return &State{Mem: newMemtable(v.Layout.Table, 0), SSTables: v.SSTables, Layout: v.Layout, live: v.live}
}

// Since returns a read-only view of the store for the read r. The view leaves out the SSTables whose timestamps are all below r.Since, and
// bypasses the row cache. It is valid until the returned function is called.
func (st *Store) Since(r *request.Read) (view *Store, release func()) {
	v := st.Acquire()
	span := SpanOf(r.Range)
	if r.Keys != nil {
		at := st.set.opts.Partitioner.Token(r.Keys[0]).Prefix
		span = interval.Span{First: at, Last: at}
	}
	young := sort.Search(len(v.SSTables), func(i int) bool { return v.SSTables[i].MaxTimestamp() < r.Since })
	positions := slices.DeleteFunc(v.Spans().Append(nil, span), func(i int32) bool { return int(i) >= young })
	slices.Sort(positions)
	part := &State{Mem: v.Mem, Frozen: v.Frozen, Layout: v.Layout}
	for _, i := range positions {
		part.SSTables = append(part.SSTables, v.SSTables[i])
	}
	part.live = newLiveSet(part.SSTables)
	part.live.refs.Store(1) // never released, because v has the references to the SSTables
	view = &Store{Folder: st.Folder, set: st.set}
	view.table.Store(st.Schema())
	view.state.Store(part)
	view.ttl.longest.Store(st.LongestTTL())
	return view, v.Release
}
