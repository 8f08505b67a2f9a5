package csvcopy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
)

// maxReaders bounds the connections of COPY TO.
const maxReaders = 32

// page holds the CSV text of several rows. Row i ends at the byte offset ends[i].
type page struct {
	text []byte
	ends []int
	// large, unless nil, is the page's only row. The page then has no text, and ends holds one 0.
	large *largeRow
}

// To writes the table as CSV. The rows are in token order if they go to STDOUT, or if the table fits into one page.
func (j *Job) To(ctx context.Context) error {
	p, err := j.plan(ctx, "TO")
	if err != nil {
		return err
	}
	if p.begin != nil && p.end != nil && p.begin.Cmp(p.end) > 0 {
		return fmt.Errorf("Begin token %d must be smaller than end token %d", p.begin, p.end)
	}
	m, err := p.newMeter()
	if err != nil {
		return err
	}
	out := &destination{plan: p}
	if err := out.open(); err != nil {
		return errors.Join(err, m.close())
	}
	p.announce(p.columns)
	reading, stop := context.WithCancel(ctx)
	defer stop()
	pages := make(chan page, 1)
	var failure error // is set before pages is closed
	go func() {
		defer close(pages)
		failure = p.readTable(reading, pages)
	}()
	for pg := range pages {
		if err == nil {
			if err = out.write(pg); err != nil {
				stop()
			} else {
				m.add(len(pg.ends))
			}
		}
		pg.large.release()
	}
	if err = cmp.Or(err, out.close()); err == nil && failure != nil {
		err = j.Session.Explain(failure)
	}
	if err != nil {
		j.Report(fmt.Errorf("The export is incomplete: %w", cmp.Or(ctx.Err(), err)))
	}
	err = m.close()
	fmt.Fprintf(p.messages, "\n%d rows exported to %d files in %s.\n", m.rows, out.files, interval(time.Since(p.began)))
	return err
}

// readTable reads the table, and sends its rows page by page to the channel. It splits a large table into token ranges, and reads the
// ranges in parallel.
func (p *plan) readTable(ctx context.Context, pages chan<- page) error {
	count := min(p.processes*p.requests, maxReaders, max(p.Memory/leastShare, 1))
	whole := &reader{plan: p, pager: newPager(p.Memory, count, p.pageSize), text: p.selection(p.begin, p.end)}
	defer whole.close()
	bounds := p.pieces(count)
	if p.File == "" || bounds == nil {
		return whole.readAll(ctx, pages)
	}
	// A table that would fit into one page is exported in order, even if the memory allows only smaller pages.
	for rows, size := 0, 0; rows < p.pageSize && size < serverPageBytes; {
		pg, more, err := whole.read(ctx)
		if err != nil {
			return err
		}
		if !more && rows == 0 {
			pages <- pg
			return nil
		}
		if pg.large.release(); !more {
			return whole.readAll(ctx, pages) // the reader begins again
		}
		rows, size = rows+len(pg.ends), size+whole.lastBytes
	}
	readers, ctx := errgroup.WithContext(ctx)
	for i := range len(bounds) - 1 {
		readers.Go(func() error {
			r := &reader{plan: p, pager: whole.pager, text: p.selection(bounds[i], bounds[i+1])}
			defer r.close()
			return r.readAll(ctx, pages)
		})
	}
	return readers.Wait()
}

// pieces returns the bounds of n token ranges of equal size, or nil if the partitioner does not spread its tokens evenly.
func (p *plan) pieces(n int) []*big.Int {
	low, high := big.NewInt(-1<<63), big.NewInt(1<<63-1)
	if partitioner := p.Session.Server.Partitioner; strings.HasSuffix(partitioner, ".RandomPartitioner") {
		low, high = big.NewInt(0), new(big.Int).Lsh(big.NewInt(1), 127)
	} else if !strings.HasSuffix(partitioner, ".Murmur3Partitioner") {
		return nil
	}
	low, high = cmp.Or(p.begin, low), cmp.Or(p.end, high)
	step := new(big.Int).Sub(high, low)
	if step.Quo(step, big.NewInt(int64(n))).Sign() <= 0 {
		return nil
	}
	bounds := []*big.Int{p.begin}
	for range n - 1 {
		low = new(big.Int).Add(low, step)
		bounds = append(bounds, low)
	}
	return append(bounds, p.end)
}

