package nodetool

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
)

var cidrVerbs = map[string]verb{
	admin.ListCIDRGroupsVerb.Name:                 {summary: "List existing cidr groups", params: "[<cidrGroup>]", run: listCIDRGroups},
	admin.UpdateCIDRGroupVerb.Name:                {summary: "Insert/Update a cidr group", params: "<cidrGroup> <cidr>...", run: updateCIDRGroup},
	admin.DropCIDRGroupVerb.Name:                  {summary: "Drop an existing cidr group", params: "<cidrGroup>", run: dropCIDRGroup},
	admin.GetCIDRGroupsOfIPVerb.Name:              {summary: "Print CIDR groups associated with given IP", params: "<IP address>", run: cidrGroupsOf},
	admin.InvalidateCIDRPermissionsCacheVerb.Name: {summary: "Invalidate the cidr permissions cache", params: "[<role>...]", run: invalidateCIDRs},
	admin.CIDRFilteringStatsVerb.Name:             {summary: "Print statistics on CIDR filtering", run: cidrStats},
	admin.ReloadCIDRGroupsCacheVerb.Name: {summary: "Read the CIDR groups again", run: func(ctx context.Context, c *call) error {
		return c.confirm(act(ctx, c, admin.ReloadCIDRGroupsCacheVerb, admin.Nothing{}), "Reloaded CIDR groups cache")
	}},
}

// confirm prints the given message if err is nil and the output is not JSON. It returns err.
func (c *call) confirm(err error, line string) error {
	if err == nil && !c.json {
		c.printf("%s\n", line)
	}
	return err
}

func printCIDRList[A any](ctx context.Context, c *call, verb admin.Verb[A, admin.CIDRList], title string, args A) error {
	r, done, err := ask(ctx, c, verb, args)
	if err != nil || done || len(r.Items) == 0 {
		return err
	}
	var t columns
	for _, line := range append([]string{title + ": "}, r.Items...) {
		t.add(line)
	}
	t.print(c)
	return nil
}

func listCIDRGroups(ctx context.Context, c *call) error {
	if len(c.params) == 0 {
		return printCIDRList(ctx, c, admin.ListCIDRGroupsVerb, "CIDR Groups", admin.CIDRGroup{})
	}
	return printCIDRList(ctx, c, admin.ListCIDRGroupsVerb, "CIDRs", admin.CIDRGroup{Name: c.params[0]})
}

func cidrGroupsOf(ctx context.Context, c *call) error {
	if len(c.params) != 1 {
		return wrongUse("Requires IP address as input")
	}
	return printCIDRList(ctx, c, admin.GetCIDRGroupsOfIPVerb, "CIDR Groups", admin.AddressArguments{Address: c.params[0]})
}

func updateCIDRGroup(ctx context.Context, c *call) error {
	if len(c.params) < 2 {
		return wrongUse("updatecidrgroup command requires a cidr group name and atleast one CIDR") // Cassandra's text
	}
	return act(ctx, c, admin.UpdateCIDRGroupVerb, admin.CIDRGroup{Name: c.params[0], CIDRs: c.params[1:]})
}

func dropCIDRGroup(ctx context.Context, c *call) error {
	if len(c.params) != 1 {
		return wrongUse("dropcidrgroup command requires a cidr group name")
	}
	return c.confirm(act(ctx, c, admin.DropCIDRGroupVerb, admin.CIDRGroup{Name: c.params[0]}), "Deleted CIDR group "+c.params[0])
}

func invalidateCIDRs(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.InvalidateCIDRPermissionsCacheVerb, admin.Roles{Roles: c.params})
	if err != nil || done || len(c.params) == 0 {
		return c.confirm(err, "Invalidated CIDR permissions cache")
	}
	for _, role := range c.params {
		if slices.Contains(r.Roles, role) {
			c.printf("Invalidated the role %s from CIDR permissions cache\n", role)
		} else {
			c.printf("Not found role %s in CIDR permissions cache, nothing to invalidate\n", role)
		}
	}
	return nil
}

func cidrStats(ctx context.Context, c *call) error {
	r, done, err := ask(ctx, c, admin.CIDRFilteringStatsVerb, admin.Nothing{})
	if err != nil || done {
		return err
	}
	var counts, latencies columns
	counts.add("name", "value")
	for _, name := range slices.Sorted(maps.Keys(r.Counts)) {
		counts.add(name, fmt.Sprint(r.Counts[name]))
	}
	latencies.add("name", "p50th", "p95th", "p99th", "p999th", "max")
	for _, name := range slices.Sorted(maps.Keys(r.Latencies)) {
		cells := []string{name}
		for _, n := range r.Latencies[name] {
			cells = append(cells, double(float64(n)))
		}
		latencies.add(cells...)
	}
	c.printf("cidr_filtering_metrics_counts: \n")
	counts.print(c)
	c.printf("\ncidr_filtering_metrics_latencies: \n")
	latencies.print(c)
	c.printf("\n")
	return nil
}
