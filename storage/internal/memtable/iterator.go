package memtable

import (
	"bytes"
	"cmp"
	"context"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// These constants limit how many addresses a reader collects each time it takes a shard's lock. Such a batch is called a page. Pages of
// rows start small, because most reads need few rows.
const (
	firstRows = 8
	rowGrowth = 8
	maxRows   = 512
)

// Iterator reads a memtable. It returns all stored data, including tombstones and expired data. It leaves out only the cells of dropped
// columns and the data that partition and range deletions hide. A range deletion appears as a deletion of each row that it covers. A
// partition's rows are read in batches (pages), and each page is consistent as of one moment. The iterator holds no lock between calls.
type Iterator struct {
	ctx    context.Context
	table  *Table
	layout *row.Layout
	read   *request.Read
	tokens token.Partitioner
	err    error

	// In a read of a list of keys, this is the index of the next key.
	next int
	// In a range scan, this holds the position among the partitions.
	parts partsPage
	// This flag is true once the iterator has moved beyond the position at which the read resumes.
	passed bool

	// These fields describe the current partition.
	shard *shard
	tok   token.Token
	key   []byte
	view
	static slab.Ref
	// refs holds the addresses of a page of rows in the current partition, and i is the index of the next one.
	refs []slab.Ref
	i    int
	// limit is the number of rows that the page may have.
	limit int
	// This flag is true if another page of rows may follow the current one.
	more bool
	// This is the clustering of the last row before the current page, or nil if the page starts at the beginning of the partition.
	behind [][]byte
	// This is the index, in reading order, of the slice in which the page ended.
	slice int
	first [firstRows]slab.Ref

	rows, statics folder
	encoded       row.Reader
	room          row.Room
	// This meter accounts for the memory of rows, and may be nil. If the read uses only this memtable, the field points to Iterator.own.
	meter *row.Meter
	own   row.Meter
}

var everything = []row.Slice{row.All}

// Read returns an iterator over the rows that the request r asks for. It ignores the request's limits, filters, index and Distinct flag.
// The partitioner computes the tokens of the requested keys. The request must not change until the iterator is closed.
func (m *Table) Read(ctx context.Context, r *request.Read, p token.Partitioner) *Iterator {
	it := row.New[Iterator](r.Scratch)
	it.open(ctx, m, r)
	it.tokens, it.own.Tab, it.meter = p, r.Memory.Tab(), &it.own
	if r.Keys == nil {
		it.startRange()
	}
	return it
}

// open prepares a zero Iterator.
func (it *Iterator) open(ctx context.Context, m *Table, r *request.Read) {
	it.ctx, it.table, it.layout, it.read, it.passed = ctx, m, m.layout.Load(), r, r.After == nil
	it.refs = it.first[:0]
	if it.room.Give(&it.rows.row); len(it.layout.Table.Clustering) == 0 {
		it.rows.row.Clustering = nil
	}
	r.Scratch.Widen(&it.rows.row, len(it.layout.Table.Regular))
}

// Err returns the error that ended the iterator early. Either the iterator's context was done, or the read was refused memory.
func (it *Iterator) Err() error { return it.err }

// Close implements row.Iterator.
func (it *Iterator) Close() {
	it.more, it.refs = false, nil
	it.own.Tab.Close()
}

// Key implements row.Iterator.
func (it *Iterator) Key() []byte { return it.key }

// Token implements row.Iterator.
func (it *Iterator) Token() token.Token { return it.tok }

// PartitionDeletion implements row.Iterator.
func (it *Iterator) PartitionDeletion() row.Deletion { return it.del }

// NextPartition implements row.Iterator.
func (it *Iterator) NextPartition() bool {
	it.more, it.refs, it.i = false, it.refs[:0], 0
	if it.failed() {
		return false
	}
	if it.read.Keys != nil {
		return it.nextKey()
	}
	return it.nextInRange()
}

// failed reports whether the iterator has failed or its context is done.
func (it *Iterator) failed() bool {
	if it.err == nil {
		it.err = it.ctx.Err()
	}
	return it.err != nil
}

// nextKey advances to the next key of the read whose partition exists.
func (it *Iterator) nextKey() bool {
	for it.next < len(it.read.Keys) {
		key := it.read.Keys[it.next]
		it.next++
		if !it.passed && !bytes.Equal(key, it.read.After.Key) {
			continue
		}
		resume := it.resumeIn(key)
		if resume == nil && it.read.After != nil && bytes.Equal(key, it.read.After.Key) {
			continue
		}
		tok := it.tokens.Token(key)
		s := it.table.shard(tok)
		s.mu.RLock()
		p := s.find(tok, key)
		if p != nil {
			it.loadLocked(s, p, resume)
		}
		s.mu.RUnlock()
		if p != nil {
			return true
		}
	}
	return false
}

// resumeIn returns the clustering after which the read continues in the given partition. The result is nil unless the read resumes in the
// middle of a partition, and this is that partition.
func (it *Iterator) resumeIn(key []byte) [][]byte {
	if it.passed {
		return nil
	}
	it.passed = true
	if bytes.Equal(key, it.read.After.Key) {
		return it.read.After.Clustering
	}
	return nil
}

// loadLocked makes p the current partition, and collects the addresses of its first page of rows.
func (it *Iterator) loadLocked(s *shard, p *partition, resume [][]byte) {
	it.shard = s
	it.tok, it.key = p.key(s.arena.Chunks())
	it.behind, it.slice = resume, 0
	it.limit = firstRows
	it.pageLocked(p)
}

// pageLocked collects the addresses of the next page of rows. It also reloads the partition's deletions and static row, which may have
// changed since the last page.
func (it *Iterator) pageLocked(p *partition) {
	s := it.shard
	if it.view, it.static = s.view(p, s.arena.Chunks()), p.static; it.read.Picker.SkipsStatic() {
		it.static = 0
	}
	it.refs, it.i, it.more = it.refs[:0], 0, false
	slices := it.slices()
	for ; it.slice < len(slices); it.slice++ {
		n := it.slice
		if it.read.Reversed {
			n = len(slices) - 1 - n
		}
		if !it.sliceLocked(p, &slices[n]) {
			it.more = true
			return
		}
	}
}

func (it *Iterator) slices() []row.Slice {
	if it.read.Slices == nil {
		return everything
	}
	return it.read.Slices
}

// sliceLocked adds the addresses of the rows in a slice to the page, until the page is full. It reports whether it reached the end of the
// slice.
func (it *Iterator) sliceLocked(p *partition, sl *row.Slice) bool {
	s, t := it.shard, it.layout.Table
	start, end := row.StartCut(sl.Start), row.EndCut(sl.End)
	if it.read.Reversed {
		if c := (row.Cut{Values: it.behind}); it.behind != nil && row.CompareCuts(t, c, end) < 0 {
			end = c
		}
		return it.noteLocked(p, s.pool.Prev(it.seekLocked(p, end)), start, -1)
	}
	if c := (row.Cut{Values: it.behind, After: true}); it.behind != nil && row.CompareCuts(t, start, c) < 0 {
		start = c
	}
	pos := it.seekLocked(p, start)
	if head := s.head(p); pos.Valid() && s.pool.Entry(pos).Prefix < head {
		pos = s.seekPrefix(p, head)
	}
	return it.noteLocked(p, pos, end, 1)
}

// noteLocked adds the addresses of rows to the current page. It covers the rows from the tree position pos to the position "until". The
// direction is 1 to move forward and -1 to move backward. noteLocked returns false if the page became full before the end was reached.
//
// Rows are rarely in the processor's cache. So noteLocked compares clustering prefixes, and reads a row only if the prefixes are equal.
func (it *Iterator) noteLocked(p *partition, pos slab.Pos, until row.Cut, direction int) bool {
	pool, prefix, head := &it.shard.pool, prefixOf(it.layout, until.Values), it.shard.head(p)
	for pos.Valid() && pool.Entry(pos).Prefix >= head {
		e := pool.Entry(pos)
		if len(until.Values) > 0 {
			c := cmp.Compare(e.Prefix, prefix)
			if c == 0 {
				c = it.compareLocked(until, e.Ref)
			}
			if c*direction > 0 {
				return true
			}
		}
		if len(it.refs) == it.limit {
			return false
		}
		if len(it.refs) < firstRows {
			it.chunks.Prefetch(slab.Ref(e.Ref))
		}
		if it.refs = append(it.refs, slab.Ref(e.Ref)); direction > 0 {
			pos = pool.Next(pos)
		} else {
			pos = pool.Prev(pos)
		}
	}
	return true
}

// seekLocked returns the tree position of the first row that comes after the position c.
func (it *Iterator) seekLocked(p *partition, c row.Cut) slab.Pos {
	pool := &it.shard.pool
	if len(c.Values) == 0 {
		pos := pool.First(&p.rows)
		if c.After {
			if pos = pool.Last(&p.rows); pos.Valid() {
				pos = pool.Next(pos)
			}
		}
		return pos
	}
	prefix := clusteringPrefix(it.layout.Table, c.Values[0])
	pos, _ := pool.Seek(&p.rows, prefix, func(ref uint32) int { return it.compareLocked(c, ref) })
	return pos
}

// compareLocked compares the row at the address ref with the position c. The caller has already found that their clustering prefixes are
// equal.
func (it *Iterator) compareLocked(c row.Cut, ref uint32) int {
	if prefixDecides(it.layout.Table, c.Values) {
		if c.After {
			return -1
		}
		return 1
	}
	it.encoded.B = versionData(it.chunks.At(slab.Ref(ref)))
	return c.CompareEncodedRow(it.layout.Table, &it.encoded)
}

// Static implements row.Iterator.
func (it *Iterator) Static() *row.Row {
	if it.static == 0 {
		return nil
	}
	r := it.fold(&it.statics, it.static, true)
	if r == nil {
		return nil
	}
	it.hide(r, it.del)
	if r.IsEmpty() {
		return nil
	}
	return r
}

// NextRow implements row.Iterator.
func (it *Iterator) NextRow() *row.Row {
	for {
		for it.i < len(it.refs) {
			ref := it.refs[it.i]
			it.i++
			r := it.fold(&it.rows, ref, false)
			if r == nil {
				return nil
			}
			if it.hide(r, it.cover(r, false)); !r.IsEmpty() {
				return r
			}
		}
		if !it.more || !it.nextPage() {
			return nil
		}
	}
}

// hide applies a deletion to a row and drops the cells of dropped columns. The partition's own deletion is not repeated in
// the row.
func (it *Iterator) hide(r *row.Row, d row.Deletion) {
	if !d.IsLive() || !r.Deletion.IsLive() || len(r.Complex) > 0 {
		r.Shadow(d)
		if !r.Deletion.Supersedes(it.del) {
			r.Deletion = row.Live
		}
	}
	if it.layout.Drops {
		it.layout.DropColumns(r)
	}
}

// nextPage collects the addresses of the next page of rows in the current partition, and reports whether there is such a page.
func (it *Iterator) nextPage() bool {
	if it.failed() {
		it.more = false
		return false
	}
	last := row.Reader{B: versionData(it.chunks.At(it.refs[len(it.refs)-1]))}
	it.behind = last.Values(nil, len(it.layout.Table.Clustering))
	it.limit = min(it.limit*rowGrowth, maxRows)
	s := it.shard
	s.mu.RLock()
	defer s.mu.RUnlock()
	it.more = false
	if p := s.find(it.tok, it.key); p != nil {
		it.pageLocked(p)
		return true
	}
	return false
}
