package exec

import (
	"context"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/function"
	"github.com/helenusdb/helenus/storage/request"
)

// Splitter is a Reader whose scans can run on several cores.
type Splitter interface {
	// Split returns how to read the range of rd in pieces, or nil if it should be read at once.
	Split(rd *request.Read, cl cql.Consistency) *request.Split
}

// Cores lends idle processors to a scan.
type Cores interface {
	// Borrow takes up to most processors without waiting. Return gives them back.
	Borrow(most int) int
	Return()
	// Shared returns the request's context for other goroutines.
	Shared() context.Context
}

const (
	// fewRows are read sooner than another core could start.
	fewRows = 500
	// A round covers at most growth times the part of the ring that was read before, from which its rows are predicted.
	growth        = 16
	piecesPerCore = 4
)

// splitOf returns how to cut the read into pieces, or nil.
func (s *selecting) splitOf(x Reader, cl cql.Consistency) *request.Split {
	p := s.plan
	if s.opts.Cores == nil || s.read.Keys != nil || s.read.Indexed() || s.ownFilters != nil || p.Sort != nil || p.Nearest != nil || s.limit == 0 {
		return nil
	}
	if p.Group == nil && len(s.filters) == 0 && min(s.limit, s.pageSize) < fewRows {
		return nil
	}
	ordered := func(a *planner.Aggregate) bool { return function.MergerOf(a.Start(s.env)) == nil }
	by, ok := x.(Splitter)
	if !ok || s.oneGroup() && slices.ContainsFunc(p.Aggregates, ordered) {
		return nil
	}
	return by.Split(&s.read, cl)
}

// splitScan reads a page in rounds. In each, the statement reads some pieces of the ring itself, and borrowed cores read
// those after them. The statement takes their rows in order. If a piece fails or would end the page, the statement
// reads on from the start of that piece alone. So pages, limits and errors are those of a single core.
type splitScan struct {
	*selecting
	x     Reader
	cl    cql.Consistency
	split *request.Split
	// rest is what is not read yet. first, at and last are token prefixes: of the page's start, and of both ends of rest.
	rest            request.Read
	first, at, last uint64
	tally           request.Tally
	alone           bool
}

// inPieces is rows for a split read.
func (s *selecting) inPieces(ctx context.Context, x Reader, cl cql.Consistency, split *request.Split) (state []byte, err error) {
	c := &splitScan{selecting: s, x: x, cl: cl, split: split, rest: s.read, last: math.MaxUint64}
	defer func() { split.End(&c.tally, err) }()
	c.rest.Tally, c.tally.Measured = &c.tally, split.Measured
	if a := s.read.After; a != nil {
		c.first = s.env.Partitioner.Token(a.Key).Prefix
	} else if start := s.read.Range.Start; !start.Open {
		c.first = start.Token.Prefix
	}
	if end := s.read.Range.End; !end.Open {
		c.last = max(end.Token.Prefix, c.first)
	}
	c.at = c.first
	s.beginRows()
	for more := true; more; {
		if width := c.width(); width > 0 {
			state, err = c.round(ctx, width)
		} else {
			state, err = s.readAndConsume(ctx, x, &c.rest, cl)
			more = false
		}
		if err != nil || s.full() {
			return state, err
		}
	}
	return nil, s.endRows()
}

// width returns how much of the ring the next round may cover, or 0 if the rest is to be read at once.
func (c *splitScan) width() uint64 {
	left, covered := c.last-c.at, float64(c.at-c.first)
	if c.alone || left/2 <= c.split.Least {
		return 0
	}
	if covered == 0 {
		return c.split.Least
	}
	times := float64(growth)
	if c.emitted > 0 {
		const margin = 0.85 // a piece beyond the end of the page is wasted
		times = min(times, margin*float64(min(c.limit, c.pageSize)-c.emitted)/float64(c.emitted), roundBytes/float64(c.bytes))
	}
	width := min(uint64(min(times*covered, math.MaxInt64)), left-1)
	if width/2 < c.split.Least {
		return 0
	}
	return width
}

// advance drops the start of the rest.
func (c *splitScan) advance(width uint64) {
	c.at += width
	c.rest.After, c.rest.Range.Start = nil, request.KeyBound{Token: token.Token{Prefix: c.at}}
}

// part returns the i-th of the pieces with a width at the start of the rest.
func (c *splitScan) part(i int, width uint64) request.Read {
	rd, from := c.rest, c.at+uint64(i)*width
	if i > 0 {
		rd.After, rd.Range.Start = nil, request.KeyBound{Token: token.Token{Prefix: from}}
	}
	rd.Range.End = request.KeyBound{Token: token.Token{Prefix: from + width}, Inclusive: true}
	return rd
}

// round reads up to width of the ring. The statement reads pieces from the front and borrowed cores from the back, so
// that uneven pieces leave no core idle.
func (c *splitScan) round(ctx context.Context, width uint64) ([]byte, error) {
	most := int(min(width/c.split.Least, math.MaxInt16))
	cores := c.opts.Cores.Borrow(most - 1)
	defer c.opts.Cores.Return()
	pieces := make([]*piece, min(most, (1+cores)*piecesPerCore))
	width = min(width/uint64(len(pieces)), c.split.Most)
	if cores == 0 {
		return c.readOwn(ctx, width*uint64(len(pieces)))
	}
	for i := range pieces {
		pieces[i] = c.newPiece(c.part(i, width))
	}
	stop := c.lend(pieces[1:], cores)
	defer pieces[0].release()
	defer stop()
	for _, p := range pieces {
		if p.claim() {
			if state, err := c.readOwn(ctx, width); err != nil || c.full() {
				return state, err
			}
			continue
		}
		<-p.ended
		if c.alone = !c.fits(p); c.alone {
			break
		}
		if err := c.take(p); err != nil {
			return nil, err
		}
		c.advance(width)
	}
	return nil, nil
}

// readOwn reads the start of the rest straight into the page.
func (c *splitScan) readOwn(ctx context.Context, width uint64) ([]byte, error) {
	own := c.part(0, width)
	c.advance(width)
	return c.readAndConsume(ctx, c.x, &own, c.cl)
}

// fits reports whether the page goes on after all of a piece.
func (c *splitScan) fits(p *piece) bool {
	limit := c.split.MaxTombstones
	return p.whole && !c.fullAt(c.emitted+p.s.emitted, c.bytes+p.s.bytes) && (limit == 0 || c.tally.Tombstones+p.tally.Tombstones <= limit)
}

// take adds the result of a piece to the page.
func (c *splitScan) take(p *piece) error {
	c.tally.Add(&p.tally)
	if c.oneGroup() {
		c.group.merge(&p.s.group)
	}
	c.emitted += p.s.emitted
	return p.each(c.deliver)
}
