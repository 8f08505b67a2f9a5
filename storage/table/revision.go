package table

// A table is revised when its rows or its definition change by other means than a commit log record. A flush or an ordinary compaction is
// no revision. Imports, streams, truncations and schema changes count their revision while they block writes.

// Revise counts a revision of the table.
func (st *Store) Revise() {
	st.revision.Add(1)
	st.set.revision.Add(1)
}

// Revision returns a number that grows with each revision of the table.
func (st *Store) Revision() uint64 { return st.revision.Load() }

// Revision returns a number that grows with each revision of a table, and with each new schema.
func (ts *Set) Revision() uint64 { return ts.revision.Load() }

// NoteRecord notes the number of a commit log record with a write to the table. It is called while that write is in progress.
func (st *Store) NoteRecord(sequence uint64) {
	for last := st.lastRecord.Load(); last < sequence && !st.lastRecord.CompareAndSwap(last, sequence); {
		last = st.lastRecord.Load()
	}
}

// LastRecord returns the highest number that NoteRecord has got.
func (st *Store) LastRecord() uint64 { return st.lastRecord.Load() }

// WithoutWrites calls f while no write is in progress. f must be quick.
func (ts *Set) WithoutWrites(f func()) {
	ts.gate.Lock()
	defer ts.gate.Unlock()
	f()
}
