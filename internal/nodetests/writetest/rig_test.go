// Package writetest checks, on assembled nodes, that a write which succeeded has taken effect.
package writetest

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/memnet"
)

// hop is the delay of the network. Several requests fit into a millisecond.
const hop = 20 * time.Microsecond

// rig is a cluster with the table ks.t, of which each node is a replica.
type rig struct {
	*site.Site
	conns []*client.Conn // one for each node
}

func start(t *testing.T, nodes int, settings string) *rig {
	t.Helper()
	harness.Network(t).SetLink(memnet.Link{Delay: hop})
	r := &rig{Site: site.Start(t, nodes, "num_tokens: 2\n"+settings)}
	for node := range nodes {
		r.conns = append(r.conns, r.dial(node, client.Options{User: "cassandra", Password: "cassandra"}))
	}
	r.Run(r.conns[0], fmt.Sprintf("CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", nodes),
		"CREATE TABLE ks.t (k int, c int, s int static, v int, w int, l list<int>, PRIMARY KEY (k, c))")
	return r
}

// onOneAndThree runs a test in virtual time, on one node and on three.
func onOneAndThree(t *testing.T, test func(r *rig)) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) { test(start(t, nodes, "")) })
		})
	}
}

func (r *rig) must(err error) {
	r.T.Helper()
	if err != nil {
		r.T.Fatal(err)
	}
}

func (r *rig) dial(node int, o client.Options) *client.Conn {
	r.T.Helper()
	c, err := r.Dial(node, o)
	r.must(err)
	return c
}

// clock makes a driver's timestamps. A nil clock sends none.
type clock struct {
	unit, lead time.Duration
	last       int64
}

func (c *clock) params() wire.QueryParams {
	p := wire.QueryParams{Consistency: cql.Quorum}
	if c != nil {
		c.last = max(time.Now().Add(c.lead).Truncate(c.unit).UnixMicro(), c.last+1)
		p.Flags, p.Timestamp = wire.FlagTimestamp, c.last
	}
	return p
}

func query(by *clock, text string) client.Request {
	q := wire.Query{Text: []byte(text), QueryParams: by.params()}
	return client.Request{Op: wire.OpQuery, Body: q.Append(nil, cql.V4)}
}

// try runs a statement at QUORUM through a node.
func (r *rig) try(node int, by *clock, format string, args ...any) (client.Result, error) {
	return r.conns[node%len(r.conns)].Send(query(by, fmt.Sprintf(format, args...)))
}

// do is try for a statement that must succeed without a warning.
func (r *rig) do(node int, by *clock, format string, args ...any) client.Result {
	r.T.Helper()
	res, err := r.try(node, by, format, args...)
	if err != nil || len(res.Warnings) > 0 {
		r.T.Fatalf("%s: %v %q", fmt.Sprintf(format, args...), err, res.Warnings)
	}
	return res
}

// rows returns the result of a SELECT as JSON objects.
func (r *rig) rows(columns, where string, args ...any) string {
	r.T.Helper()
	text := ""
	for _, cells := range r.do(0, nil, "SELECT JSON "+columns+" FROM ks.t WHERE "+where, args...).Rows {
		text += string(cells[0])
	}
	return text
}

func applied(res client.Result) bool { return types.Bool(res.Rows[0][0]) }

// nextMillisecond waits until a millisecond begins.
func nextMillisecond() {
	time.Sleep(time.Until(time.Now().Truncate(time.Millisecond).Add(time.Millisecond)))
}

func hasCode(err error, code cql.ErrorCode) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && e.Code == code
}
