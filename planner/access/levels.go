package access

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// maxLevelName is the length in bytes of the longest name of a service level.
const maxLevelName = 256

func errNoLevel(name string) error { return cql.Invalidf("Service level %s doesn't exist", name) }

// changeLevel executes CREATE, ALTER, DROP, ATTACH and DETACH SERVICE LEVEL. They need a superuser, because the shares of one role come at
// the cost of all others.
func (c *call) changeLevel(st *ast.Level) error {
	switch {
	case c.user == "":
		return errAnonymous
	case c.o.Authorize && !c.rights.superuser:
		return cql.Unauthorizedf("Only superusers are allowed to %s a service level", st.Verb)
	case st.Verb != ast.Detach && (st.Name == "" || len(st.Name) > maxLevelName):
		return cql.Invalidf("The name of a service level must have between 1 and %d bytes", maxLevelName)
	}
	defer c.profiles.invalidate()
	if st.Verb == ast.Detach {
		return c.setLevel(st.Role)
	}
	l, exists, err := c.level(c.ctx, st.Name)
	switch {
	// A level can be dropped even if its options cannot be decoded.
	case exists && st.Verb == ast.Drop:
		return c.deleteLevel(st.Name)
	case err != nil:
		return err
	case st.If && exists == (st.Verb == ast.Create):
		return nil
	case st.Verb == ast.Create && exists:
		return cql.Invalidf("Service level %s already exists", st.Name)
	case st.Verb == ast.Create:
		l = level{auth.Level{Shares: auth.DefaultShares}, st.Name}
	case !exists:
		return errNoLevel(st.Name)
	case st.Verb == ast.Attach:
		return c.setLevel(st.Role, st.Name)
	}
	if l.Level, err = planner.WithLevelOptions(l.Level, st.With); err != nil {
		return err
	}
	return c.storeLevel(c.ctx, l)
}

// setLevel attaches the given level to a role, in place of the one that it has. If no level is given, the role is left without one.
func (c *call) setLevel(role string, attached ...string) error {
	r, ok, err := c.role(c.ctx, role)
	if !ok || err != nil {
		return cmp.Or(err, error(cql.Invalidf("Role %s doesn't exist", role)))
	}
	others := slices.DeleteFunc(r.levels, func(name string) bool { return slices.Contains(attached, name) })
	return c.replaceLevels(c.ctx, role, others, attached)
}

// listLevels executes the LIST statements about service levels. Without DESCRIBE on all roles, the caller may ask only about its own roles.
func (c *call) listLevels(st *ast.ListLevels, sink exec.Sink) error {
	if c.user == "" {
		return errAnonymous
	}
	if st.Kind == ast.DefinedLevels || st.Name == nil || !slices.Contains(c.rights.roles, *st.Name) {
		if err := c.may(auth.Describe, auth.AllRoles); err != nil {
			return err
		}
	}
	if st.Kind == ast.DefinedLevels {
		return c.listDefined(st.Name, sink)
	}
	if st.Name == nil {
		roles, err := c.everybody()
		if err != nil {
			return err
		}
		return listAttached(roles, sink)
	}
	roles, err := c.rolesOf(c.ctx, *st.Name, true)
	switch {
	case len(roles) == 0:
		return cmp.Or(err, error(cql.Invalidf("Role %s doesn't exist", *st.Name)))
	case st.Kind == ast.AttachedLevels:
		return listAttached(roles[:1], sink)
	}
	return c.listEffective(roles, sink)
}

// listDefined lists the options of the named level, or of all levels if the name is nil.
func (c *call) listDefined(name *string, sink exec.Sink) error {
	list, err := c.levels(c.ctx)
	if err != nil {
		return err
	}
	var rows [][][]byte
	for _, l := range list {
		var timeout []byte
		if l.Timeout > 0 {
			timeout = types.AppendDuration(nil, types.DurationValue{Nanos: int64(l.Timeout)})
		}
		if name == nil || l.name == *name {
			rows = append(rows, [][]byte{[]byte(l.name), timeout, types.AppendInt32(nil, int32(l.Shares))})
		}
	}
	if name != nil && len(rows) == 0 {
		return errNoLevel(*name)
	}
	columns := specs("service_levels", "service_level", "timeout", "shares")
	columns[1].Type, columns[2].Type = types.TDuration, types.TInt
	return sendRows(sink, columns, rows)
}

func listAttached(roles []role, sink exec.Sink) error {
	slices.SortFunc(roles, func(a, b role) int { return cmp.Compare(a.name, b.name) })
	var rows [][][]byte
	for _, r := range roles {
		for _, name := range r.levels {
			rows = append(rows, [][]byte{[]byte(r.name), []byte(name)})
		}
	}
	return sendRows(sink, specs("service_levels", "role", "service_level"), rows)
}

// listEffective lists each option that results from the levels of the given roles, and the level from which it comes. That level is null
// if the default applies.
func (c *call) listEffective(roles []role, sink exec.Sink) error {
	shares, timeout, err := c.effectiveLevels(c.ctx, roles)
	if err != nil {
		return err
	}
	timeoutRow := [][]byte{[]byte("timeout"), nil, nil}
	if timeout.name != "" {
		timeoutRow[1], timeoutRow[2] = []byte(timeout.name), types.DurationValue{Nanos: int64(timeout.Timeout)}.Append(nil)
	}
	sharesRow := [][]byte{[]byte("shares"), nil, []byte(strconv.Itoa(cmp.Or(shares.Shares, auth.DefaultShares)))}
	if shares.name != "" {
		sharesRow[1] = []byte(shares.name)
	}
	return sendRows(sink, specs("service_levels", "service_level_option", "effective_service_level", "value"), [][][]byte{timeoutRow, sharesRow})
}

func sendRows(sink exec.Sink, columns []planner.Spec, rows [][][]byte) error {
	err := sink.Begin(columns)
	for i := 0; i < len(rows) && err == nil; i++ {
		err = sink.Row(rows[i])
	}
	return err
}
