package metrics

import (
	"bufio"
	"io"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Write writes all metrics of a node in Prometheus's text format. If "jmx" is true, it uses the metric names of the JMX exporter.
// Otherwise it uses the names of cassandra-exporter.
func Write(out io.Writer, n *Node, jmx bool) error {
	w := &writer{out: bufio.NewWriterSize(out, 256<<10), jmx: jmx, common: label("cassandra_cluster", n.Cluster)[1:]}
	if !jmx {
		w.common += label("cassandra_datacenter", n.Self.DC) + label("cassandra_rack", n.Self.Rack) + label("cassandra_node", n.Self.Address)
	}
	w.node(n)
	w.process()
	w.requests(n)
	w.peers(n)
	w.feeds(n)
	w.views(n)
	w.pools(n)
	w.caches(n)
	w.keyspaces(n)
	w.tables(n)
	return w.out.Flush()
}

// One returns 1 for true and 0 for false.
func One(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

func (w *writer) node(n *Node) {
	var load, pending int64
	up := sliceutil.Sum(n.Endpoints, func(e Endpoint) int64 { return One(e.Up) })
	for i := range n.Tables {
		load, pending = load+n.Tables[i].LiveDiskSpaceUsed, pending+n.Tables[i].PendingCompactions
	}
	var sums Node
	sums.Gauge("storage_load_bytes", "storage_load_count", "Bytes of live SSTables.", load)
	sums.Gauge("", "compaction_pendingtasks", "Estimated compactions to do.", pending)
	sums.Gauge("", "up_endpoint_count", "Nodes that are up.", up)
	sums.Gauge("", "down_endpoint_count", "Nodes that are down.", int64(len(n.Endpoints))-up)
	for _, f := range append(sums.figures, n.figures...) {
		groupOf(w, f.prefix, []int64{f.value}, nil).number(f.exporter, f.jmx, f.kind, f.help, func(v *int64) float64 { return float64(*v) })
	}

	disks := groupOf(w, "cassandra_storage_filesystem_", n.Disks, func(d *Disk) string { return label("spec", d.Dir) })
	disks.gauge("bytes_total", "bytes_total", "Size of the volume.", func(x *Disk) int64 { return x.Total })
	disks.gauge("usable_bytes", "usable_bytes", "Free bytes of the volume, with the undo history, which gives way.", func(x *Disk) int64 { return x.Free })
}

func (w *writer) requests(n *Node) {
	g := groupOf(w, w.pick("cassandra_client_request_", "cassandra_clientrequest_"), n.Requests, func(r *Request) string {
		return w.pick(label("operation", strings.ToLower(r.Kind)), label("clientrequest", r.Kind))
	})
	g.summary("latency_seconds", "latency_seconds", "Time of the requests that this node coordinates.",
		func(x *Request) *latency.Summary { return &x.Latency })
	g.counter("timeouts_total", "timeouts_count", "Requests that timed out.", func(x *Request) int64 { return x.Timeouts })
	g.counter("unavailable_exceptions_total", "unavailables_count", "Requests with too few live replicas.",
		func(x *Request) int64 { return x.Unavailables })
	g.counter("failures_total", "failures_count", "Requests that failed on replicas.", func(x *Request) int64 { return x.Failures })
}

func (w *writer) views(n *Node) {
	g := groupOf(w, "helenus_view_", n.Views, func(v *operations.ViewState) string { return label("keyspace", v.Keyspace) + label("view", v.Name) })
	g.gauge("agreed_timestamp_seconds", "agreed_timestamp_seconds", "When the materialized view last agreed with its table, in Unix seconds, or 0.",
		func(v *operations.ViewState) int64 { return v.Agreed / 1000 })
	g.gauge("differs", "differs", "1 if a check has found since then that the view differs.", func(v *operations.ViewState) int64 { return One(v.Differs) })
}

func (w *writer) feeds(n *Node) {
	g := groupOf(w, "helenus_feed_", n.Feeds, func(f *operations.FeedStatus) string { return label("feed", f.Name) })
	gauge := func(name, help string, of func(*operations.FeedStatus) float64) {
		g.number(name, name, "gauge", help, of)
	}
	gauge("running", "1 if the change feed has a runner and meets no error.", func(f *operations.FeedStatus) float64 { return float64(One(f.Runner != "" && f.Error == "")) })
	gauge("lag_milliseconds", "The age of the feed's newest resolved mark.", func(f *operations.FeedStatus) float64 { return float64(f.LagMS) })
	gauge("backlog_bytes", "The size of the feed's notices that wait on the nodes.", func(f *operations.FeedStatus) float64 { return float64(f.Backlog) })
	gauge("scans", "The tables that the feed must still scan.", func(f *operations.FeedStatus) float64 { return float64(f.Scans) })
	gauge("scan_percent", "The finished part of the feed's scans.", func(f *operations.FeedStatus) float64 { return f.ScanPercent })
	g.counter("messages_total", "messages_total", "The messages that the feed's present runner has sent.", func(f *operations.FeedStatus) int64 { return f.Sent })
}

func (w *writer) peers(n *Node) {
	endpoint := func(e *Endpoint) string {
		return label("endpoint", e.Address) + label("endpoint_datacenter", e.DC) + label("endpoint_rack", e.Rack)
	}
	groupOf(w, "cassandra_endpoint_", n.Endpoints, endpoint).
		gauge("active", "", "1 if this node sees the endpoint as up.", func(e *Endpoint) int64 { return One(e.Up) })
	groupOf(w, "helenus_", n.Endpoints, endpoint).number("clock_offset_seconds", "clock_offset_seconds", "gauge",
		"How far the endpoint's clock is ahead of this node's.", func(e *Endpoint) float64 { return e.ClockOffset.Seconds() })

	groupOf(w, "cassandra_", n.Verbs, func(v *operations.VerbWait) string {
		return label(w.pick("message_type", "droppedmessage"), v.Verb)
	}).counter("dropped_messages_total", "droppedmessage_dropped_count", "Messages that expired.", func(v *operations.VerbWait) int64 { return v.Dropped })

	g := groupOf(w, w.pick("cassandra_endpoint_connection_", "cassandra_connection_"), n.Connections, func(c *Connection) string {
		return label(w.pick("endpoint", "address"), c.Address)
	})
	lanes := [...]string{"gossip", "small", "large"}
	for i, lane := range lanes {
		g.gauge("pending_tasks"+label("task_type", lane), lane+"messagependingtasks", "Messages to send.", func(c *Connection) int64 { return c.Pending[i] })
	}
	for i, lane := range lanes {
		g.counter("completed_tasks_total"+label("task_type", lane), lane+"messagecompletedtasks", "Messages sent.", func(c *Connection) int64 { return c.Completed[i] })
	}
	for i, lane := range lanes {
		g.counter("dropped_tasks_total"+label("task_type", lane), lane+"messagedroppedtasks", "Messages not sent.", func(c *Connection) int64 { return c.Dropped[i] })
	}
}

// poolGroup returns the path of a thread pool in Cassandra's JMX names.
func poolGroup(name string) string {
	switch name {
	case "MutationStage", "ReadStage", "CounterMutationStage", "RequestResponseStage":
		return "request"
	case "Native-Transport-Requests":
		return "transport"
	}
	return "internal"
}

func (w *writer) pools(n *Node) {
	g := groupOf(w, w.pick("cassandra_thread_pool_", "cassandra_threadpools_"), n.Pools, func(p *operations.Pool) string {
		return label(w.pick("group", "path"), poolGroup(p.Name)) + label(w.pick("pool", "threadpools"), p.Name)
	})
	g.gauge("active_tasks", "activetasks", "Tasks that run, as in nodetool tpstats.", func(x *operations.Pool) int64 { return x.Active })
	g.gauge("pending_tasks", "pendingtasks", "Tasks that wait, as in nodetool tpstats.", func(x *operations.Pool) int64 { return x.Pending })
	g.counter("completed_tasks_total", "completedtasks", "Tasks completed.", func(x *operations.Pool) int64 { return x.Completed })
}

func (w *writer) caches(n *Node) {
	g := groupOf(w, "cassandra_cache_", n.Caches, func(c *Cache) string { return label("cache", w.pick(strings.ToLower(c.Name), c.Name+"Cache")) })
	g.gauge("capacity_bytes", "capacity", "Limit of the cache.", func(x *Cache) int64 { return x.Capacity })
	g.gauge("estimated_size_bytes", "size", "Bytes in the cache.", func(x *Cache) int64 { return x.Size })
	g.gauge("entries", "entries", "Entries in the cache.", func(x *Cache) int64 { return x.Entries })
	g.counter("requests_total", "requests_count", "Lookups.", func(x *Cache) int64 { return x.Requests })
	g.counter("hits_total", "hits_count", "Lookups that found an entry.", func(x *Cache) int64 { return x.Hits })
	g.ratio("", "hitrate", "Hits per lookup.", func(x *Cache) float64 { return float64(x.Hits) / float64(max(x.Requests, 1)) })
}

func (w *writer) keyspaces(n *Node) {
	g := groupOf(w, "cassandra_keyspace_", n.keyspaces(), func(k *keyspace) string { return label("keyspace", k.name) })
	g.summary(`operation_latency_seconds,operation="read"`, "readlatency_seconds", "Time of local requests.",
		func(x *keyspace) *latency.Summary { return &x.read })
	g.summary(`operation_latency_seconds,operation="write"`, "writelatency_seconds", "Time of local requests.",
		func(x *keyspace) *latency.Summary { return &x.write })
	g.ratio("", "readlatency_seconds_average", "Mean time of recent local reads.", func(x *keyspace) float64 { return x.read.Mean() / 1e9 })
	g.ratio("", "writelatency_seconds_average", "Mean time of recent local writes.", func(x *keyspace) float64 { return x.write.Mean() / 1e9 })
	g.gauge("live_disk_space_bytes", "livediskspaceused", "Bytes of live SSTables.", func(x *keyspace) int64 { return x.live })
	g.gauge("disk_space_bytes", "totaldiskspaceused", "Bytes of all SSTables.", func(x *keyspace) int64 { return x.total })
	g.gauge("estimated_pending_compactions", "pendingcompactions", "Estimated compactions to do.",
		func(x *keyspace) int64 { return x.pendingCompactions })
}

func (w *writer) tableLabels(t *Table) string {
	kind := `,table_type="table"`
	if t.Schema.View != nil {
		kind = `,table_type="view"`
	}
	return label("keyspace", t.Schema.Keyspace) + label("table", t.Schema.Name) + w.pick(kind, "")
}

func (w *writer) tables(n *Node) {
	g := groupOf(w, "cassandra_table_", n.Tables, w.tableLabels)
	g.summary(`operation_latency_seconds,operation="read"`, "readlatency_seconds", "Time of local requests.",
		func(x *Table) *latency.Summary { return &x.Read })
	g.summary(`operation_latency_seconds,operation="range_read"`, "rangelatency_seconds", "Time of local requests.",
		func(x *Table) *latency.Summary { return &x.Scan })
	g.summary(`operation_latency_seconds,operation="write"`, "writelatency_seconds", "Time of local requests.",
		func(x *Table) *latency.Summary { return &x.Write })
	g.summary("sstables_per_read", "sstablesperreadhistogram", "SSTables read for a partition.", func(x *Table) *latency.Summary { return &x.SSTables })
	g.summary("live_rows_scanned", "livescannedhistogram", "Live rows per read.", func(x *Table) *latency.Summary { return &x.Rows })
	g.summary("tombstones_scanned", "tombstonescannedhistogram", "Tombstones per read.", func(x *Table) *latency.Summary { return &x.Tombstones })
	g.gauge(`memory_used_bytes,region="on_heap",pool="memtable"`, "memtableonheapsize", "Memory of the table.",
		func(x *Table) int64 { return x.AllMemtablesLiveDataSize })
	g.gauge(`memory_used_bytes,region="off_heap",pool="bloom_filter"`, "bloomfilteroffheapmemoryused", "Memory of the table.",
		func(x *Table) int64 { return x.Resident.Filter })
	g.gauge(`memory_used_bytes,region="off_heap",pool="index_summary"`, "indexsummaryoffheapmemoryused", "Memory of the table.",
		func(x *Table) int64 { return x.Resident.Summary })
	g.gauge("compression_metadata_offheap_bytes", "compressionmetadataoffheapmemoryused", "Memory for the offsets of chunks.",
		func(x *Table) int64 { return x.Resident.Chunks })
	g.gauge("memtable_live_bytes", "memtablelivedatasize", "Size of the active memtable.", func(x *Table) int64 { return x.MemtableLiveDataSize })
	g.counter("memtable_switches", "memtableswitchcount_count", "Flushes completed.", func(x *Table) int64 { return x.MemtableSwitchCount })
	g.gauge("pending_flushes", "pendingflushes_count", "Memtables that wait for a flush.", func(x *Table) int64 { return x.PendingFlushes })
	g.counter("flushed_bytes_total", "bytesflushed_count", "Bytes that flushes have written.", func(x *Table) int64 { return x.BytesFlushed })
	g.gauge("live_sstables", "livesstablecount", "Live SSTables.", func(x *Table) int64 { return x.LiveSSTableCount })
	g.gauge("live_disk_space_bytes", "livediskspaceused_count", "Bytes of live SSTables.", func(x *Table) int64 { return x.LiveDiskSpaceUsed })
	g.gauge("disk_space_bytes", "totaldiskspaceused_count", "Bytes of all SSTables.", func(x *Table) int64 { return x.TotalDiskSpaceUsed })
	g.gauge("snapshots_size_bytes_total", "snapshotssize", "Bytes that only snapshots keep.", func(x *Table) int64 { return x.Snapshots })
	g.gauge("estimated_partitions", "estimatedpartitioncount", "Partitions, summed over SSTables and memtables.",
		func(x *Table) int64 { return x.EstimatedPartitionCount })
	g.gauge("partition_size_minimum_bytes", "minpartitionsize", "Smallest partition on disk.", func(x *Table) int64 { return x.OnDisk.PartitionMin })
	g.gauge("partition_size_mean_bytes", "meanpartitionsize", "Mean partition on disk.", func(x *Table) int64 { return x.OnDisk.PartitionMean })
	g.gauge("partition_size_maximum_bytes", "maxpartitionsize", "Largest partition on disk.", func(x *Table) int64 { return x.OnDisk.PartitionMax })
	g.ratio("compression_ratio", "compressionratio", "Compressed per uncompressed bytes.", func(x *Table) float64 { return x.OnDisk.CompressionRatio })
	g.ratio("repaired_ratio", "", "Share of the data that is marked as repaired.", func(x *Table) float64 { return x.OnDisk.PercentRepaired / 100 })
	g.ratio("", "percentrepaired", "Percent of the data that is marked as repaired.", func(x *Table) float64 { return x.OnDisk.PercentRepaired })
	g.gauge("bloom_filter_disk_space_used_bytes", "bloomfilterdiskspaceused", "Bytes of Bloom filters on disk.",
		func(x *Table) int64 { return x.OnDisk.FilterSpace })
	g.counter("bloom_filter_false_positives_total", "bloomfilterfalsepositives", "False positives of the live SSTables.",
		func(x *Table) int64 { return x.BloomFilterFalsePositives })
	g.ratio("bloom_filter_false_ratio", "bloomfilterfalseratio", "False positives per positive.",
		func(x *Table) float64 {
			return float64(x.BloomFilterFalsePositives) / float64(max(x.BloomFilterFalsePositives+x.BloomFilterTrue, 1))
		})
	g.quantiles("estimated_partition_size_bytes", "Sizes of partitions on disk.", func(x *Table) []float64 { return x.PartitionSizes })
	g.quantiles("estimated_columns", "Cells of partitions on disk.", func(x *Table) []float64 { return x.Cells })

	for i := 0; i < len(n.Tables) && !w.jmx; i++ {
		g.labels[i] += label("compaction_strategy_class", n.Tables[i].Schema.Options.Compaction["class"])
	}
	g.gauge("estimated_pending_compactions", "pendingcompactions", "Estimated compactions to do.", func(x *Table) int64 { return x.PendingCompactions })
	g.counter("compaction_bytes_written_total", "compactionbyteswritten_count", "Bytes that compactions have written.",
		func(x *Table) int64 { return x.Compacted })
}
