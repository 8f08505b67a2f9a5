// Package bulk is helenus load and helenus unload, which move rows between files and any CQL server, and the commands that are made of them:
// update, delete, copy, diff and revert. DESIGN.md explains how an interrupted run continues.
package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Server says where the rows come from or go to.
type Server struct {
	Targets []remote.Target
	Level   cql.Consistency
	// Jobs is the number of connections, which are spread over the targets.
	Jobs int
	// Rate limits the rows per second; 0 means no limit.
	Rate int
	// Memory is what the rows on their way may take, in bytes. Only a single row that needs more can exceed it.
	Memory int
	// Bar takes the progress and all messages.
	Bar *progressbar.Bar
}

const (
	// attempts limits how often a request is sent. The pauses between the attempts add up to about 25 seconds.
	attempts = 8
	// saveEvery is how often a run records its progress.
	saveEvery = time.Second
)

// open connects to the first target that answers. All later connections use the protocol version that it has negotiated.
func (s *Server) open(ctx context.Context) (session *remote.Session, err error) {
	for _, t := range s.Targets {
		if session, err = remote.Open(ctx, t, ""); err == nil {
			s.Targets = sliceutil.Map(s.Targets, func(t remote.Target) remote.Target {
				t.Client.Version = session.Target.Client.Version
				return t
			})
			return session, nil
		}
		err = fmt.Errorf("cannot connect to %s: %w", t.Address(), cmp.Or(errors.Unwrap(err), err))
	}
	return nil, err
}

// link returns the connection of the job with the given number.
func (s *Server) link(job int) tableio.Link {
	return tableio.Link{Targets: s.Targets, Turn: job, Level: s.Level, Attempts: attempts}
}

// resultColumns returns the columns that a SELECT returns, without running it.
func (s *Server) resultColumns(ctx context.Context, query string) ([]wire.ColumnSpec, error) {
	link := s.link(0)
	defer link.Close()
	prepared, _, err := link.Prepare(ctx, query)
	if err != nil || prepared.Result == nil {
		return nil, cmp.Or(err, errors.New("the server does not describe the columns of the query"))
	}
	return prepared.Result.Columns, nil
}

func (s *Server) printf(format string, args ...any) { fmt.Fprintf(s.Bar, format+"\n", args...) }

// TableName is the name of a table, without quotes.
type TableName struct{ Keyspace, Table string }

// String returns the name as a statement has it.
func (n TableName) String() string { return tableio.Quoted(n.Keyspace) + "." + tableio.Quoted(n.Table) }

// ParseTableName reads KEYSPACE.TABLE as CQL does.
func ParseTableName(text string) (n TableName, err error) {
	c := script.Arguments(script.Statement{Text: "TABLE " + text})
	if n.Keyspace, n.Table, _ = c.Qualified(); n.Keyspace == "" || !c.Done() {
		err = fmt.Errorf("expected KEYSPACE.TABLE, and not %q", text)
	}
	return n, err
}

// id returns the table's id, or nil if the server knows no such table.
func (n TableName) id(ctx context.Context, session *remote.Session) ([]byte, error) {
	rows, err := session.Lookup(ctx, "SELECT id FROM system_schema.tables WHERE keyspace_name = ? AND table_name = ?", n.Keyspace, n.Table)
	if len(rows) == 0 {
		return nil, err
	}
	return append([]byte{}, rows[0][0]...), err
}

// timeColumns returns the names of the columns in a file that hold the write times and the TTLs of a column.
func timeColumns(column string) [2]string {
	return [2]string{"writetime(" + column + ")", "ttl(" + column + ")"}
}
