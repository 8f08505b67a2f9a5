package exec

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// maxPooled is the maximum length of a buffer that is reused.
const maxPooled = 1 << 20

// This type holds the state for executing a SELECT. Its values are pooled, and are reset after each execution.
type selecting struct {
	plan    *planner.SelectPlan
	table   *schema.Table
	env     *planner.Env
	opts    *Options
	sink    Sink
	columns []planner.Spec
	// keyMask is set if the client may not see a part of the primary key.
	keyMask *schema.Mask

	read      request.Read
	notes     *request.Notes
	iterators row.Scratch
	keys      [][]byte
	slices    []row.Slice
	filters   []request.Filter
	spans     []row.Span
	// clustering is room for the bounds of a slice, so that the read of one row allocates nothing.
	clustering [2][]byte
	// ownFilters are the filters that the coordinator applies itself, to the rows that the replicas return.
	ownFilters []request.Filter

	// partitionDeletion is nil unless the row was read with its tombstones.
	partitionDeletion *row.Deletion

	// resumed is the paging state of the previous page, nil for the first.
	resumed *page
	// limit, partitionLimit and pageSize count rows, or groups if the statement aggregates. Each is noLimit if it does not apply.
	limit, partitionLimit, pageSize int
	// emitted is the number of rows returned in this page. inPartition is the number of rows that may still be returned from the current
	// partition.
	emitted, inPartition int
	// within is true while the statement reads the rows of a partition. The flag "bare" is then true until the partition has had a row, if its
	// static row would make a result row alone.
	within, bare bool
	// onePage is true if LIMIT fits into one page.
	onePage bool
	// pause lets the read stop among tombstones, once the deadline says so. The deadline is nil if the result has no pages. The error
	// "timeout" is set if the read has stopped in order to fail.
	pause    row.Pause
	deadline Deadline
	timeout  error
	// bytes is the encoded size of the rows in this page.
	bytes int
	// size is the total size of the values in this page. It is checked against the thresholds in ReadLimits.
	size int64

	in      planner.Input
	cells   [][]byte
	scratch []byte
	json    []byte
	group   group
	sorted  []sortRow
	// lists has an element for each ranking of a ranked search.
	lists []rankedList
	// shown is the result of planner.Nearest.Repeated.
	shown []int
	// These fields track memory that is charged to the request. The field "fetched" covers the scratch buffer. The field "kept" covers the
	// current group and the rows that are held for sorting.
	fetched, kept ram.Tab
	// sortedBytes is the memory taken by the rows that are kept for sorting. trimmedBytes is the value that sortedBytes had just after
	// those rows were last trimmed to the limit.
	sortedBytes, trimmedBytes int
}

// noLimit means that there is no limit.
const noLimit = math.MaxInt

var selectPool = sync.Pool{New: func() any { return &selecting{notes: new(request.Notes)} }}

// Select executes a SELECT. It passes rows to sink while it reads them, and always calls Begin first, even if there are
// no rows. The warnings in the result are also valid after an error.
// Source: org.apache.cassandra.cql3.statements.SelectStatement.execute.
func Select(ctx context.Context, x Reader, p *planner.Plan, env *planner.Env, opts *Options, sink Sink) (Result, error) {
	if p.Body.(*planner.SelectPlan).Explained != nil {
		return explain(ctx, x, p, env, opts, sink)
	}
	s := newSelecting(p, env, opts, sink)
	return s.finish(s.run(ctx, x))
}

// newSelecting takes the state for one execution of a SELECT from the pool. The caller must call finish to release the state.
func newSelecting(p *planner.Plan, env *planner.Env, opts *Options, sink Sink) *selecting {
	s := selectPool.Get().(*selecting)
	s.plan, s.table, s.env, s.opts, s.sink, s.columns = p.Body.(*planner.SelectPlan), p.Table, env, opts, sink, p.Result
	s.fetched, s.kept = env.Memory.Account().Tab(), env.Memory.Account().Tab()
	if p.Masks != nil && !env.Unmask {
		s.keyMask = p.Masks.OfKey
	}
	return s
}

