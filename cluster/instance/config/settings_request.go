package config

import (
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/wire"
)

var requestSettings = section{"Requests", []setting{
	tuned(tuning.ReadTimeout),
	tuned(tuning.RangeTimeout),
	tuned(tuning.WriteTimeout),
	tuned(tuning.CounterTimeout),
	tuned(tuning.CASTimeout),
	tuned(tuning.TruncateTimeout),
	tuned(tuning.RequestTimeout),
	size("batch_size_warn_threshold", "batch_size_warn_threshold_in_kb", "KiB", func(c *Config) *int64 { return &c.BatchWarnBytes }).
		byDefault(5 << 10).
		says("A batch that is larger than this gives a warning."),
	size("batch_size_fail_threshold", "batch_size_fail_threshold_in_kb", "KiB", func(c *Config) *int64 { return &c.BatchFailBytes }).
		byDefault(50 << 10).
		says("A batch that is larger than this is refused."),
	number("unlogged_batch_across_partitions_warn_threshold", func(c *Config) *int { return &c.UnloggedBatchPartitions }).byDefault(10).
		says("An unlogged batch that writes to more partitions than this gives a warning."),
	number("tombstone_warn_threshold", func(c *Config) *int { return &c.TombstonesWarn }).byDefault(1000).
		says("A read that scans more tombstones than this gives a warning. `-1` turns this check off."),
	number("tombstone_failure_threshold", func(c *Config) *int { return &c.TombstonesFail }).byDefault(cassandraTombstoneFailure).
		says("A read that scans more tombstones than this fails, if `tombstone_failure_policy` lets reads fail. `-1` turns this check off."),
	choice("tombstone_failure_policy", func(c *Config) *string { return &c.TombstonePolicy }, "", "auto", "fail", "continue").byDefault("auto").
		says("What a read does at `tombstone_failure_threshold`. With `fail` it fails, as in Cassandra. With `continue` it " +
			"[goes on](compatibility.md#reads-over-tombstones). With `auto` it fails only if that threshold is not `100000`. " +
			"The databases for tests use `fail`."),
	size("native_transport_max_frame_size", "native_transport_max_frame_size_in_mb", "MiB",
		func(c *Config) *int64 { return &c.MaxFrameBytes }).
		byDefault(wire.DefaultMaxFrame).
		says("The maximum size of a client's request."),
	size("native_transport_max_request_data_in_flight", "native_transport_max_concurrent_requests_in_bytes", "B",
		func(c *Config) *int64 { return &c.RequestBytes }).
		says("How much memory all unanswered requests together may use. The default is computed from `memory_limit`."),
	number("native_transport_max_concurrent_connections", func(c *Config) *int { return &c.MaxConnections }).byDefault(-1).
		says("The maximum number of client connections to this node. `-1` sets no limit. In any case, clients get at most three " +
			"quarters of the process's file descriptors."),
	number("native_transport_max_concurrent_connections_per_ip", func(c *Config) *int { return &c.MaxConnectionsPerIP }).byDefault(-1).
		says("The maximum number of client connections from one IP address. `-1` means no limit."),
	tuned(tuning.OlderProtocols),
	tuned(tuning.DefaultKeyspaceRF),
	tuned(tuning.DefaultIndex),
	truth("user_defined_functions_enabled", func(c *Config) *bool { return &c.Functions.Enabled }).
		formerly("enable_user_defined_functions").
		says("Allow `CREATE FUNCTION`, and calls of [user functions](functions.md)."),
	duration("user_defined_functions_warn_timeout", "user_defined_function_warn_timeout",
		func(c *Config) *time.Duration { return &c.Functions.WarnAfter }).
		byDefault(500 * time.Millisecond).
		says("The client gets a warning if one call of a user function runs longer than this."),
	duration("user_defined_functions_fail_timeout", "user_defined_function_fail_timeout",
		func(c *Config) *time.Duration { return &c.Functions.FailAfter }).
		byDefault(1500 * time.Millisecond).
		says("A call of a user function fails if it runs longer than this."),
	truth("dynamic_data_masking_enabled", func(c *Config) *bool { return &c.Tables.Masking }).
		says("Allow [masked columns](cql.md#masked-columns). If you set it to false, all roles see the clear values. While it is not set, reading a masked column needs `UNMASK`."),
	truth("sasi_indexes_enabled", func(c *Config) *bool { return &c.Tables.SASI }).
		formerly("enable_sasi_indexes").
		says("Allow new [SASI indexes](indexes.md#sasi)."),
	truth("drop_compact_storage_enabled", func(c *Config) *bool { return &c.Tables.DropCompact }).
		formerly("enable_drop_compact_storage").
		says("Allow `ALTER TABLE ... DROP COMPACT STORAGE`."),
	choice("cql_dialect", func(c *Config) *string { return (*string)(&c.Tables.Dialect) }, "", string(cql.Dialect5), string(cql.Dialect6)).
		byDefault(string(cql.Dialect5)).
		says("The version of Cassandra whose CQL the node accepts. Set it to `6.0` to allow [the statements that Cassandra 6.0 " +
			"adds](cql.md#the-dialect-60)."),
	tuned(tuning.MaterializedViews),
	tuned(tuning.ViewBuilders),
	truth("use_statements_enabled", func(c *Config) *bool { return &c.UseStatementsEnabled }).byDefault(true).
		says("Allow the `USE` statement."),
}}
