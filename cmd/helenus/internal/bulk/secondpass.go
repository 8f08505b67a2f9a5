package bulk

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/internal/backoff"
)

// firstPass is what the first pass of a deletion tells the second one about a chunk.
//
// An application may have read a row just before its deletion, and its write may arrive up to the margin later. That write would be all
// that is left of the row. So a second pass follows at that distance, and puts such rows back. It reads the file again, because the rows
// of those seconds need not fit into memory. Only the second pass has a ledger, so a continued run repeats both.
type firstPass struct {
	after place
	ended time.Time
	// problems has the Problem of each record that has one, by its position.
	problems map[int]error
}

// maxChunksAhead limits how far the first pass can be ahead of the second one.
const maxChunksAhead = 1024

// startTwoPasses starts another loading, which makes the changes from a place on, and r as the second pass.
func (r *loading) startTwoPasses(ctx context.Context, jobs *errgroup.Group, start place) {
	first := newLoading(r.Load)
	first.table, first.inputs, first.limit = r.table, r.inputs, r.limit
	passes := make(chan firstPass, maxChunksAhead)
	r.firstPasses = passes
	done := func(c *chunk) error {
		p := firstPass{after: c.after, ended: time.Now(), problems: map[int]error{}}
		for i := range c.records {
			if problem := c.records[i].Problem; problem != nil {
				p.problems[i] = problem
			}
		}
		select {
		case passes <- p:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	jobs.Go(func() error { return first.pass(ctx, jobs, start, done) })
	jobs.Go(func() error { return r.pass(ctx, jobs, start, r.enter) })
}

// awaitFirstPass waits until the changes of a chunk are old enough for a second look. Both passes cut the file into the same chunks.
func (r *loading) awaitFirstPass(ctx context.Context, c *chunk) error {
	select {
	case p := <-r.firstPasses:
		c.first = &p
	case <-ctx.Done():
		return ctx.Err()
	}
	switch {
	case c.first.after != c.after:
		return errors.New("the file has changed during the run")
	case len(c.first.problems) == len(c.records): // nothing was deleted
		return nil
	}
	return backoff.Sleep(ctx, r.replay.lookAgainAfter-time.Since(c.first.ended))
}

func (p *firstPass) copyProblems(c *chunk) {
	for i, problem := range p.problems {
		c.records[i].Problem = problem
	}
}
