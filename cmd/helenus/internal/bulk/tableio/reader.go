package tableio

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
)

// Reader pages through a query.
type Reader struct {
	Link
	Pager
	Query string
	// State is the paging state of the next page. It is nil before the first page and after the last.
	State []byte
	// Sieve may be nil. Once the server has failed to filter a page, "sieves" is set, and the reader uses it for all further pages.
	Sieve  *Sieve
	sieves bool
}

// Sieve replaces a query that filters. Cassandra ends a page only when it has enough matching rows, so the request for a rare condition
// can read a whole token range, and fail at any page size.
type Sieve struct {
	// Unfiltered has for each query the one that reads all its rows.
	Unfiltered map[string]string
	// Keep returns those rows of a page that meet the condition.
	Keep func(ctx context.Context, link *Link, rows [][][]byte) ([][][]byte, error)
}

// Next fetches as many rows as the memory of the client and of the node allows. A failed page is requested again with the same paging
// state, so no row is missed or duplicated. Unless there is an error, the caller must call release when it is done with the rows.
func (r *Reader) Next(ctx context.Context) (res client.Result, release func(), err error) {
	res, release, err = r.nextPage(ctx)
	if r.Sieve != nil && !r.sieves && (remote.Refused(err, cql.CodeReadFailure) || remote.Refused(err, cql.CodeReadTimeout)) {
		r.sieves = true
		res, release, err = r.nextPage(ctx)
	}
	if err != nil || !r.sieves {
		return res, release, err
	}
	if res.Rows, err = r.Sieve.Keep(ctx, &r.Link, res.Rows); err != nil {
		release()
	}
	return res, release, err
}

func (r *Reader) nextPage(ctx context.Context) (res client.Result, release func(), err error) {
	_, err = r.retry(ctx, client.Transient, func() (err error) {
		for {
			release = r.awaitTurn()
			if res, err = r.fetch(ctx); err == nil {
				return nil
			}
			release()
			if r.Close(); !r.reduce(err) {
				return err
			}
		}
	})
	if err != nil {
		return res, nil, err
	}
	r.adapt(res.Rows)
	r.State = bytes.Clone(res.PagingState) // the state must not keep the whole answer in memory
	return res, release, nil
}

// reduce makes the next page smaller if that may avoid an error. It reports whether the page should be requested again without a pause.
func (r *Reader) reduce(err error) bool {
	switch {
	case errors.Is(err, client.ErrLargeAnswer) || ram.IsShortage(err):
		return r.shrink()
	// A server answers so if a page meets too many tombstones, exceeds the size of a frame, or violates a guardrail.
	case remote.Refused(err, cql.CodeReadFailure) || remote.Refused(err, cql.CodeServer) || remote.Refused(err, cql.CodeInvalid):
		return r.retreat()
	case client.Transient(err) && !client.NotApplied(err):
		r.retreat()
	}
	return false
}

func (r *Reader) fetch(ctx context.Context) (res client.Result, err error) {
	if err := r.connect(ctx); err != nil {
		return res, err
	}
	if r.conn.MaxAnswer = r.pageBytes; r.Large {
		r.conn.MaxAnswer = 0
	}
	text := r.Query
	if r.sieves {
		text = r.Sieve.Unfiltered[text]
	}
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: r.Level, PageSize: int32(r.rows), PagingState: r.State}}
	if res, err = r.conn.Do(wire.OpQuery, q.Append(nil, r.conn.Version())); err == nil && res.Metadata == nil {
		err = errors.New("the answer does not describe its columns")
	}
	return res, err
}

// Split returns the bounds of n token ranges of equal size from begin to end, which are nil for the ends of the ring. It returns nil if
// the partitioner does not spread its tokens evenly.
func Split(partitioner string, begin, end *big.Int, n int) []*big.Int {
	low, high := big.NewInt(-1<<63), big.NewInt(1<<63-1)
	if strings.HasSuffix(partitioner, ".RandomPartitioner") {
		low, high = big.NewInt(0), new(big.Int).Lsh(big.NewInt(1), 127)
	} else if !strings.HasSuffix(partitioner, ".Murmur3Partitioner") {
		return nil
	}
	low, high = cmp.Or(begin, low), cmp.Or(end, high)
	step := new(big.Int).Sub(high, low)
	if step.Quo(step, big.NewInt(int64(n))).Sign() <= 0 {
		return nil
	}
	bounds := []*big.Int{begin}
	for range n - 1 {
		low = new(big.Int).Add(low, step)
		bounds = append(bounds, low)
	}
	return append(bounds, end)
}

// Within returns the WHERE clause for the token range (begin, end] of a table with the given columns. A nil bound leaves that side open.
func Within(columns []remote.Column, begin, end *big.Int) (clause string) {
	var key []string
	for _, c := range columns {
		if c.Kind == remote.PartitionKey {
			key = append(key, c.Name)
		}
	}
	word := "WHERE"
	if begin != nil {
		clause, word = fmt.Sprintf(" WHERE token(%s) > %d", Quoted(key...), begin), "AND"
	}
	if end != nil {
		clause += fmt.Sprintf(" %s token(%s) <= %d", word, Quoted(key...), end)
	}
	return clause
}
