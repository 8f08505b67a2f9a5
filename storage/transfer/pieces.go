package transfer

import (
	"context"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// A node can compact or cut an SSTable only if it has room for a copy. So a large SSTable must be divided before it arrives.

// Live data may take 70 % of a volume, which leaves room for a copy of 1/largestPart. An SSTable above that size is divided into pieces of
// at most 1/piecePart of that size.
const largestPart, piecePart = 5, 4

// largest returns the size in bytes above which an SSTable must come to a table in pieces, or 0 if the volume cannot be measured.
func (tr *Service) largest(st *table.Store) int64 {
	_, total, _ := tr.host.Room(st.Dir) // the total is 0 after an error
	return total / largestPart
}

// piecesOf divides the part of an SSTable that lies in some ranges, if that part is too large. The parameter "size" is the size of the whole
// SSTable, and "largest" is a result of Service.largest.
func piecesOf(r *sstable.Reader, size int64, ranges token.Ranges, largest int64) ([]sstable.Piece, error) {
	share, err := r.Share(ranges)
	if err != nil || share == 0 {
		return nil, err
	}
	if largest == 0 || share*float64(size) <= float64(largest) {
		return []sstable.Piece{{Ranges: ranges, Share: share}}, nil
	}
	return r.Divide(ranges, float64(largest/piecePart)/float64(size))
}

// sendPiece passes a new SSTable with a piece of another one to a sink.
func (tr *Service) sendPiece(r *sstable.Reader, v *sstable.Projection, piece sstable.Piece, as manifest.Written, sink sstable.Sink) error {
	return v.SendPart(piece.Ranges, as.Descriptor.Version, sstable.WriterOptions{
		ExpectedKeys:    int64(float64(r.EstimatedKeys())*piece.Share) + 1,
		ColumnIndexSize: tr.host.ColumnIndexSize, Level: int32(as.Level), RepairedAt: as.RepairedAt, HostID: tr.root.HostID, //nolint:gosec // levels are small
		Columns: tr.host.Columns,
	}, sink)
}

// rewritten returns the descriptor for a piece of an SSTable.
func (tr *Service) rewritten(r *sstable.Reader) sstable.Descriptor {
	d, needs := r.Descriptor(), r.Needs() // the receiver may keep expiry times after 2038, even if this node does not
	d.Version, d.Format = needs.Version(tr.root.VersionFor(needs)), "big"
	return d
}

// bringLarge copies those SSTables of a folder that are too large into a table's folder, in pieces. It returns the pieces, which are not live
// yet, and the other SSTables. It copies nothing if the disk has no room for that, because a link to the files may still fit.
func (tr *Service) bringLarge(ctx context.Context, st *table.Store, dir string, list []manifest.Written) (pieces, rest []manifest.Written, err error) {
	largest := tr.largest(st)
	var large []manifest.Written
	var need int64
	for _, w := range list {
		data, err := tr.root.FS.Stat(path.Join(dir, w.Descriptor.File(sstable.CompData)))
		if err != nil {
			return nil, nil, err
		}
		if largest > 0 && data.Size > largest {
			large = append(large, w)
			need += data.Size
		}
	}
	room, _, err := tr.host.Room(tr.root.Dir)
	if len(large) == 0 || err != nil || need > room {
		return nil, list, nil //nolint:nilerr // an import needs no measurement
	}
	in, err := tr.Incoming(st.ID)
	if err != nil {
		return nil, nil, err
	}
	for _, w := range large {
		if err := in.receivePieces(ctx, dir, w, largest); err != nil {
			in.Close()
			return nil, nil, err
		}
	}
	rest = slices.DeleteFunc(slices.Clone(list), func(w manifest.Written) bool { return slices.Contains(large, w) })
	return in.received, rest, nil
}

// receivePieces receives the pieces of an SSTable in a folder.
func (in *Incoming) receivePieces(ctx context.Context, dir string, w manifest.Written, largest int64) error {
	tr, t := in.service, in.store.Schema()
	r, err := sstable.Open(tr.root.FS, dir, w.Descriptor, sstable.OpenOptions{Table: t})
	if err != nil {
		return err
	}
	defer r.Close()
	projection, err := r.Project(t)
	if err != nil {
		return err
	}
	pieces, err := piecesOf(r, r.DataSize(), token.Union(tr.host.Partitioner, token.Range{}), largest)
	if err != nil {
		return err
	}
	w.Descriptor = tr.rewritten(r)
	for _, piece := range pieces {
		keep, err := in.Receive(Part{Written: w}, func(sink sstable.Sink) error { return tr.sendPiece(r, projection, piece, w, sink) })
		if err != nil {
			return err
		}
		if err := keep(ctx); err != nil {
			return err
		}
	}
	return nil
}
