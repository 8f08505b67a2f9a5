// Package guardrail implements Cassandra's guardrails: limits that warn about a statement or refuse it. Main types:
// Config, the limits; Rails, the limits in force on a node; Guard, which checks one request. Source:
// org.apache.cassandra.db.guardrails.
package guardrail

// Rule identifies a guardrail.
type Rule uint8

// These are the guardrails. The ones with thresholds come first, then the ones that disable a feature, and then the ones with lists of
// values.
const (
	Keyspaces Rule = iota
	Tables
	Columns
	Indexes
	Views
	Fields
	VectorDimensions
	MinReplication
	MaxReplication
	PageSize
	KeysInSelect
	CartesianProduct
	ValueSize
	CollectionSize
	CollectionItems
	MaxTimestamp
	MinTimestamp
	StringTermSize
	FrozenTermSize
	VectorTermSize
	SSTableIndexes
	PartitionSize
	PartitionTombstones
	DiskUsage

	CreateIndex
	AlterTable
	DropTable
	DropKeyspace
	Uncompressed
	CompactTables
	SimpleStrategy
	VectorType
	ZeroTTL
	UserTimestamps
	GroupBy
	AllowFiltering
	IntersectFiltering
	IndexScan
	ListRead

	TableProperties
	ReadLevels
	WriteLevels

	ruleCount
)

// kind is the type of a rule's settings.
type kind uint8

const (
	count kind = iota
	size
	duration
	flag
	list
)

// rule describes a guardrail.
type rule struct {
	kind kind
	// The field stem is the common prefix of the names of the rule's settings. The field "name" is what messages call the rule, and is set
	// only if that differs from the stem.
	stem, name string
	// The help text describes what the rule applies to. It is printed in the manual.
	help string
	// The field "text" is the message for a violation. If failText is set, it is used instead when the failure threshold is exceeded. In
	// the message of a threshold, the placeholders $what, $value, $limit and $level are replaced.
	text, failText string
	reason         string
}

const (
	exceeds   = ", this exceeds the $level threshold of $limit."
	valueText = "Value of column '$what' has size $value" + exceeds
)

