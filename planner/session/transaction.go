package session

import (
	"context"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// transact executes BEGIN TRANSACTION.
func (k *call) transact(ctx context.Context, p *planner.TransactionPlan) (exec.Result, error) {
	for _, t := range p.Tables {
		if k.h.migrating() && k.h.o.Migration.Moves(t.Keyspace) {
			return exec.Result{}, exec.MigratingError(t)
		}
	}
	if err := k.allowMasked(ctx, p); err != nil {
		return exec.Result{}, err
	}
	return k.h.modifier.Transact(ctx, p, &k.env, &k.opts, &k.out)
}

// allowMasked finds the tables of a transaction whose masked columns the client may see unmasked. It returns an error if the transaction
// would reveal a masked column of any other table.
func (k *call) allowMasked(ctx context.Context, p *planner.TransactionPlan) error {
	k.env.Unmasked = nil
	for _, m := range p.Masks {
		switch unmask, err := k.h.o.Access.Unmask(ctx, k.c.c.User(), m.Table, m.Tested); {
		case err != nil:
			return err
		case unmask:
			k.env.Unmasked = append(k.env.Unmasked, m.Table)
		case len(m.Copied) > 0:
			return cql.Unauthorizedf("User %s has no UNMASK permission on table %s.%s, cannot copy masked columns [%s]",
				k.c.user, m.Table.Keyspace, m.Table.Name, strings.Join(m.Copied, ", "))
		}
	}
	return nil
}
