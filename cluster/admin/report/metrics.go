package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// Metrics returns the node's metrics. The metrics of the server that runs the node are not included.
func (rep *Reporter) Metrics() *metrics.Node {
	now, engine := time.Now(), rep.opts.Engine.Stats()
	m := &metrics.Node{
		Cluster:   rep.opts.Cluster.State().Cluster.Name,
		Self:      metrics.Endpoint{Address: rep.opts.Self.Internode.Addr().String(), DC: rep.opts.Self.DC, Rack: rep.opts.Self.Rack},
		PoolStats: rep.PoolStats(), Tables: rep.tableMetrics(now),
	}
	rep.nodeMetrics(m, &engine)
	for _, p := range partsAs[Metered](rep) {
		p.AddMetrics(m)
	}
	key, row, chunk := rep.caches(&engine)
	m.Caches = []metrics.Cache{{Name: "Key", Cache: key}, {Name: "Row", Cache: row}, {Name: "Chunk", Cache: chunk}}
	m.Disks = rep.diskMetrics()
	rep.peerMetrics(m)
	return m
}

// diskMetrics returns the free and total space of each data directory and of the commit log directory.
func (rep *Reporter) diskMetrics() (all []metrics.Disk) {
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(append(rep.opts.Disks.Dirs(), rep.opts.Storage.CommitLogDir)))) {
		if free, total, err := rep.opts.Disks.FS.Space(dir); dir != "" && rep.opts.Dir != "" && err == nil {
			free += rep.opts.Engine.Undo().Yielding(dir, total) // Engine.Space would add up the data directories
			all = append(all, metrics.Disk{Dir: dir, Free: free, Total: total})
		}
	}
	return all
}

// nodeMetrics adds the metrics of the node as a whole that belong to no part.
func (rep *Reporter) nodeMetrics(m *metrics.Node, engine *storage.EngineStats) {

	statements := systemSource{rep}.Metrics()
	m.Gauge("cql_prepared_statements", "cql_preparedstatementscount", "Prepared statements in the cache.", int64(statements.PreparedCount))
	m.Counter("cql_prepared_statements_evicted_total", "cql_preparedstatementsevicted_count", "Prepared statements evicted.", int64(statements.PreparedEvicted))
	m.Counter(`cql_statements_executed_total,statement_type="prepared"`, "cql_preparedstatementsexecuted_count", "Statements executed.", int64(statements.PreparedExecuted))
	m.Counter(`cql_statements_executed_total,statement_type="regular"`, "cql_regularstatementsexecuted_count", "Statements executed.", int64(statements.RegularExecuted))
	m.Gauge("commit_log_size_bytes", "commitlog_totalcommitlogsize", "Bytes of the commit log.", engine.CommitLogBytes)
	m.Counter("commit_log_completed_tasks_total", "commitlog_completedtasks", "Records appended to the commit log.", engine.LogRecords)

	var compactions compaction.Stats
	if c := rep.opts.Engine.Compactions(); c != nil {
		compactions = c.Stats()
	}
	m.Counter("compaction_bytes_compacted_total", "compaction_bytescompacted_count", "Bytes that compactions have read.", compactions.Bytes)
	m.Counter("compaction_completed_tasks_total", "compaction_completedtasks", "Compactions completed.", compactions.Completed)

	var changes cdc.Status
	if log := rep.opts.Engine.Changes(); log != nil {
		changes = log.Status()
	}
	m.Own("cdc_used_bytes", "Captured changes that are not released.", changes.Used)
	m.Own("cdc_limit_bytes", "Space for captured changes; 0 if that is off.", changes.Space)
	m.Own("ready", "1 if the node serves clients.", metrics.One(rep.Ready() == nil))
	m.Own("writes_refused", "1 while a full disk or failing flushes stop writes.", metrics.One(engine.WritesRefused != nil))
	m.Own("compaction_slowed_tables", "Tables whose writes are slowed because their compaction is behind.", int64(engine.TablesSlowed))
	m.Own("compaction_write_delay_milliseconds_total", "Time that writes have waited because compaction was behind.", engine.WritesDelayed.Milliseconds())
	m.Own("disk_stage", "How crowded the data directories are: 0 roomy, 1 capped, 2 striped, 3 tight.", int64(engine.DiskStage))
	m.Own("disk_unfreed", "1 while compaction has stopped rewriting for room, because that freed nothing.", metrics.One(engine.DiskUnfreed))
	m.Own("disk_write_delay_milliseconds_total", "Time that writes have waited to leave disk space to compaction.", engine.DiskDelay.Milliseconds())
	m.Own("column_chunks_total", "Chunks that ColumnCompressor has stored by field.", engine.Columns.ByFields.Load())
	m.Own("column_chunks_larger_total", "Chunks that ColumnCompressor has stored with Zstd, because that was smaller.", engine.Columns.Larger.Load())
	m.Own("column_chunks_different_total", "Chunks that ColumnCompressor has stored with Zstd, because they did not come back as they were.",
		engine.Columns.Different.Load())
	m.Own("clock_error_seconds", "How far the clock is ahead of the time that the node trusts.", int64(rep.opts.Clock.Error()/time.Second))
	m.Own("metadata_epoch", "Changes of schema and ring that the node knows.", int64(rep.opts.Cluster.State().Epoch))
	m.Own("memtable_limit_bytes", "Memory for all memtables.", engine.MemtableSpace)

	writes := rep.opts.Stuck.Writes()
	m.Own("stuck_writes", "Decided writes that this node cannot carry out. nodetool checkup names their keys and causes.", int64(len(writes)))
	byLabels := map[[3]string]int64{}
	// The labels leave out the partition key and the cause. Both could reveal user data, and metrics can be read without a login.
	for _, w := range writes {
		keyspace, table, _ := strings.Cut(w.Table, ".")
		byLabels[[3]string{keyspace, table, string(w.Kind)}]++
	}
	for _, labels := range slices.SortedFunc(maps.Keys(byLabels), func(a, b [3]string) int { return slices.Compare(a[:], b[:]) }) {
		m.Own(fmt.Sprintf("table_stuck_writes,keyspace=%q,table=%q,kind=%q", labels[0], labels[1], labels[2]),
			"Decided writes to a table that this node cannot carry out.", byLabels[labels])
	}
}

