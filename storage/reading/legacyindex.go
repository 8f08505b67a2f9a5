package reading

import (
	"context"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// entryPage is the number of index entries read at once.
const entryPage = 128

// readIndex serves a read with a classic (not storage-attached) secondary index. It checks each index entry against the row to which the
// entry points.
func (rd *Reader) readIndex(ctx context.Context, r *request.Read, st *table.Store) (row.Iterator, error) {
	v := st.Current()
	x := v.Index(r.Index.Name)
	if x == nil || !x.Built() && !v.Rebuilding {
		return nil, ErrIndexNotBuilt
	}
	term, ok := x.Filter(r.Term)
	terms := append([]request.Filter{term}, r.Filter...)
	var it row.Iterator
	if !ok || len(r.Keys) > 1 || !x.Built() {
		// Read without the index if the read names several partition keys, or if the searched value cannot be in the index and so matches
		// nothing. Also do so while the index is being rebuilt after a restart, because queries that worked before must keep working.
		it = rd.ReadStore(ctx, r, st)
	} else {
		r.Notes.Used(r.Index.Name)
		it = rd.newIndexScan(ctx, r, st, newClassicRead(ctx, rd, r, st, x))
	}
	return request.Matching(row.LiveFilter(it, r.Table, r.Now), r, terms), nil
}

// classicRead pages through the entries that a classic secondary index has for one value. It removes the entries whose rows no longer have
// that value.
type classicRead struct {
	ctx    context.Context
	reader *Reader
	read   *request.Read
	store  *table.Store
	index  *legacy.Index

	last  index.Entry // start of the next page
	from  bool        // the next page includes last itself
	done  bool
	stale []index.Entry
}

func newClassicRead(ctx context.Context, rd *Reader, r *request.Read, st *table.Store, x *legacy.Index) *classicRead {
	s := &classicRead{ctx: ctx, reader: rd, read: r, store: st, index: x, from: true, done: r.Keys != nil && len(r.Keys) == 0}
	if b := spanOf(r, rd.opts.Partitioner).Start; !b.Open {
		s.last = index.Entry{Token: b.Token, Key: b.Key}
	}
	if a := r.After; a != nil {
		s.last = index.Entry{Token: rd.opts.Partitioner.Token(a.Key), Key: a.Key}
		if a.Clustering != nil && !x.OfPartition() {
			s.last.Clustering, s.from = row.AppendValues(nil, a.Clustering), false
		}
	}
	return s
}

func (s *classicRead) page(dst []index.Entry) ([]index.Entry, error) {
	if s.clean(); s.done {
		return dst, nil
	}
	dst, err := s.index.Page(dst, s.read.Term, s.last, s.from, entryPage)
	if s.from, s.done = false, len(dst) < entryPage; len(dst) > 0 {
		s.last = dst[len(dst)-1]
	}
	return dst, err
}

func (s *classicRead) ofPartition() bool { return s.index.OfPartition() }

func (s *classicRead) close() { s.clean() }

// This method is called with an index entry and the row r to which the entry points. r is nil if there is no such row. The entry is
// recorded as stale if the row does not have the searched value.
func (s *classicRead) found(e index.Entry, r *row.Row) {
	if s.index.Definition.Column.Kind != schema.PartitionKey && !s.index.Holds(r, s.read.Term) {
		s.stale = append(s.stale, e)
	}
}

// This method removes the stale index entries that the read has found. It first checks each entry again, while writers are blocked. A
// concurrent write may put the value back into the row. That write does not lose its index entry, because it stores the row before it adds
// the entry.
func (s *classicRead) clean() {
	if len(s.stale) == 0 {
		return
	}
	v := s.store.Acquire()
	defer v.Release()
	for _, e := range s.stale {
		in := row.Reader{B: e.Clustering}
		var clustering [][]byte
		if len(e.Clustering) > 0 {
			clustering = in.Values(nil, len(s.read.Table.Clustering))
		}
		s.cleanEntry(v, e, clustering)
	}
	s.stale = s.stale[:0]
}

// cleanEntry removes a stale entry unless its row has the value again.
func (s *classicRead) cleanEntry(v *table.State, e index.Entry, clustering [][]byte) {
	// First read the row without blocking writers. Data outside the active memtable cannot change while the table state v is current, so
	// only that memtable has to be checked again below.
	var old *row.Row
	if !v.OnlyMemory() {
		r := request.Read{Table: s.read.Table, Keys: [][]byte{e.Key}, Now: s.read.Now, Slices: []row.Slice{}}
		if len(e.Clustering) > 0 {
			b := row.Bound{Values: clustering, Inclusive: true}
			r.Slices = []row.Slice{{Start: b, End: b}}
		}
		it := s.reader.ReadState(s.ctx, &r, s.store, v)
		defer it.Close()
		if it.NextPartition() {
			if old = it.Static(); len(e.Clustering) > 0 {
				old = it.NextRow()
			}
		}
		if it.Err() != nil || s.index.Holds(old, s.read.Term) {
			return
		}
	}
	defer s.reader.tables.BeginWrite().End()
	if s.store.Current() != v {
		return
	}
	v.Mem.Visit(e.Token, e.Key, len(e.Clustering) == 0, clustering, func(r *row.Row) {
		if !s.index.Holds(r, s.read.Term) {
			s.index.Remove(s.read.Term, e)
		}
	})
}