// selection returns the SELECT for the token range (begin, end]. A nil bound leaves that side open.
func (p *plan) selection(begin, end *big.Int) string {
	var key []string
	for _, c := range p.schema {
		if c.Kind == remote.PartitionKey {
			key = append(key, c.Name)
		}
	}
	text, word := "SELECT "+quoted(p.columns)+" FROM "+p.quotedTable(), "WHERE"
	if begin != nil {
		text, word = fmt.Sprintf("%s WHERE token(%s) > %d", text, quoted(key), begin), "AND"
	}
	if end != nil {
		text = fmt.Sprintf("%s %s token(%s) <= %d", text, word, quoted(key), end)
	}
	return text
}

// reader pages through a query over its own connection.
type reader struct {
	*plan
	pager
	text  string
	conn  *client.Conn // nil if there is none
	state []byte
	// size is the size of the last page's text, in bytes.
	size int
}

func (r *reader) close() {
	if r.conn != nil {
		r.conn.Close()
		r.conn = nil
	}
}

func (r *reader) readAll(ctx context.Context, pages chan<- page) error {
	for {
		pg, more, err := r.read(ctx)
		if err != nil {
			return err
		}
		if pages <- pg; !more {
			return nil
		}
	}
}

// read returns the next page. The caller must release its large row.
func (r *reader) read(ctx context.Context) (pg page, more bool, err error) {
	res, release, err := r.fetchFitting(ctx)
	if err != nil {
		return page{}, false, err
	}
	if r.adapt(res.Rows); r.large {
		r.state = bytes.Clone(res.PagingState)
		return page{ends: []int{0}, large: &largeRow{res.Metadata.Columns, res.Rows[0], release}}, r.state != nil, nil
	}
	defer release()
	pg = page{text: make([]byte, 0, r.size+r.size/8), ends: make([]int, len(res.Rows))}
	for i, row := range res.Rows {
		pg.text = r.appendRow(pg.text, len(row), func(dst []byte, i int) []byte { return r.format.Append(dst, res.Metadata.Columns[i].Type, row[i]) })
		pg.ends[i] = len(pg.text)
	}
	r.state, r.size = bytes.Clone(res.PagingState), len(pg.text) // the state must not keep the whole answer in memory
	return pg, r.state != nil, nil
}

// fetchFitting fetches as many rows as the memory of the client and of the node allows. A failed page is requested again with the same
// paging state, so no row is missed or duplicated. Unless there is an error, the caller must call release when it is done with the rows.
func (r *reader) fetchFitting(ctx context.Context) (res client.Result, release func(), err error) {
	for attempt := 1; ; {
		release = r.awaitTurn()
		if res, err = r.fetch(ctx); err == nil {
			return res, release, nil
		}
		release()
		if r.close(); (errors.Is(err, client.ErrLargeAnswer) || ram.IsShortage(err)) && r.shrink() {
			continue
		}
		if attempt >= r.attempts || !client.Transient(err) || !backOff(ctx, attempt) {
			return res, nil, err
		}
		attempt++
	}
}

func (r *reader) fetch(ctx context.Context) (res client.Result, err error) {
	if err := ctx.Err(); err != nil {
		return res, err
	}
	if r.conn == nil {
		if r.conn, err = r.Session.Target.Dial(ctx); err != nil {
			return res, err
		}
		r.conn.Timeout = r.pageWait
	}
	defer context.AfterFunc(ctx, r.conn.Close)()
	if r.conn.MaxAnswer = r.pageBytes; r.large {
		r.conn.MaxAnswer = 0
	}
	q := wire.Query{Text: []byte(r.text), QueryParams: wire.QueryParams{Consistency: r.Level, PageSize: int32(r.rows), PagingState: r.state}}
	if res, err = r.conn.Do(wire.OpQuery, q.Append(nil, r.conn.Version())); err == nil && res.Metadata == nil {
		err = errors.New("the answer does not describe its columns")
	}
	return res, err
}
