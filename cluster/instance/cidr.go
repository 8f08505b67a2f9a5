package instance

import (
	"context"
	"maps"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/access"
)

// cidrGroups lets nodetool manage the CIDR groups. It also works before the authorizer is enabled.
type cidrGroups struct{ roles *access.Manager }

func (cidrGroups) settings() map[string]string { return nil }

func (g cidrGroups) verbs() []admin.Handler {
	return []admin.Handler{
		admin.ListCIDRGroupsVerb.By(g.list),
		admin.GetCIDRGroupsOfIPVerb.By(g.ofAddress),
		admin.InvalidateCIDRPermissionsCacheVerb.By(g.invalidate),
		admin.CIDRFilteringStatsVerb.By(func(context.Context, admin.Nothing) (admin.CIDRStats, error) { return g.stats(), nil }),
		admin.Do(admin.UpdateCIDRGroupVerb, func(ctx context.Context, a admin.CIDRGroup) error { return g.roles.SetCIDRGroup(ctx, a.Name, a.CIDRs) }),
		admin.Do(admin.DropCIDRGroupVerb, func(ctx context.Context, a admin.CIDRGroup) error { return g.roles.DropCIDRGroup(ctx, a.Name) }),
		admin.Do(admin.ReloadCIDRGroupsCacheVerb, func(ctx context.Context, _ admin.Nothing) error { return g.roles.ReloadCIDRGroups(ctx) }),
	}
}

func (g cidrGroups) list(ctx context.Context, a admin.CIDRGroup) (r admin.CIDRList, err error) {
	groups, err := g.roles.CIDRGroups(ctx)
	if a.Name == "" {
		r.Items = slices.Sorted(maps.Keys(groups))
	}
	r.Items = sliceutil.Append(r.Items, groups[a.Name], access.PrefixText)
	return r, err
}

func (g cidrGroups) ofAddress(ctx context.Context, a admin.AddressArguments) (r admin.CIDRList, err error) {
	address, err := netip.ParseAddr(a.Address)
	if err != nil {
		return r, operations.Argument("Invalid IP %s", a.Address)
	}
	groups, err := g.roles.GroupsOf(ctx, address)
	return admin.CIDRList{Items: slices.Sorted(slices.Values(groups))}, err
}

// invalidate drops the given roles from the cache of roles, and returns all roles that were cached before.
func (g cidrGroups) invalidate(_ context.Context, a admin.Roles) (admin.Roles, error) {
	cached := g.roles.Cached(auth.RolesCache)
	g.roles.Invalidate(auth.RolesCache, a.Roles...)
	return admin.Roles{Roles: cached}, nil
}

func (g cidrGroups) stats() admin.CIDRStats {
	counts, latencies := g.roles.CIDRStats()
	s := admin.CIDRStats{Counts: counts, Latencies: map[string][5]int64{}}
	for name, d := range latencies {
		s.Latencies[name] = [...]int64{d.P50, d.P95, d.P99, d.P999, d.Max}
	}
	return s
}
