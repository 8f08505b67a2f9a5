package table

import "github.com/helenusdb/helenus/storage/manifest"

// Empty discards the data of the given stores and of their indexes in one step. The parameter "gone" is true if the tables are being
// dropped, and then they accept no more writes. After an error the data are no longer in memory, but may reappear at the next start.
func (ts *Set) Empty(list []*Store, gone bool) error {
	var all []*Store
	for _, st := range list {
		st.publishing.Lock()
		defer st.publishing.Unlock()
		all = append(append(all, st), st.Current().IndexStores()...)
	}
	fresh := make([]*State, len(all))
	for i, s := range all {
		if s.OfIndex {
			s.publishing.Lock()
			defer s.publishing.Unlock()
		}
		if gone {
			s.markGone()
		}
		fresh[i] = newState(s.Schema())
		fresh[i].Indexes = emptyIndexes(s.Current().Indexes, s.Schema())
	}
	old := make([]emptied, len(all))
	ts.gate.Lock()
	var seq uint64
	if ts.manifest != nil {
		seq = ts.opts.Sequence()
	}
	for i, s := range all {
		old[i] = s.clear(fresh[i])
		s.truncations.Add(1)
		s.Revise()
		s.ttl.longest.Store(0)
	}
	ts.gate.Unlock()
	err := ts.voidUpTo(all, seq)
	for i := range old {
		if old[i].finish(ts); err == nil {
			ts.bg.Report(ts.opts.TTLs.Forget(all[i].ID), "record of TTLs")
		}
	}
	ts.opts.Freed()
	return err
}

// voidUpTo durably records that the stores are empty: they have no live SSTables, and a replay must skip their commit log records up to
// the sequence number seq. A later table with the same id skips those records too.
func (ts *Set) voidUpTo(all []*Store, seq uint64) error {
	if ts.manifest == nil {
		return nil
	}
	// First sync the commit log up to the sequence number seq. If a crash lost the record with that number, the number would be given to a
	// new write, and a replay would skip that write as truncated.
	if reached, _ := ts.manifest.Log(); seq > reached {
		if err := ts.opts.SyncLog(); err != nil {
			return err
		}
	}
	var ed manifest.Edit
	for _, s := range all {
		if ed = s.RetireAll(ed); s.OfIndex {
			ed = ed.Built(s.ID, true) // an empty index is complete
		} else {
			ed = ed.Truncated(s.ID, seq)
		}
	}
	return ts.manifest.Commit(ed)
}

// This type holds the data that a store had before Store.clear replaced the store's state.
type emptied struct {
	frozen []*Memtable
	tables []*File
}

// This method replaces the state of a store. The caller must hold Set.gate exclusively, which blocks writes, and must call emptied.finish
// on the result.
func (st *Store) clear(fresh *State) emptied {
	var old emptied
	st.swap(func(v *State) {
		old.frozen = v.Frozen
		for i := range v.SSTables {
			f := v.SSTables[i].File
			f.refs.Add(1)
			old.tables = append(old.tables, f)
		}
		v.Mem, v.Frozen, v.SSTables, v.Indexes, v.Layout = fresh.Mem, nil, nil, fresh.Indexes, fresh.Layout
		v.Rebuilding, v.successor = false, nil
	})
	return old
}

// finish frees the data that a store had before it was emptied. The SSTables' files are deleted once they have no readers, unless the
// manifest could not be written.
func (old *emptied) finish(ts *Set) {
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
		if ts.manifest.IsLive(f.store.ID, f.Descriptor()) {
			f.unref()
		} else {
			ts.obsolete.add(f)
		}
	}
}

// DropIndex frees the store of a dropped index.
func (ts *Set) DropIndex(s *Store) {
	s.publishing.Lock()
	defer s.publishing.Unlock()
	s.markGone()
	ts.gate.Lock()
	was := s.clear(newState(s.Schema()))
	ts.gate.Unlock()
	ts.bg.Report(ts.manifest.Commit(s.RetireAll(nil).Built(s.ID, false)), "drop of an index")
	was.finish(ts)
}
