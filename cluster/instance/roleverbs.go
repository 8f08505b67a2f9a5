package instance

import (
	"context"
	"errors"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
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

func (a *authCaches) resetPassword(ctx context.Context, x admin.NewPassword) error {
	err := a.roles.ResetPassword(ctx, x.Role, x.Hash)
	if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeInvalid {
		return operations.Refused("%s", e.Message)
	}
	return err
}
