package report

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/table"
)

// Reporter collects the state of a node's other parts, for nodetool, the system tables and the metrics. It changes nothing.
type Reporter struct {
	opts     Options
	measured metricsCache
}

// Info implements admin.Reporter.
func (rep *Reporter) Info() (admin.Info, error) {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		limit = int64(m.Sys)
	}
	i := admin.Info{
		ID: rep.opts.Self.ID.String(), GossipActive: rep.opts.Gossiper.GossipRunning(),
		NativeActive: rep.opts.NativeRunning(), Generation: rep.opts.Life.Started().Unix(),
		Uptime: int64(time.Since(rep.opts.Life.Started()).Seconds()), HeapUsed: int64(m.HeapAlloc),
		HeapMax: limit, DataCenter: rep.opts.Self.DC, Rack: rep.opts.Self.Rack,
	}
	for _, t := range rep.opts.Cluster.InRing().Tokens {
		i.Tokens = append(i.Tokens, rep.opts.Partitioner.Format(t))
	}
	var repaired, all int64
	for _, t := range rep.opts.Engine.Tables() {
		err := rep.opts.Store.EachLive(t, func(f *table.File) {
			length := f.Reader().DataLength()
			i.Load += f.Size()
			i.UncompressedLoad += length
			all += length
			if f.RepairedAt() != 0 {
				repaired += length
			}
		})
		if err != nil {
			return i, err
		}
	}
	i.PercentRepaired = percent(repaired, all)
	if f := rep.opts.Facts().Errors; f != nil {
		i.Exceptions = f()
	}
	stats := rep.opts.Engine.Stats()
	i.OffHeap = stats.Cache.HeldBytes
	i.KeyCache, i.RowCache, i.ChunkCache = rep.caches(&stats)
	return i, nil
}

func (rep *Reporter) caches(stats *storage.EngineStats) (key, row, chunk operations.Cache) {
	c := stats.Cache
	key = operations.Cache{
		Entries: c.Keys, Size: c.KeyBytes, Capacity: c.Budget / cacheKeyShare, Hits: c.KeyHits, Requests: c.KeyHits + c.KeyMisses,
	}
	r := stats.RowCache
	row = operations.Cache{Entries: r.Entries, Size: r.Bytes, Capacity: r.Budget, Hits: r.Hits, Requests: r.Requests}
	saved := &rep.opts.Storage.SavedCaches
	key.SavePeriod, row.SavePeriod = int(saved.KeyPeriod.Seconds()), int(saved.RowPeriod.Seconds())
	chunk = operations.Cache{
		Entries: c.Pages, Size: c.PageBytes, Capacity: max(c.Budget-c.Budget/cacheKeyShare-c.HeldBytes, c.PageBytes), Hits: c.PageHits, Requests: c.PageHits + c.PageMisses,
	}
	return key, row, chunk
}

// cacheKeyShare gives the fraction of the SSTable cache that holds keys, as a divisor: 8 means one eighth.
const cacheKeyShare = 8

// Space is storage.Engine.Space.
func (rep *Reporter) Space(dir string) (free, total int64, err error) {
	return rep.opts.Engine.Space(dir)
}

// DiskUsage returns two sizes in bytes. The used space is the size of all SSTables and memtables. The total space is the size of the
// SSTables plus the free space on the disk.
func (rep *Reporter) DiskUsage() (used, total int64, err error) {
	load, err := rep.opts.Store.Load()
	if err != nil {
		return 0, 0, err
	}
	free, _, err := rep.opts.Engine.Space(rep.opts.Dir)
	return load + rep.opts.Engine.MemoryBytes(), load + free, err
}

// Ready returns the reason why clients should not use the node, or nil.
func (rep *Reporter) Ready() error {
	switch mode := rep.opts.Members.Mode(); {
	case rep.opts.Life.Drained():
		return errors.New("the node is drained")
	case mode == "JOINING" || mode == "DECOMMISSIONED":
		return fmt.Errorf("the node is %s", mode)
	case rep.opts.Cluster.Metadata().InitStage() != metadata.InitDone:
		return errors.New("the init files of the cluster are not done")
	case !rep.opts.NativeRunning():
		return errors.New("the native transport is not running")
	case !rep.opts.Gossiper.GossipRunning():
		return errors.New("gossip is not running")
	}
	return cmp.Or(rep.opts.Healthy(), rep.opts.Suspects.Unready())
}
