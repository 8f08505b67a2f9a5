package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// bringsRoles reports whether the restore has SSTables with roles or permissions to bring.
func (r *restorer) bringsRoles() bool {
	return slices.ContainsFunc(r.sstables(), func(x SSTable) bool { return r.saved.ByID.At(x.TableID).Keyspace == authKeyspace })
}

// chooseRoles decides about the roles of a backup if the operator has not. A cluster may have dropped a role or revoked a permission since
// the backup, and may have purged the tombstone. So the roles go only into another cluster in which nobody has created a role.
func (r *restorer) chooseRoles(ctx context.Context) error {
	if !r.bringsRoles() {
		return nil
	}
	if r.manifest.ClusterID == r.cluster.layout().ClusterID {
		r.Report.printf("The roles and permissions stay as they are, because the backup is of this cluster. --roles merges in those of the backup")
		r.Keyspaces = slices.DeleteFunc(r.Keyspaces, func(name string) bool { return name == authKeyspace })
		r.tables = slices.DeleteFunc(r.tables, func(t *schema.Table) bool { return t.Keyspace == authKeyspace })
		return nil
	}
	// The cluster's roles may come from an interrupted run of this restore.
	states, err := r.step(ctx, r.saved.Table(authKeyspace, "roles"), operations.RestoreLook)
	if err != nil || slices.ContainsFunc(states, func(s operations.RestoreState) bool { return s.Begun }) {
		return err
	}
	var created admin.CreatedRoles
	switch err := r.cluster.nodes[0].Call(ctx, admin.CreatedRoleVerb.Name, admin.Nothing{}, &created); {
	case err != nil:
		return fmt.Errorf("the cluster's roles: %w", err)
	case len(created.Roles) > 0:
		return fmt.Errorf("the cluster has roles of its own, such as %s, and the backup may have roles that were dropped here: %s", created.Roles[0], rolesAdvice)
	}
	return nil
}

const rolesAdvice = "give --roles to merge in the roles and permissions of the backup, or --no-roles"

// keepSuperusers keeps the restored roles from replacing the logins of the cluster's superusers. One of them may be running the restore.
func (r *restorer) keepSuperusers(ctx context.Context) error {
	if !r.bringsRoles() {
		return nil
	}
	opens, err := r.bringsDefaultLogin(ctx)
	if err != nil {
		return err
	}
	var kept admin.Roles
	err = r.cluster.nodes[0].Call(ctx, admin.KeepSuperusersVerb.Name, admin.KeepArguments{DefaultAccount: opens}, &kept)
	if err == nil && opens {
		r.Report.printf("The role cassandra stays as it is in the cluster, because the restored one has the default password")
	}
	switch {
	case err != nil:
		return fmt.Errorf("the cluster's superusers: %w", err)
	case len(kept.Roles) > 0:
		r.Report.printf("The cluster's superusers keep their passwords: %s. In other roles, the later change wins", strings.Join(kept.Roles, ", "))
	case r.cluster.isOpen():
		r.Report.printf("Warning: the cluster asks for no login, so the restored roles have no effect, and anybody can read their password hashes")
	default:
		r.Report.printf("No superuser of the cluster has a password of its own, so the restored passwords apply")
	}
	return nil
}
