package storage

import (
	"cmp"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Part describes an SSTable that goes from one node to another.
type Part struct {
	Written
	// Whole says that the files go unchanged. Otherwise a new SSTable is made from some partitions, and Bytes is an
	// estimate.
	Whole bool
	Bytes int64
}

// Outgoing holds a table's data in some ranges for another node. The files stay until Release.
type Outgoing struct {
	Parts []Part

	engine *Engine
	state  *readState
	tables []*table // of Parts
	ranges token.Ranges
}

// HasFiles reports whether the engine keeps SSTables. An engine in memory can neither send nor receive them.
func (e *Engine) HasFiles() bool { return e.dir != "" }

// Outgoing flushes a table and returns its SSTables with data in the ranges. With whole set, an SSTable that lies
// inside the ranges goes unchanged.
func (e *Engine) Outgoing(ctx context.Context, id schema.UUID, ranges token.Ranges, whole bool) (*Outgoing, error) {
	st := e.store(id)
	switch {
	case !e.HasFiles():
		return nil, errNoFiles
	case st == nil:
		return nil, ErrUnknownTable
	}
	if err := e.Flush(ctx, id); err != nil {
		return nil, err
	}
	o := &Outgoing{engine: e, state: st.acquire(), ranges: ranges}
	// The largest go first, so that several connections finish together.
	tables := slices.SortedFunc(slices.Values(o.state.tables), func(a, b table) int {
		return cmp.Or(cmp.Compare(b.size, a.size), cmp.Compare(a.Descriptor().ID, b.Descriptor().ID))
	})
	for i := range tables {
		t := &tables[i]
		share, err := t.reader.Share(ranges)
		if err != nil {
			o.Release()
			return nil, err
		}
		if share == 0 {
			continue
		}
		p := Part{Written{t.Descriptor(), t.Level(), t.RepairedAt()}, whole && share == 1, max(int64(share*float64(t.size)), 1)}
		if p.Whole {
			p.Bytes = t.Size()
		} else {
			p.Descriptor.Version, p.Descriptor.Format = "nb", "big"
		}
		o.Parts, o.tables = append(o.Parts, p), append(o.tables, t)
	}
	return o, nil
}

// Send gives the i-th part to sink. Several parts can be sent at once. indexes says that the receiver takes index files.
func (o *Outgoing) Send(i int, indexes bool, sink sstable.Sink) error {
	p, t := &o.Parts[i], o.tables[i]
	switch {
	case p.Whole:
		return t.reader.Send(sink, indexes)
	case t.err != nil:
		return t.err
	}
	return t.projection.SendPart(o.ranges, sstable.WriterOptions{
		ExpectedKeys:    int64(float64(t.reader.EstimatedKeys())*float64(p.Bytes)/float64(t.size)) + 1,
		ColumnIndexSize: o.engine.opts.ColumnIndexSize, Level: int32(p.Level), RepairedAt: p.RepairedAt, HostID: o.engine.opts.HostID,
	}, sink)
}

// Release lets go of the files. Call it once, after the last Send has returned.
func (o *Outgoing) Release() { o.state.release() }