// peerMetrics adds the metrics of the ring's members and of the connections to them. A member's name includes its port only if the port
// differs from this node's port.
func (rep *Reporter) peerMetrics(m *metrics.Node) {
	names := map[netip.AddrPort]string{}
	for _, x := range rep.opts.Cluster.Nodes() {
		if names[x.Internode] != "" || !x.Internode.IsValid() {
			// A node and its replacement can have the same address. List that address only once.
			continue
		}
		if names[x.Internode] = x.Internode.String(); x.Internode.Port() == rep.opts.Self.Internode.Port() {
			names[x.Internode] = x.Internode.Addr().String()
		}
		offset, _ := rep.opts.Clock.Offset(x.ID)
		m.Endpoints = append(m.Endpoints, metrics.Endpoint{Address: names[x.Internode], DC: x.DC, Rack: x.Rack, Up: rep.opts.Cluster.Alive(x), ClockOffset: offset})
	}
	p := rep.opts.Peers
	if p == nil {
		return
	}
	for _, s := range p.Peers() {
		c := metrics.Connection{Address: names[s.Peer]}
		for i := range c.Pending {
			o := &s.Outbound[i]
			c.Pending[i], c.Completed[i], c.Dropped[i] = o.Pending.Count, o.Sent.Count, o.Expired.Count+o.Overload.Count+o.Error.Count
		}
		if c.Address != "" {
			m.Connections = append(m.Connections, c)
		}
	}
}

// snapshotsEvery is how often the metrics measure the size of snapshots. The interval is long because each measurement reads all snapshot
// folders.
const snapshotsEvery = 5 * time.Minute

// metricsCache holds the figures that are too slow to compute for each scrape.
type metricsCache struct {
	mu        sync.Mutex // guards the rest
	files     map[fileSet]*metrics.Files
	snapshots map[schema.UUID]int64
	measured  time.Time
}

// fileSet identifies the live SSTables of a table.
type fileSet struct {
	table                  schema.UUID
	count, bytes, repaired int64
}

func (rep *Reporter) tableMetrics(now time.Time) []metrics.Table {
	c := &rep.measured
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Sub(c.measured) > snapshotsEvery {
		if all, err := rep.opts.Engine.Snapshots().List(); err == nil {
			c.snapshots, c.measured = map[schema.UUID]int64{}, now
			for _, s := range all {
				c.snapshots[s.ID] += s.TablesFreed
			}
		}
	}
	tables := slices.DeleteFunc(rep.opts.Engine.Tables(), func(t *schema.Table) bool { return !system.Stored(t) })
	slices.SortFunc(tables, func(a, b *schema.Table) int {
		return cmp.Or(cmp.Compare(a.Keyspace, b.Keyspace), cmp.Compare(a.Name, b.Name))
	})
	out, files := make([]metrics.Table, 0, len(tables)), make(map[fileSet]*metrics.Files, len(tables))
	for _, t := range tables {
		// If the table was dropped, the call of Live below fails too. So this error can be ignored.
		stats, _ := rep.opts.Engine.TableStats(t.ID)
		live, err := rep.opts.Engine.Live(t.ID)
		if err != nil {
			continue
		}
		set := fileSet{table: t.ID}
		for _, f := range live.Files {
			set.count, set.bytes, set.repaired = set.count+1, set.bytes+f.Size(), set.repaired+f.RepairedAt()
		}
		if files[set] = c.files[set]; files[set] == nil {
			files[set] = rep.fileMetrics(live.Files)
		}
		live.Release()
		m := metrics.Table{Schema: t, Figures: stats, Summaries: rep.opts.Engine.Summaries(t.ID, now), Files: files[set], Snapshots: c.snapshots[t.ID]}
		if manager := rep.opts.Engine.Compactions(); manager != nil {
			m.PendingCompactions, m.Compacted = int64(manager.Pending(t.ID)), manager.Written(t.ID)
		}
		out = append(out, m)
	}
	c.files = files
	return out
}

func (rep *Reporter) fileMetrics(files []*table.File) *metrics.Files {
	var sums tableSums
	s, sizes, cells := operations.TableStats{CompressionRatio: math.NaN()}, sstable.NewSpread(), sstable.NewSpread()
	for _, f := range files {
		sums.add(&s, f)
		sizes.Merge(f.Reader().Statistics().Stats.Partitions())
		cells.Merge(f.Reader().Statistics().Stats.Cells())
	}
	sums.finish(&s)
	m := &metrics.Files{OnDisk: s}
	for _, q := range metrics.Quantiles {
		if len(files) > 0 {
			m.PartitionSizes, m.Cells = append(m.PartitionSizes, float64(sizes.Percentile(q))), append(m.Cells, float64(cells.Percentile(q)))
		}
	}
	return m
}
