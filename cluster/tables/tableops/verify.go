package tableops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tables/viewbuild"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// VerifyTables implements admin.Maintainer. It reads every file in full, and its error names each SSTable that is at fault. A quick check
// reads nothing, and reports the damage that the node already knows of.
func (ops *Service) VerifyTables(ctx context.Context, v operations.Verify, tables []*schema.Table) (faults error) {
	for _, t := range tables {
		ops.opts.Engine.Indexer().Verify(ctx, t.ID)
		live, err := ops.opts.Engine.Live(t.ID)
		if err == nil {
			for i := 0; i < len(live.Files) && ctx.Err() == nil; i++ {
				err = errors.Join(err, ops.verifyFile(ctx, v, t, live.Files[i]))
			}
			live.Release()
		}
		if m := ops.opts.Engine.Compactions(); v.Quick && m != nil {
			err = errors.Join(err, m.Unusable(t.ID, nil))
		}
		if faults = errors.Join(faults, ops.opts.Store.UnlessGone(t, err)); ctx.Err() != nil {
			return cmp.Or(faults, ctx.Err())
		}
	}
	return faults
}

func (ops *Service) verifyFile(ctx context.Context, v operations.Verify, t *schema.Table, f *table.File) error {
	name, ofIndex := path.Join(f.Dir(), f.Descriptor().String()), f.Store().OfIndex
	if v.CheckVersion && f.Outdated() {
		return fmt.Errorf("%s is not the latest version, run upgradesstables", name)
	}
	if v.CheckTokens && !ofIndex { // the keys of an index are values of its column
		if err := ops.checkTokens(ctx, t, f); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if v.Quick {
		return nil
	}
	if err := f.Reader().VerifyUntil(ctx.Err); err != nil {
		if errors.Is(err, ctx.Err()) { // the SSTable is not at fault
			return err
		}
		if v.MarkUnrepaired && !ofIndex {
			err = errors.Join(err, ops.opts.Engine.Relabel(t.ID, manifest.Written{Descriptor: f.Descriptor(), Level: f.Level()}))
		}
		if damaged := ops.opts.Damaged; v.FailurePolicy && damaged != nil {
			damaged(fmt.Errorf("%s: %w", name, err))
		} else if errors.Is(err, sstable.ErrCorrupt) {
			ops.opts.Engine.Compactions().MarkDamaged(t.ID, f.Descriptor().String())
			ops.opts.Salvager.Damaged(fmt.Errorf("%s: %w", name, err))
		}
		//lint:ignore ST1005 the text is Cassandra's
		return fmt.Errorf("Invalid SSTable %s, please force repair: %w", name, err)
	}
	// An SSTable of an older version has no checksums for its index. They can be added now that the index is known to be intact.
	if err := sstable.AddChecksums(ops.opts.FS, f.Dir(), f.Descriptor()); err != nil {
		ops.opts.Log.Warn("A sound SSTable stays without its checksums", slog.String("sstable", name), slog.Any("reason", err))
	}
	if v.Extended && !viewbuild.HoldsRecords(t) {
		if err := f.Reader().VerifyValues(ctx.Err); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// checkTokens returns an error if an SSTable holds a partition that this node does not replicate.
func (ops *Service) checkTokens(ctx context.Context, t *schema.Table, f *table.File) error {
	placement, err := ops.opts.Cluster.Placement(t)
	if err != nil {
		return err
	}
	source := f.Reader().Self().Stream(sstable.All())
	defer source.Close()
	for p := source.Next(); p != nil && ctx.Err() == nil; p = source.Next() {
		if !slices.ContainsFunc(placement.Writers(p.Token), func(x *ring.Node) bool { return x.ID == ops.opts.Self.ID }) {
			return fmt.Errorf("this node is no replica of token %s", ops.opts.Partitioner.Format(p.Token))
		}
	}
	return cmp.Or(source.Err(), ctx.Err())
}
