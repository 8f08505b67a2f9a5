package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/table"
)

// reporter collects the state of a node's other parts, for nodetool, the system tables and the metrics. It changes nothing.
type reporter struct {
	*core
	health   *healthService
	proxy    *proxy
	views    *viewBuilder
	gossiper *gossipService
	hints    *hintService
	clients  *clientService
	members  *membership
	refills  *refillService
	tableOps *tableOps
	clocks   *clockService
	measured metricsCache
}

// Info implements admin.Reporter.
func (rep *reporter) Info() (admin.Info, error) {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	limit := debug.SetMemoryLimit(-1)
	if limit == math.MaxInt64 {
		limit = int64(m.Sys)
	}
	i := admin.Info{
		ID: uuidText(rep.self.ID), GossipActive: rep.gossiper.GossipRunning(), NativeActive: rep.clients.NativeRunning(), Generation: rep.started.Unix(),
		Uptime: int64(time.Since(rep.started).Seconds()), HeapUsed: int64(m.HeapAlloc), HeapMax: limit, DataCenter: rep.self.DC, Rack: rep.self.Rack,
	}
	for _, t := range rep.inRing().Tokens {
		i.Tokens = append(i.Tokens, rep.opts.Partitioner.Format(t))
	}
	var repaired, all int64
	for _, t := range rep.engine.Tables() {
		err := rep.eachLive(t, func(f *table.File) {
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
	if f := rep.facts.Load().Errors; f != nil {
		i.Exceptions = f()
	}
	stats := rep.engine.Stats()
	i.OffHeap = stats.Cache.HeldBytes
	i.KeyCache, i.RowCache, i.ChunkCache = rep.caches(&stats)
	return i, nil
}

func (rep *reporter) caches(stats *storage.EngineStats) (key, row, chunk admin.Cache) {
	c := stats.Cache
	key = admin.Cache{
		Entries: c.Keys, Size: c.KeyBytes, Capacity: c.Budget / cacheKeyShare, Hits: c.KeyHits, Requests: c.KeyHits + c.KeyMisses,
	}
	r := stats.RowCache
	row = admin.Cache{Entries: r.Entries, Size: r.Bytes, Capacity: r.Budget, Hits: r.Hits, Requests: r.Requests}
	saved := &rep.opts.Storage.SavedCaches
	key.SavePeriod, row.SavePeriod = int(saved.KeyPeriod.Seconds()), int(saved.RowPeriod.Seconds())
	chunk = admin.Cache{
		Entries: c.Pages, Size: c.PageBytes, Capacity: max(c.Budget-c.Budget/cacheKeyShare-c.HeldBytes, c.PageBytes), Hits: c.PageHits, Requests: c.PageHits + c.PageMisses,
	}
	return key, row, chunk
}

// cacheKeyShare gives the fraction of the SSTable cache that holds keys, as a divisor: 8 means one eighth.
const cacheKeyShare = 8

// DiskUsage returns two sizes in bytes. The used space is the size of all SSTables and memtables. The total space is the size of the
// SSTables plus the free space on the disk.
func (rep *reporter) DiskUsage() (used, total int64, err error) {
	load, err := rep.load()
	if err != nil {
		return 0, 0, err
	}
	free, _, err := rep.opts.FS.Space(rep.opts.Dir)
	return load + rep.engine.MemoryBytes(), load + free, err
}

// Ready returns the reason why clients should not use the node, or nil.
func (rep *reporter) Ready() error {
	switch mode := rep.members.mode(); {
	case rep.drained.Load():
		return errors.New("the node is drained")
	case mode == "JOINING" || mode == "DECOMMISSIONED":
		return fmt.Errorf("the node is %s", mode)
	case !rep.clients.NativeRunning():
		return errors.New("the native transport is not running")
	case !rep.gossiper.GossipRunning():
		return errors.New("gossip is not running")
	}
	return cmp.Or(rep.Healthy(), rep.health.unready())
}
