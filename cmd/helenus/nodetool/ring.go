package nodetool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// address formats a node's address. It includes the port only if the user has asked for ports.
func (c *call) address(host string, port int) string {
	if c.ports {
		return host + ":" + strconv.Itoa(port)
	}
	return host
}

// load formats a node's load in KiB or a larger unit, but never in bytes. Monitoring tools that parse this output do not know the unit
// "bytes", because a Cassandra node's load is never that small.
func load(bytes int64) string {
	if bytes == operations.UnknownLoad {
		return "?"
	}
	if bytes < 1<<10 {
		return strconv.FormatFloat(math.Round(float64(bytes)/(1<<10)*100)/100, 'f', -1, 64) + " KiB"
	}
	return size(bytes)
}

// onKeyspace calls a verb with an optional keyspace. It reports an unknown keyspace as Cassandra's status and ring do.
func onKeyspace[R any](ctx context.Context, c *call, verb admin.Verb[admin.KeyspaceArguments, R]) (r R, done bool, err error) {
	a := admin.KeyspaceArguments{}
	if len(c.params) > 0 {
		a.Keyspace = c.params[0]
	}
	r, done, err = ask(ctx, c, verb, a)
	if e, ok := errors.AsType[*operations.Error](err); ok && e.Kind == operations.KindArgument {
		c.printf("\nError: %v\n", err)
		err = exitCode(exitUsage)
	}
	return r, done, err
}

// byDataCenter groups the nodes by data center. The groups are sorted by the names of the data centers.
func byDataCenter(members []admin.Member) [][]admin.Member {
	members = slices.Clone(members)
	slices.SortStableFunc(members, func(a, b admin.Member) int { return cmp.Compare(a.DataCenter, b.DataCenter) })
	var out [][]admin.Member
	for i := 0; i < len(members); {
		first := i
		for i < len(members) && members[i].DataCenter == members[first].DataCenter {
			i++
		}
		out = append(out, members[first:i])
	}
	return out
}

func addressOf(m admin.Member) string { return m.Address }

func status(ctx context.Context, c *call) error {
	r, done, err := onKeyspace(ctx, c, admin.StatusVerb)
	if err != nil || done {
		return err
	}
	names := hostNames(ctx, c, r.Members, addressOf)
	for _, dc := range byDataCenter(r.Members) {
		head := "Datacenter: " + dc[0].DataCenter
		c.printf("%s\n%s\nStatus=Up/Down\n|/ State=Normal/Leaving/Joining/Moving\n", head, strings.Repeat("=", len(head)))
		owns := "Owns"
		if r.Effective {
			owns = "Owns (effective)"
		}
		rows := [][]string{{"--", "Address", "Load", "Tokens", owns, "Host ID", "Rack"}}
		for _, m := range dc {
			state, share := "D", "?"
			if m.Up {
				state = "U"
			}
			if r.Effective {
				share = decimals(m.Owns*100, 1) + "%"
			}
			rows = append(rows, []string{
				state + m.State[:1], c.address(cmp.Or(names[m.Address], m.Address), m.Port), load(m.Load), strconv.Itoa(m.Tokens), share, m.HostID, m.Rack,
			})
		}
		wide(c, rows)
		c.printf("\n")
	}
	if r.Note != "" {
		c.printf("Note: %s\n", r.Note)
	}
	for _, change := range r.Changes {
		c.printf("Progress: %v\n", change)
	}
	for _, d := range r.Owed {
		c.printf("Owed: %v\n", d)
	}
	for _, w := range r.Waits {
		c.printf("Waiting: %s\n", w)
	}
	for _, w := range r.Clocks {
		c.printf("Warning: %s\n", w)
	}
	// Scripts search the output for an address to learn whether that node is a member.
	for _, w := range r.Namesakes {
		fmt.Fprintf(c.errs, "Warning: %s Run nodetool checkup for advice.\n", w)
	}
	return nil
}

