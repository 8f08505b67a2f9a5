package instance

import (
	"context"

	"github.com/helenusdb/helenus/cluster/admin"
)

// This file has the verbs that read and write the stored roles.

func (a *authCaches) createdRoles(ctx context.Context, _ admin.Nothing) (created admin.CreatedRoles, err error) {
	if created.Roles, err = a.roles.SomeCreatedRoles(ctx); err != nil {
		return created, err
	}
	created.DefaultLogin, err = a.roles.DefaultLoginWorks(ctx)
	return created, err
}

func (a *authCaches) keepSuperusers(ctx context.Context, x admin.KeepArguments) (kept admin.Roles, err error) {
	if x.DefaultAccount {
		if err := a.roles.KeepDefaultAccount(ctx); err != nil {
			return kept, err
		}
	}
	kept.Roles, err = a.roles.KeepSuperusers(ctx)
	return kept, err
}
