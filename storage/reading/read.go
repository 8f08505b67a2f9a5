// Package reading is the read path of a storage engine. A Reader merges the memtables and SSTables of a table, uses its
// indexes and the row cache, and counts what each read scans.
package reading

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/index/sai/build"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sampler"
	"github.com/helenusdb/helenus/storage/table"
)

// Options configure a Reader.
type Options struct {
	// Scheduler, unless nil, makes the reads of repairs give way to clients.
	Scheduler   *fair.Scheduler
	Partitioner token.Partitioner
	Tombstones  TombstoneLimits
	Guardrails  *guardrail.Rails // nil checks nothing
	Log         *slog.Logger
	// Cold reports whether reads have lately waited for the disk.
	Cold func() bool
	// Memory, PurgeLimit and Horizon are used only by the method Reader.Answer. Memory is the pool to which its reads are charged, and nil
	// means no limit. PurgeLimit restricts which tombstones are purged from an answer. Horizon, unless nil, returns the latest time that
	// may be used to decide what is purged.
	Memory     *ram.Pool
	PurgeLimit compaction.PurgeLimit
	Horizon    func() time.Time
}

// Reader reads the tables of one engine. It is safe for concurrent use.
type Reader struct {
	opts     Options
	tables   *table.Set
	indexer  *build.Indexer
	samplers *sampler.Set
	finders  sync.Pool // *finders
}

// New returns a Reader for the given tables. The Reader reports its reads to the given samplers.
func New(tables *table.Set, indexer *build.Indexer, samplers *sampler.Set, o Options) *Reader {
	return &Reader{opts: o, tables: tables, indexer: indexer, samplers: samplers, finders: sync.Pool{New: func() any { return new(finders) }}}
}

// ErrIndexNotBuilt is returned by a read that needs an index which does not yet contain all older data.
var ErrIndexNotBuilt = errors.New("the index is not built yet")

// Read returns the stored data that r asks for. The result includes tombstones and expired data, which row.LiveFilter can drop. It leaves
// out deleted data and cells of dropped columns, and may include columns that r did not ask for. r must not change until the iterator is
// closed.
//
// If r has a filter or reads by index, rows are matched by their live data at r.Now, and only live data is returned. Each returned
// partition then has a matching row, unless the filter restricts only the partition key and static columns. If r continues in the middle
// of a partition, that partition is returned only if a live row follows.
//
// Each page of a partition's rows is consistent as of one moment, and a scan uses a bounded amount of memory. The context is checked
// between pages. If r has a Pause, the iterator ends where that pause is taken.
func (rd *Reader) Read(ctx context.Context, r *request.Read, st *table.Store) (row.Iterator, error) {
	times, measured := rd.measures(st, r)
	var begun time.Time
	if measured {
		begun = time.Now()
	}
	if r.Pause != nil {
		r.Pause.Share = rd.Share()
	}
	var it row.Iterator
	var err error
	if r.IfLong != nil {
		it, err = rd.readFew(ctx, r, st)
	} else if r.Index != nil && r.Index.IsClassic() {
		it, err = rd.readIndex(ctx, r, st)
	} else if r.Nearest != nil || r.Indexed() {
		it, err = rd.readAttached(ctx, r, st)
	} else if r.Spans != nil && len(r.Keys) == 1 && r.ByName() && len(r.Filter) == 0 && r.After == nil && st.Current().CachedRows == 0 {
		it = rd.bounded(readPicked(ctx, rd, r, st), r)
	} else if it = rd.bounded(rd.ReadStore(ctx, r, st), r); len(r.Filter) > 0 {
		it = request.Matching(row.LiveFilter(it, r.Table, r.Now), r, r.Filter)
	}
	if err != nil {
		return nil, err
	}
	if measured {
		it = &measuredRows{it, measurement{reader: rd, r: r, into: &st.Metrics, times: times, begun: begun}}
	}
	return it, nil
}

// ReadStore returns the stored data that r asks for, from the table's current state. It ignores the filters and the index of r.
func (rd *Reader) ReadStore(ctx context.Context, r *request.Read, st *table.Store) row.Iterator {
	if r.Within != nil {
		return newWithin(r, func(one *request.Read) row.Iterator { return rd.ReadStore(ctx, one, st) })
	}
	v := st.Acquire()
	it := rd.ReadState(ctx, r, st, v)
	if len(v.SSTables) == 0 {
		return it
	}
	h := row.New[holding](r.Scratch)
	*h = holding{it, v}
	return h
}

// This type is an iterator that releases its reference to a table state when it is closed.
type holding struct {
	row.Iterator
	v *table.State
}

// Close implements row.Iterator.
func (h *holding) Close() {
	h.Iterator.Close()
	if v := h.v; v != nil {
		h.v = nil
		v.Release()
	}
}

// ReadState reads from the given table state, and ignores filters and indexes. The caller must hold a reference to that state until the
// iterator is closed.
func (rd *Reader) ReadState(ctx context.Context, r *request.Read, st *table.Store, v *table.State) row.Iterator {
	var it row.Iterator
	if v.OnlyMemory() && r.Watch == nil {
		if it = v.Mem.Read(ctx, r, rd.opts.Partitioner); r.Pause != nil {
			p := row.New[pausingRows](r.Scratch)
			p.Iterator, p.pause, p.now = it, r.Pause, r.Now
			it = p
		}
	} else {
		it = rd.readMerged(ctx, r, st, v)
	}
	if r.After == nil || r.After.Clustering == nil {
		return it
	}
	return request.Resuming(it, r)
}

// This type is an iterator that reads the subranges listed in request.Read.Within, one after the other.
type within struct {
	row.Iterator
	one  request.Read
	left []request.KeyRange
	open func(*request.Read) row.Iterator
}

func newWithin(r *request.Read, open func(*request.Read) row.Iterator) *within {
	w := &within{one: *r, left: r.Within, open: open}
	w.one.Within, w.one.Scratch = nil, nil
	w.openNext()
	return w
}

func (w *within) openNext() {
	w.one.Range, w.left = w.left[0], w.left[1:]
	w.Iterator = w.open(&w.one)
}

// NextPartition implements row.Iterator.
func (w *within) NextPartition() bool {
	for !w.Iterator.NextPartition() {
		if len(w.left) == 0 || w.Err() != nil || w.one.Pause.Taken() {
			return false
		}
		w.Close()
		w.openNext()
	}
	return true
}