// wide prints rows as columns with two blanks between them.
func wide(c *call, rows [][]string) {
	widths := make([]int, len(rows[0]))
	for _, r := range rows {
		for i, cell := range r {
			widths[i] = max(widths[i], len(cell))
		}
	}
	for _, r := range rows {
		for i, cell := range r {
			r[i] = fmt.Sprintf("%-*s", widths[i], cell)
		}
		c.printf("%s\n", strings.Join(r, "  "))
	}
}

// tokens implements nodetool ring, which prints the owner of each token. Source: org.apache.cassandra.tools.nodetool.Ring.
func tokens(ctx context.Context, c *call) error {
	r, done, err := onKeyspace(ctx, c, admin.RingVerb)
	if err != nil || done {
		return err
	}
	width, several, names := 0, false, hostNames(ctx, c, r.Members, addressOf)
	for _, m := range r.Members {
		// The column is wide enough for the port even if ports are not shown.
		width = max(width, len(cmp.Or(names[m.Address], m.Address)+":"+strconv.Itoa(m.Port)))
		several = several || m.Tokens > 1
	}
	line := func(cells ...any) {
		c.printf("%-*s  %-12s%-7s%-8s%-16s%-20s%-44s\n", append([]any{width}, cells...)...)
	}
	c.printf("\n")
	for _, dc := range byDataCenter(r.Members) {
		members := map[string]*admin.Member{}
		for i := range dc {
			members[dc[i].HostID] = &dc[i]
		}
		own := slices.DeleteFunc(slices.Clone(r.Tokens), func(t admin.RingToken) bool { return members[t.HostID] == nil })
		c.printf("Datacenter: %s\n==========\n", dc[0].DataCenter)
		line("Address", "Rack", "Status", "State", "Load", "Owns", "Token")
		if len(own) > 1 {
			line("", "", "", "", "", "", own[len(own)-1].Token)
		}
		for _, t := range own {
			m := members[t.HostID]
			up, share := "Down", "?"
			if m.Up {
				up = "Up"
			}
			if r.Effective {
				share = decimals(m.Owns*100, 2) + "%"
			}
			line(c.address(cmp.Or(names[m.Address], m.Address), m.Port), m.Rack, up, m.State[:1]+strings.ToLower(m.State[1:]), load(m.Load), share, t.Token)
		}
		c.printf("\n")
	}
	if several {
		c.printf("  Warning: \"nodetool ring\" is used to output all the tokens of a node.\n" +
			"  To view status related info of a node use \"nodetool status\" instead.\n\n")
	}
	c.printf("\n  ")
	if r.Note != "" {
		c.printf("Note: %s\n", r.Note)
	}
	return nil
}

// describeRing prints the ranges of a keyspace. Source: org.apache.cassandra.service.TokenRange.
func describeRing(ctx context.Context, c *call) error {
	if len(c.params) == 0 {
		return wrongUse("Required parameters are missing: keyspace")
	}
	r, done, err := ask(ctx, c, admin.DescribeRingVerb, admin.KeyspaceArguments{Keyspace: c.params[0]})
	if err != nil || done {
		return err
	}
	c.printf("Schema Version:%s\nTokenRange: \n", r.SchemaVersion)
	for _, x := range r.Ranges {
		var hosts, native, details []string
		for _, e := range x.Endpoints {
			host := c.address(e.Address, e.Port)
			hosts, native = append(hosts, host), append(native, c.address(e.NativeAddress, e.NativePort))
			details = append(details, fmt.Sprintf("EndpointDetails(host:%s, datacenter:%s, rack:%s)", host, e.DataCenter, e.Rack))
		}
		c.printf("\tTokenRange(start_token:%s, end_token:%s, endpoints:%s, rpc_endpoints:%s, endpoint_details:%s)\n",
			x.Start, x.End, list(hosts), list(native), list(details))
	}
	return nil
}

// list formats strings like Java's List.toString.
func list(texts []string) string { return "[" + strings.Join(texts, ", ") + "]" }

