package backup

import (
	"context"
	"errors"
	"fmt"

	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// A node can compact an SSTable only if it has room for a second copy. So a piece has about 1/pieceCount of all copies of the node's rows,
// and at least leastPiece bytes.
const (
	pieceCount = 32
	leastPiece = 1 << 20
)

// pieces writes sorted partitions to SSTables of a limited size, and sends each to some receivers.
type pieces struct {
	*delivery
	to  []receiver
	dir string
	// first names the first piece. The others get their number appended.
	first   sstable.Descriptor
	options sstable.WriterOptions
	limit   int64

	// sent counts the pieces. writer is nil between two of them.
	sent   int
	writer *sstable.Writer
}

// fit chooses the size of the pieces for a share of some SSTables.
func (p *pieces) fit(from []*input, share spans) error {
	var bytes float64
	for _, s := range from {
		part, err := s.reader.Share(share.ranges(p.partitioner))
		if err != nil {
			return s.blame(err)
		}
		bytes += part * float64(s.reader.DataSize())
	}
	p.limit = max(int64(bytes)/pieceCount, leastPiece)
	p.options.ExpectedKeys = 0 // the writer then counts the keys of each piece
	return nil
}

func (p *pieces) name() sstable.Descriptor {
	d := p.first
	if p.sent > 0 {
		d.ID = fmt.Sprint(d.ID, "_p", p.sent)
	}
	return d
}

func (p *pieces) append(ctx context.Context, partition *row.Partition) (err error) {
	if p.writer == nil {
		if p.writer, err = sstable.NewWriter(p.fs, p.dir, p.name(), p.options); err != nil {
			return err
		}
	}
	if err := p.writer.Append(partition); err != nil || p.writer.DataSize() < p.limit {
		return err
	}
	return p.send(ctx)
}

// send finishes the present piece, and sends it unless it is empty.
func (p *pieces) send(ctx context.Context) error {
	if p.writer == nil {
		return nil
	}
	if err := p.writer.Finish(); err != nil {
		return errors.Join(err, p.abort())
	}
	name, keys := p.name(), p.writer.Keys()
	p.writer = nil
	if keys == 0 {
		return nil
	}
	p.sent++
	return p.delivery.send(ctx, p.to, p.dir, name, name.ID)
}

func (p *pieces) abort() error {
	w := p.writer
	p.writer = nil
	if w == nil {
		return nil
	}
	return w.Abort()
}
