package csvcopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/types"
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
	whole := p.newReader(tableio.NewPager(p.Memory, count, p.pageSize), p.begin, p.end)
	defer whole.Close()
	bounds := tableio.Split(p.Session.Server.Partitioner, p.begin, p.end, count)
	if p.File == "" || bounds == nil {
		return whole.readAll(ctx, pages)
	}
	// A table that would fit into one page is exported in order, even if the memory allows only smaller pages.
	for rows, size := 0, 0; rows < p.pageSize && size < tableio.ServerPageBytes; {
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
		rows, size = rows+len(pg.ends), size+whole.LastBytes
	}
	readers, ctx := errgroup.WithContext(ctx)
	for i := range len(bounds) - 1 {
		readers.Go(func() error {
			r := p.newReader(whole.Pager, bounds[i], bounds[i+1])
			defer r.Close()
			return r.readAll(ctx, pages)
		})
	}
	return readers.Wait()
}

// selection returns the SELECT for the token range (begin, end]. A nil bound leaves that side open.
func (p *plan) selection(begin, end *big.Int) string {
	return "SELECT " + tableio.Quoted(p.columns...) + " FROM " + p.quotedTable() + tableio.Within(p.schema, begin, end)
}

// reader turns the pages of a query into CSV.
type reader struct {
	*plan
	tableio.Reader
	// size is the size of the last page's text, in bytes.
	size int
}

func (p *plan) newReader(pager tableio.Pager, begin, end *big.Int) *reader {
	return &reader{plan: p, Reader: tableio.Reader{Link: p.link(p.pageWait), Pager: pager, Query: p.selection(begin, end)}}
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
	res, release, err := r.Next(ctx)
	if err != nil {
		return page{}, false, err
	}
	if r.Large {
		return page{ends: []int{0}, large: &largeRow{res.Metadata.Columns, res.Rows[0], release}}, r.State != nil, nil
	}
	defer release()
	pg = page{text: make([]byte, 0, r.size+r.size/8), ends: make([]int, len(res.Rows))}
	columns := res.Metadata.Columns
	for i, row := range res.Rows {
		field := func(dst []byte, i int) []byte { return r.format.Append(dst, columns[i].Type, row[i]) }
		pg.text = r.AppendRow(pg.text, len(row), field, func(i int) bool { return r.looksLikeNull(columns[i].Type, row[i]) })
		pg.ends[i] = len(pg.text)
	}
	r.size = len(pg.text)
	return pg, r.State != nil, nil
}

// looksLikeNull reports whether a value is an empty text that only quotes can tell from null.
func (o *options) looksLikeNull(t *types.Type, v []byte) bool {
	return v != nil && len(v) == 0 && t.IsString() && o.format.Null == ""
}
