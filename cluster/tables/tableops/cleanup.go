package tableops

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Cleanup implements admin.Compactor. A cleanup also runs automatically after each ring change.
func (ops *Service) Cleanup(ctx context.Context, a operations.CleanupArguments, tables []*schema.Table) (warning string, err error) {
	if _, err := ops.opts.Store.Compactions(); err != nil {
		return "", err
	}
	debts := ops.opts.Debts
	keyspaces := slices.Compact(slices.Sorted(slices.Values(sliceutil.Map(tables, func(t *schema.Table) string { return t.Keyspace }))))
	for _, name := range keyspaces {
		if err := ops.opts.Cluster.AwaitReplication(ctx, name); err != nil {
			return "", err
		}
	}
	switch {
	case len(ops.opts.Cluster.Metadata().Moves) > 0:
		return "", operations.Failed("Node is involved in cluster membership changes. Not safe to run cleanup.")
	case ops.opts.Cluster.Metadata().IsOut(ops.opts.Self.ID):
		return "The cleanup has kept all rows, because this node is no longer a member of its cluster.", nil
	case a.GiveUpOwed:
		err = debts.Restage(ctx, keyspaces, metadata.Released, metadata.Owed, metadata.Doubtful)
	case a.DeliverOwed:
		err = debts.Restage(ctx, keyspaces, metadata.Owed, metadata.Doubtful)
	}
	if err != nil {
		return "", operations.Failed("%v", err)
	}
	var kept []string
	own := ops.opts.Cluster.Metadata().Debts.Of(ops.opts.Self.ID)
	if slices.ContainsFunc(keyspaces, func(name string) bool { return len(own[name]) > 0 }) {
		// A failed delivery does not fail the cleanup, which then only keeps more rows.
		if err := errors.Join(debts.Settle(ctx), debts.Restage(ctx, keyspaces, metadata.Released, metadata.Delivered)); err != nil {
			kept = append(kept, "Handing them over has failed: "+err.Error()+".")
		}
	}
	if err := ops.opts.MoverData.Clean(ctx, tables, a.Jobs); err != nil {
		return "", err
	}
	for _, d := range debts.Describe() {
		if d.HostID == ops.opts.Self.ID.String() && slices.Contains(keyspaces, d.Keyspace) {
			kept = append(kept, d.String())
		}
	}
	if len(kept) == 0 {
		return "", nil
	}
	return "The cleanup has kept rows that their owners may lack. " + strings.Join(kept, " "), nil
}
