package nodetool

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

var clientStatsVerb = verb{summary: "Print information about connected clients", run: clientStats, options: []option{
	{names: []string{"--all"}, help: "List all connections"},
	{names: []string{"--by-protocol"}, help: "List the latest addresses of clients by protocol version"},
	{names: []string{"--clear-history"}, help: "Forget those addresses"},
	{names: []string{"--client-options"}, help: "List all connections with their options"},
}}

// Printable quotes a user's text if it has control characters, which could forge lines or steer the terminal.
func Printable(s string) string {
	if strings.ContainsFunc(s, unicode.IsControl) {
		return strconv.Quote(s)
	}
	return s
}

func clientStats(ctx context.Context, c *call) error {
	if c.has("--clear-history") {
		return show(ctx, c, admin.ClearClientHistoryVerb, admin.Nothing{}, func(admin.Nothing) { c.printf("Clearing connection history\n") })
	}
	return show(ctx, c, admin.ClientStatsVerb, admin.Nothing{}, func(r admin.ClientStats) {
		if c.has("--by-protocol") {
			c.printSeen(r.Seen)
			return
		}
		if (c.has("--all") || c.has("--client-options")) && len(r.Clients) > 0 {
			c.printClients(r.Clients)
		}
		c.printf("Total connected clients: %d\n\n", len(r.Clients))
		users := map[string]int{}
		for _, x := range r.Clients {
			users[defined(x.User)]++
		}
		var t columns
		t.add("User", "Connections")
		for _, name := range slices.Sorted(maps.Keys(users)) {
			t.add(name, strconv.Itoa(users[name]))
		}
		t.print(c)
	})
}

func defined(s string) string { return Printable(cmp.Or(s, "undefined")) }

func (c *call) printSeen(seen []admin.SeenClient) {
	c.printf("Clients by protocol version\n\n")
	if len(seen) == 0 {
		return
	}
	var t columns
	t.add("Protocol-Version", "IP-Address", "Last-Seen")
	for _, s := range seen {
		t.add(s.Version, "/"+s.Address, s.At.Local().Format("Jan 02, 2006 15:04:05"))
	}
	t.print(c)
	c.printf("\n")
}

func (c *call) printClients(clients []admin.Client) {
	head := strings.Fields("Address SSL Cipher Protocol Version User Keyspace Requests Driver-Name Driver-Version")
	if c.has("--client-options") {
		head = append(head, "Client-Options")
	}
	var t columns
	t.add(head...)
	for _, x := range clients {
		options := sliceutil.Map(slices.Sorted(maps.Keys(x.Options)), func(name string) string { return name + "=" + x.Options[name] })
		t.add([]string{
			"/" + x.Address, fmt.Sprint(x.Protocol != ""), defined(x.Cipher), defined(x.Protocol), fmt.Sprint(x.Version), defined(x.User), x.Keyspace,
			fmt.Sprint(x.Requests), defined(x.Options["DRIVER_NAME"]), defined(x.Options["DRIVER_VERSION"]), Printable(strings.Join(options, ", ")),
		}[:len(head)]...)
	}
	t.print(c)
	c.printf("\n")
}
