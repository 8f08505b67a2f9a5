package access

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Service levels are stored in Cassandra's own tables of system_auth, in places that versions without service levels pass over. So the
// schema and the data format stay the same, and whatever repairs, moves or backs up the roles does the same for the levels.
const (
	// levelKey, followed by a level's name, is the key of the level's row in network_permissions. All other keys of that table begin with
	// "roles/". The column dcs holds the options, such as {'shares=200', 'timeout=1.5s'}.
	levelKey = "service_levels/"
	// levelMark, followed by a level's name, is the element of roles.member_of that attaches the level to a role. So the attachment is read
	// with the role at no further cost, and every version drops it with the role. Older versions take it for a dropped role. The NUL keeps
	// it apart from the names of real roles.
	levelMark = "\x00" + levelKey
)

// level is a service level with its name. Its field Shares is never 0 if the level exists.
type level struct {
	auth.Level
	name string
}

// setMemberOf fills r.memberOf and r.levels from the value of the column member_of.
func (r *role) setMemberOf(value []byte) error {
	names, err := types.Texts(value)
	for _, name := range names {
		if attached, ok := strings.CutPrefix(name, levelMark); ok {
			r.levels = append(r.levels, attached)
		} else {
			r.memberOf = append(r.memberOf, name)
		}
	}
	return err
}

// level reads a service level; ok is false if it does not exist.
func (m *Manager) level(ctx context.Context, name string) (l level, ok bool, err error) {
	rows, err := m.own.ask(ctx, "SELECT dcs FROM system_auth.network_permissions WHERE role = ?", []byte(levelKey+name))
	if err != nil || len(rows) == 0 {
		return l, false, err
	}
	l, err = decodeLevel(name, rows[0][0])
	return l, true, err
}

// levels returns all service levels, sorted by name.
func (m *Manager) levels(ctx context.Context) (list []level, err error) {
	rows, err := m.own.ask(ctx, "SELECT role, dcs FROM system_auth.network_permissions")
	for _, x := range rows {
		if name, ok := strings.CutPrefix(string(x[0]), levelKey); ok {
			l, err := decodeLevel(name, x[1])
			if err != nil {
				return nil, err
			}
			list = append(list, l)
		}
	}
	slices.SortFunc(list, func(a, b level) int { return strings.Compare(a.name, b.name) })
	return list, err
}

// decodeLevel decodes the options that storeLevel has written. It skips unknown options, so that a later version can add some.
func decodeLevel(name string, value []byte) (level, error) {
	l := level{auth.Level{Shares: auth.DefaultShares}, name}
	options, err := types.Texts(value)
	for i := 0; i < len(options) && err == nil; i++ {
		switch key, text, _ := strings.Cut(options[i], "="); key {
		case "shares":
			l.Shares, err = strconv.Atoi(text)
		case "timeout":
			l.Timeout, err = time.ParseDuration(text)
		}
	}
	if err != nil || l.Shares < 1 || l.Shares > auth.DefaultShares || l.Timeout < 0 {
		return level{}, fmt.Errorf("the service level %s has the invalid options %q: drop it and create it again", name, options)
	}
	return l, nil
}

func (m *Manager) storeLevel(ctx context.Context, l level) error {
	options := types.AppendTexts(nil, []string{"shares=" + strconv.Itoa(l.Shares), "timeout=" + l.Timeout.String()})
	_, err := m.own.ask(ctx, "UPDATE system_auth.network_permissions SET dcs = ? WHERE role = ?", options, []byte(levelKey+l.name))
	return err
}

// deleteLevel detaches a level from all roles, and then deletes it. In this order, a statement that fails halfway can be repeated.
func (c *call) deleteLevel(name string) error {
	roles, err := c.everybody()
	for _, r := range roles {
		if err == nil && slices.Contains(r.levels, name) {
			err = c.replaceLevels(c.ctx, r.name, []string{name}, nil)
		}
	}
	if err == nil {
		_, err = c.own.ask(c.ctx, "DELETE FROM system_auth.network_permissions WHERE role = ?", []byte(levelKey+name))
	}
	return err
}

// replaceLevels detaches some levels from a role and attaches others, in one write. No level may be in both lists.
func (m *Manager) replaceLevels(ctx context.Context, role string, detached, attached []string) error {
	marks := func(names []string) []byte {
		return types.AppendTexts(nil, sliceutil.Map(names, func(name string) string { return levelMark + name }))
	}
	_, err := m.own.ask(ctx, "UPDATE system_auth.roles SET member_of = member_of - ?, member_of = member_of + ? WHERE role = ?",
		marks(detached), marks(attached), []byte(role))
	return err
}

// effectiveLevels returns the level with the most shares and the level with the shortest timeout, among the levels that are attached to
// the given roles. A result is zero if there is no such level. Of two equal levels, that of the earlier role wins.
func (m *Manager) effectiveLevels(ctx context.Context, roles []role) (shares, timeout level, err error) {
	for _, r := range roles {
		for _, name := range r.levels {
			l, _, err := m.level(ctx, name)
			if err != nil {
				return level{}, level{}, err
			}
			if l.Shares > shares.Shares {
				shares = l
			}
			if l.Timeout > 0 && (timeout.Timeout == 0 || l.Timeout < timeout.Timeout) {
				timeout = l
			}
		}
	}
	return shares, timeout, nil
}

// readLevel sets the service level of a profile, given the profile's role and all roles that it inherits. A level may be stored on other
// nodes than the role. Their failure is no reason to refuse the role's statements, so the profile then keeps the level that was cached.
func (m *Manager) readLevel(ctx context.Context, p *profile, roles []role) {
	shares, timeout, err := m.effectiveLevels(ctx, roles)
	if err == nil {
		p.level = auth.Level{Shares: shares.Shares, Timeout: timeout.Timeout}
	} else if last := m.profiles.peek(p.name); last != nil {
		p.level = last.value.level
	}
}
