package instance

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/internal/fair"
)

// anonymous is the role that tools show for a client without a login.
const anonymous = "anonymous"

// queryControl lets an operator see and stop the work of clients.
type queryControl struct{ native *nativeTransport }

func (queryControl) settings() map[string]string { return nil }

func (c queryControl) verbs() []admin.Handler {
	return []admin.Handler{admin.QueriesVerb.By(c.list), admin.Do(admin.CancelQueryVerb, c.cancel), admin.DisconnectVerb.By(c.disconnect)}
}

func (c queryControl) list(context.Context, admin.Nothing) (admin.Queries, error) {
	out := admin.Queries{Queries: []admin.Query{}}
	s := c.native.server.Load()
	if s == nil {
		return out, nil
	}
	for _, r := range s.Running() {
		q := admin.Query{
			ID: fmt.Sprintf("%016x", r.ID), State: "running", AgeMS: time.Since(r.Arrived).Milliseconds(), Client: r.Client.String(),
			Role: cmp.Or(r.User, anonymous), Statement: r.Task,
		}
		if r.Waiting {
			q.State = "waiting"
		}
		out.Queries = append(out.Queries, q)
	}
	return out, nil
}

func (c queryControl) cancel(_ context.Context, q admin.QueryID) error {
	id, err := strconv.ParseUint(q.ID, 16, 64)
	if err != nil {
		return operations.Argument("%q is not an id from nodetool queries", q.ID)
	}
	err = server.ErrNotRunning
	if s := c.native.server.Load(); s != nil {
		err = s.Cancel(fair.ID(id))
	}
	if err != nil {
		return operations.Argument("%v", err)
	}
	return nil
}

func (c queryControl) disconnect(_ context.Context, d admin.Disconnection) (out admin.Disconnected, _ error) {
	if d == (admin.Disconnection{}) {
		return out, operations.Argument("name a client or a role")
	}
	text := strings.TrimPrefix(d.Client, "/") // nodetool clientstats prints addresses so
	exact, _ := netip.ParseAddrPort(text)
	host, _ := netip.ParseAddr(text)
	if d.Client != "" && !exact.IsValid() && !host.IsValid() {
		return out, operations.Argument("%q is not an IP address, with or without a port", d.Client)
	}
	if s := c.native.server.Load(); s != nil {
		out.Connections = s.Disconnect(func(from netip.AddrPort, user string) bool {
			return (d.Client == "" || from.IsValid() && (from == exact || from.Addr() == host)) && (d.Role == "" || d.Role == cmp.Or(user, anonymous))
		})
	}
	return out, nil
}
