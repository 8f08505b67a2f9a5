package system

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Row is one row of a generated table. It holds the values of all columns in the order of SELECT *. A null is nil, and a collection is
// serialized as in the native protocol.
type Row [][]byte

// Tables makes the rows of the tables that are not stored. It is safe for concurrent use.
type Tables struct {
	source    Source
	ring      token.Partitioner
	keyspaces keyspaceOrder
}

// New returns the tables of a node; p is the cluster's partitioner.
func New(source Source, p token.Partitioner) *Tables { return &Tables{source: source, ring: p} }

// Read answers a read of a generated or virtual table. It checks ctx only before it starts.
func (t *Tables) Read(ctx context.Context, r *request.Read) (row.Iterator, error) {
	if c := schema.CatalogOf(r.Table.Keyspace, r.Table.Name); c != nil && ctx.Err() == nil {
		return t.readCatalog(c, r), nil
	}
	rows, err := t.Rows(ctx, r.Table)
	if err != nil {
		return nil, err
	}
	if r.Table.Keyspace == "system" && r.Table.Name == "local" {
		addTruncations(t.source, r, rows[0])
	}
	return NewIterator(t.ring, rows, r), nil
}

// Rows returns all rows of a generated or virtual table, unordered. Tables about features that Helenus lacks are empty.
func (t *Tables) Rows(ctx context.Context, table *schema.Table) ([]Row, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if Stored(table) {
		return nil, cql.Serverf("%s.%s is not generated", table.Keyspace, table.Name)
	}
	if c := schema.CatalogOf(table.Keyspace, table.Name); c != nil {
		return asRows(c.Rows(t.source.Schema())), nil
	}
	if kind := slices.Index(schema.NoteTables[:], table); kind >= 0 {
		return asRows(schema.NoteRows(t.source.Schema(), schema.NoteKind(kind))), nil
	}
	if table == schema.StatementsTable {
		return statementRows(ctx, t.source)
	}
	if make := makers[table.Keyspace+"."+table.Name]; make != nil {
		var rows []Row
		var err error
		make(t.source, func(values record) {
			r, failed := values.row(table)
			rows, err = append(rows, r), cmp.Or(err, failed)
		})
		return rows, err
	}
	return nil, nil
}

func asRows(rows [][][]byte) []Row {
	return sliceutil.Map(rows, func(r [][]byte) Row { return r })
}

// record holds the values of a row by column name. A column that is missing is null.
type record map[string][]byte

func (r record) row(t *schema.Table) (Row, error) {
	columns := t.AllColumns()
	values := make(Row, len(columns))
	for i, c := range columns {
		values[i] = r[c.Name]
	}
	for name := range r {
		if t.ByName[name] == nil {
			return nil, cql.Serverf("%s.%s has no column %s", t.Keyspace, t.Name, name)
		}
	}
	return values, nil
}

// makers maps the name of a generated table to the function that yields its rows. A table without such a function is empty, unless it
// describes the schema.
var makers = map[string]func(Source, func(record)){
	"system.local":               local,
	"system.peers":               peers,
	"system.peers_v2":            peersV2,
	"system.size_estimates":      sizeEstimates,
	"system.table_estimates":     tableEstimates,
	"system.IndexInfo":           indexInfo,
	"system.compaction_history":  compactionHistory,
	"system.prepared_statements": prepared,
	"system.built_views":         builtViews,
	"system_views.settings":      settings,
	"system_views.clients":       clients,
	"system_views.thread_pools":  threadPools,
	"system_views.caches":        caches,
	"system_views.cql_metrics":   metrics,
	"system_views.batch_metrics": batchMetrics,
	"system_views.sstable_tasks": tasks,

	"system_views.disk_usage":                 perTable(func(t *TableFigures) record { return mebibytes(t.Disk) }),
	"system_views.max_partition_size":         perTable(func(t *TableFigures) record { return mebibytes(t.MaxPartition) }),
	"system_views.max_sstable_size":           perTable(func(t *TableFigures) record { return mebibytes(t.MaxSSTable) }),
	"system_views.max_sstable_duration":       perTable(func(t *TableFigures) record { return record{"max_sstable_duration": long(t.MaxDuration)} }),
	"system_views.rows_per_read":              perTable(func(t *TableFigures) record { return t.Rows.record() }),
	"system_views.tombstones_per_read":        perTable(func(t *TableFigures) record { return t.Tombstones.record() }),
	"system_views.snapshots":                  snapshots,
	"system_views.sai_column_indexes":         attachedIndexes,
	"system_views.sai_sstable_indexes":        sstableIndexes,
	"system_views.sai_sstable_index_segments": indexSegments,
	"system_views.queries":                    queries,
	"system_views.system_logs":                systemLogs,
	"system_views.system_properties":          systemProperties,

	"system_views.roles_cache_keys":                 cachedRoles(func(a Access) []string { return a.Roles }),
	"system_views.credentials_cache_keys":           cachedRoles(func(a Access) []string { return a.Credentials }),
	"system_views.network_permissions_cache_keys":   cachedRoles(func(a Access) []string { return a.Networks }),
	"system_views.permissions_cache_keys":           cachedPermissions,
	"system_views.cidr_filtering_metrics_counts":    cidrCounts,
	"system_views.cidr_filtering_metrics_latencies": cidrLatencies,

	"system_views.gossip_info":               gossipInfo,
	"system_views.internode_inbound":         internode(Source.Inbound),
	"system_views.internode_outbound":        internode(Source.Outbound),
	"system_views.streaming":                 streaming,
	"system_views.pending_hints":             pendingHints,
	"system_views.local_read_latency":        latencies(func(t *TableLatencies) *Latency { return &t.LocalRead }),
	"system_views.local_scan_latency":        latencies(func(t *TableLatencies) *Latency { return &t.LocalScan }),
	"system_views.local_write_latency":       latencies(func(t *TableLatencies) *Latency { return &t.LocalWrite }),
	"system_views.coordinator_read_latency":  latencies(func(t *TableLatencies) *Latency { return &t.ProxyRead }),
	"system_views.coordinator_write_latency": latencies(func(t *TableLatencies) *Latency { return &t.ProxyWrite }),
	"system_views.coordinator_scan_latency":  latencies(func(t *TableLatencies) *Latency { return &t.ProxyScan }),
}

