package reading

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// Answer serves a replica's read for a coordinator. It appends the requested stored data to dst, in the encoding of the package "answer".
// The coordinator merges these data with the answers of other replicas. The request r must have one key or a range. It must have neither a
// filter nor an index, because only the merged row shows whether a row matches.
//
// If r has no memory account, Answer opens one and waits until memory is free. Such a read is never refused for its size, because repairs
// and range movements need every row. A read that is too large runs alone instead.
func (rd *Reader) Answer(ctx context.Context, dst []byte, r *request.Read, st *table.Store) ([]byte, error) {
	a := answerings.Get().(*answering)
	defer a.release()
	a.read = *r
	// A repair reads whole ranges in the background. It goes on by key only within a wide partition.
	a.read.BypassCache = r.BypassCache || r.ForRepair && (r.Keys == nil || r.After != nil || r.Slices != nil)
	if r.ForRepair && r.Keys == nil {
		ctx = &fair.Paced{Context: ctx, Task: rd.opts.Scheduler.Background()}
	}
	if a.read.Scratch = &a.scratch; r.Memory != (ram.Account{}) {
		return a.run(ctx, rd, st, dst)
	}
	own := a.ledger.Open(rd.opts.Memory)
	defer own.Close()
	for a.read.Memory = own; ; a.scratch.Reset() {
		b, err := a.run(ctx, rd, st, dst)
		if err == nil || own.Err() == nil {
			return b, err
		}
		if !own.Refused() && r.RefuseAbove > 0 {
			return dst, answer.ErrLarge
		}
		least := 0
		if !own.Refused() {
			least, a.read.Memory = ram.Huge, ram.Account{}
		}
		if own.Await(ctx, least, 0, time.Now().Add(memoryPatience)) != nil {
			return dst, errNoMemory{}
		}
	}
}

// memoryPatience is how long a read for another node waits for memory.
const memoryPatience = 2 * time.Second

// errNoMemory is the error of a read that has waited in vain for memory. It makes the coordinator ask another replica.
type errNoMemory struct{}

func (errNoMemory) Error() string { return "the replica has no memory free for the read" }

// Reason returns the failure reason that is sent to the coordinator.
func (errNoMemory) Reason() cql.FailureReason { return cql.ReasonTimeout }

func (a *answering) run(ctx context.Context, rd *Reader, st *table.Store, dst []byte) ([]byte, error) {
	r := &a.read
	var m *measuredSource
	if times, measured := rd.measures(st, r); measured {
		m = &measuredSource{measurement: measurement{reader: rd, r: r, into: &st.Metrics, times: times, begun: time.Now()}}
		defer m.end()
	}
	v := st.Acquire()
	defer v.Release()
	if r.Only != request.AllData {
		v = v.Only(r.Only, table.SpanOfRead(r, rd.opts.Partitioner))
	}
	var src row.Source
	by := rd.lookups(r, st, v)
	by.whole = true
	if r.Keys != nil {
		src = by
	} else if src = rd.ranges(r, v); r.Reversed || r.Slices != nil || r.After != nil && r.After.Clustering != nil {
		src = &lookedUp{heads: src, by: by}
	} else {
		by.Close()
	}
	if r.Pause = nil; r.InShares {
		a.pause = row.Pause{Share: rd.Share()}
		r.Pause = &a.pause
	}
	if src = pausing(ctx, r, src); m != nil {
		m.Source, src = src, m
	}
	now := r.Now
	// Cap the read's time at the latest time that this node trusts. Otherwise a coordinator with a fast clock would make values expire too
	// early, and read repair would store them as tombstones.
	if horizon := rd.opts.Horizon; horizon != nil {
		now = min(now, horizon().Unix())
	}
	purger := rd.opts.PurgeLimit.Purger(r.Table, now)
	if r.ForRepair && st.Dir == "" {
		// Purge nothing in a repair if this node keeps its data only in memory. Such a node cannot delete the data of a range that it
		// loses. If it regains the range, it needs every tombstone to get rid of its stale rows.
		purger.KeepTombstones()
	}
	a.source = asked{src, ctx}
	// The caller's buffer is used if it is the larger one, as in a repair, which reads many large answers in a row.
	out := a.short[:0]
	if len(dst) == 0 && cap(dst) > len(a.short) {
		out = dst
	}
	b, err := answer.Append(out, v.Layout, r, rd.boundedSource(&a.source, r), purger, st.LongestTTL())
	if err = cmp.Or(r.Memory.Err(), err); len(dst) == 0 && cap(b) > len(a.short) {
		return b, err
	}
	return append(dst, b...), err
}

// This type holds the buffers for one call of Answer. It includes a copy of the read, because other goroutines may be sending the
// original.
type answering struct {
	read    request.Read
	scratch row.Scratch
	source  asked
	pause   row.Pause
	ledger  ram.Ledger
	short   [4 << 10]byte // most answers fit here, and then need only one allocation
}

var answerings = sync.Pool{New: func() any { return new(answering) }}

func (a *answering) release() {
	a.read, a.source, a.pause = request.Read{}, asked{}, row.Pause{}
	a.scratch.Reset()
	answerings.Put(a)
}

// asked is a source that stops when its context is cancelled.
type asked struct {
	row.Source
	ctx context.Context
}

// Next implements row.Source.
func (s asked) Next() *row.Partition {
	if s.ctx.Err() != nil {
		return nil
	}
	return s.Source.Next()
}

// Err implements row.Source.
func (s asked) Err() error {
	if err := s.ctx.Err(); err != nil {
		return err
	}
	return s.Source.Err()
}
