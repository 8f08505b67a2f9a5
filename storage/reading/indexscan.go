package reading

import (
	"bytes"
	"cmp"
	"context"
	"sync"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// This interface supplies, in order, the rows or partitions that an index of any kind finds for a read.
type candidates interface {
	// This method appends the next candidates to dst, which must be empty. It appends nothing once all candidates have been returned. The
	// bytes of the entries stay valid.
	page(dst []index.Entry) ([]index.Entry, error)
	ofPartition() bool
	close()
}

// indexScan is an iterator over the partitions and rows that an index has found as candidates.
type indexScan struct {
	ctx    context.Context
	reader *Reader
	read   *request.Read
	store  *table.Store
	from   candidates
	// This field is set if the candidates come from a classic (not storage-attached) index and the read is not reversed. The scan then
	// reports the row that it has found for each index entry, so that the classicRead can remove stale entries.
	classic *classicRead
	span    request.KeyRange

	entries   []index.Entry
	i         int
	announced int  // the index of the first entry that the disk has not been told of
	done      bool // there are no more pages

	// These fields describe the current partition. If the index finds single rows, the iterator s.part covers only some of the partition's
	// rows at a time.
	tok    token.Token
	key    []byte
	static *row.Row
	part   row.Iterator
	err    error // error of an earlier part
	sub    request.Read
	keys   [1][]byte
	slices []row.Slice
	memory *row.Scratch
	// These are the index entries for the rows that the iterator s.part is reading. An entry is removed once it has been compared with its
	// row.
	group []index.Entry
	// dead counts the entries of s.part for which no live row has come so far. They count as tombstones once s.part has ended. The flag "begun"
	// is true once the scan has read a partition.
	dead  int
	begun bool
	// These are the first buffers of "slices" and "group".
	oneSlice [1]row.Slice
	oneEntry [1]index.Entry
}

// partMemories keeps the memory for the iterators of indexScan.part from one scan to the next.
var partMemories = sync.Pool{New: func() any { return new(row.Scratch) }}

// spanOf returns the range of partitions that a read covers. For several keys, that is the whole ring.
func spanOf(r *request.Read, p token.Partitioner) request.KeyRange {
	switch open := (request.KeyBound{Open: true}); {
	case len(r.Keys) == 0:
		return r.Range
	case len(r.Keys) > 1:
		return request.KeyRange{Start: open, End: open}
	}
	b := request.KeyBound{Token: p.Token(r.Keys[0]), Key: r.Keys[0], Inclusive: true}
	return request.KeyRange{Start: b, End: b}
}

func (rd *Reader) newIndexScan(ctx context.Context, r *request.Read, st *table.Store, from candidates) *indexScan {
	s := row.New[indexScan](r.Scratch)
	s.ctx, s.reader, s.read, s.store, s.from, s.span = ctx, rd, r, st, from, spanOf(r, rd.opts.Partitioner)
	s.memory, s.slices, s.group = partMemories.Get().(*row.Scratch), s.oneSlice[:0], s.oneEntry[:0]
	// A reversed read cannot match rows to entries, because they come in opposite orders.
	if !r.Reversed {
		s.classic, _ = from.(*classicRead)
	}
	if a := r.After; a != nil && a.Clustering == nil {
		// An earlier page of the read has finished this partition.
		s.key = a.Key
	}
	return s
}

// peek returns the next entry, or nil.
func (s *indexScan) peek() *index.Entry {
	if s.read.Pause.Taken() {
		return nil
	}
	if s.i == len(s.entries) && !s.done {
		var err error
		s.entries, err = s.from.page(s.entries[:0])
		s.i, s.announced, s.done, s.err = 0, 0, len(s.entries) == 0, cmp.Or(s.err, err)
	}
	if s.i == len(s.entries) || s.Err() != nil {
		return nil
	}
	return &s.entries[s.i]
}

// NextPartition implements row.Iterator.
func (s *indexScan) NextPartition() bool {
	for e := s.peek(); e != nil; e = s.peek() {
		switch {
		case s.key != nil && bytes.Equal(e.Key, s.key), s.span.Before(e.Token, e.Key):
			s.i++
			continue
		case s.span.Behind(e.Token, e.Key):
			s.i, s.done = len(s.entries), true
			return false
		case s.read.Skips(e.Token, e.Key):
			s.i++
			continue
		}
		if pause := s.read.Pause; s.begun && pause.Due() && pause.Offer(s.key, s.tok, nil) {
			return false
		}
		if _, ranked := s.from.(*nearest); s.i >= s.announced && !ranked { // a ranked search has just read its rows
			s.announced = s.i + s.reader.announceEntries(s.read, s.store, s.entries[s.i:])
		}
		if s.tok, s.key, s.slices, s.begun = e.Token, e.Key, s.slices[:0], true; s.openNext() {
			// Copy the static row, because it must outlive the iterator s.part.
			if s.static = s.part.Static(); s.static != nil {
				s.static = s.static.Clone()
			}
			return true
		}
	}
	return false
}

// openNext starts to read the rows for the next index entries of the current partition. It skips entries that lead to no data, and returns
// false if the partition has no entries left.
func (s *indexScan) openNext() bool {
	for e := s.peek(); e != nil && bytes.Equal(e.Key, s.key); e = s.peek() {
		if s.pauses() {
			break
		}
		if s.open() {
			return true
		}
		s.check(nil)
	}
	return false
}

// pauses offers to stop behind the rows of the current partition that were read last, and reports whether the scan has stopped.
func (s *indexScan) pauses() bool {
	r, n := s.read, len(s.slices)
	return r.Pause.Due() && n > 0 && !r.Reversed && len(r.Table.Clustering) > 0 && r.Pause.Offer(s.key, s.tok, s.slices[n-1].End.Values)
}

// This method takes the current partition's remaining index entries from the page, and starts to read the rows to which they point. It
// reports whether there is any data.
func (s *indexScan) open() bool {
	r := s.read
	s.closePart()
	s.keys[0], s.group = s.key, s.group[:0]
	s.sub = request.Read{Table: r.Table, Keys: s.keys[:], Now: r.Now, Reversed: r.Reversed, Memory: r.Memory, Scratch: s.memory, BypassCache: r.BypassCache, Cost: r.Cost}
	if s.from.ofPartition() {
		s.i++
		s.sub.Slices, s.sub.Pause = r.Slices, r.Pause
		if a := r.After; a != nil && bytes.Equal(a.Key, s.key) {
			s.sub.After = a
		}
	} else {
		for s.slices = s.slices[:0]; s.i < len(s.entries) && bytes.Equal(s.entries[s.i].Key, s.key); s.i++ {
			if one, ok := sliceOf(r, s.entries[s.i]); ok {
				s.slices, s.group = append(s.slices, one), append(s.group, s.entries[s.i])
			}
		}
		if s.sub.Slices = s.slices; len(s.slices) == 0 {
			return false
		}
	}
	r.Notes.Candidates(max(len(s.group), 1))
	cost.Add(r.Cost, cost.Rows, int64(max(len(s.group), 1)))
	s.part = s.reader.ReadStore(s.ctx, &s.sub, s.store)
	if s.dead = len(s.group); !s.part.NextPartition() {
		r.Pause.Pass(max(s.dead, 1))
		s.dead = 0
		return false
	}
	if s.classic != nil && s.from.ofPartition() {
		s.classic.found(index.Entry{Token: s.tok, Key: s.key}, s.part.Static())
	}
	return true
}

// sliceOf returns a slice that selects only the row to which an index entry points. The result ok is false if that row lies outside the
// read's slices.
func sliceOf(r *request.Read, e index.Entry) (one row.Slice, ok bool) {
	in := row.Reader{B: e.Clustering}
	b := row.Bound{Values: in.Values(nil, len(r.Table.Clustering)), Inclusive: true}
	ok = r.Slices == nil
	for i := 0; i < len(r.Slices) && !ok; i++ {
		ok = !r.Slices[i].BeforeStart(r.Table, b.Values) && !r.Slices[i].AfterEnd(r.Table, b.Values)
	}
	return row.Slice{Start: b, End: b}, ok
}

// NextRow implements row.Iterator.
func (s *indexScan) NextRow() *row.Row {
	for s.part != nil {
		r := s.part.NextRow()
		if r == nil {
			s.read.Pause.Pass(s.dead)
			s.dead = 0
		} else if s.dead > 0 && r.IsLive(s.read.Now) {
			s.dead--
		}
		if s.check(r); r != nil || !s.openNext() {
			return r
		}
	}
	return nil
}

// This method is called with each row r that was read, and helps a classic index to find its stale entries. It passes the pending entries
// to classicRead.found, up to and including the entry for r. That entry is passed with r, and the earlier ones with nil, because their
// rows do not exist. If r is nil, all pending entries are passed with nil.
func (s *indexScan) check(r *row.Row) {
	for s.classic != nil && len(s.group) > 0 {
		e := s.group[0]
		s.group = s.group[1:]
		if in := (row.Reader{B: e.Clustering}); r != nil && in.CompareEncoded(s.read.Table, r.Clustering) == 0 {
			s.classic.found(e, r)
			return
		}
		s.classic.found(e, nil)
	}
}

// closePart closes the iterator over the current batch of rows, and keeps its error.
func (s *indexScan) closePart() {
	if s.part != nil {
		s.err = cmp.Or(s.err, s.part.Err())
		s.part.Close()
		s.part = nil
		s.memory.Reset()
	}
}

// Key implements row.Iterator.
func (s *indexScan) Key() []byte { return s.key }

// Token implements row.Iterator.
func (s *indexScan) Token() token.Token { return s.tok }

// PartitionDeletion implements row.Iterator. Only live data is read by an index.
func (s *indexScan) PartitionDeletion() row.Deletion { return row.Live }

// Static implements row.Iterator.
func (s *indexScan) Static() *row.Row { return s.static }

// Err implements row.Iterator.
func (s *indexScan) Err() error {
	if s.err == nil && s.part != nil {
		s.err = s.part.Err()
	}
	return cmp.Or(s.err, s.ctx.Err())
}

// Close implements row.Iterator.
func (s *indexScan) Close() {
	s.closePart()
	if s.from != nil {
		s.from.close()
		partMemories.Put(s.memory)
	}
	s.from, s.memory, s.done, s.entries, s.i = nil, nil, true, nil, 0
}
