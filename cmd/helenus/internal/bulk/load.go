package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tablewatch"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/throttle"
)

// Load writes the rows of files into a table.
type Load struct {
	Server
	TableName
	// Paths lists files and folders. "-" stands for Stdin.
	Paths []string
	Stdin io.Reader
	Read  rowfile.ReadOptions
	Style valuetext.Style
	// DeleteNulls makes a null in a file delete the stored value.
	DeleteNulls bool
	// Key, unless "", is the primary key with which the table is created if it is missing.
	Key string
	// Rejects is the file for the rejected rows, or "" for one in the working directory. The progress is kept in the same folder.
	Rejects string
	// MaxRejects is the number of rejected rows beyond which the load stops. A negative number means no limit.
	MaxRejects int64
	// Restart ignores the progress of an interrupted run.
	Restart bool
	// RoundKeys lets a value of the primary key lose the digits that its type cannot store.
	RoundKeys bool
	// WithoutTTLs accepts a file that lacks the TTLs of its table, and WithMasks accepts one that has masks in place of values.
	WithoutTTLs, WithMasks bool

	// replay is nil unless the file is a change file.
	replay *replay
	warned *sync.Map // the warnings that the current run has printed
}

func (l *Load) warnOnce(text string) {
	if _, known := l.warned.LoadOrStore(text, true); !known {
		l.printf("Warning: %s", text)
	}
}

const (
	chunkRows = 1000
	batchRows = 20
	// recordCopies is the memory of a row on its way to the server, as a multiple of its record's size.
	recordCopies = 4
)

// chunk is a series of rows from one file, which one job writes.
type chunk struct {
	from    *openInput
	records []rowfile.Record
	memory  int64
	// timestamp is the first row's timestamp. Each further row gets a higher one, so that the later of two rows with one key wins.
	timestamp int64
	// after is the place behind the last row, and position is the number of bytes in all files up to there.
	after    place
	position int64
	// written is closed when each row is stored or has a Problem. It stays open if the job fails.
	written chan struct{}
	turn    turn
	// first is nil unless an earlier pass has made the chunk's changes.
	first *firstPass
}

// loading is a running Load. One goroutine reads chunks, the jobs write them, and one more goroutine settles them in their order.
type loading struct {
	*Load
	table           *table
	inputs          []input
	size            int64 // of all inputs, in bytes
	ledger          *ledger
	todo, unsettled chan *chunk
	memory          *semaphore.Weighted
	limit           *throttle.Limiter
	clock           remote.Clock
	// first is the first input if it is open already, or else nil.
	first *openInput
	// keys is nil unless this command has created the table. Only the goroutine that reads the files uses it.
	keys *keyWatch
	// passedOn counts the rows of the current file that have gone to the jobs. Only the goroutine that reads the files changes it.
	passedOn int64
	// firstPasses is nil unless another loading makes the changes, and this one only looks at their rows again.
	firstPasses <-chan firstPass
}

func newLoading(l *Load) *loading {
	return &loading{Load: l, todo: make(chan *chunk), unsettled: make(chan *chunk, 4*l.Jobs), memory: semaphore.NewWeighted(int64(l.Memory))}
}

// Run loads the rows. After an error, an equal Load continues, unless it reads a pipe.
func (l *Load) Run(ctx context.Context) (Counts, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	jobs, running := errgroup.WithContext(ctx)
	r := newLoading(l)
	defer func() {
		if r.first != nil {
			r.first.close()
		}
	}()
	if err := r.plan(running); err != nil {
		return Counts{}, err
	}
	r.limit = throttle.Average(int64(l.Rate), time.Now())
	start := r.ledger.state.Place
	var unread error
	if l.replay != nil && l.replay.lookAgainAfter > 0 {
		r.startTwoPasses(running, jobs, start)
	} else {
		unread = r.pass(running, jobs, start, r.enter)
	}
	err := cmp.Or(jobs.Wait(), unread)
	if remote.Refused(err, cql.CodeWriteTimeout) || remote.Refused(err, cql.CodeOverloaded) {
		err = fmt.Errorf("%w\nIf the server throttles its clients, --rate limits the rows per second", err)
	}
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
	}
	if l.replay != nil && errors.Is(err, tablewatch.ErrTruncated) {
		err = errors.Join(err, r.withdrawAll(ctx))
	}
	if l.replay != nil {
		err = l.replay.end(r.ledger, err)
	}
	// Wait until the clock has passed the timestamps that were used, so that the next write of any client wins.
	_ = backoff.Sleep(ctx, r.clock.Ahead())
	return r.ledger.close(err)
}

