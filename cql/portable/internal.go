package portable

import (
	"slices"
)

// ScyllaDB stores each index in a view, and the changes of a table in another table. Their names have these endings.
const (
	IndexViewSuffix = "_index"
	ChangeLogSuffix = "_scylla_cdc_log"
)

var internalKeyspaces = []string{
	"system_distributed_everywhere", "system_auth_v2", "system_replicated_keys", // ScyllaDB
	"system_schema_mcs", "system_multiregion_info", // Amazon Keyspaces
	"dse_system", "dse_system_local", "dse_security", "dse_leases", "dse_perf", "dse_insights", "dse_insights_local", "dse_analytics",
	"solr_admin", "system_backups",
}

// IsInternal reports whether another server keeps its own state in a keyspace that Cassandra lacks.
func IsInternal(keyspace string) bool { return slices.Contains(internalKeyspaces, keyspace) }