func local(s Source, yield func(record)) {
	l := s.Local()
	yield(record{
		"key":                     []byte("local"),
		"bootstrapped":            text(l.Bootstrapped),
		"broadcast_address":       inet(l.Broadcast),
		"broadcast_port":          port(l.Broadcast),
		"cluster_name":            text(l.ClusterName),
		"cql_version":             text(cql.LanguageVersion),
		"data_center":             text(l.DataCenter),
		"gossip_generation":       integer(l.GossipGeneration),
		"host_id":                 l.HostID[:],
		"listen_address":          inet(l.Listen),
		"listen_port":             port(l.Listen),
		"native_protocol_version": text(strings.SplitN(cql.V5.String(), "/", 2)[0]),
		"partitioner":             text(l.Partitioner),
		"rack":                    text(l.Rack),
		"release_version":         text(cql.ReleaseVersion),
		"rpc_address":             inet(l.RPC),
		"rpc_port":                port(l.RPC),
		"schema_version":          l.SchemaVersion[:],
		"tokens":                  textSet(l.Tokens),
	})
}

func peers(s Source, yield func(record)) {
	for _, p := range s.Peers() {
		yield(record{
			"peer":            inet(p.Peer),
			"data_center":     text(p.DataCenter),
			"host_id":         p.HostID[:],
			"preferred_ip":    inet(p.Preferred),
			"rack":            text(p.Rack),
			"release_version": text(p.ReleaseVersion),
			"rpc_address":     inet(p.Native),
			"schema_version":  p.SchemaVersion[:],
			"tokens":          textSet(p.Tokens),
		})
	}
}

func peersV2(s Source, yield func(record)) {
	for _, p := range s.Peers() {
		yield(record{
			"peer":            inet(p.Peer),
			"peer_port":       port(p.Peer),
			"data_center":     text(p.DataCenter),
			"host_id":         p.HostID[:],
			"native_address":  inet(p.Native),
			"native_port":     port(p.Native),
			"preferred_ip":    inet(p.Preferred),
			"preferred_port":  port(p.Preferred),
			"rack":            text(p.Rack),
			"release_version": text(p.ReleaseVersion),
			"schema_version":  p.SchemaVersion[:],
			"tokens":          textSet(p.Tokens),
		})
	}
}

// indexInfo yields the rows of system.IndexInfo. It lists every index on a user's table as built, because an index is built together with
// its table.
func indexInfo(s Source, yield func(record)) {
	snapshot := s.Schema()
	for _, n := range snapshot.KeyspaceNames() {
		for _, t := range snapshot.Keyspaces.At(n).Tables.All() {
			for _, x := range t.Indexes {
				if !schema.IsSystem(n) {
					yield(record{"table_name": []byte(n), "index_name": []byte(x.Name)})
				}
			}
		}
	}
}

func builtViews(s Source, yield func(record)) {
	for _, v := range s.BuiltViews() {
		yield(record{"keyspace_name": []byte(v.Keyspace), "view_name": []byte(v.Name), "status_replicated": types.AppendBool(nil, true)})
	}
}

func prepared(s Source, yield func(record)) {
	for _, p := range s.Prepared() {
		yield(record{"prepared_id": p.ID, "logged_keyspace": text(p.Keyspace), "query_string": []byte(p.Query)})
	}
}