var rules = [ruleCount]rule{
	Keyspaces: {stem: "keyspaces", help: "the number of user keyspaces",
		text:     "Creating keyspace $what, current number of keyspaces $value exceeds warning threshold of $limit.",
		failText: "Cannot have more than $limit keyspaces, aborting the creation of keyspace $what"},
	Tables: {stem: "tables", help: "the number of user tables",
		text:     "Creating table $what, current number of tables $value exceeds warning threshold of $limit.",
		failText: "Cannot have more than $limit tables, aborting the creation of table $what"},
	Columns: {stem: "columns_per_table", help: "the number of columns of a table",
		text:     "The table $what has $value columns" + exceeds,
		failText: "Tables cannot have more than $limit columns, but $value provided for table $what"},
	Indexes: {stem: "secondary_indexes_per_table", help: "the number of indexes of a table",
		text:     "Creating secondary index $what, current number of indexes $value exceeds warning threshold of $limit.",
		failText: "Tables cannot have more than $limit secondary indexes, aborting the creation of secondary index $what"},
	Views: {stem: "materialized_views_per_table", help: "the number of views of a table",
		text:     "Creating materialized view $what, current number of views $value exceeds warning threshold of $limit.",
		failText: "Tables cannot have more than $limit materialized views, aborting the creation of materialized view $what"},
	Fields: {stem: "fields_per_udt", help: "the number of fields of a user type",
		text:     "The user type $what has $value columns" + exceeds,
		failText: "User types cannot have more than $limit columns, but $value provided for user type $what."},
	VectorDimensions: {stem: "vector_dimensions", help: "the dimension of a vector type", text: "$what has a vector of $value dimensions" + exceeds},
	MinReplication: {stem: "minimum_replication_factor", help: "the replication factor of a keyspace",
		text: "The keyspace $what has a replication factor of $value, below the $level threshold of $limit."},
	MaxReplication: {stem: "maximum_replication_factor", help: "the replication factor of a keyspace",
		text: "The keyspace $what has a replication factor of $value, above the $level threshold of $limit."},
	PageSize: {stem: "page_size", help: "the page size",
		text:     "Query for table $what with page size $value exceeds warning threshold of $limit.",
		failText: "Aborting query for table $what, page size $value exceeds fail threshold of $limit."},
	KeysInSelect: {stem: "partition_keys_in_select", help: "the number of partition keys in a SELECT",
		text:     "Query with partition keys in IN clause on table $what, with number of partition keys $value exceeds warning threshold of $limit.",
		failText: "Aborting query with partition keys in IN clause on table $what, number of partition keys $value exceeds fail threshold of $limit."},
	CartesianProduct: {stem: "in_select_cartesian_product", help: "the number of combinations of IN values",
		text:     "The cartesian product of the IN restrictions on $what produces $value values, this exceeds warning threshold of $limit.",
		failText: "Aborting query because the cartesian product of the IN restrictions on $what produces $value values, this exceeds fail threshold of $limit."},
	ValueSize:       {kind: size, stem: "column_value_size", help: "the size of a written value", text: valueText},
	CollectionSize:  {kind: size, stem: "collection_size", help: "the size of a collection", text: "Detected collection $what of size $value" + exceeds},
	CollectionItems: {stem: "items_per_collection", help: "the number of items in a collection", text: "Detected collection $what with $value items" + exceeds},
	MaxTimestamp: {kind: duration, stem: "maximum_timestamp", help: "how far a client's write timestamp lies in the future",
		text:   "The modification to table $what has a timestamp $value after the maximum allowable $level threshold $limit",
		reason: "Timestamps too far in the future can lead to data that can't be easily overwritten"},
	MinTimestamp: {kind: duration, stem: "minimum_timestamp", help: "how far a client's write timestamp lies in the past",
		text:   "The modification to table $what has a timestamp $value before the minimum allowable $level threshold $limit",
		reason: "Timestamps too far in the past can cause writes can be unexpectedly lost"},
	StringTermSize: {kind: size, stem: "sai_string_term_size", help: "the size of a text in a storage-attached index", text: valueText},
	FrozenTermSize: {kind: size, stem: "sai_frozen_term_size", help: "the size of a frozen value in a storage-attached index", text: valueText},
	VectorTermSize: {kind: size, stem: "sai_vector_term_size", help: "the size of a vector in a storage-attached index", text: valueText},
	SSTableIndexes: {stem: "sai_sstable_indexes_per_query", help: "the number of SSTable indexes that one query reads, if the query has no partition key"},
	PartitionSize: {kind: size, stem: "partition_size", help: "the size of a partition in a new SSTable",
		text: "Partition $what has size $value" + exceeds, reason: "Too large partitions can cause performance problems."},
	PartitionTombstones: {stem: "partition_tombstones", help: "the number of tombstones of a partition in a new SSTable",
		text: "Partition $what has $value tombstones" + exceeds, reason: "Partitions with too many tombstones can cause performance problems."},
	DiskUsage: {stem: "data_disk_usage_percentage", name: "local_data_disk_usage", help: "the disk usage in percent, checked for each node that a write goes to,",
		text:     "Local data disk usage $value%($what) exceeds warning threshold of $limit%",
		failText: "Local data disk usage $value%($what) exceeds failure threshold of $limit%, will stop accepting writes"},

	CreateIndex: {kind: flag, stem: "secondary_indexes", help: "CREATE INDEX", text: "Creating secondary indexes"},
	AlterTable:  {kind: flag, stem: "alter_table", help: "adding, dropping and renaming columns", text: "ALTER TABLE changing columns"},
	DropTable: {kind: flag, stem: "drop_truncate_table", name: "drop_truncate_table_enabled", help: "DROP TABLE and TRUNCATE",
		text: "DROP and TRUNCATE TABLE functionality"},
	DropKeyspace: {kind: flag, stem: "drop_keyspace", name: "drop_keyspace_enabled", help: "DROP KEYSPACE", text: "DROP KEYSPACE functionality"},
	Uncompressed: {kind: flag, stem: "uncompressed_tables", name: "uncompressed_tables_enabled", help: "tables without compression",
		text: "Uncompressed table"},
	CompactTables: {kind: flag, stem: "compact_tables", help: "new tables with COMPACT STORAGE",
		text: "Creation of new COMPACT STORAGE tables"},
	SimpleStrategy: {kind: flag, stem: "simplestrategy", help: "keyspaces with SimpleStrategy", text: "SimpleStrategy"},
	VectorType:     {kind: flag, stem: "vector_type", name: "vector_type_enabled", help: "new columns and fields of a vector type"},
	ZeroTTL: {kind: flag, stem: "zero_ttl_on_twcs", help: "TimeWindowCompactionStrategy without a default TTL",
		text: "0 default_time_to_live on a table with TimeWindowCompactionStrategy compaction strategy",
		reason: "It is suspicious to use default_time_to_live set to 0 with such compaction strategy. Please keep in mind that data will not " +
			"start to automatically expire after they are older than a respective compaction window unit of a certain size. Please set TTL " +
			"for your INSERT or UPDATE statements if you expect data to be expired as table settings will not do it. "},
	UserTimestamps: {kind: flag, stem: "user_timestamps", help: "USING TIMESTAMP", text: "User provided timestamps (USING TIMESTAMP)"},
	GroupBy:        {kind: flag, stem: "group_by", help: "GROUP BY", text: "GROUP BY functionality"},
	AllowFiltering: {kind: flag, stem: "allow_filtering", help: "ALLOW FILTERING", text: "Querying with ALLOW FILTERING",
		reason: "ALLOW FILTERING can potentially visit all the data in the table and have unpredictable performance."},
	IntersectFiltering: {kind: flag, stem: "intersect_filtering_query", help: "filtering by several non-key columns at a consistency level above ONE",
		text: "Filtering query with intersection on mutable columns at consistency level requiring coordinator reconciliation",
		reason: "Filtering queries involving an intersection on multiple mutable (i.e. non-key) columns over unrepaired data at read " +
			"consistency levels that would require coordinator reconciliation may violate the guarantees of those consistency levels."},
	IndexScan: {kind: flag, stem: "non_partition_restricted_index_query", name: "non_partition_restricted_index_query_enabled",
		help: "index queries without a partition key", text: "Non-partition key restricted query",
		reason: "Executing a query on secondary indexes without partition key restriction might degrade performance"},
	ListRead: {kind: flag, stem: "read_before_write_list_operations", help: "list operations that read before they write"},

	TableProperties: {kind: list, stem: "table_properties", help: "Table properties", text: "Table Properties"},
	ReadLevels:      {kind: list, stem: "read_consistency_levels", help: "Consistency levels of reads", text: "read consistency levels"},
	WriteLevels:     {kind: list, stem: "write_consistency_levels", help: "Consistency levels of writes", text: "write consistency levels"},
}
