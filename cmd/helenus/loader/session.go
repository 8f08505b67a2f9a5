package loader

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// session runs the steps of write jobs on one connection, until ctx ends.
type session struct {
	tableio.Link
	ctx     context.Context
	caution *caution // may be nil
}

// step is one action of a write job, such as executing a statement. It holds its own copies of the values.
type step func(*session) error

// atQuorum runs a step that reads a value and then adds to it. A stale replica would make it add the same twice, so it reads and writes at
// a quorum, also if the session has a lower level.
func atQuorum(do step) step {
	return func(s *session) error {
		given := s.Level
		defer func() { s.Level = given }()
		if !slices.Contains([]cql.Consistency{cql.LocalQuorum, cql.EachQuorum, cql.All}, given) {
			s.Level = cql.Quorum
		}
		if given == cql.LocalOne {
			s.Level = cql.LocalQuorum
		}
		err := do(s)
		if remote.Refused(err, cql.CodeUnavailable) { // the error is not wrapped, so that no caller advises a lower level
			return fmt.Errorf("%s. Counters and lists are read before they are written, and need a quorum of their replicas", err.Error())
		}
		return err
	}
}

const maxTries = 8

// openSession connects to one of the nodes, beginning with the one at the position "first". The session's level is ONE.
func openSession(ctx context.Context, nodes []string, first int, o client.Options) (*session, error) {
	s := &session{ctx: ctx, Link: tableio.Link{Turn: first, Level: cql.One, Attempts: maxTries}}
	for _, address := range nodes {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		s.Targets = append(s.Targets, remote.Target{Host: host, Port: port, Client: o, RequestTimeout: cmp.Or(o.Timeout, time.Minute)})
	}
	return s, s.Open(ctx)
}

func (s *session) work(jobs <-chan []step) error {
	for job := range jobs {
		for _, do := range job {
			if err := do(s); err != nil {
				return err
			}
		}
	}
	return nil
}

// run executes a statement as Link.Execute does. With row.NoTimestamp, the server chooses the timestamp.
func (s *session) run(text string, values [][]byte, timestamp int64, idempotent bool) (client.Result, error) {
	params := wire.QueryParams{Values: sliceutil.Map(values, func(v []byte) wire.Value { return wire.Value{Bytes: v} })}
	if timestamp != row.NoTimestamp {
		params.Flags = wire.FlagTimestamp // also sends the timestamp 0
		params.Timestamp = timestamp
	}
	res, err := s.ExecuteWith(s.ctx, text, params, idempotent)
	if err != nil {
		return res, fmt.Errorf("%s: %w", text, err)
	}
	return res, nil
}
