package reading

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// attachedRead is a read that a storage-attached or SASI index may serve.
type attachedRead struct {
	ctx    context.Context
	reader *Reader
	read   *request.Read
	store  *table.Store
	// sources are those of the search, which owns their files.
	sources sai.Sources
	search  *sai.Search
	// This is the iterator over the row that a ranked search has read most recently.
	near row.Iterator
}

// readAttached returns the live rows that match a read's filter, using a storage-attached or SASI index if it can. If no index is ready or
// worth its cost, it tests all rows instead.
func (rd *Reader) readAttached(ctx context.Context, r *request.Read, st *table.Store) (row.Iterator, error) {
	a := rd.newAttached(ctx, r, st)
	switch n := r.Nearest; {
	case n != nil && sai.CanRank(r):
		return a.best()
	case n != nil && (n.Words != nil || n.Brief):
		return nil, cql.Invalidf("No index can rank the column %s for this read", n.Column.Name)
	}
	return a.matches(a.candidates())
}

func (rd *Reader) newAttached(ctx context.Context, r *request.Read, st *table.Store) *attachedRead {
	a := row.New[attachedRead](r.Scratch)
	a.ctx, a.reader, a.read, a.store = ctx, rd, r, st
	return a
}

// These limits keep a read with request.Read.IfLong to about a tenth of a millisecond.
const fewRows, fewSSTables = 32, 16

// readFew serves a read that has request.Read.IfLong. It counts the entries of the index before it reads any row.
func (rd *Reader) readFew(ctx context.Context, r *request.Read, st *table.Store) (row.Iterator, error) {
	if r.Keys != nil || r.Index != nil || r.Nearest != nil || len(st.Current().SSTables) > fewSSTables {
		return nil, r.IfLong
	}
	a := rd.newAttached(ctx, r, st)
	if err := a.begin(); err != nil {
		return nil, err
	}
	if !a.search.FindsAtMost(fewRows) {
		return a.matches(nil, r.IfLong)
	}
	it, err := a.find()
	if it == nil && err == nil {
		err = r.IfLong
	}
	return a.matches(it, err)
}

// matches returns the live rows among the candidates that match the read's filter. If the candidates are nil, it tests all rows.
func (a *attachedRead) matches(it row.Iterator, err error) (row.Iterator, error) {
	ctx, rd, r, st := a.ctx, a.reader, a.read, a.store
	if it == nil && a.search != nil {
		a.search.Close()
	}
	switch {
	case err != nil:
		return nil, err
	case it != nil:
	case r.Keys != nil:
		it = rd.bounded(rd.ReadStore(ctx, r, st), r)
	// This scan replaces a read by index, and such a read has no tombstone limits. So the scan has none either. Otherwise a query could
	// fail just because no index was chosen.
	default:
		it = rd.counted(rd.ReadStore(ctx, r, st), r, TombstoneLimits{})
	}
	return request.Matching(row.LiveFilterIn(r.Scratch, it, r.Table, r.Now), r, r.Filter), nil
}

// candidates returns the rows that an index finds, or nil.
func (a *attachedRead) candidates() (row.Iterator, error) {
	if r := a.read; r.Keys != nil && (len(r.Keys) != 1 || r.Narrow()) {
		return nil, nil
	}
	if err := a.begin(); err != nil {
		return nil, err
	}
	return a.find()
}

// begin sets a.search for a read of a range or of one partition.
func (a *attachedRead) begin() error {
	rd, r := a.reader, a.read
	on := sstable.Range{Start: sstable.KeyBound(r.Range.Start), End: sstable.KeyBound(r.Range.End)}
	v := a.store.Acquire()
	if r.Words() != nil { // the statistics span all SSTables, so that a score does not depend on the restrictions
		a.sources = rd.indexer.Sources(v, func(*table.SSTable) bool { return true })
	} else {
		a.sources = rd.indexer.Sources(v.Within(table.SpanOfRead(r, rd.opts.Partitioner)), func(t *table.SSTable) bool {
			if r.Keys != nil {
				return t.Reader().MayContain(r.Keys[0])
			}
			return t.Reader().InRange(on)
		})
	}
	for i := 0; r.Keys != nil && i <= len(v.Frozen); i++ {
		a.sources.Unflushed += v.Memtable(i).Rows(rd.opts.Partitioner.Token(r.Keys[0]), r.Keys[0])
	}
	// Release the table state now. The rows are read from later states, which contain them too.
	v.Release()
	if err := a.guard(len(a.sources.Files)); err != nil {
		a.sources.Release()
		return err
	}
	a.search = sai.NewSearch(a.sources, r)
	return nil
}

// find returns the rows that a.search finds by the read's filter, or nil.
func (a *attachedRead) find() (row.Iterator, error) {
	rd, r := a.reader, a.read
	defer a.noteDamage()
	if !a.search.Worthwhile() {
		return nil, nil
	}
	s := row.New[searched](r.Scratch)
	s.attachedRead = a
	if s.first, s.err = a.search.Page(s.room[:0]); errors.Is(s.err, sai.ErrUnusable) {
		return nil, nil
	}
	return rd.newIndexScan(a.ctx, r, a.store, s), nil
}

func isDamaged(f *sai.File) bool { return f.Damage() != nil }

func (a *attachedRead) noteDamage() {
	if slices.ContainsFunc(a.sources.Files, isDamaged) {
		a.reader.indexer.Check(a.store)
	}
}

