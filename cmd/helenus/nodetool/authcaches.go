package nodetool

import (
	"context"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
)

var cacheName = option{names: []string{"--cache-name"}, value: "cache-name", help: "RolesCache, PermissionsCache, CredentialsCache or NetworkPermissionsCache"}

var authCacheVerbs = map[string]verb{
	admin.GetAuthCacheConfigVerb.Name: {summary: "Get configuration of Auth cache", run: getAuthCache, options: []option{cacheName}},
	admin.SetAuthCacheConfigVerb.Name: {summary: "Set configuration for Auth cache", run: setAuthCache, options: []option{
		cacheName,
		{names: []string{"--validity-period"}, value: "validity-period", help: "Validity period in milliseconds"},
		{names: []string{"--update-interval"}, value: "update-interval", help: "Update interval in milliseconds"},
		{names: []string{"--max-entries"}, value: "max-entries", help: "Max entries"},
		{names: []string{"--enable-active-update"}, help: "Enable active update"},
		{names: []string{"--disable-active-update"}, help: "Disable active update"},
	}},
	admin.InvalidateRolesCacheVerb.Name:              invalidateRoles(admin.InvalidateRolesCacheVerb, "roles"),
	admin.InvalidateCredentialsCacheVerb.Name:        invalidateRoles(admin.InvalidateCredentialsCacheVerb, "credentials"),
	admin.InvalidateNetworkPermissionsCacheVerb.Name: invalidateRoles(admin.InvalidateNetworkPermissionsCacheVerb, "network permissions"),
	admin.InvalidatePermissionsCacheVerb.Name:        invalidateRoles(admin.InvalidatePermissionsCacheVerb, "permissions", resourceOptions()...),
}

func invalidateRoles(v admin.Verb[admin.Roles, admin.Nothing], cache string, options ...option) verb {
	return verb{summary: "Invalidate the " + cache + " cache", params: "[<role>...]", options: options, run: func(ctx context.Context, c *call) error {
		return act(ctx, c, v, admin.Roles{Roles: c.params})
	}}
}

// resourceOptions returns the options with which the user names a resource to invalidate in the permissions cache. A role's permissions
// are cached together, so any of these options invalidates all permissions of the role.
func resourceOptions() (list []option) {
	const help = "Invalidates all permissions of the role"
	for name := range strings.FieldsSeq("keyspaces tables roles functions mbeans") {
		list = append(list, option{names: []string{"--all-" + name}, help: help})
	}
	for name := range strings.FieldsSeq("keyspace table role functions-in-keyspace function mbean") {
		list = append(list, option{names: []string{"--" + name}, value: name, help: help})
	}
	return list
}

var errNoCacheName = wrongUse("Required option '--cache-name' is missing")

func getAuthCache(ctx context.Context, c *call) error {
	if !c.has("--cache-name") {
		return errNoCacheName
	}
	r, done, err := ask(ctx, c, admin.GetAuthCacheConfigVerb, admin.AuthCache{Name: c.value("--cache-name")})
	if err == nil && !done {
		printAuthCache(c, "%s: %v\n", r)
	}
	return err
}

func printAuthCache(c *call, format string, a admin.AuthCache) {
	for i, n := range []*int{a.ValidityMS, a.UpdateMS, a.MaxEntries} {
		if n != nil {
			c.printf(format, []string{"Validity Period", "Update Interval", "Max Entries"}[i], *n)
		}
	}
	if a.ActiveUpdate != nil {
		c.printf(format, "Active Update", *a.ActiveUpdate)
	}
}

func setAuthCache(ctx context.Context, c *call) error {
	var a admin.AuthCache
	for name, at := range map[string]**int{"validity-period": &a.ValidityMS, "update-interval": &a.UpdateMS, "max-entries": &a.MaxEntries} {
		if c.has("--" + name) {
			n, err := strconv.Atoi(c.value("--" + name))
			if err != nil {
				return wrongUse("%s: can not convert %q to a Integer", name, c.value("--"+name))
			}
			*at = &n
		}
	}
	switch on, off := c.has("--enable-active-update"), c.has("--disable-active-update"); {
	case !c.has("--cache-name"):
		return errNoCacheName
	case on && off:
		return wrongUse("enable-active-update and disable-active-update cannot be used together")
	case on || off:
		a.ActiveUpdate = &on
	case a == admin.AuthCache{}:
		return wrongUse("At least one optional parameter need to be passed")
	}
	a.Name = c.value("--cache-name")
	err := act(ctx, c, admin.SetAuthCacheConfigVerb, a)
	if err == nil && !c.json {
		printAuthCache(c, "Changed %s to %v\n", a)
	}
	return err
}
