package instance

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/planner/access"
)

// authCaches lets nodetool change and clear the caches of roles.
type authCaches struct {
	roles *access.Manager
	store *tuning.Store
}

// newAuthCaches binds the settings of the caches.
func newAuthCaches(roles *access.Manager, store *tuning.Store) *authCaches {
	var changing sync.Mutex // four settings share one policy
	for c := range auth.CacheCount {
		watch := func(s *tuning.Setting, edit func(p *auth.CachePolicy, number int)) {
			store.Watch(s, func(number int) {
				changing.Lock()
				defer changing.Unlock()
				p := roles.Policy(c)
				edit(&p, number)
				roles.SetPolicy(c, p)
			})
		}
		of := tuning.AuthCaches[c]
		watch(of.Validity, func(p *auth.CachePolicy, ms int) { p.Validity = time.Duration(ms) * time.Millisecond })
		watch(of.UpdateInterval, func(p *auth.CachePolicy, ms int) { p.UpdateInterval = time.Duration(ms) * time.Millisecond })
		watch(of.MaxEntries, func(p *auth.CachePolicy, n int) { p.MaxEntries = n })
		watch(of.ActiveUpdate, func(p *auth.CachePolicy, on int) { p.ActiveUpdate = on == 1 })
	}
	return &authCaches{roles: roles, store: store}
}

// cacheNames identifies each auth cache by the name that nodetool uses for it.
var cacheNames = map[string]auth.Cache{
	"RolesCache": auth.RolesCache, "NetworkPermissionsCache": auth.RolesCache,
	"PermissionsCache": auth.PermissionsCache, "CredentialsCache": auth.CredentialsCache,
}

func (*authCaches) settings() map[string]string { return nil }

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
		admin.CreatedRoleVerb.By(a.createdRoles), admin.KeepSuperusersVerb.By(a.keepSuperusers),
		admin.Do(admin.ResetPasswordVerb, a.resetPassword),
	}
}

func (a *authCaches) get(_ context.Context, x admin.AuthCache) (admin.AuthCache, error) {
	c, ok := cacheNames[x.Name]
	if !ok {
		return x, operations.Argument("Unknown cache name: %s", x.Name)
	}
	p := a.roles.Policy(c)
	x.ValidityMS, x.UpdateMS = new(int(p.Validity.Milliseconds())), new(int(cmp.Or(p.UpdateInterval, p.Validity).Milliseconds()))
	x.MaxEntries, x.ActiveUpdate = &p.MaxEntries, &p.ActiveUpdate
	return x, nil
}

func (a *authCaches) set(_ context.Context, x admin.AuthCache) error {
	c, ok := cacheNames[x.Name]
	if !ok {
		return operations.Argument("Unknown cache name: %s", x.Name)
	}
	of, values := tuning.AuthCaches[c], tuning.Values{}
	numbers := []*int{x.ValidityMS, x.UpdateMS, x.MaxEntries}
	for i, s := range []*tuning.Setting{of.Validity, of.UpdateInterval, of.MaxEntries} {
		switch n := numbers[i]; {
		case n == nil:
		case !s.Allows(int64(*n)):
			return operations.Argument("%d is out of range", *n)
		default:
			values[s] = s.Value(int64(*n))
		}
	}
	if on := x.ActiveUpdate; on != nil {
		values[of.ActiveUpdate] = tuning.Bit(*on)
	}
	var err error
	for s, value := range values {
		err = errors.Join(err, a.store.Set(s, value))
	}
	return err
}
