package instance

import (
	"fmt"
	"maps"
	"math"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/planner/exec"
)

// limitClients copies the settings for idle clients and for overload into the given server limits.
func limitClients(l *server.Limits, c *config.Clients) {
	l.IdleTimeout, l.ThrowOnOverload, l.MaxConnBytes = c.IdleTimeout, c.ThrowOnOverload, int(min(c.QueueBytes, math.MaxInt32))
	if c.RateLimited {
		l.RequestsPerSecond = c.RequestsPerSecond
	}
}

// readLimits returns the limits on the size of results, or nil.
func readLimits(c *config.Clients, self netip.AddrPort) *exec.ReadLimits {
	if !c.ReadThresholds {
		return nil
	}
	return &exec.ReadLimits{WarnBytes: c.ReadWarnBytes, FailBytes: c.ReadFailBytes, Self: self}
}

// settingsInForce returns the values of the settings at startup, for system_views.settings. They include the memory sizes that the node
// has chosen itself.
func settingsInForce(cfg *config.Config, b *Budget) map[string]string {
	mib := func(n int64) string { return fmt.Sprint(n>>20, "MiB") }
	all := map[string]string{
		"memtable_heap_space": mib(max(b.memtables-cfg.MemtableOffheapBytes, 0)), "memtable_offheap_space": mib(0),
		"file_cache_size": mib(max(b.cache-cfg.KeyCacheBytes, 0)), "key_cache_size": mib(0), "memtable_cleanup_threshold": "0.5",
		"prepared_statements_cache_size": mib(b.prepared), "max_mutation_size": fmt.Sprint(cfg.CommitlogSegmentBytes/2>>10, "KiB"),
		"native_transport_max_request_data_in_flight": fmt.Sprint(b.requests, "B"),
		"native_transport_max_message_size":           fmt.Sprint(cfg.MaxFrameBytes, "B"),
		// The default space for the commit log depends on the size of the volume, so it is shown as null.
		"commitlog_total_space": "null", "commitlog_total_space_in_mb": "null",
	}
	if cfg.CommitlogTotalBytes > 0 {
		delete(all, "commitlog_total_space_in_mb")
	}
	maps.Copy(all, cfg.InForce())
	if b.flushWriters != cfg.MemtableFlushWriters {
		all["memtable_flush_writers"] = fmt.Sprint(b.flushWriters)
	}
	return all
}
