package cluster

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
	"github.com/helenusdb/helenus/cluster/internal/atrest"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// tableOps carries out what operators do to tables: flushes, compactions, checks, snapshots, imports and backups.
type tableOps struct {
	*core
	schemas    *schemaService
	views      *viewBuilder
	members    *membership
	refills    *refillService
	imports    *importRepairs
	encryption *atrest.Service
}

// SetCompactionThresholds implements admin.Maintainer.
func (ops *tableOps) SetCompactionThresholds(t *schema.Table, low, high int) error {
	m, err := ops.compactions()
	if err == nil {
		m.SetThresholds(t.ID, low, high)
	}
	return err
}

// recompress rewrites the SSTables whose compression differs from their table's current compression options.
func (ops *tableOps) recompress(ctx context.Context, m *compaction.Manager, t *schema.Table, jobs int) error {
	differs := map[string]bool{}
	if err := ops.eachLive(t, func(f *table.File) { differs[f.Descriptor().String()] = !f.Reader().CompressedAs(t) }); err != nil {
		return err
	}
	return m.Rewrite(ctx, t.ID, jobs, func(x *compaction.Table) bool { return differs[x.ID] })
}

// checkTokens returns an error if an SSTable holds a partition that this node does not replicate.
func (ops *tableOps) checkTokens(ctx context.Context, t *schema.Table, f *table.File) error {
	placement, err := ops.placement(t)
	if err != nil {
		return err
	}
	source := f.Reader().Self().Stream(sstable.All())
	defer source.Close()
	for p := source.Next(); p != nil && ctx.Err() == nil; p = source.Next() {
		if !slices.ContainsFunc(placement.Writers(p.Token), func(x *ring.Node) bool { return x.ID == ops.self.ID }) {
			return admin.Failed("this node is no replica of token %s", ops.opts.Partitioner.Format(p.Token))
		}
	}
	return cmp.Or(source.Err(), ctx.Err())
}

// RebuildIndex implements admin.Maintainer.
func (ops *tableOps) RebuildIndex(ctx context.Context, t *schema.Table, name string) error {
	return ops.engine.RebuildIndex(ctx, t.ID, name)
}

// DataPaths implements admin.Maintainer.
func (ops *tableOps) DataPaths(t *schema.Table) []string {
	dir, err := ops.engine.Dir(t.ID)
	if err != nil || ops.opts.Dir == "" {
		return nil
	}
	dirs := ops.disks.Places(dir)
	for i, dir := range dirs {
		dirs[i] = filepath.FromSlash(dir)
	}
	return dirs
}

// KeySample implements admin.Maintainer.
func (ops *tableOps) KeySample() (out []string) {
	for _, t := range ops.engine.Tables() {
		p := ops.state.Load().placements.Of(t.Keyspace)
		if p == nil || p.Strategy.Kind == ring.Local {
			continue
		}
		_ = ops.eachLive(t, func(f *table.File) { // a dropped table has no keys
			for _, key := range f.Reader().SampleKeys() {
				at := ops.opts.Partitioner.Token(key)
				if replicas := p.Replicas(at); len(replicas) > 0 && replicas[0].ID == ops.self.ID {
					out = append(out, ops.opts.Partitioner.Format(at))
				}
			}
		})
	}
	return out
}

// ReplayBatches implements admin.Maintainer.
func (ops *tableOps) ReplayBatches() error { return ops.coord.ReplayBatches() }

// Changes implements admin.Capturer.
func (ops *tableOps) Changes() (*cdc.Log, error) {
	if log := ops.engine.Changes(); log != nil {
		return log, nil
	}
	return nil, admin.Unsupported("change data capture is off: it needs cdc_enabled and a data folder")
}

// Flush implements admin.Maintainer.
func (ops *tableOps) Flush(ctx context.Context, tables []*schema.Table) error {
	if len(tables) == 0 {
		return nil
	}
	// The new load is gossiped at once, because operators often run nodetool status right after a flush.
	defer tellLoad(ops.core)
	return unlessDropped(ops.engine.Flush(ctx, ids(tables)...))
}

// VerifyTables implements admin.Maintainer. It reads every file in full. A quick check only confirms that the SSTables are
// open.
func (ops *tableOps) VerifyTables(ctx context.Context, v admin.Verify, tables []*schema.Table) error {
	for _, t := range tables {
		ops.engine.Indexer().Verify(ctx, t.ID)
		live, err := ops.engine.Live(t.ID)
		if err == nil {
			err = ops.verifyFiles(ctx, v, t, live.Files)
			live.Release()
		}
		if err = ops.unlessGone(t, err); err != nil {
			return err
		}
	}
	return nil
}

func (ops *tableOps) verifyFiles(ctx context.Context, v admin.Verify, t *schema.Table, files []*table.File) error {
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
				err = errors.Join(err, ops.engine.Relabel(t.ID, manifest.Written{Descriptor: f.Descriptor(), Level: f.Level()}))
			}
			if damaged := ops.opts.Storage.Damaged; v.FailurePolicy && damaged != nil {
				damaged(fmt.Errorf("%s: %w", name, err))
			} else if errors.Is(err, sstable.ErrCorrupt) {
				ops.engine.Compactions().MarkDamaged(t.ID, f.Descriptor().String())
				ops.refills.salvager.damaged(fmt.Errorf("%s: %w", name, err))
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
func (ops *tableOps) InvalidateCache(kind admin.CacheKind) error {
	switch kind {
	case admin.KeyCache:
		ops.engine.Cache().ClearKeys()
	case admin.RowCache:
		ops.engine.ClearRows()
	}
	return nil
}

// KeyFiles implements admin.Ringer.
func (ops *tableOps) KeyFiles(t *schema.Table, key string, inHex bool) ([]admin.KeyFile, error) {
	k, err := hex.DecodeString(key)
	if !inHex {
		k, err = parseKey(t, key)
	}
	if err != nil {
		return nil, err
	}
	if t.Virtual {
		return nil, nil
	}
	var out []admin.KeyFile
	var failed error
	err = ops.eachLive(t, func(f *table.File) {
		part, err := f.Reader().Self().Lookup(k, []row.Slice{}, false)
		if err != nil {
			failed = err
		} else if part != nil {
			out = append(out, admin.KeyFile{Name: ops.disks.Real(path.Join(f.Dir(), f.Descriptor().File("Data.db"))), Level: f.Level()})
		}
	})
	err = cmp.Or(err, failed)
	return out, err
}
