package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/complete"
)

const (
	maxPageRows = 5000
	// maxPageBytes limits the size of the values in a page of results, because a browser handles larger pages slowly. A page with a single
	// row may be larger.
	maxPageBytes = 2 << 20
	// cellBytes is the memory that a cell of a result takes in addition to its text.
	cellBytes = 96
	// maxCompleted limits the length of a text for which the console offers completions. The limit is needed because the text is parsed
	// again for each candidate keyword.
	maxCompleted = 8 << 10
)

type statement struct {
	Text        string
	Consistency string // "" is ONE
	// Rows is the number of rows per page.
	Rows int32
	// Page is the paging state, copied from the field Next of the previous page. It is nil for the first page.
	Page  []byte
	Trace bool
}

// A page is the answer to a statement, and holds one page of the result. It has no columns if the statement returns no rows.
type page struct {
	Columns  []column `json:"columns"`
	Rows     [][]any  `json:"rows"`
	Next     []byte   `json:"next,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	TraceID  string   `json:"trace,omitempty"`
	// Keyspace is the keyspace that the session uses after the statement.
	Keyspace string `json:"keyspace"`
	// PageRows is the page size with which the page was read. It is smaller than the requested size if the rows are wide.
	PageRows int32 `json:"page_rows"`
}

type column struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// This method executes a statement and returns one page of its result. If the page is too large, the statement is executed again with a
// smaller page size. Only statements that change nothing are repeated.
func (k *call) query(ctx context.Context, a statement) (page, error) {
	for repeatable := onlyReads(a.Text); ; {
		res, p, err := k.execute(ctx, a)
		rows := int64(len(res.Rows))
		bytes := sliceutil.Sum(res.Rows, func(row [][]byte) int64 { return sliceutil.Sum(row, func(v []byte) int64 { return int64(len(v)) }) })
		if err == nil && repeatable && bytes > maxPageBytes && rows > 1 && rows <= int64(a.Rows) {
			a.Rows = int32(max(rows*maxPageBytes/bytes, 1))
		} else {
			if err == nil {
				err = p.fill(&res, k.account)
			}
			if !repeatable || !ram.IsShortage(err) || a.Rows == 1 {
				return p, err
			}
			a.Rows = max(a.Rows/4, 1)
		}
		k.account.Close()
		k.account = new(ram.Ledger).Open(k.opts.Memory)
		if err := k.account.Take(copies * len(k.body)); err != nil {
			return page{}, err
		}
	}
}

func onlyReads(text string) bool {
	first := script.Tokens(text[:min(len(text), maxCompleted)])
	return len(first) > 0 && slices.ContainsFunc([]string{"SELECT", "DESC", "DESCRIBE"}, first[0].Is)
}

// This method sends a statement to the CQL server once. It returns the server's result, and a page that has no columns or rows yet. The
// method page.fill adds them from the result.
func (k *call) execute(ctx context.Context, a statement) (res client.Result, p page, err error) {
	level, ok := cql.ParseConsistency(cmp.Or(a.Consistency, "ONE"))
	if !ok {
		return res, p, badArguments("there is no such consistency level")
	}
	if a.Rows < 1 || a.Rows > maxPageRows {
		return res, p, badArguments("a page has 1 to %d rows", maxPageRows)
	}
	var flags wire.Flags
	if a.Trace {
		flags = wire.FlagTracing
	}
	p.PageRows = a.Rows
	err = k.inSession(ctx, func(s *remote.Session) (err error) {
		res, err = s.Execute(ctx, a.Text, wire.QueryParams{Consistency: level, PageSize: a.Rows, PagingState: a.Page}, flags)
		p.Keyspace = s.Keyspace()
		return err
	})
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrClosedPipe) || errors.Is(err, net.ErrClosed) {
		return res, p, fmt.Errorf("the CQL server has closed the connection, so the statement may or may not have run: %w", err)
	}
	return res, p, err
}

func (p *page) fill(res *client.Result, account ram.Account) error {
	p.Columns, p.Rows, p.Next, p.Warnings = []column{}, make([][]any, len(res.Rows)), res.PagingState, res.Warnings
	if res.TraceID != nil {
		p.TraceID = string(types.AppendUUIDText(nil, res.TraceID))
	}
	if res.Metadata == nil {
		return nil
	}
	p.Columns = sliceutil.Append(p.Columns, res.Metadata.Columns, func(c wire.ColumnSpec) column { return column{c.Name, c.Type.String()} })
	for i, row := range res.Rows {
		p.Rows[i] = make([]any, len(row))
		for j, v := range row {
			t := res.Metadata.Columns[j].Type
			if err := account.Take(cellBytes + ram.Times(copies, t.Measure(v).JSON)); err != nil {
				return err
			}
			p.Rows[i][j] = cell(t, v)
		}
	}
	return nil
}

// This function converts a CQL value for the web page. It returns nil for null, and a string for text. For other types it returns two
// strings: the value as people read it, and the value as SELECT JSON gives it. Numbers are sent as strings too, because JavaScript would
// round them.
func cell(t *types.Type, v []byte) any {
	if v == nil {
		return nil
	}
	if t.Kind == types.Text || t.Kind == types.Ascii {
		return string(v)
	}
	json := string(t.AppendJSON(nil, v))
	switch t.Kind {
	case types.List, types.Set, types.Map, types.Vector, types.Tuple, types.UDT:
		return [2]string{string(t.AppendCQL(nil, v)), json}
	case types.Float, types.Double: // JSON has no NaN
		return [2]string{string(t.AppendText(nil, v)), json}
	}
	return [2]string{strings.Trim(json, `"`), json}
}

// A cursor marks the position in a statement for which completions are wanted. It holds the text before and after that position.
type cursor struct{ Before, After string }

func (k *call) complete(ctx context.Context, a cursor) (choices []string, err error) {
	if len(a.Before)+len(a.After) > maxCompleted {
		return nil, badArguments("completion takes at most %d bytes", maxCompleted)
	}
	described := strings.Fields("AGGREGATE CLUSTER FUNCTION INDEX KEYSPACE KEYSPACES MATERIALIZED SCHEMA TABLE TABLES TYPE")
	err = k.inSession(ctx, func(s *remote.Session) error {
		c := complete.Completer{
			Session: s,
			First:   strings.Fields("ALTER APPLY ATTACH BEGIN CONSISTENCY CREATE DELETE DESCRIBE DETACH DROP EXPLAIN GRANT INSERT LIST REVOKE SELECT TRACING TRUNCATE UPDATE USE"),
			Commands: map[string][]string{
				"DESC": described, "DESCRIBE": described, "TRACING": {"ON", "OFF"},
				"CONSISTENCY": strings.Fields("ALL ANY EACH_QUORUM LOCAL_ONE LOCAL_QUORUM LOCAL_SERIAL ONE QUORUM SERIAL THREE TWO"),
			},
		}
		_, choices = c.Complete(ctx, a.Before, a.After)
		return nil
	})
	return append([]string{}, choices...), err
}