// finish adds the warnings to a result, and releases s.
func (s *selecting) finish(res Result, err error) (Result, error) {
	res.PagingState = sealPage(res.PagingState, s.keyMask)
	if refusal := s.env.Memory.Account().Err(); refusal != nil {
		err = s.withPageSize(refusal)
	} else if s.timeout != nil {
		res.PagingState, err = nil, s.timeout
	}
	// The tombstone warnings contain tokens, which a client must not see if the key is masked. Such a client gets a general warning
	// instead.
	if notes := s.read.Notes.Take(); len(notes) > 0 && s.keyMask != nil {
		res.Warnings = append(res.Warnings, "The query has read many tombstones (see tombstone_warn_threshold)")
	} else if len(notes) > 0 {
		res.Warnings = slices.Concat(res.Warnings, notes)
	}
	if s.size > 0 {
		res.Warnings = append(res.Warnings, s.sizeWarnings()...)
	}
	s.release()
	return res, err
}

// withPageSize adds the page size to the error of a page that can never fit into the node's memory.
func (s *selecting) withPageSize(refusal error) error {
	e, ok := errors.AsType[*cql.Error](refusal)
	if !ok || e.Code != cql.CodeInvalid || s.opts.PageSize <= 0 || s.emitted <= 1 || s.plan.Sort != nil {
		return refusal
	}
	return cql.Invalidf("%s. The page size is %d, but only %d rows fit", e.Message, s.opts.PageSize, s.emitted-1)
}

// release drops the data of an execution and keeps the buffers.
func (s *selecting) release() {
	s.iterators.Reset()
	clear(s.keys)
	clear(s.slices)
	clear(s.filters)
	clear(s.spans)
	clear(s.cells)
	clear(s.in.Values)
	s.fetched.Close()
	s.kept.Close()
	if max(cap(s.scratch), cap(s.json), cap(s.group.buf), 64*cap(s.keys), 64*cap(s.slices), 64*cap(s.cells)) > maxPooled {
		return // do not keep the memory of a huge row
	}
	// The struct is large. Clearing it in place is much cheaper than copying a literal over it.
	keys, slices, filters, spans, cells, scratch, json := s.keys, s.slices, s.filters, s.spans, s.cells, s.scratch, s.json
	values, notes, iterators := s.in.Values, s.notes, s.iterators
	if g := &s.group; cap(g.first.Values)+cap(g.states)+cap(g.buf)+cap(g.last.buf)+cap(g.started.buf) == 0 {
		*s = selecting{}
	} else {
		emptied := g.emptied()
		*s = selecting{}
		s.group = emptied
	}
	s.keys, s.slices, s.filters, s.spans, s.cells, s.scratch, s.json = keys[:0], slices[:0], filters[:0], spans[:0], cells[:0], scratch[:0], json[:0]
	s.in.Values, s.notes, s.iterators = values[:0], notes, iterators
	selectPool.Put(s)
}

