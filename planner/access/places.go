package access

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// Admit returns the effective service level of a role. It returns an error if the role may no longer log in, may not use this data center,
// or may not connect from the given address. The zero address stands for a client in this process. A level that cannot be read causes no
// error: the role keeps the level that was cached last, or gets the default. Source: ClientState.validateLogin.
func (m *Manager) Admit(ctx context.Context, user string, from netip.Addr) (auth.Level, error) {
	if m.o.CheckDatacenters || m.o.CheckCIDRs {
		p, err := m.profiles.get(ctx, user)
		if err != nil {
			return auth.Level{}, unreadable(err)
		}
		return p.level, cmp.Or(m.admitPlace(ctx, p, from), m.admitLogin(ctx, p, from))
	}
	if user != "" {
		// Without an authorizer, nothing else makes a statement wait for system_auth, so the profile is reloaded before it expires.
		if p := m.profiles.getOrStale(user, !m.o.Authorize); p != nil {
			return p.level, m.admitLogin(ctx, p, from)
		}
	}
	return auth.Level{}, nil
}

// admitLogin returns an error if a role was locked or dropped after its client had logged in. Deviation: Cassandra goes on serving.
func (m *Manager) admitLogin(ctx context.Context, p *profile, from netip.Addr) error {
	if p.canLogin || !from.IsValid() {
		return nil
	}
	// Logins use this cache, which may already know that the role is back.
	if r, _ := m.credentials.get(ctx, p.name); r != nil && r.CanLogin {
		return nil
	}
	return cql.Unauthorizedf("%s is not permitted to log in", p.name)
}

func (m *Manager) admitPlace(ctx context.Context, p *profile, from netip.Addr) error {
	if m.o.CheckDatacenters && !p.allows(p.datacenters, m.o.Datacenter) {
		return cql.Unauthorizedf("You do not have access to this datacenter (%s)", m.o.Datacenter)
	}
	if !m.o.CheckCIDRs || !from.IsValid() || m.o.EnforceCIDRs && p.allows(p.cidrGroups) {
		return nil
	}
	return m.admitAddress(ctx, p, from)
}

// This method reports whether the role can log in from at least one of "places", which are data centers or CIDR groups. The parameter
// "list" holds the places that the role is restricted to. If "list" is empty, every place is allowed.
func (p *profile) allows(list []string, places ...string) bool {
	return p.canLogin && (len(list) == 0 || slices.ContainsFunc(places, func(s string) bool { return slices.Contains(list, s) }))
}

func (m *Manager) admitAddress(ctx context.Context, p *profile, from netip.Addr) error {
	began := time.Now()
	groups, err := m.GroupsOf(ctx, from)
	if err != nil && m.o.EnforceCIDRs {
		return unreadable(err)
	}
	allowed := err != nil || p.allows(p.cidrGroups, groups...)
	m.cidr.count(groups, allowed || !m.o.EnforceCIDRs)
	m.cidr.checks.Add(int64(time.Since(began)))
	switch {
	case allowed:
	case m.o.EnforceCIDRs:
		return cql.Unauthorizedf("You do not have access from this IP %s", addressText(from))
	case m.cidr.firstInMinute(p.name, from):
		m.o.Log.Warn(fmt.Sprintf("Role %s accessed from unauthorized IP %s, CIDR group %s", p.name, from, setText(groups)))
	}
	return nil
}

// readPlaces reads the data centers and CIDR groups to which a role is restricted. A role does not inherit these restrictions from other
// roles.
func (m *Manager) readPlaces(ctx context.Context, p *profile) (err error) {
	read := func(text, key string) ([]string, error) {
		rows, err := m.own.ask(ctx, text, []byte(key))
		if err != nil || len(rows) == 0 {
			return nil, err
		}
		return types.Texts(rows[0][0])
	}
	if m.o.CheckDatacenters && !p.superuser {
		p.datacenters, err = read("SELECT dcs FROM system_auth.network_permissions WHERE role = ?", string(auth.RoleNamed(p.name)))
	}
	if err == nil && m.o.CheckCIDRs && (!p.superuser || m.o.SuperuserCIDRs) {
		p.cidrGroups, err = read("SELECT cidr_groups FROM system_auth.cidr_permissions WHERE role = ?", p.name)
	}
	return err
}