// pass gives the rows from a place on to new jobs, and returns when it has read them. The written chunks go to "done" in their order.
func (r *loading) pass(ctx context.Context, jobs *errgroup.Group, start place, done func(*chunk) error) error {
	for i := range r.Jobs {
		jobs.Go(func() error { return r.table.newJob(i).run(ctx, r.todo) })
	}
	jobs.Go(func() error { return r.settle(ctx, done) })
	defer close(r.todo)
	defer close(r.unsettled)
	return r.readAll(ctx, start)
}

func (r *loading) plan(ctx context.Context) (err error) {
	if r.inputs, err = r.findInputs(); err != nil {
		return err
	}
	if err := r.checkAllOmissions(ctx, r.inputs[1:]); err != nil {
		return err
	}
	r.size = sliceutil.Sum(r.inputs, func(in input) int64 { return in.Size })
	session, err := r.open(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	id, err := r.id(ctx, session)
	switch {
	case err != nil:
	case session.Target.Client.Version < cql.V4:
		err = errors.New("the server lacks version 4 of the protocol, which a load needs")
	case id == nil && r.Key == "":
		err = fmt.Errorf("there is no table %v: --create makes one from the file", r.TableName)
	case id == nil:
		err = r.create(ctx, session)
	case r.Key != "":
		r.printf("Table %v exists, and keeps its definition", r.TableName)
	}
	if err == nil {
		id, err = r.awaitTable(ctx, session, id == nil)
	}
	if err != nil {
		return err
	}
	if t := r.table; t.guessed && r.replay == nil {
		r.keys = newKeyWatch(sliceutil.Map(t.columns[:t.row.keys], func(c column) string { return c.Name }))
	}
	job := fingerprint(r.Targets[0].Address(), id, r.inputs, r.Read, r.Style, r.DeleteNulls, r.Rejects)
	if r.replay != nil && r.replay.only != nil {
		job = fingerprint(job, r.replay.only)
	}
	r.ledger, err = openLedger(r.Load, job, !slices.ContainsFunc(r.inputs, func(in input) bool { return in.isPipe }))
	if err == nil && r.replay != nil {
		err = r.replay.applied.read(r.ledger.state.Place.Rows)
	}
	return err
}

// readAll passes on the rows of all files from the given place on.
func (r *loading) readAll(ctx context.Context, at place) (err error) {
	before := sliceutil.Sum(r.inputs[:at.File], func(in input) int64 { return in.Size })
	for ; at.File < len(r.inputs); at = (place{File: at.File + 1}) {
		in := r.first
		if r.first = nil; in == nil {
			if in, err = r.openInput(ctx, r.inputs[at.File]); err != nil {
				return err
			}
		}
		err = r.readFile(ctx, in, at, before)
		if !in.isPipe && rowfile.HasShrunk(in.file, in.Size) {
			err = rowfile.ErrShrunk
		}
		if in.close(); !errors.Is(err, io.EOF) {
			return fmt.Errorf("%s: %w", in.Path, err)
		}
		for _, doubt := range in.Doubts {
			r.warnOnce(in.Path + ": " + doubt)
		}
		before += in.Size
	}
	return nil
}

// readFile passes on the rows of one file, and returns io.EOF at its end. The earlier files have the size "before".
func (r *loading) readFile(ctx context.Context, in *openInput, at place, before int64) (err error) {
	if err := r.checkOmissions(in); err != nil {
		return err
	}
	if in.Names != nil && r.replay == nil {
		if _, err := r.table.match(in.Names, &in.input); err != nil {
			return err
		}
	}
	for i := int64(0); i < at.Rows && err == nil; i++ {
		_, err = r.nextRow(in)
		err = cmp.Or(ctx.Err(), err)
	}
	rows, share := chunkRows, int64(r.Memory/(r.Jobs+1))
	if r.Rate > 0 {
		rows = min(rows, r.Rate/10+1)
	}
	leastSize := 8 * len(r.table.columns)
	if r.replay != nil { // a job holds the changes of a whole chunk, with two versions of each column
		leastSize *= 4
	}
	for err == nil {
		c := &chunk{from: in, records: make([]rowfile.Record, 0, rows), written: make(chan struct{})}
		for err == nil && len(c.records) < rows && c.memory < share {
			var rec rowfile.Record
			if rec, err = r.nextRow(in); err == nil {
				c.records, c.memory = append(c.records, rec), c.memory+recordCopies*int64(max(rec.Size, leastSize))
			}
		}
		at.Rows += int64(len(c.records))
		c.after, c.position, c.memory = at, before+in.Position, min(c.memory, int64(r.Memory))
		err = cmp.Or(r.send(ctx, c), err)
	}
	if at.Rows == 0 {
		in.Doubts = append(in.Doubts, "it has no rows")
	}
	return err
}

// nextRow reads a row. In a table that this command has created, the row gets a Problem if it would overwrite a different one.
func (r *loading) nextRow(in *openInput) (rowfile.Record, error) {
	rec, err := in.next()
	for err == nil && r.replay != nil && r.replay.leavesOut(&rec) {
		rec, err = in.next()
	}
	if err == nil && r.keys != nil && rec.Problem == nil {
		rec.Problem = r.keys.check(&rec, &in.input)
	}
	return rec, err
}

// awaitTurn waits until the rate allows a chunk. In a second pass, the first one has set the pace.
func (r *loading) awaitTurn(ctx context.Context, c *chunk) error {
	if r.firstPasses != nil {
		return r.awaitFirstPass(ctx, c)
	}
	return r.limit.Wait(ctx, int64(len(c.records)))
}

// send waits until the rate, the memory and a job allow a chunk.
func (r *loading) send(ctx context.Context, c *chunk) error {
	if err := cmp.Or(r.awaitTurn(ctx, c), r.memory.Acquire(ctx, c.memory)); err != nil {
		return err
	}
	r.passedOn = c.after.Rows
	c.timestamp, c.turn = r.clock.Reserve(len(c.records)+r.table.row.insert.SpareTimestamps()), r.table.order.nextTurn()
	for _, queue := range []chan *chunk{r.unsettled, r.todo} {
		select {
		case queue <- c:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// settle passes the written chunks to "done" in the order of the files. So all rows before a recorded place are stored or rejected.
func (r *loading) settle(ctx context.Context, done func(*chunk) error) error {
	for c := range r.unsettled {
		if !awaitClosed(ctx, c.written) {
			return ctx.Err()
		}
		if err := done(c); err != nil {
			return err
		}
		c.records = nil
		r.memory.Release(c.memory)
	}
	return nil
}

// enter records a chunk in the ledger and in the progress bar.
func (r *loading) enter(c *chunk) error {
	if err := r.ledger.add(c); err != nil {
		return err
	}
	if r.replay == nil {
		r.Bar.Set(c.position, r.size)
	} else { // the bar counts the ranges of a scan
		r.Bar.Set(c.position*tokenRanges/max(r.size, 1), tokenRanges)
	}
	return nil
}
