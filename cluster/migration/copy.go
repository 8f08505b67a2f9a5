package migration

import (
	"context"
	"maps"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
)

const (
	// batchBytes is the target size of one write of copied rows.
	batchBytes = 256 << 10
	// markEvery is how often a node saves the position of its copy in the metadata log.
	markEvery = 5 * time.Second
)

// This method reads the rows of this node's primary ranges from the origin by CQL, and writes them to all their replicas in this cluster.
// It resumes from the position that is saved in the migration record.
func (r *run) copy(ctx context.Context, state *metadata.State) {
	m, sh, self := &state.Migration, r.shareOf(state), r.port.Self().ID
	mark, saved := m.Copied[self], time.Now()
	if mark.Done || !r.beginCopying() {
		return
	}
	defer r.copiers.leave()
	guessed := map[string]int64{}
	save := func() error {
		saved = time.Now()
		_, err := r.update(ctx, m.ID, func(next *metadata.Migration) error {
			if next.Ring != m.Ring || next.Snapshots != nil {
				return errChanged
			}
			copied := map[schema.UUID]metadata.CopyMark{}
			maps.Copy(copied, next.Copied)
			copied[self], next.Copied, next.Guessed = mark, copied, withGuesses(next.Guessed, guessed)
			return nil
		})
		if err == nil {
			clear(guessed)
		}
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
			if b.guessed > 0 {
				guessed[nameOf(rd.Table)] += b.guessed
			}
			r.working.set(nil)
			if r.progress.advance(sh.done(mark.Piece, rd.After), b.rows); time.Since(saved) > markEvery {
				return save()
			}
			return nil
		}
		if !r.workOn(ctx, rd, func() error { return r.copyRows(ctx, *rd, written) }) {
			return
		}
	}
	mark.Done = true
	persist(ctx, &r.working, save)
}

// batch holds copied rows.
type batch struct {
	mutations []request.Mutation
	// These fields count the batch's rows: all of them (rows), the rows without cells (keyOnly), and the rows that may be inexact
	// (guessed). Every copied row may be inexact, unless it belongs to a counter table.
	rows, keyOnly, guessed int64
	// This field is the position of the batch's last row. It is nil if a read cannot resume from that row.
	end *request.Position
}

// copyRows copies the rows that a read selects, and calls the callback "written" after each batch is written. It continues to read from
// the origin while a batch is being written.
func (r *run) copyRows(ctx context.Context, rd request.Read, written func(*batch) error) error {
	g, ctx := errgroup.WithContext(ctx)
	// A read error is only recorded here and returned later, so that the rows which were read before the error are still written.
	var unread error
	batches := make(chan *batch, 8)
	g.Go(func() error {
		defer close(batches)
		rd.Now = r.now()
		it, err := r.origin.Scan(ctx, &rd, cql.Quorum, r.pacer(ctx))
		if err != nil {
			return err
		}
		defer it.Close()
		for c := openCursor(rd.Table, it); c.row != nil; {
			b, err := r.nextBatch(c)
			if err != nil {
				return err
			}
			select {
			case batches <- b:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		unread = it.Err()
		return nil
	})
	g.Go(func() error {
		for b := range batches {
			if err := r.writeHere(ctx, b.mutations); err != nil {
				return err
			}
			if err := written(b); err != nil {
				return err
			}
		}
		return nil
	})
	if err := g.Wait(); err != nil {
		return err
	}
	return unread
}

// nextBatch takes about batchBytes of rows from a cursor. The cursor must not be at its end.
func (s *Service) nextBatch(c *cursor) (*batch, error) {
	out := new(batch)
	b := changes{by: s.node.Partitioner()}
	for size := 0; c.row != nil && size < batchBytes; c.step() {
		if err := s.checkExpiry(c.at, c.row); err != nil {
			return nil, err
		}
		b.begin(c.at)
		b.Liveness(c.row.Liveness)
		for _, cell := range c.row.Cells {
			b.cell(cell)
		}
		if out.rows++; len(c.row.Cells) == 0 {
			out.keyOnly++
		}
		if !c.at.table.Counter {
			out.guessed++
		}
		if size += len(c.at.key) + c.row.Bytes(); size >= batchBytes && !c.at.static {
			out.end = c.position()
		}
	}
	out.mutations = b.end()
	return out, nil
}