// tooManyIndexes is the error of a read that exceeds the guardrail sai_sstable_indexes_per_query.
type tooManyIndexes struct{ error }

// Reason returns the failure reason that is sent to clients and other nodes.
func (tooManyIndexes) Reason() cql.FailureReason { return cql.ReasonTooManyIndexes }

// guard applies the guardrail sai_sstable_indexes_per_query to a search that consults the given number of SSTables. A read of specific
// partitions is exempt. Source: org.apache.cassandra.index.sai.plan.QueryController.
func (a *attachedRead) guard(sstables int) error {
	o, r := &a.reader.opts, a.read
	warn, fail := o.Guardrails.Indexes(sstables)
	if r.Keys != nil || !warn && !fail {
		return nil
	}
	query := fmt.Sprintf("%.512s", r.CQL(nil, o.Partitioner.Format))
	if fail {
		text := fmt.Sprintf("1 nodes referenced %d SSTable indexes for a query without restrictions on partition key and aborted the query %s "+
			"(see sai_sstable_indexes_per_query_fail_threshold)", sstables, query)
		r.Notes.Add(text)
		return tooManyIndexes{errors.New(text)}
	}
	r.Notes.Add(fmt.Sprintf("1 nodes referenced more than allowed number of indexes without restrictions on partition key, maximum on a node being "+
		"%d indexes, and issued warnings for query %s (see sai_sstable_indexes_per_query_warn_threshold)", sstables, query))
	return nil
}

// This method reads the row to which an index entry points. It returns the row's live data if the row matches the read, and otherwise nil.
// The result is valid until the next call.
func (a *attachedRead) matching(e index.Entry) (*row.Row, error) {
	r := a.read
	a.closeNear()
	one, ok := sliceOf(r, e)
	if !ok || r.Skips(e.Token, e.Key) {
		return nil, nil
	}
	sub := &request.Read{Table: r.Table, Keys: [][]byte{e.Key}, Slices: []row.Slice{one}, Now: r.Now, Memory: r.Memory, Cost: r.Cost}
	cost.Add(r.Cost, cost.Rows, 1)
	a.near = request.Matching(row.LiveFilter(a.reader.ReadStore(a.ctx, sub, a.store), r.Table, r.Now), sub, r.Filter)
	if a.near.NextPartition() {
		if x := a.near.NextRow(); x != nil {
			return x, nil
		}
	}
	return nil, a.near.Err()
}

func (a *attachedRead) announce(due []index.Entry) { a.reader.announceEntries(a.read, a.store, due) }

func (a *attachedRead) closeNear() {
	if a.near != nil {
		a.near.Close()
		a.near = nil
	}
}

// This method closes the search, after recording in the read's Notes which indexes the search has used.
func (a *attachedRead) end() {
	for _, x := range a.search.Used() {
		a.read.Notes.Used(x.Def.Name)
	}
	a.search.Close()
}

// This type supplies candidate rows from a search in storage-attached indexes. It implements the interface "candidates".
type searched struct {
	*attachedRead
	// The field "first" holds the first page of candidates until that page is handed out. The field err is the error from reading that
	// page.
	first []index.Entry
	err   error
	// room saves a search for few rows the allocation of its page.
	room [4]index.Entry
	// last is the last candidate that was handed out.
	last index.Entry
	// This is the fallback scan, which finds the remaining candidates by testing all rows. It is nil until the search meets a damaged
	// index file.
	rest row.Iterator
	// The flag inPartition is true if the fallback scan may have more rows in its current partition. The flag "ended" is true if that scan
	// has no more partitions.
	inPartition, ended bool
}

func (s *searched) page(dst []index.Entry) (_ []index.Entry, err error) {
	switch {
	case s.rest != nil:
		return s.pageOfRest(dst)
	case s.first != nil || s.err != nil:
		dst, s.first, err = s.first, nil, s.err
	default:
		dst, err = s.search.Page(dst)
	}
	if r := s.read; errors.Is(err, sai.ErrUnusable) {
		s.noteDamage()
		r = new(*r)
		r.Pause = nil // this scan runs ahead of the reader
		s.rest = request.Matching(row.LiveFilter(s.reader.ReadStore(s.ctx, r, s.store), r.Table, r.Now), r, r.Filter)
		return s.pageOfRest(dst[:0])
	}
	if len(dst) > 0 {
		s.last = dst[len(dst)-1]
	}
	return dst, err
}

// pageOfRest appends the next page of matches from the fallback scan s.rest, starting after the candidate s.last.
func (s *searched) pageOfRest(dst []index.Entry) ([]index.Entry, error) {
	for len(dst) < entryPage && !s.ended {
		if s.ended = !s.inPartition && !s.rest.NextPartition(); s.ended {
			break
		}
		e := index.Entry{Token: s.rest.Token(), Key: bytes.Clone(s.rest.Key())}
		if !s.ofPartition() {
			x := s.rest.NextRow()
			if s.inPartition = x != nil; !s.inPartition {
				continue
			}
			e.Clustering = row.AppendValues(nil, x.Clustering)
		}
		if s.last.Key == nil || index.Compare(s.read.Table, e, s.last) > 0 {
			dst = append(dst, e)
		}
	}
	return dst, s.rest.Err()
}

func (s *searched) ofPartition() bool { return s.search.OfPartition() }

func (s *searched) close() {
	if s.rest != nil {
		s.rest.Close()
	}
	s.noteDamage()
	s.end()
}
