// Package tableio reads and writes many rows on any CQL server, with retries and in bounded memory. COPY, the commands for many rows and
// helenus sstable load share it. A Reader or Writer has one connection, and is not safe for concurrent use.
package tableio

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Link is a connection that opens when it is needed. After a failure it moves to the next node. All its calls must get the same context.
type Link struct {
	Targets []remote.Target
	// Turn selects the target of the next connection.
	Turn  int
	Level cql.Consistency
	// Attempts limits how often a request is sent.
	Attempts int

	conn     *client.Conn // nil if there is none
	unwatch  func() bool
	prepared map[string]*wire.Prepared // on conn, by their text
}

func (l *Link) connect(ctx context.Context) (err error) {
	if l.conn != nil || ctx.Err() != nil {
		return ctx.Err()
	}
	l.conn, err = l.Targets[l.Turn%len(l.Targets)].Dial(ctx)
	if l.Turn++; err == nil {
		l.unwatch, l.prepared = context.AfterFunc(ctx, l.conn.Close), map[string]*wire.Prepared{}
	}
	return err
}

// Open connects at once, and tries each target at most once. It is for callers that must not wait for a cluster that is not there.
func (l *Link) Open(ctx context.Context) (err error) {
	for range l.Targets {
		err = l.connect(ctx)
		if err == nil || !client.Transient(err) {
			break
		}
	}
	return err
}

// Close closes the connection. The next request opens another.
func (l *Link) Close() {
	if l.conn != nil {
		l.unwatch()
		l.conn.Close()
		l.conn, l.prepared = nil, nil
	}
}

// retry calls do until it succeeds, or fails with an error that the function "passing" does not accept.
func (l *Link) retry(ctx context.Context, passing func(error) bool, do func() error) (attempts int, err error) {
	for attempts = 1; ; attempts++ {
		if err = do(); err == nil {
			return attempts, nil
		}
		if l.Close(); attempts >= l.Attempts || !passing(err) || !backOff(ctx, attempts) {
			return attempts, err
		}
	}
}

// backOff waits after a failed attempt. Attempts are numbered from 1. It returns false if ctx ends first.
func backOff(ctx context.Context, attempt int) bool {
	return backoff.Sleep(ctx, 100*time.Millisecond<<min(attempt, 7)) == nil
}

// Prepare prepares a statement, unless the connection knows it.
func (l *Link) Prepare(ctx context.Context, text string) (_ wire.Prepared, attempts int, err error) {
	if attempts, err = l.retry(ctx, client.Transient, func() error { return l.prepareOnce(ctx, text) }); err != nil {
		return wire.Prepared{}, attempts, err
	}
	return *l.prepared[text], attempts, nil
}

func (l *Link) prepareOnce(ctx context.Context, text string) error {
	if l.prepared[text] != nil {
		return nil
	}
	if err := l.connect(ctx); err != nil {
		return err
	}
	prepare := wire.Prepare{Text: []byte(text)}
	res, err := l.conn.Do(wire.OpPrepare, prepare.Append(nil, l.conn.Version()))
	if err == nil {
		l.prepared[text] = &res.Statement
	}
	return err
}

// Execute runs one statement and waits for its result. Unless the statement is idempotent, it is repeated only if it has had no effect.
func (l *Link) Execute(ctx context.Context, text string, values []wire.Value, idempotent bool) (client.Result, error) {
	return l.ExecuteWith(ctx, text, wire.QueryParams{Values: values}, idempotent)
}

// maxPrepared bounds the statements that a connection remembers, because their texts can depend on the data.
const maxPrepared = 1000

// ExecuteWith is Execute with further parameters. The level is always that of the Link. The result is whole unless they set a page size.
func (l *Link) ExecuteWith(ctx context.Context, text string, params wire.QueryParams, idempotent bool) (res client.Result, err error) {
	if len(l.prepared) >= maxPrepared {
		clear(l.prepared)
	}
	sent := false
	passing := func(err error) bool { return client.NotApplied(err) || client.Transient(err) && (idempotent || !sent) }
	_, err = l.retry(ctx, passing, func() error {
		err := l.prepareOnce(ctx, text)
		if sent = err == nil; sent {
			res, err = l.conn.Do(wire.OpExecute, l.appendExecute(nil, l.prepared[text], params))
		}
		return err
	})
	return res, err
}

// ReadAll runs a query once for each list of values, all at once, and returns the results in that order. It takes up to 32,768 lists.
func (l *Link) ReadAll(ctx context.Context, query string, values [][]wire.Value) ([]client.Result, error) {
	results := make([]client.Result, len(values))
	if len(values) == 0 {
		return nil, nil
	}
	_, err := l.retry(ctx, func(err error) bool { return client.NotApplied(err) || client.Transient(err) }, func() error {
		if err := l.prepareOnce(ctx, query); err != nil {
			return err
		}
		requests := sliceutil.Map(values, func(v []wire.Value) client.Request {
			return client.Request{Op: wire.OpExecute, Body: l.appendExecute(nil, l.prepared[query], wire.QueryParams{Values: v})}
		})
		var refused error
		lost := l.conn.AskAll(requests, func(i int, res client.Result, refusal error) { results[i], refused = res, cmp.Or(refused, refusal) })
		return cmp.Or(lost, refused)
	})
	return results, err
}

// appendExecute appends the body of an EXECUTE at the level of the Link.
func (l *Link) appendExecute(dst []byte, p *wire.Prepared, params wire.QueryParams) []byte {
	params.Consistency = l.Level
	e := wire.Execute{ID: p.ID, ResultMetadataID: p.ResultMetadataID[:], QueryParams: params}
	return e.Append(dst, l.conn.Version())
}

// Quoted returns names as a list for a statement.
func Quoted(names ...string) string { return strings.Join(sliceutil.Map(names, cql.QuoteIdent), ", ") }
