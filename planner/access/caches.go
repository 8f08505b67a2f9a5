package access

import (
	"cmp"
	"context"
	"time"

	"github.com/helenusdb/helenus/cql/auth"
)

// anyCache is a cache of any type.
type anyCache interface {
	refresh(context.Context) time.Duration
	invalidate(names ...string)
	keys() []string
	currentPolicy() auth.CachePolicy
	setPolicy(auth.CachePolicy)
}

// This method returns all caches. The caches that have a constant of type auth.Cache come first, and that constant is the cache's index in
// the result.
func (m *Manager) caches() []anyCache {
	return []anyCache{m.profiles, m.permissions, m.credentials, m.identities, m.networks}
}

// Refresh reloads cached entries in the background until ctx ends. If Refresh is not running, an entry is reloaded only after it has
// expired.
func (m *Manager) Refresh(ctx context.Context) {
	for {
		wait := time.Hour
		for _, c := range m.caches() {
			wait = min(wait, cmp.Or(c.refresh(ctx), wait))
		}
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
		case <-time.After(wait):
		}
	}
}

// Forget clears the caches of this node. Other nodes see a change when their entries expire.
func (m *Manager) Forget() {
	for _, c := range m.caches() {
		c.invalidate()
	}
}

// Invalidate removes the given roles from a cache. If no role is given, it clears the cache.
func (m *Manager) Invalidate(c auth.Cache, roles ...string) {
	m.caches()[c].invalidate(roles...)
	if c == auth.CredentialsCache {
		m.identities.invalidate()
	}
}

// Cached returns the roles in a cache.
func (m *Manager) Cached(c auth.Cache) []string { return m.caches()[c].keys() }

// CachedResources maps each role in the permissions cache to the resources on which that role has permissions.
func (m *Manager) CachedResources() map[string][]string {
	all := map[string][]string{}
	for _, name := range m.permissions.keys() {
		if e, ok := m.permissions.entries.Load(name); ok {
			for r := range e.(*entry[grantSet]).value.on.Keys() {
				all[name] = append(all[name], string(r))
			}
		}
	}
	return all
}

// Policy returns the policy of a cache.
func (m *Manager) Policy(c auth.Cache) auth.CachePolicy { return m.caches()[c].currentPolicy() }

// SetPolicy changes the policy of a cache and clears it.
func (m *Manager) SetPolicy(c auth.Cache, p auth.CachePolicy) {
	m.caches()[c].setPolicy(p)
	if c == auth.CredentialsCache {
		m.identities.setPolicy(p)
	}
}
