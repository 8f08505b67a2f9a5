package access

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
)

// With logins but no authorizer, nobody can be granted UNMASK, so only superusers see masked values. The other roles may change any table
// and read any system table, and so they must be kept from the detours to those values. Deviation: Cassandra's AllowAllAuthorizer shows
// the values to all roles.

// unmaskWithoutAuthorizer implements Unmask on a node that has no authorizer.
func (m *Manager) unmaskWithoutAuthorizer(ctx context.Context, user string, t *schema.Table, tested []string) (bool, error) {
	if user == "" {
		return true, nil
	}
	superuser, err := m.Superuser(ctx, user)
	if err == nil && !superuser && len(tested) > 0 {
		err = onlySuperusers(fmt.Sprintf("query the masked columns [%s] of table %s.%s", strings.Join(tested, ", "), t.Keyspace, t.Name))
	}
	return superuser, err
}

// quotingTables lists the system tables whose rows can hold the values that other clients have sent.
var quotingTables = []string{"system.batches", "system.prepared_statements", "system_views.queries", "system_views.system_logs"}

// CheckMaskedRead returns an error if a role could find masked values in a system table, and no authorizer decides who may read that table.
func (m *Manager) CheckMaskedRead(ctx context.Context, user string, t *schema.Table) error {
	if m.o.Authorize || user == "" || !schema.IsOwnSystem(t.Keyspace) {
		return nil
	}
	name := t.Keyspace + "." + t.Name
	if !slices.Contains(quotingTables, name) || maskedColumn(m.o.Backend.Schema(), func(*schema.Column) bool { return true }) == nil {
		return nil
	}
	return m.reserve(ctx, user, "read "+name+", which can show the values of masked columns")
}

// CheckMaskedChange returns an error if a schema change could reveal masked values to a role, and no authorizer decides who may make it.
func (m *Manager) CheckMaskedChange(ctx context.Context, user string, before *schema.Snapshot, c schema.Change) error {
	if m.o.Authorize || user == "" {
		return nil
	}
	action, err := revealingAction(before, c)
	if err != nil || action == "" {
		return err
	}
	return m.reserve(ctx, user, action)
}

// revealingAction says how a schema change could reveal masked values. It returns "" if the change cannot.
func revealingAction(before *schema.Snapshot, change schema.Change) (string, error) {
	switch put := change.(type) {
	case *schema.PutType: // it alters only the types of the arguments of masks
		return "", nil
	case *schema.PutFunction: // a new overload counts too, because it may take the place of the function that a mask calls
		f := put.Function
		if c := maskedColumn(before, func(c *schema.Column) bool { return c.Mask.Keyspace == f.Keyspace && c.Mask.Name == f.Name }); c != nil {
			return "define the function that masks " + fullName(c), nil
		}
		return "", nil
	}
	after, err := schema.Apply(before, change)
	if err != nil {
		return "", err
	}
	for was, is := range after.ByID.Diff(before.ByID) {
		if is == nil {
			continue
		}
		if was == nil {
			if c := selectingColumn(is); c != nil {
				return "create a view that selects or orders rows by the masked column " + c.Name, nil
			}
			continue
		}
		// A dropped column counts too. If its DROP has an old timestamp, its values come back when it is added again without a mask.
		for _, c := range was.Masked() {
			if now := is.ByID[c.ID]; now == nil || !now.Mask.Equal(c.Mask) {
				return "drop or unmask the masked column " + fullName(c), nil
			}
		}
	}
	return "", nil
}

// maskedColumn returns any masked column of a schema for which a condition holds, or nil.
func maskedColumn(s *schema.Snapshot, holds func(*schema.Column) bool) *schema.Column {
	for t := range s.ByID.Values() {
		masked := t.Masked()
		if i := slices.IndexFunc(masked, holds); i >= 0 {
			return masked[i]
		}
	}
	return nil
}

// selectingColumn returns a masked column that is part of the primary key of a view. It returns nil if there is none, or if t is no view.
// The WHERE clause of a view can compare only such columns with values.
func selectingColumn(t *schema.Table) *schema.Column {
	masked := t.Masked()
	if i := slices.IndexFunc(masked, (*schema.Column).IsPrimaryKey); i >= 0 && t.View != nil {
		return masked[i]
	}
	return nil
}

func fullName(c *schema.Column) string { return c.Keyspace + "." + c.Table + "." + c.Name }