func (s *selecting) run(ctx context.Context, x Reader) (res Result, err error) {
	cl := s.opts.Consistency
	if cl == cql.Any {
		return res, cql.Invalidf("ANY ConsistencyLevel is only supported for writes")
	}
	if err := s.env.Guard.Levels(guardrail.ReadLevels, cl); err != nil {
		return res, err
	}
	if s.opts.PagingState != nil {
		if s.resumed, err = decodePage(openPage(s.opts.PagingState, s.keyMask), s.table); err != nil {
			return res, err
		}
	}
	if err := s.limits(); err != nil {
		return res, err
	}
	if err := s.plan.Check(s.env); err != nil {
		return res, err
	}
	if s.plan.Nearest != nil {
		if err := s.search(&res.Warnings); err != nil {
			return res, err
		}
	}
	if err := s.plan.GuardRead(s.env.Guard, cl); err != nil {
		return res, err
	}
	some, err := s.prepareRead()
	if err != nil {
		return res, err
	}
	if s.pageSize != noLimit && (some || s.plan.Group != nil) {
		if err := s.env.Guard.Limit(guardrail.PageSize, int64(s.pageSize), s.table.Name); err != nil {
			return res, err
		}
	}
	res.Warnings = append(res.Warnings, s.plan.Warnings()...)
	if s.plan.Sort != nil && s.opts.PageSize > 0 && (some || s.plan.Group != nil) {
		return res, cql.Invalidf("Cannot page queries with both ORDER BY and a IN restriction on the partition key; " +
			"you must either remove the ORDER BY or the IN and sort client side, or disable paging for this query")
	}
	if cl.IsSerial() && len(s.read.Keys) > 1 && s.plan.Group == nil && s.pageSize >= s.limit && !s.table.TakesTransactions() {
		return res, cql.Invalidf("SERIAL/LOCAL_SERIAL consistency may only be requested for one partition at a time")
	}
	if s.resumed != nil && some {
		if some, err = s.resumed.resume(&s.read, s.env.Partitioner); err != nil {
			return res, err
		}
	}
	if err := s.sink.Begin(s.columns); err != nil {
		return res, err
	}
	if s.plan.Stored != 0 {
		from, isStored := x.(StoredReader)
		if !isStored {
			return res, errNotStored
		}
		if some && s.plan.Stored == planner.FetchStoredOrDeleted {
			return res, s.emitStored(ctx, from, cl)
		}
	}
	if some && s.plan.Nearest != nil {
		return res, s.rank(ctx, x, cl)
	}
	var it row.Iterator = nothing{}
	if some {
		if split := s.splitOf(x, cl); split != nil {
			res.PagingState, err = s.inPieces(ctx, x, cl, split)
			return res, err
		}
		if it, err = x.Read(ctx, &s.read, cl); err != nil {
			return res, err
		}
		// A read that runs as a transaction chooses its own current time. Use that time to decide which cells have expired.
		s.env.Now = s.read.Now
	}
	res.PagingState, err = s.rows(s.filtered(it))
	it.Close()
	return res, err
}

// This method evaluates LIMIT and PER PARTITION LIMIT. If LIMIT is not greater than the page size, the result is a single page, and any
// paging state from the client is ignored, unless such a page has ended among tombstones. On later pages, the remaining count in the paging
// state replaces the statement's LIMIT. Source: SelectStatement.execute, AbstractQueryPager.restoreState.
func (s *selecting) limits() error {
	var err error
	if s.limit, err = evalLimit(s.plan.Limit, s.env); err != nil {
		return err
	}
	if s.partitionLimit, err = evalLimit(s.plan.PerPartitionLimit, s.env); err != nil {
		return err
	}
	// Each partition is already sorted. So with LIMIT n, only the first n rows of a partition can appear in the merged result.
	if s.mergesPartitions() {
		s.partitionLimit = min(s.partitionLimit, s.limit)
	}
	if s.pageSize = noLimit; s.opts.PageSize > 0 {
		s.pageSize = s.opts.PageSize
	}
	switch r := s.resumed; {
	case s.plan.Group == nil && (s.limit <= s.pageSize || s.plan.Nearest != nil):
		if r != nil && r.short && r.remaining >= 0 && s.pageSize != noLimit && s.plan.Nearest == nil {
			s.limit = min(s.limit, r.remaining)
		} else {
			s.resumed = nil
		}
		s.pageSize, s.onePage = noLimit, true
	case r != nil && r.remaining >= 0:
		s.limit = r.remaining
	case r != nil:
		s.limit = noLimit
	}
	return nil
}

// evalLimit returns the value of a limit, or noLimit. Source: SelectStatement.getLimit.
func evalLimit(t planner.Term, env *planner.Env) (int, error) {
	if t == nil {
		return noLimit, nil
	}
	v, unset, err := t.Eval(env)
	switch {
	case err != nil:
		return 0, err
	case unset:
		return noLimit, nil
	case len(v) == 0:
		return 0, cql.Invalidf("Invalid null value of limit")
	case len(v) != 4:
		return 0, types.TInt.Validate(v)
	}
	n := int(types.Int32(v))
	if n <= 0 {
		return 0, cql.Invalidf("LIMIT must be strictly positive")
	}
	return n, nil
}

