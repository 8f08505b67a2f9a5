package access

import "context"

// SomeCreatedRoles names a few of the roles that users have created. The result is empty only if the cluster has no roles other than the
// default account and the first superuser of the settings.
func (m *Manager) SomeCreatedRoles(ctx context.Context) (names []string, err error) {
	rows, err := m.own.ask(ctx, "SELECT role FROM system_auth.roles LIMIT 3")
	for _, row := range rows {
		if name := string(row[0]); name != defaultSuperuser && name != m.o.First.Name {
			names = append(names, name)
		}
	}
	return names, err
}
