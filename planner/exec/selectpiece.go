package exec

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
)

// roundBytes is how many bytes of result rows one round of a parallel range scan aims to produce. A round is divided into token ranges
// that different cores read. A core abandons its range if it has buffered more than roundBytes.
const roundBytes = 1 << 20

// piece is one token range of a parallel range scan, which an otherwise idle core reads. Each piece runs its own execution of the SELECT.
// The piece serves as that execution's context.Context, so that it can cancel the execution. It also serves as the Sink, and buffers the
// rows.
type piece struct {
	context.Context //nolint:containedctx // it is one
	s               *selecting
	env             planner.Env
	opts            Options
	// These two fields track the piece's share of the request's memory. The field "values" is charged for the values that the piece
	// evaluates. The field "rows" is charged for the rows that the piece buffers.
	values, rows ram.Tab
	tally        request.Tally
	// This flag is set when the round is over. Setting it cancels the read.
	unwanted atomic.Bool
	// claimed is set by the first goroutine that decides to read the piece.
	claimed atomic.Bool
	// This channel is closed when a borrowed core has finished reading the piece. The fields below are valid from then on.
	ended chan struct{}
	// This flag is true if the piece was read to its end without an error.
	whole bool

	columns int
	data    []byte
	// sizes holds the length of each cell in the buffer p.data, or -1 for null.
	sizes []int32
}

var piecePool = sync.Pool{New: func() any { return new(piece) }}

// errGivenUp stops the read of a piece that is no longer needed or has grown too large. Clients never see this error.
var errGivenUp = errors.New("the piece of the scan was given up")

func (c *splitScan) newPiece(ctx context.Context, rd request.Read) *piece {
	p, s := piecePool.Get().(*piece), selectPool.Get().(*selecting)
	p.Context, p.s, p.env = ctx, s, *c.env
	// A Guard is not safe for concurrent use, and the statement has already passed the guardrails.
	p.env.Guard = nil
	account := c.env.Memory.Account().Beside()
	p.values, p.rows, s.fetched, s.kept = account.Tab(), account.Tab(), account.Tab(), account.Tab()
	p.env.Memory = &p.values
	s.plan, s.table, s.env, s.opts, s.sink = c.plan, c.table, &p.env, &p.opts, p
	s.limit, s.pageSize, s.partitionLimit = c.limit, c.pageSize, c.partitionLimit
	s.read = rd
	s.read.Scratch, s.read.Tally, s.read.Memory, s.read.Task = &s.iterators, &p.tally, account, nil
	// A piece that pauses is discarded. The statement then reads that range itself, and ends or fails its page there.
	s.read.Pause, s.pause.Reader, s.deadline = &s.pause, s, c.deadline
	p.ended, p.tally.Measured = make(chan struct{}), c.split.Measured
	return p
}

// claim reserves the piece for the calling goroutine. It returns false if another goroutine has already claimed the piece.
func (p *piece) claim() bool { return !p.claimed.Swap(true) }

// lend starts one goroutine for each borrowed core. The goroutines read the pieces that are not yet claimed, beginning with the last
// piece. The returned function cancels the goroutines, waits for them, and releases the pieces.
func (c *splitScan) lend(pieces []*piece, cores int) (stop func()) {
	var running sync.WaitGroup
	for range cores {
		running.Go(func() {
			for _, p := range slices.Backward(pieces) {
				if p.claim() {
					p.read(c.x, c.cl)
				}
			}
		})
	}
	// The Go scheduler queues a new goroutine on the current processor, and idle processors wait a while before they steal it. Yielding
	// lets the goroutine start at once.
	runtime.Gosched()
	return func() {
		for _, p := range pieces {
			p.claim()
			p.unwanted.Store(true)
		}
		running.Wait()
		for _, p := range pieces {
			p.release()
		}
	}
}

func (p *piece) read(x Reader, cl cql.Consistency) {
	defer close(p.ended)
	// A panic here only makes this piece of the scan fail. The statement's own goroutine then reads the range again. If the panic happens
	// again there, the server reports it.
	defer func() { _ = recover() }()
	p.s.beginRows()
	_, err := p.s.readAndConsume(p, x, &p.s.read, cl)
	p.whole = err == nil && !p.s.pause.Taken() && p.s.read.Memory.Err() == nil
}

func (p *piece) release() {
	p.s.release()
	p.values.Close()
	p.rows.Close()
	*p = piece{data: p.data[:0], sizes: p.sizes[:0]}
	piecePool.Put(p)
}

// Err implements context.Context.
func (p *piece) Err() error {
	if p.unwanted.Load() {
		return errGivenUp
	}
	return p.Context.Err()
}

// Begin implements Sink.
func (*piece) Begin([]planner.Spec) error { return nil }

// Row implements Sink.
func (p *piece) Row(cells [][]byte) error {
	if p.s.bytes > roundBytes {
		return errGivenUp
	}
	if err := p.rows.Fit(2 * p.s.bytes); err != nil {
		return err
	}
	p.columns = len(cells)
	for _, c := range cells {
		size := int32(len(c))
		if c == nil {
			size = -1
		}
		p.data, p.sizes = append(p.data, c...), append(p.sizes, size)
	}
	return nil
}

// This method calls f with each row that the piece has buffered, in order.
func (p *piece) each(f func(cells [][]byte) error) error {
	cells, data := make([][]byte, p.columns), p.data
	if data == nil {
		// The buffer must not be nil. An empty value would be sliced from it as nil, and so turn into null.
		data = []byte{}
	}
	for sizes := p.sizes; len(sizes) > 0; sizes = sizes[p.columns:] {
		for i := range cells {
			if cells[i] = nil; sizes[i] >= 0 {
				cells[i], data = data[:sizes[i]], data[sizes[i]:]
			}
		}
		if err := f(cells); err != nil {
			return err
		}
	}
	return nil
}
