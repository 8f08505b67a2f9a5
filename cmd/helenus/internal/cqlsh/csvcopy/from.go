package csvcopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/csvtext"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/throttle"
)

const (
	// chunkBytes is the size at which a chunk is full even if it has few rows.
	chunkBytes = 1 << 20
	// A row takes textCopies times the memory of its text on its way to the server, plus rowOverhead bytes, plus fieldOverhead bytes for
	// each field.
	textCopies, rowOverhead, fieldOverhead = 6, 512, 64
	// leastShare is the least memory for one connection, in bytes. A job with little memory opens fewer connections.
	leastShare = 2 << 20
)

// chunk is a group of rows that one connection writes together.
type chunk struct {
	source  *source
	records []csvtext.Record
	// memory estimates the bytes that writing the chunk takes.
	memory int
	// timestamp is the first row's timestamp. Each further row gets a higher one, so that the later of two rows with one key wins.
	timestamp int64
	// The writer goroutine sets the field "written" to the number of rows that it has written, and the field "bad" to the rows that have
	// failed.
	written int
	bad     []badRow
}

// load is a running COPY FROM. The calling goroutine reads the rows and prints the progress, while writer goroutines convert the rows and
// send them.
type load struct {
	*plan
	meter      *meter
	rejects    rejects
	todo, done chan *chunk
	limit      *throttle.Limiter
	underWay   int
	// share is the memory for one writer, and held is the memory of the chunks that are under way. Both are in bytes.
	share, held int
	// The field "read" counts the rows of all files. The field "lastSent" counts the rows of the latest chunk that a writer has taken.
	read, lastSent, written, sources int
}

// errEnough stops the reading of rows when the option MAXROWS is reached.
var errEnough = errors.New("enough rows")

// From loads CSV into the table.
func (j *Job) From(ctx context.Context) error {
	p, err := j.plan(ctx, "FROM")
	if err != nil {
		return err
	}
	st, err := p.newStatement()
	if err != nil {
		return err
	}
	p.announce(st.listed)
	l := &load{plan: p, rejects: rejects{plan: p}, todo: make(chan *chunk), done: make(chan *chunk)}
	l.limit = throttle.Average(int64(p.rate), p.began)
	if l.meter, err = p.newMeter(); err != nil {
		return err
	}
	var writers sync.WaitGroup
	// Start two writers for each process, so that one can convert rows while the other waits for the server.
	count := min(2*p.processes, max(p.Memory/leastShare, 1))
	l.share = p.Memory / (count + 1)
	for range count {
		writers.Go(func() {
			w := &writer{plan: p, statement: st, out: tableio.Writer{Link: p.link(p.writeWait), BatchRows: p.batchSize}}
			defer w.out.Close()
			for c := range l.todo {
				if w.write(ctx, c); c.memory > 2*l.share {
					w.dropBuffers()
				}
				l.done <- c
			}
		})
	}
	err = l.readAll(ctx)
	close(l.todo)
	for l.underWay > 0 {
		err = cmp.Or(err, l.account(<-l.done))
	}
	writers.Wait()
	// Wait until the clock has passed the timestamps that were used. Otherwise another client's next write could lose against the imported
	// rows.
	_ = backoff.Sleep(ctx, j.Session.Clock.Ahead())
	if ctx.Err() != nil {
		j.Report(errors.New("The import is incomplete: it was interrupted"))
	} else if err != nil && !errors.Is(err, errEnough) {
		j.Report(err)
	}
	err = cmp.Or(l.rejects.close(), l.meter.close())
	fmt.Fprintf(p.messages, "\n%d rows imported from %d files in %s (%d skipped).\n", l.written, l.sources, interval(time.Since(p.began)), min(l.read, p.skipRows))
	return err
}

func (l *load) readAll(ctx context.Context) error {
	if l.File == "" {
		fmt.Fprintln(l.messages, "[Use . on a line by itself to end input]")
		return l.readSource(ctx, l.newSource("STDIN", l.Stdin))
	}
	paths, err := l.files()
	for i := 0; i < len(paths) && err == nil; i++ {
		var f *os.File
		if f, err = os.Open(paths[i]); err == nil {
			err = l.readSource(ctx, l.fileSource(f))
			f.Close()
		}
	}
	return err
}

func (l *load) readSource(ctx context.Context, s *source) error {
	l.sources++
	for {
		c, end := l.readChunk(s)
		if err := l.send(ctx, c); err != nil {
			return err
		}
		if errors.Is(end, io.EOF) {
			return nil
		} else if end != nil {
			return fmt.Errorf("Can't read all of %s: %w", s.name, end)
		}
	}
}

// readChunk reads the next chunk of rows from s. If an error occurs, it still returns the rows that were read before.
func (l *load) readChunk(s *source) (*chunk, error) {
	most := l.chunkSize
	if l.rate > 0 {
		most = min(most, l.rate/10+1)
	}
	c := &chunk{source: s, records: make([]csvtext.Record, 0, min(most, l.share/rowOverhead))}
	for size := 0; len(c.records) < most && size < chunkBytes && c.memory < l.share; {
		if l.read == l.maxRows {
			return c, errEnough
		}
		rec, err := s.next()
		if err != nil {
			return c, err
		}
		if l.read++; l.read > l.skipRows {
			c.records, size = append(c.records, rec), size+len(rec.Raw)
			c.memory += textCopies*len(rec.Raw) + rowOverhead + fieldOverhead*len(rec.Fields)
		}
	}
	return c, nil
}

// send passes the chunk c to a writer goroutine. It waits until a writer is free and the option INGESTRATE allows more rows.
func (l *load) send(ctx context.Context, c *chunk) error {
	if len(c.records) == 0 {
		return ctx.Err()
	}
	if c.memory > l.Memory {
		// Reading and writing such a row each leave several copies as garbage, faster than the collector would notice.
		debug.FreeOSMemory()
		defer debug.FreeOSMemory()
	}
	_ = l.limit.Wait(ctx, int64(l.lastSent)) // the end of ctx is handled below
	c.timestamp = l.Session.Clock.Reserve(len(c.records))
	for ctx.Err() == nil {
		select {
		case l.todo <- c:
			l.underWay++
			l.lastSent, l.held = len(c.records), l.held+c.memory
			return l.awaitMemory()
		case finished := <-l.done:
			if err := l.account(finished); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// awaitMemory waits until the chunks that are under way leave memory for reading the next one.
func (l *load) awaitMemory() (err error) {
	for l.held > l.Memory && err == nil {
		err = l.account(<-l.done)
	}
	return err
}

// account adds a finished chunk to the counts and records its bad rows. If it returns an error, no more chunks should be written.
func (l *load) account(c *chunk) error {
	l.underWay--
	l.held -= c.memory
	l.written += c.written
	err := l.rejects.add(c)
	l.meter.add(c.written + len(c.bad))
	return err
}