func describeCluster(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.DescribeClusterVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("Cluster Information:\n\tName: %s\n\tSnitch: %s\n\tDynamicEndPointSnitch: enabled\n\tPartitioner: %s\n\tSchema versions:\n",
		r.Name, r.Snitch, r.Partitioner)
	for _, v := range slices.Sorted(maps.Keys(r.Schemas)) {
		c.printf("\t\t%s: %s\n\n", v, list(r.Schemas[v]))
	}
	if len(r.Unreachable) > 0 {
		c.printf("\t\tUNREACHABLE: %s\n\n", list(r.Unreachable))
	}
	count := func(members []admin.Member, is func(*admin.Member) bool) (n int) {
		for i := range members {
			if is(&members[i]) {
				n++
			}
		}
		return n
	}
	in := func(state string) int { return count(r.Nodes, func(m *admin.Member) bool { return m.State == state }) }
	down := func(m *admin.Member) bool { return !m.Up }
	c.printf("Stats for all nodes:\n\tLive: %d\n\tJoining: %d\n\tMoving: %d\n\tLeaving: %d\n\tUnreachable: %d\n\nData Centers: \n",
		len(r.Nodes)-count(r.Nodes, down), in("JOINING"), in("MOVING"), in("LEAVING"), count(r.Nodes, down))
	for _, dc := range byDataCenter(r.Nodes) {
		c.printf("\t%s #Nodes: %d #Down: %d\n", dc[0].DataCenter, len(dc), count(dc, down))
	}
	c.printf("\nDatabase versions:\n")
	for _, v := range slices.Sorted(maps.Keys(r.Versions)) {
		c.printf("\t%s: %s\n", v, list(r.Versions[v]))
	}
	c.printf("\nKeyspaces:\n")
	for _, ks := range r.Keyspaces {
		options := sliceutil.Map(slices.Sorted(maps.Keys(ks.Options)), func(name string) string { return name + "=" + ks.Options[name] })
		c.printf("\t%s -> Replication class: %s {%s}\n", ks.Keyspace, ks.Class, strings.Join(options, ", "))
	}
	if r.Note != "" {
		c.printf("\nNote: %s\n", r.Note)
	}
	return nil
}

func gossipInfo(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.GossipInfoVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	names := hostNames(ctx, c, r.Endpoints, func(e operations.GossipEndpoint) string { return e.Address })
	for _, e := range r.Endpoints {
		c.printf("%s/%s\n  generation:%d\n  heartbeat:%d\n", names[e.Address], c.address(e.Address, e.Port), e.Generation, e.Heartbeat)
		for _, s := range e.States {
			c.printf("  %s:%d:%s\n", s.Name, s.Version, s.Value)
		}
	}
	return nil
}

func failureDetector(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.FailureDetectorVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	c.printf("%10s,%16s\n", "Endpoint", "Phi")
	for _, e := range r.Endpoints {
		c.printf("%s,%16.8f\n", "/"+c.address(e.Address, e.Port), e.Phi)
	}
	return nil
}

// key reads the command's three parameters as a keyspace, a table and a partition key.
func (c *call) key() admin.KeyArguments {
	return admin.KeyArguments{TableArguments: admin.TableArguments{Keyspace: c.params[0], Table: c.params[1]}, Key: c.params[2]}
}

func getEndpoints(ctx context.Context, c *call) error {
	if len(c.params) != 3 {
		return wrongUse("getendpoints requires keyspace, table and partition key arguments")
	}
	r, done, err := ask(ctx, c, admin.GetEndpointsVerb, c.key())
	if err != nil || done {
		return err
	}
	for _, e := range r.Endpoints {
		c.printf("%s\n", c.address(e.Address, e.Port))
	}
	return nil
}

func getSSTables(ctx context.Context, c *call) error {
	if len(c.params) != 3 {
		return wrongUse("getsstables requires ks, cf and key args")
	}
	a := c.key()
	a.Hex = c.has("-hf")
	r, done, err := ask(ctx, c, admin.GetSSTablesVerb, a)
	if err != nil || done {
		return err
	}
	for _, f := range r.Files {
		if r.Leveled && c.has("-l") {
			c.printf("%d: %s\n", f.Level, f.Name)
		} else {
			c.printf("%s\n", f.Name)
		}
	}
	return nil
}