// checkPlaces returns an error for data centers and CIDR groups that do not exist. Source: DCPermissions.validate,
// CIDRPermissions.validate.
func (c *call) checkPlaces(o *ast.RoleOptions) error {
	unknown := func(list, known []string) []string {
		return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(known, s) })
	}
	if len(unknown(o.Datacenters, c.o.Datacenters())) > 0 {
		return cql.Invalidf("Invalid value(s) for DATACENTERS '%s',All values must be valid datacenters", setText(o.Datacenters))
	}
	if len(o.CIDRs) == 0 {
		return nil
	}
	groups, err := c.CIDRGroups(c.ctx)
	if known := slices.Sorted(maps.Keys(groups)); err == nil && len(unknown(o.CIDRs, known)) > 0 {
		return cql.Invalidf("Invalid CIDR group(s): %s. Available CIDR Groups are: %s", setText(o.CIDRs), setText(known))
	}
	return err
}

// checkEnforced returns an error for a restriction that the node would accept and not enforce, unless the settings ask for just that.
// Deviation: Cassandra accepts it, except for the data centers in ALTER ROLE.
func (c *call) checkEnforced(o *ast.RoleOptions) error {
	switch {
	case len(o.Datacenters) > 0 && !c.o.CheckDatacenters:
		return errNoNetworkAuthorizer
	case len(o.CIDRs) > 0 && !c.o.CIDRModeNamed:
		return cql.Invalidf("ACCESS FROM CIDRS would not be enforced. Set cidr_authorizer to CassandraCIDRAuthorizer with the parameter " +
			"cidr_authorizer_mode: ENFORCE, or with MONITOR to only log")
	}
	return nil
}

var errNoNetworkAuthorizer = cql.Invalidf("ACCESS TO DATACENTERS operations not supported by AllowAllNetworkAuthorizer")

func setText(names []string) string { return "[" + strings.Join(cql.HashSetOrder(names), ", ") + "]" }

// storePlaces stores the data centers and CIDR groups to which a CREATE ROLE or ALTER ROLE statement restricts the role.
func (c *call) storePlaces(st *ast.Role) (err error) {
	defer c.Forget()
	o, created := &st.Options, st.Verb == ast.Create
	switch {
	case c.o.CheckDatacenters && (created || o.Datacenters != nil):
		_, err = c.own.ask(c.ctx, "UPDATE system_auth.network_permissions SET dcs = ? WHERE role = ?",
			types.AppendTexts(nil, o.Datacenters), []byte(auth.RoleNamed(st.Name)))
	case !created && o.Datacenters != nil:
		return errNoNetworkAuthorizer
	}
	if err == nil && (created || o.CIDRs != nil) {
		_, err = c.own.ask(c.ctx, "UPDATE system_auth.cidr_permissions SET cidr_groups = ? WHERE role = ?", types.AppendTexts(nil, o.CIDRs), []byte(st.Name))
	}
	return err
}

func (c *call) dropPlaces(name string) error {
	_, err := c.own.ask(c.ctx, "DELETE FROM system_auth.network_permissions WHERE role = ?", []byte(auth.RoleNamed(name)))
	if err == nil {
		_, err = c.own.ask(c.ctx, "DELETE FROM system_auth.cidr_permissions WHERE role = ?", []byte(name))
	}
	return err
}

// datacentersText returns the text that LIST ROLES shows for a role in its column "datacenters".
func (c *call) datacentersText(name string) (string, error) {
	if !c.o.CheckDatacenters {
		return "ALL", nil
	}
	p, err := c.readProfile(c.ctx, name)
	if err != nil || !p.canLogin {
		return "n/a", err
	}
	return cmp.Or(strings.Join(p.datacenters, ", "), "ALL"), nil
}
