package nodetool

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
)

var disconnectVerb = verb{summary: "Close the connections of a client or a role to this node", run: disconnect, options: []option{
	{names: []string{"--client"}, value: "address", help: "The client's IP address, with or without a port"},
	{names: []string{"--role"}, value: "role", help: "The role that has logged in"},
}}

func queries(ctx context.Context, c *call) error {
	return show(ctx, c, admin.QueriesVerb, admin.Nothing{}, func(r admin.Queries) {
		var t columns
		t.add("Id", "State", "Age", "Client", "Role", "Statement")
		for _, q := range r.Queries {
			text := fmt.Sprintf("%.120s", strings.Join(strings.Fields(q.Statement), " "))
			t.add(q.ID, q.State, (time.Duration(q.AgeMS) * time.Millisecond).String(), q.Client, Printable(q.Role), Printable(text))
		}
		t.print(c)
	})
}

func cancelQuery(ctx context.Context, c *call) error {
	if len(c.params) != 1 {
		return wrongUse("cancelquery takes one id from nodetool queries")
	}
	return act(ctx, c, admin.CancelQueryVerb, admin.QueryID{ID: c.params[0]})
}

func disconnect(ctx context.Context, c *call) error {
	return show(ctx, c, admin.DisconnectVerb, admin.Disconnection{Client: c.value("--client"), Role: c.value("--role")}, func(r admin.Disconnected) {
		c.printf("Closed connections: %d\n", r.Connections)
	})
}
