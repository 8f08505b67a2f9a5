package instance

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/planner/access"
)

// authCaches lets nodetool change and clear the caches of roles.
type authCaches struct {
	roles *access.Manager

	mu      sync.Mutex // held during a change
	changed map[string]string
}

// cacheNames identifies each auth cache by the name that nodetool uses for it.
var cacheNames = map[string]auth.Cache{
	"RolesCache": auth.RolesCache, "NetworkPermissionsCache": auth.RolesCache,
	"PermissionsCache": auth.PermissionsCache, "CredentialsCache": auth.CredentialsCache,
}

func (a *authCaches) settings() map[string]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.changed)
}

func (a *authCaches) verbs() []admin.Handler {
	invalidate := func(v admin.Verb[admin.Roles, admin.Nothing], c auth.Cache) admin.Handler {
		return admin.Do(v, func(_ context.Context, r admin.Roles) error {
			a.roles.Invalidate(c, r.Roles...)
			return nil
		})
	}
	return []admin.Handler{
		admin.GetAuthCacheConfigVerb.By(a.get), admin.Do(admin.SetAuthCacheConfigVerb, a.set),
		invalidate(admin.InvalidateRolesCacheVerb, auth.RolesCache), invalidate(admin.InvalidateNetworkPermissionsCacheVerb, auth.RolesCache),
		invalidate(admin.InvalidatePermissionsCacheVerb, auth.PermissionsCache), invalidate(admin.InvalidateCredentialsCacheVerb, auth.CredentialsCache),
	}
}

func (a *authCaches) get(_ context.Context, x admin.AuthCache) (admin.AuthCache, error) {
	c, ok := cacheNames[x.Name]
	if !ok {
		return x, admin.Argument("Unknown cache name: %s", x.Name)
	}
	p := a.roles.Policy(c)
	x.ValidityMS, x.UpdateMS = new(int(p.Validity.Milliseconds())), new(int(cmp.Or(p.UpdateInterval, p.Validity).Milliseconds()))
	x.MaxEntries, x.ActiveUpdate = &p.MaxEntries, &p.ActiveUpdate
	return x, nil
}

func (a *authCaches) set(_ context.Context, x admin.AuthCache) error {
	c, ok := cacheNames[x.Name]
	if !ok {
		return admin.Argument("Unknown cache name: %s", x.Name)
	}
	for _, n := range []*int{x.ValidityMS, x.UpdateMS, x.MaxEntries} {
		if n != nil && uint(*n) > math.MaxInt32 {
			return admin.Argument("%d is out of range", *n)
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	p, name := a.roles.Policy(c), c.String()
	if n := x.ValidityMS; n != nil {
		p.Validity, a.changed[name+"_validity"] = time.Duration(*n)*time.Millisecond, fmt.Sprint(*n, "ms")
	}
	if n := x.UpdateMS; n != nil {
		p.UpdateInterval, a.changed[name+"_update_interval"] = time.Duration(*n)*time.Millisecond, fmt.Sprint(*n, "ms")
	}
	if n := x.MaxEntries; n != nil {
		p.MaxEntries, a.changed[name+"_cache_max_entries"] = *n, strconv.Itoa(*n)
	}
	if on := x.ActiveUpdate; on != nil {
		p.ActiveUpdate, a.changed[name+"_cache_active_update"] = *on, strconv.FormatBool(*on)
	}
	a.roles.SetPolicy(c, p)
	return nil
}
