// Package remote holds what cqlsh needs to talk to any CQL server: the connection, lookups of the schema, and error messages. The errors
// use the words of the Python driver, because scripts search for those words.
package remote

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Target says where and how to connect.
type Target struct {
	Host, Port string
	// Client.Timeout is the timeout for connecting, and RequestTimeout is the timeout of each request. If Client.Version is 0, the
	// protocol version is negotiated.
	Client         client.Options
	RequestTimeout time.Duration
	// Connect, unless nil, is used in place of Host and Port.
	Connect func(context.Context) (net.Conn, error)
}

// Address returns host:port.
func (t *Target) Address() string { return net.JoinHostPort(strings.Trim(t.Host, "[]"), t.Port) }

// Dial opens one more connection, without a keyspace. It asks for short pages, so that neither tombstones nor large rows make a tool fail.
func (t *Target) Dial(ctx context.Context) (c *client.Conn, err error) {
	o := t.Client
	o.ShortPages = true
	if t.Connect == nil {
		c, err = client.Dial(ctx, t.Address(), o)
	} else if nc, failure := t.Connect(ctx); failure != nil {
		err = failure
	} else {
		c, err = client.Start(ctx, nc, o)
	}
	if err == nil {
		c.Timeout = t.RequestTimeout
	}
	return c, err
}

// Server is what system.local says of the node.
type Server struct {
	Cluster, Release, CQL, Datacenter, Partitioner string
}

// Session is a connection that reconnects when it has been lost. It is not safe for concurrent use.
type Session struct {
	Target Target
	Server Server
	Clock  Clock

	conn     *client.Conn // nil if it was lost
	keyspace string
	lastUsed time.Time
}

// Open connects and chooses a keyspace, unless that is "". The error is in cqlsh's words.
func Open(ctx context.Context, t Target, keyspace string) (*Session, error) {
	s := &Session{Target: t}
	versions := []cql.Version{t.Client.Version}
	if t.Client.Version == 0 {
		versions = []cql.Version{cql.V5, cql.V4, cql.V3}
	}
	var err error
	for _, s.Target.Client.Version = range versions {
		if s.conn, err = s.Target.Dial(ctx); !Refused(err, cql.CodeProtocol) || !strings.Contains(strings.ToLower(err.Error()), "version") {
			break
		}
	}
	if err != nil {
		return nil, t.unreachable(err)
	}
	s.lastUsed = time.Now()
	rows, err := s.Lookup(ctx, "SELECT cluster_name, release_version, cql_version, data_center, partitioner FROM system.local WHERE key = 'local'")
	if err == nil && len(rows) == 0 {
		err = errors.New("system.local has no row")
	}
	if err != nil {
		s.Close()
		return nil, t.unreachable(err)
	}
	s.Server = Server{string(rows[0][0]), string(rows[0][1]), string(rows[0][2]), string(rows[0][3]), string(rows[0][4])}
	if keyspace != "" {
		if _, err := s.Lookup(ctx, "USE "+cql.QuoteIdent(keyspace)); err != nil {
			s.Close()
			return nil, t.noKeyspace(keyspace)
		}
	}
	return s, nil
}

// Close closes the connection. The next request opens another.
func (s *Session) Close() {
	if s.conn != nil {
		s.conn.Close()
		s.conn = nil
	}
}

// Keyspace returns the keyspace in use, or "".
func (s *Session) Keyspace() string { return s.keyspace }

// Restore makes the session use the given keyspace again, or no keyspace for "". If that changes the keyspace, it closes the connection.
func (s *Session) Restore(keyspace string) {
	if keyspace != s.keyspace {
		s.keyspace = keyspace
		s.Close()
	}
}

// Execute sends a statement once. It is never repeated, because it may have had its effect.
func (s *Session) Execute(ctx context.Context, text string, p wire.QueryParams, flags wire.Flags) (client.Result, error) {
	if err := s.revive(ctx); err != nil {
		return client.Result{}, err
	}
	p.Timestamp = s.Clock.Reserve(1)
	q := wire.Query{Text: []byte(text), QueryParams: p}
	res, err := s.send(ctx, client.Request{Op: wire.OpQuery, Flags: flags, Body: q.Append(nil, s.conn.Version())})
	if res.Keyspace != "" {
		s.keyspace = res.Keyspace
	}
	return res, err
}

// Lookup runs a SELECT, binds the given strings as its values, and returns all rows. It returns an error if the rows have fewer cells than
// the statement selects.
func (s *Session) Lookup(ctx context.Context, text string, values ...string) ([][][]byte, error) {
	p := wire.QueryParams{Consistency: cql.One}
	p.Values = sliceutil.Append(p.Values, values, func(v string) wire.Value { return wire.Value{Bytes: []byte(v)} })
	res, err := s.Execute(ctx, text, p, 0)
	if selected, _, ok := strings.Cut(text, " FROM "); ok && len(res.Rows) > 0 && len(res.Rows[0]) <= strings.Count(selected, ",") {
		return nil, errors.New("the server's answer lacks columns")
	}
	return res.Rows, err
}

// revive makes sure that the session has a working connection. It tests an idle connection first, because the server may have restarted.
func (s *Session) revive(ctx context.Context) (err error) {
	if s.conn != nil && time.Since(s.lastUsed) > 500*time.Millisecond {
		// If the request fails, send closes the connection.
		_, _ = s.send(ctx, client.Request{Op: wire.OpOptions})
	}
	if s.conn != nil {
		return nil
	}
	if s.conn, err = s.Target.Dial(ctx); err != nil || s.keyspace == "" {
		return err
	}
	if _, err = s.conn.Query("USE " + cql.QuoteIdent(s.keyspace)); Refused(err, cql.CodeInvalid) {
		// The keyspace has been dropped.
		s.keyspace = ""
		return nil
	}
	if err != nil {
		s.Close()
	}
	return err
}

func (s *Session) send(ctx context.Context, r client.Request) (client.Result, error) {
	stop := context.AfterFunc(ctx, s.conn.Close)
	res, err := s.conn.Send(r)
	s.lastUsed = time.Now()
	if _, answered := errors.AsType[*cql.Error](err); !stop() || err != nil && !answered || Refused(err, cql.CodeProtocol) {
		s.Close()
	}
	return res, err
}

// Clock hands out rising timestamps for writes. So the later of two writes wins, even if the two reach different nodes.
type Clock struct{ last int64 }

// Reserve reserves n consecutive timestamps, in microseconds, and returns the first one.
func (c *Clock) Reserve(n int) int64 {
	first := max(c.last+1, time.Now().UnixMicro())
	c.last = first + int64(n) - 1
	return first
}

// Ahead returns how far the last reserved timestamp is ahead of the current time.
func (c *Clock) Ahead() time.Duration { return time.Until(time.UnixMicro(c.last)) }
