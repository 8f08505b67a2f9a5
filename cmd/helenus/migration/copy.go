package migration

import (
	"bytes"
	"context"
	"maps"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cmd/helenus/origin"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

const (
	// batchBytes is the size of one write of copied rows.
	batchBytes = 256 << 10
	// markEvery is how often the log notes how far a node has copied.
	markEvery = 5 * time.Second
)

// copy writes the origin's rows in this node's share to all their replicas.
func (r *run) copy(ctx context.Context, state *metadata.State) {
	m, sh, self := &state.Migration, r.shareOf(state), r.port.Self().ID
	mark, saved := m.Copied[self], time.Now()
	if mark.Done {
		return
	}
	save := func() error {
		saved = time.Now()
		_, err := r.update(ctx, m.ID, func(next *metadata.Migration) error {
			if next.Ring != m.Ring {
				return errChanged
			}
			copied := map[schema.UUID]metadata.CopyMark{}
			maps.Copy(copied, next.Copied)
			copied[self], next.Copied = mark, copied
			return nil
		})
		return err
	}
	r.progress.begin(float64(mark.Piece)/float64(max(sh.pieces(), 1)), mark.Rows)
	for ; mark.Piece < sh.pieces(); mark.Piece, mark.Token = mark.Piece+1, nil {
		rd := sh.read(mark.Piece)
		if mark.Token != nil {
			rd.Range.Start = request.KeyBound{Token: *mark.Token, Inclusive: true}
		}
		written := func(b *batch) error {
			if b.end != nil {
				rd.After, mark.Token = b.end, new(sh.by.Token(b.end.Key))
			}
			mark.Rows, mark.KeyOnly = mark.Rows+b.rows, mark.KeyOnly+b.keyOnly
			r.working.set(nil)
			if r.progress.advance(sh.done(mark.Piece, rd.After), b.rows); time.Since(saved) > markEvery {
				return save()
			}
			return nil
		}
		if !persist(ctx, &r.working, func() error { return r.copyRows(ctx, r.origin, *rd, r.pacer(ctx), written) }) {
			return
		}
	}
	mark.Done = true
	persist(ctx, &r.working, save)
}

// batch holds copied rows.
type batch struct {
	mutations     []request.Mutation
	rows, keyOnly int64
	// end is the last row, or nil if the read cannot go on from there.
	end *request.Position
}

// copyRows copies the rows of a read, and calls written after each batch. It reads on while a batch is written.
func (s *Service) copyRows(ctx context.Context, from *origin.Cluster, rd request.Read, pace func(int, time.Duration), written func(*batch) error) error {
	g, ctx := errgroup.WithContext(ctx)
	batches := make(chan *batch, 8)
	g.Go(func() error {
		defer close(batches)
		rd.Now = s.now()
		it, err := from.Scan(ctx, &rd, cql.Quorum, pace)
		if err != nil {
			return err
		}
		defer it.Close()
		for c := openCursor(rd.Table, it); c.row != nil; {
			b, err := s.nextBatch(c)
			if err != nil {
				return err
			}
			select {
			case batches <- b:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return it.Err()
	})
	g.Go(func() error {
		for b := range batches {
			if err := s.node.Write(ctx, b.mutations, cql.WriteUnloggedBatch, cql.All); err != nil {
				return err
			}
			if err := written(b); err != nil {
				return err
			}
		}
		return nil
	})
	return g.Wait()
}

// nextBatch takes rows from a cursor that is not at its end.
func (s *Service) nextBatch(c *cursor) (*batch, error) {
	out := new(batch)
	var b request.Builder
	b.Reset(c.at.table, c.at.key, c.token)
	for size := 0; c.row != nil && size < batchBytes; c.step() {
		if err := s.checkExpiry(c.at, c.row); err != nil {
			return nil, err
		}
		if !bytes.Equal(b.Key(), c.at.key) {
			out.mutations = append(out.mutations, b.Mutation())
			b.Reset(c.at.table, c.at.key, c.token)
		}
		c.at.begin(&b)
		b.Liveness(c.row.Liveness)
		for _, cell := range c.row.Cells {
			b.Lend(cell)
		}
		if out.rows++; len(c.row.Cells) == 0 {
			out.keyOnly++
		}
		if size += len(c.at.key) + c.row.Bytes(); size >= batchBytes && !c.at.static {
			out.end = c.position()
		}
	}
	out.mutations = append(out.mutations, b.Mutation())
	return out, nil
}
