package sai

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Memtable holds the indexes of one memtable. The zero value has none. It is safe for concurrent use.
//
// No row is missed while an index is filled. A write goes to the memtable first and to the indexes second. Fill works in the opposite
// order: it lets the new index take writes first, and reads the memtable second.
type Memtable struct {
	fills sync.Mutex // held by Fill
	mu    sync.Mutex // orders the changes of list
	list  atomic.Pointer[[]*filling]
}

// filling is one index of a memtable.
type filling struct {
	*Index
	memory
	// This flag is set once the index covers all rows of the memtable.
	whole atomic.Bool
	// This is the number of entries that the index had when it first covered all rows.
	filled int
}

// staleSlack decides when a memtable's index has too many stale entries. The index may hold twice as many entries as it had after it was
// last built, plus staleSlack.
const staleSlack = 1 << 14

func (m *Memtable) all() []*filling {
	if list := m.list.Load(); list != nil {
		return *list
	}
	return nil
}

func (m *Memtable) change(f func([]*filling) []*filling) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.list.Store(new(f(slices.Clone(m.all()))))
}

// Define sets the memtable's indexes. No write may run during the call. The parameter "empty" is true if the memtable has no rows, and new
// indexes are then complete at once. Otherwise searches cannot use a new index until Fill has built it.
func (m *Memtable) Define(indexes []*Index, empty bool) {
	if len(indexes) == 0 && m.all() == nil {
		return
	}
	m.change(func(list []*filling) []*filling {
		list = slices.DeleteFunc(list, func(f *filling) bool { return !slices.ContainsFunc(indexes, f.isSame) })
		for _, x := range indexes {
			if empty && !slices.ContainsFunc(list, func(f *filling) bool { return f.isSame(x) }) {
				list = append(list, &filling{Index: x, memory: x.kind.newMemory()})
				list[len(list)-1].whole.Store(true)
			}
		}
		return list
	})
}

// isSame reports whether f can serve as the index x. Its entries are ordered by the clustering types that its table had. Those would take
// two rows for one if they differ only in a field that was added to a user type.
func (f *filling) isSame(x *Index) bool {
	return f.signature == x.signature && f.Def.Column.ID == x.Def.Column.ID && f.clusteringParts == x.clusteringParts
}

// This method returns the memtable's instance of the index x if that instance covers all rows, and nil otherwise.
func (m *Memtable) of(x *Index) *filling {
	for _, f := range m.all() {
		if f.isSame(x) && f.whole.Load() {
			return f
		}
	}
	return nil
}

// Has reports whether searches can use an index.
func (m *Memtable) Has(x *Index) bool { return m.of(x) != nil }

// Bloated reports whether an index has grown so much since it was filled that most of its entries may be for overwritten values.
func (m *Memtable) Bloated(x *Index) bool {
	f := m.of(x)
	if f == nil {
		return false
	}
	n, _ := f.size()
	return n > 2*f.filled+staleSlack
}

// Fill rebuilds an index from the memtable's rows, which the callback "open" supplies. Until Fill is done, searches use the previous
// version of the index.
func (m *Memtable) Fill(x *Index, open func() row.Source) error {
	m.fills.Lock()
	defer m.fills.Unlock()
	next := &filling{Index: x, memory: x.kind.newMemory()}
	m.change(func(list []*filling) []*filling { return append(list, next) })
	src := open()
	defer src.Close()
	err := eachRow(x.table, src, func(r *written) error {
		if x.takes(r) {
			next.add(r)
		}
		return nil
	})
	next.filled, _ = next.size()
	next.whole.Store(err == nil)
	m.change(func(list []*filling) []*filling {
		return slices.DeleteFunc(list, func(f *filling) bool { return f.isSame(x) && (f == next) == (err != nil) })
	})
	return err
}

// Bytes returns the memory in use.
func (m *Memtable) Bytes() (sum int64) {
	for _, f := range m.all() {
		_, n := f.size()
		sum += n
	}
	return sum
}

// Scratch holds buffers that Memtable.Add reuses from one call to the next.
type Scratch struct {
	written written
	row     row.Row
}

// Add adds a mutation to the indexes. The mutation must already be in the memtable.
func (m *Memtable) Add(mutation *request.Mutation, s *Scratch) error {
	list := m.all()
	if len(list) == 0 {
		return nil
	}
	r := &s.written
	add := func(clustering []byte, x *row.Row) {
		r.set(mutation.Table, mutation.Token, mutation.Key, clustering, x)
		for _, f := range list {
			if f.takes(r) {
				f.add(r)
			}
		}
	}
	if slices.ContainsFunc(list, func(f *filling) bool { return f.Def.Column.IsPrimaryKey() && f.ofPartition() }) {
		add(nil, nil)
	}
	return mutation.EachRow(&s.row, func(clustering []byte) { add(clustering, &s.row) })
}

func (r *written) set(t *schema.Table, tok token.Token, key, clustering []byte, of *row.Row) {
	r.Entry, r.row, r.print = index.Entry{Token: tok, Key: key, Clustering: clustering}, of, 0
	if clustering != nil {
		r.print = printOf(t, key, of.Clustering, &r.terms)
	}
}

// eachRow calls f for every partition and row of a source. For each partition, the first call passes the static row, and one call for each
// regular row follows.
func eachRow(t *schema.Table, src row.Source, f func(*written) error) error {
	var r written
	var clustering []byte
	for p := src.Next(); p != nil; p = src.Next() {
		r.set(t, p.Token, p.Key, nil, p.Static)
		err := f(&r)
		for u := p.Rows.Next(); u != nil && err == nil; u = p.Rows.Next() {
			if u.Row != nil {
				clustering = row.AppendValues(clustering[:0], u.Row.Clustering)
				r.set(t, p.Token, p.Key, clustering, u.Row)
				err = f(&r)
			}
		}
		if err = cmp.Or(err, p.Rows.Err()); err != nil {
			return err
		}
	}
	return src.Err()
}