func settings(s Source, yield func(record)) {
	all := tuning.Defaults()
	local := s.Local()
	set(all, "seed_provider", local.Listen.String())
	for name, v := range s.Settings() {
		set(all, name, v)
	}
	set(all, "num_tokens", strconv.Itoa(len(local.Tokens)))
	set(all, "listen_address", local.Listen.Addr().String())
	set(all, "rpc_address", local.RPC.Addr().String())
	set(all, "native_transport_port", strconv.Itoa(int(local.RPC.Port())))
	for name, v := range all {
		r := record{"name": []byte(name)}
		if v != nil {
			r["value"] = []byte(*v)
		}
		yield(r)
	}
}

// This function stores a setting in the map "all", under each name that Cassandra has for the setting. Many settings also have an older
// name. A setting that names a class has a separate entry for the parameters of the class.
func set(all map[string]*string, name, value string) {
	put := func(name, value string) bool {
		_, known := all[name]
		if known {
			all[name] = &value
		}
		return known
	}
	switch {
	case name == "seed_provider":
		put("seed_provider.parameters", "{seeds="+value+"}")
		return
	case put(name+".class_name", value):
		put(name+".parameters", "{}")
		return
	}
	if all[name] = nil; value != "null" {
		all[name] = &value
		putOldNames(name, value, put)
	}
}

func clients(s Source, yield func(record)) {
	for _, c := range s.Clients() {
		yield(record{
			"address":          inet(c.Address),
			"port":             port(c.Address),
			"client_options":   types.AppendTextMap(nil, c.Options),
			"connection_stage": text(c.Stage),
			"driver_name":      text(c.DriverName),
			"driver_version":   text(c.DriverVersion),
			"hostname":         text(c.Hostname),
			"keyspace_name":    text(c.Keyspace),
			"protocol_version": integer(c.ProtocolVersion),
			"request_count":    long(c.Requests),
			"ssl_cipher_suite": text(c.SSLCipher),
			"ssl_enabled":      types.AppendBool(nil, c.SSL),
			"ssl_protocol":     text(c.SSLProtocol),
			"username":         text(c.Username),
		})
	}
}

func threadPools(s Source, yield func(record)) {
	for _, p := range s.ThreadPools() {
		yield(record{
			"name":                   text(p.Name),
			"active_tasks":           integer(int32(p.Active)),
			"active_tasks_limit":     integer(0),
			"blocked_tasks":          long(p.Blocked),
			"blocked_tasks_all_time": long(p.BlockedAllTime),
			"completed_tasks":        long(p.Completed),
			"pending_tasks":          integer(int32(p.Pending)),
		})
	}
}

func caches(s Source, yield func(record)) {
	for name, c := range s.Caches() {
		// As in Cassandra, the hit ratio is NaN if the cache has had no requests.
		yield(record{
			"name":                           text(name),
			"capacity_bytes":                 long(c.Capacity),
			"entry_count":                    integer(int32(c.Entries)),
			"hit_count":                      long(c.Hits),
			"hit_ratio":                      double(float64(c.Hits) / float64(c.Requests)),
			"recent_hit_rate_per_second":     long(0),
			"recent_request_rate_per_second": long(0),
			"request_count":                  long(c.Requests),
			"size_bytes":                     long(c.Size),
		})
	}
}

func metrics(s Source, yield func(record)) {
	m := s.Metrics()
	for name, v := range map[string]float64{
		"prepared_statements_count":    m.PreparedCount,
		"prepared_statements_evicted":  m.PreparedEvicted,
		"prepared_statements_executed": m.PreparedExecuted,
		"prepared_statements_ratio":    m.PreparedRatio,
		"regular_statements_executed":  m.RegularExecuted,
	} {
		yield(record{"name": []byte(name), "value": double(v)})
	}
}

func batchMetrics(s Source, yield func(record)) {
	m := s.Metrics()
	for _, b := range m.Batches {
		yield(record{"name": []byte("partitions_per_" + b.Kind + "_batch"), "max": long(b.Max), "p50th": double(b.P50), "p99th": double(b.P99), "p999th": double(b.P999)})
	}
}

// addTruncations fills in the column system.local.truncated_at, but only if the read needs it. The value can be large, and drivers read
// other columns of this row after every schema change.
func addTruncations(s Source, r *request.Read, local Row) {
	c := r.Table.ByName["truncated_at"]
	if r.Columns == nil || len(r.Filter) > 0 || slices.Contains(r.Columns, c.ID) {
		local[slices.Index(r.Table.AllColumns(), c)] = truncations(s.Truncations())
	}
}

// truncations serializes m as a CQL map<uuid, blob>, or returns null if m is empty.
func truncations(m map[schema.UUID][]byte) []byte {
	if len(m) == 0 {
		return nil
	}
	ids := slices.SortedFunc(maps.Keys(m), func(a, b schema.UUID) int { return types.TUUID.Compare(a[:], b[:]) })
	v := types.AppendCount(nil, len(ids))
	for _, id := range ids {
		v = types.AppendElement(types.AppendElement(v, id[:]), m[id])
	}
	return v
}
