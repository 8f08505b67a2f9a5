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
	// pieces[i] is the piece of tables[i] that Parts[i] describes.
	pieces []sstable.Piece
}

// Outgoing flushes a table and returns its SSTables that have data in the given ranges. If the parameter "whole" is true, an SSTable that
// lies completely inside the ranges is sent unchanged. The parameter "largest" is the receiver's Incoming.Largest.
func (tr *Service) Outgoing(ctx context.Context, id schema.UUID, ranges token.Ranges, whole bool, largest int64) (*Outgoing, error) {
	st, err := tr.find(id)
	if err != nil {
		return nil, err
	}
	if err := tr.host.Flush(ctx, id); err != nil {
		return nil, err
	}
	o, v := &Outgoing{service: tr}, st.Acquire()
	defer v.Release()
	// Send the largest SSTables first, so that several connections finish at about the same time.
	tables := slices.SortedFunc(slices.Values(v.SSTables), func(a, b table.SSTable) int {
		return cmp.Or(cmp.Compare(b.SizeWithoutIndexes(), a.SizeWithoutIndexes()), cmp.Compare(a.Descriptor().ID, b.Descriptor().ID))
	})
	for i := range tables {
		t := &tables[i]
		pieces, err := piecesOf(t.Reader(), t.SizeWithoutIndexes(), ranges, largest)
		if err != nil {
			o.Release()
			return nil, err
		}
		for _, piece := range pieces {
			// Only a table that uses ColumnCompressor proves that the receiver can read such files.
			asItIs := whole && piece.Share == 1 && (!t.Reader().ByColumn() || st.Schema().Options.ByColumn())
			p := Part{manifest.Written{Descriptor: t.Descriptor(), Level: t.Level(), RepairedAt: t.RepairedAt()}, asItIs, t.Size()}
			if !p.Whole {
				p.Bytes = max(int64(piece.Share*float64(t.SizeWithoutIndexes())), 1) + int64(piece.Share*float64(t.Reader().Growth(st.Schema())))
				p.Descriptor = tr.rewritten(t.Reader())
			}
			// Hold cannot fail, because the state v still references the SSTable.
			t.Hold()
			o.Parts, o.tables, o.pieces = append(o.Parts, p), append(o.tables, *t), append(o.pieces, piece)
		}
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
	return o.service.sendPiece(t.Reader(), t.Projection, o.pieces[i], p.Written, sink)
}

// Release lets go of the files. Call it once, after the last Send has returned.
func (o *Outgoing) Release() {
	for _, t := range o.tables {
		t.Release()
	}
}
