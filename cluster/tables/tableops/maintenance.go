package tableops

import (
	"cmp"
	"context"
	"encoding/hex"
	"path"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// Service carries out what operators do to tables: flushes, compactions, checks, snapshots, imports and backups.
type Service struct {
	opts Options
	// parcels is held while parcels are set aside.
	parcels longlock.Disk
	// estimating is held during a compression estimate, so that only one takes memory and a processor at a time.
	estimating longlock.Disk
	// lastRestoreStep is when a restore has last called this node, or nil.
	lastRestoreStep atomic.Pointer[time.Time]
	// unrepaired has the ids of the tables that FinishFollowUps is to repair, and repairQueued wakes it.
	unrepaired   sync.Map
	repairQueued chan struct{}
}

// SetCompactionThresholds implements admin.Maintainer.
func (ops *Service) SetCompactionThresholds(t *schema.Table, low, high int) error {
	m, err := ops.opts.Store.Compactions()
	if err == nil {
		m.SetThresholds(t.ID, low, high)
	}
	return err
}

// compressedOtherwise selects the SSTables whose compression differs from their table's current compression options.
func (ops *Service) compressedOtherwise(t *schema.Table) (func(*compaction.Table) bool, error) {
	differs := map[string]bool{}
	err := ops.opts.Store.EachLive(t, func(f *table.File) { differs[f.Descriptor().String()] = !f.Reader().CompressedAs(t) })
	return func(x *compaction.Table) bool { return differs[x.ID] }, err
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
	return nil, operations.Unsupported("change data capture is off: it needs cdc_enabled and a data folder")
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

// InvalidateCache implements admin.Maintainer.
func (ops *Service) InvalidateCache(kind operations.CacheKind) error {
	switch kind {
	case operations.KeyCache:
		ops.opts.Engine.Cache().ClearKeys()
	case operations.RowCache:
		ops.opts.Engine.ClearRows()
	}
	return nil
}

// KeyFiles implements admin.Ringer.
func (ops *Service) KeyFiles(t *schema.Table, key string, inHex bool) ([]operations.KeyFile, error) {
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
	var out []operations.KeyFile
	var failed error
	err = ops.opts.Store.EachLive(t, func(f *table.File) {
		part, err := f.Reader().Self().Lookup(k, []row.Slice{}, false)
		if err != nil {
			failed = err
		} else if part != nil {
			out = append(out, operations.KeyFile{Name: ops.opts.Disks.Real(path.Join(f.Dir(), f.Descriptor().File("Data.db"))), Level: f.Level()})
		}
	})
	err = cmp.Or(err, failed)
	return out, err
}
