package tableops

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"path/filepath"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// Service carries out what operators do to tables: flushes, compactions, checks, snapshots, imports and backups.
type Service struct {
	opts Options
	// parcels is held while parcels are set aside.
	parcels longlock.Disk
}

// SetCompactionThresholds implements admin.Maintainer.
func (ops *Service) SetCompactionThresholds(t *schema.Table, low, high int) error {
	m, err := ops.opts.Store.Compactions()
	if err == nil {
		m.SetThresholds(t.ID, low, high)
	}
	return err
}

// recompress rewrites the SSTables whose compression differs from their table's current compression options.
func (ops *Service) recompress(ctx context.Context, m *compaction.Manager, t *schema.Table, jobs int) error {
	differs := map[string]bool{}
	if err := ops.opts.Store.EachLive(t, func(f *table.File) { differs[f.Descriptor().String()] = !f.Reader().CompressedAs(t) }); err != nil {
		return err
	}
	return m.Rewrite(ctx, t.ID, jobs, func(x *compaction.Table) bool { return differs[x.ID] })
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
			return admin.Failed("this node is no replica of token %s", ops.opts.Partitioner.Format(p.Token))
		}
	}
	return cmp.Or(source.Err(), ctx.Err())
}

// RebuildIndex implements admin.Maintainer.
func (ops *Service) RebuildIndex(ctx context.Context, t *schema.Table, name string) error {
	return ops.opts.Engine.RebuildIndex(ctx, t.ID, name)
}

// DataPaths implements admin.Maintainer.
func (ops *Service) DataPaths(t *schema.Table) []string {
	dir, err := ops.opts.Engine.Dir(t.ID)
	if err != nil || ops.opts.Dir == "" {
		return nil
	}
	dirs := ops.opts.Disks.Places(dir)
	for i, dir := range dirs {
		dirs[i] = filepath.FromSlash(dir)
	}
	return dirs
}

// KeySample implements admin.Maintainer.
func (ops *Service) KeySample() (out []string) {
	for _, t := range ops.opts.Engine.Tables() {
		p := ops.opts.Cluster.State().Placements.Of(t.Keyspace)
		if p == nil || p.Strategy.Kind == ring.Local {
			continue
		}
		_ = ops.opts.Store.EachLive(t, func(f *table.File) { // a dropped table has no keys
			for _, key := range f.Reader().SampleKeys() {
				at := ops.opts.Partitioner.Token(key)
				if replicas := p.Replicas(at); len(replicas) > 0 && replicas[0].ID == ops.opts.Self.ID {
					out = append(out, ops.opts.Partitioner.Format(at))
				}
			}
		})
	}
	return out
}

// ReplayBatches implements admin.Maintainer.
func (ops *Service) ReplayBatches() error { return ops.opts.Coordinator.ReplayBatches() }

// Changes implements admin.Capturer.
func (ops *Service) Changes() (*cdc.Log, error) {
	if log := ops.opts.Engine.Changes(); log != nil {
		return log, nil
	}
	return nil, admin.Unsupported("change data capture is off: it needs cdc_enabled and a data folder")
}

// Flush implements admin.Maintainer.
func (ops *Service) Flush(ctx context.Context, tables []*schema.Table) error {
	if len(tables) == 0 {
		return nil
	}
	// The new load is gossiped at once, because operators often run nodetool status right after a flush.
	defer ops.opts.Gossiper.TellLoad()
	return localdata.UnlessDropped(ops.opts.Engine.Flush(ctx, localdata.IDs(tables)...))
}

// VerifyTables implements admin.Maintainer. It reads every file in full. A quick check only confirms that the SSTables are
// open.
func (ops *Service) VerifyTables(ctx context.Context, v admin.Verify, tables []*schema.Table) error {
	for _, t := range tables {
		ops.opts.Engine.Indexer().Verify(ctx, t.ID)
		live, err := ops.opts.Engine.Live(t.ID)
		if err == nil {
			err = ops.verifyFiles(ctx, v, t, live.Files)
			live.Release()
		}
		if err = ops.opts.Store.UnlessGone(t, err); err != nil {
			return err
		}
	}
	return nil
}

func (ops *Service) verifyFiles(ctx context.Context, v admin.Verify, t *schema.Table, files []*table.File) error {
	for _, f := range files {
		name := path.Join(f.Dir(), f.Descriptor().String())
		if err := ctx.Err(); err != nil {
			return err
		}
		if v.CheckVersion && f.Outdated() {
			return admin.Failed("%s is not the latest version, run upgradesstables", name)
		}
		if v.CheckTokens {
			if err := ops.checkTokens(ctx, t, f); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		if v.Quick {
			continue
		}
		if err := f.Reader().VerifyUntil(ctx.Err); err != nil {
			if errors.Is(err, ctx.Err()) { // the SSTable is not at fault
				return err
			}
			if v.MarkUnrepaired {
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
	}
	return nil
}

// InvalidateCache implements admin.Maintainer.
func (ops *Service) InvalidateCache(kind admin.CacheKind) error {
	switch kind {
	case admin.KeyCache:
		ops.opts.Engine.Cache().ClearKeys()
	case admin.RowCache:
		ops.opts.Engine.ClearRows()
	}
	return nil
}

// KeyFiles implements admin.Ringer.
func (ops *Service) KeyFiles(t *schema.Table, key string, inHex bool) ([]admin.KeyFile, error) {
	k, err := hex.DecodeString(key)
	if !inHex {
		k, err = localdata.ParseKey(t, key)
	}
	if err != nil {
		return nil, err
	}
	if t.Virtual {
		return nil, nil
	}
	var out []admin.KeyFile
	var failed error
	err = ops.opts.Store.EachLive(t, func(f *table.File) {
		part, err := f.Reader().Self().Lookup(k, []row.Slice{}, false)
		if err != nil {
			failed = err
		} else if part != nil {
			out = append(out, admin.KeyFile{Name: ops.opts.Disks.Real(path.Join(f.Dir(), f.Descriptor().File("Data.db"))), Level: f.Level()})
		}
	})
	err = cmp.Or(err, failed)
	return out, err
}
