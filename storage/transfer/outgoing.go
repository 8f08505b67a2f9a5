package transfer

import (
	"cmp"
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// Part describes an SSTable that goes from one node to another.
type Part struct {
	manifest.Written
	// Whole is true if the SSTable's files are sent unchanged. Otherwise a new SSTable is made from some of its partitions, and the field
	// Bytes is only an estimate.
	Whole bool
	Bytes int64
}

// Outgoing holds the SSTables that must be sent to another node for some token ranges of a table. Their files are not deleted until
// Release is called.
type Outgoing struct {
	Parts []Part

	service *Service
	// tables[i] is the SSTable that Parts[i] describes. The Outgoing holds a reference to each of these SSTables until Release is called.
	tables []table.SSTable
	ranges token.Ranges
}

// Outgoing flushes a table and returns its SSTables that have data in the given ranges. If the parameter "whole" is true, an SSTable that
// lies completely inside the ranges is sent unchanged.
func (tr *Service) Outgoing(ctx context.Context, id schema.UUID, ranges token.Ranges, whole bool) (*Outgoing, error) {
	st, err := tr.find(id)
	if err != nil {
		return nil, err
	}
	if err := tr.host.Flush(ctx, id); err != nil {
		return nil, err
	}
	o, v := &Outgoing{service: tr, ranges: ranges}, st.Acquire()
	defer v.Release()
	// Send the largest SSTables first, so that several connections finish at about the same time.
	tables := slices.SortedFunc(slices.Values(v.SSTables), func(a, b table.SSTable) int {
		return cmp.Or(cmp.Compare(b.SizeWithoutIndexes(), a.SizeWithoutIndexes()), cmp.Compare(a.Descriptor().ID, b.Descriptor().ID))
	})
	for i := range tables {
		t := &tables[i]
		share, err := t.Reader().Share(ranges)
		if err != nil {
			o.Release()
			return nil, err
		}
		if share == 0 {
			continue
		}
		// Only a table that uses ColumnCompressor proves that the receiver can read such files.
		asItIs := whole && share == 1 && (!t.Reader().ByColumn() || st.Schema().Options.ByColumn())
		p := Part{manifest.Written{Descriptor: t.Descriptor(), Level: t.Level(), RepairedAt: t.RepairedAt()}, asItIs, max(int64(share*float64(t.SizeWithoutIndexes())), 1)}
		if p.Whole {
			p.Bytes = t.Size()
		} else {
			p.Bytes += int64(share * float64(t.Reader().Growth(st.Schema())))
			needs := t.Reader().Needs() // the receiver may keep expiry times after 2038, even if this node does not
			p.Descriptor.Version, p.Descriptor.Format = needs.Version(tr.root.VersionFor(needs)), "big"
		}
		// Hold cannot fail, because the state v still references the SSTable.
		t.Hold()
		o.Parts, o.tables = append(o.Parts, p), append(o.tables, *t)
	}
	return o, nil
}

// Send passes the SSTable that Parts[i] describes to the given sink. Several SSTables can be sent at once.
func (o *Outgoing) Send(i int, sink sstable.Sink) error {
	p, t := &o.Parts[i], o.tables[i]
	switch {
	case p.Whole:
		return t.Reader().Send(sink)
	case t.Err != nil:
		return t.Err
	}
	return t.Projection.SendPart(o.ranges, p.Descriptor.Version, sstable.WriterOptions{
		ExpectedKeys:    int64(float64(t.Reader().EstimatedKeys())*float64(p.Bytes)/float64(t.SizeWithoutIndexes()+t.Reader().Growth(t.Projection.Table()))) + 1,
		ColumnIndexSize: o.service.host.ColumnIndexSize, Level: int32(p.Level), RepairedAt: p.RepairedAt, HostID: o.service.root.HostID,
		Columns: o.service.host.Columns,
	}, sink)
}

// Release lets go of the files. Call it once, after the last Send has returned.
func (o *Outgoing) Release() {
	for _, t := range o.tables {
		t.Release()
	}
}
