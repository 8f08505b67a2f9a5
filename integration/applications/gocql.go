package applications

import (
	"context"
	"errors"
	"strconv"
	"sync"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// gocqlSession is the interpreter for Go. This driver prepares every statement, and uses QUORUM by default.
type gocqlSession struct {
	ctx     context.Context
	session *gocql.Session
}

func openGocql(ctx context.Context, host string) (interpreter, error) {
	cluster := gocql.NewCluster(host)
	cluster.Logger = gocql.NewLogger(gocql.LogLevelNone)
	session, err := cluster.CreateSession()
	return &gocqlSession{ctx, session}, err
}

func (g *gocqlSession) close() { start.CloseSession(g.session) }

func (g *gocqlSession) execute(s step) ([]outcome, error) {
	seen := make([]outcome, len(s.Calls))
	var running sync.WaitGroup
	for i, c := range s.Calls {
		run := func() {
			rows, err := g.take(c)
			if seen[i].Rows = rows; err != nil {
				seen[i] = outcome{Error: err.Error()}
			}
		}
		if s.Pipelined {
			running.Go(run)
		} else {
			run()
		}
	}
	running.Wait()
	return seen, g.ctx.Err()
}

func (g *gocqlSession) take(c call) (rows []string, err error) {
	q := g.session.Query(c.Text, sliceutil.Map(c.Values, func(v int) any { return v })...)
	if c.PageSize > 0 {
		q.PageSize(c.PageSize)
	}
	var first string
	columns := []any{&first}
	if c.Padded {
		columns = append(columns, new([]byte))
	}
	switch c.Take {
	case nothing:
		return nil, q.ExecContext(g.ctx)
	case applied:
		ok, err := q.MapScanCASContext(g.ctx, map[string]any{})
		return []string{strconv.FormatBool(ok)}, err
	case firstRow:
		if err = q.ScanContext(g.ctx, columns...); errors.Is(err, gocql.ErrNotFound) {
			return nil, nil
		}
		return []string{first}, err
	case firstPage:
		q.PageState(nil) // turns automatic paging off
	}
	iter := q.IterContext(g.ctx)
	for iter.Scan(columns...) {
		rows = append(rows, first)
	}
	return rows, iter.Close()
}