// prepareRead fills in s.read from the WHERE clause. It returns false if the restrictions exclude all rows. It works in Cassandra's order:
// first the filters, and then the restrictions on the primary key. It stops at the first of those restrictions that excludes all rows.
// Source: SelectStatement.getQuery, getSliceCommands, getRangeCommand.
func (s *selecting) prepareRead() (some bool, err error) {
	p, w := s.plan, s.plan.Where
	rd := &s.read
	*rd = request.Read{Table: s.table, Columns: p.Columns, Reversed: p.Reversed, Now: s.env.Now, Distinct: p.Distinct, Scratch: &s.iterators,
		Memory: s.env.Memory.Account(), Task: s.opts.Task, Cost: s.env.Cost, BypassCache: p.BypassCache, FixedNow: s.opts.FixedNow, IfLong: s.opts.IfLong}
	if s.filters, err = w.AppendFilters(s.filters[:0], s.env); err != nil {
		return false, err
	}
	rd.Filter = s.filters
	if !w.KeyRange {
		if s.keys, err = w.AppendKeys(s.keys[:0], s.env); err != nil || len(s.keys) == 0 {
			return false, err
		}
		if err := s.env.Guard.Limit(guardrail.KeysInSelect, int64(len(s.keys)), s.table.Name); err != nil {
			return false, err
		}
		if rd.Keys = s.keys; s.opts.Sampler != nil && len(s.keys) == 1 && s.opts.PagingState == nil {
			s.opts.Sampler.SampleKey(s.keys[0])
		}
	}
	var all bool
	if s.slices, all, err = w.AppendSlices(s.slices[:0], s.clustering[:], s.env); err != nil {
		return false, err
	}
	if some = all || len(s.slices) > 0; !some && !(w.FullClustering() && s.readsStatics()) {
		return false, nil
	}
	if !all {
		rd.Slices = s.slices
	}
	// A static compact table has no clustering rows in CQL, so none are read. Thrift clients may have written such rows, but CQL must not
	// show them.
	if s.table.Compact == schema.StaticCompact {
		rd.Slices = []row.Slice{}
	}
	if w.Index != nil {
		rd.Index = w.Index
		if rd.Term, err = w.IndexTerm(s.env); err != nil {
			return false, err
		}
	}
	if rd.Spans = p.AppendSpans(s.spans[:0], s.env); rd.Spans != nil {
		s.spans = rd.Spans
	}
	s.hints(rd)
	// The statement's index hints rule out some indexes. A replica does not know the hints, and might use such an index for a filter. So
	// the coordinator applies the affected filters itself.
	if w.Table != s.table && w.Index == nil {
		s.filterHere(s.losesIndex)
	}
	if !rd.Narrow() {
		rd.Notes = s.notes.Open()
		s.allowPause()
	}
	if w.KeyRange {
		var any bool
		rd.Range, any, err = w.Range(s.env)
		return some && any, err
	}
	return some, planner.CheckKeys(s.keys)
}

// readsStatics reports whether static columns are read.
func (s *selecting) readsStatics() bool {
	return slices.ContainsFunc(s.table.Static, func(c *schema.Column) bool {
		return row.Requested(s.plan.Columns, c.ID)
	})
}

// This method sets the row limits of rd, so that replicas can stop after the last row that the statement will use.
func (s *selecting) hints(rd *request.Read) {
	if s.plan.Group != nil || s.plan.Nearest != nil {
		return
	}
	if n := min(s.limit, s.pageSize); n != noLimit && s.plan.Sort == nil {
		rd.RowLimit = n
	}
	if s.partitionLimit != noLimit {
		rd.PartitionLimit = s.partitionLimit
	}
}

// grow sets the length of *list to n, with nil values.
func grow(list *[][]byte, n int) {
	*list = slices.Grow((*list)[:0], n)[:n]
	clear(*list)
}

// nothing is an empty iterator, which has no partitions.
type nothing struct{ row.Iterator }

func (nothing) NextPartition() bool { return false }
func (nothing) Err() error          { return nil }
func (nothing) Close()              {}
