package config

import (
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/commitlog"
)

var dataSettings = section{"Data and commit log", []setting{
	fieldOf(func(c *Config) *string { return &c.DataDir },
		setting{name: "data_file_directories", set: setDataDirs, shown: func(c *Config) string {
			return strings.Join(append([]string{c.DataDir}, c.MoreDataDirs...), ", ")
		}}).byDefault("helenus-data").
		says("The folders in which the node stores its data. Give one folder for each [disk](disks.md)."),
	choice("disk_failure_policy",
		func(c *Config) *string { return &c.DiskPolicy }, "", "ignore", "best_effort", "stop", "stop_paranoid", "die").
		byDefault("ignore").
		says("How the node reacts to an I/O error in a data directory: `ignore`, `best_effort`, `stop`, `stop_paranoid` or `die`."),
	choice("commit_failure_policy", func(c *Config) *string { return &c.CommitPolicy }, "", "ignore", "stop_commit", "stop", "die").
		byDefault("stop").
		says("How the node reacts when it cannot write the commit log: `ignore`, `stop_commit`, `stop` or `die`."),
	text("commitlog_directory", func(c *Config) *string { return &c.CommitlogDir }).
		says("The folder of the commit log. By default it is in the data folder."),
	choice("commitlog_sync", func(c *Config) *string { return &c.CommitlogSync }, "", "periodic", "batch", "group").
		byDefault("batch").
		says("When the commit log is synced to disk. With `batch` or `group`, the node syncs before it acknowledges a write. With " +
			"`periodic`, it acknowledges first, and a [power cut](production.md#power-cuts) can lose the write."),
	syncPeriod(),
	duration("commitlog_sync_group_window", "commitlog_sync_group_window_in_ms",
		func(c *Config) *time.Duration { return &c.CommitlogGroupWindow }).
		byDefault(10 * time.Millisecond).
		says("How long the commit log gathers writes for one sync, with `commitlog_sync: group`."),
	size("commitlog_segment_size", "commitlog_segment_size_in_mb", "MiB", func(c *Config) *int64 { return &c.CommitlogSegmentBytes }).
		byDefault(commitlog.DefaultSegmentSize).
		mustBe("between 1MiB and 2048MiB", func(n int64) bool { return n >= 1<<20 && n < 2<<30 }).
		says("The size of a file of the commit log."),
	size("commitlog_total_space", "commitlog_total_space_in_mb", "MiB", func(c *Config) *int64 { return &c.CommitlogTotalBytes }).
		says("How large the commit log may grow before memtables are flushed. By default this equals the memory for memtables, but is " +
			"at least 1 GiB and at most 8 GiB."),
	size("max_mutation_size", "max_mutation_size_in_kb", "KiB", func(c *Config) *int64 { return &c.MaxMutationBytes }).
		says("The maximum size of a single write. By default it is half of `commitlog_segment_size`."),
	choice("storage_compatibility_mode",
		func(c *Config) *string { return &c.StorageCompatibilityMode }, "", "CASSANDRA_4", "UPGRADING", "NONE").
		byDefault("CASSANDRA_4").
		says("Selects the SSTable format. The values `UPGRADING` and `NONE` select a format that allows [TTLs that end after " +
			"2038](upgrades.md#expiry-after-2038)."),
	// In Cassandra this is the system property cassandra.expiration_date_overflow_policy, which ignores case.
	fieldOf(func(c *Config) *string { return &c.ExpirationOverflow },
		setting{name: "expiration_date_overflow_policy", set: func(c *Config, v *yaml.Node, old bool) error {
			v = &yaml.Node{Kind: v.Kind, Value: strings.ToUpper(v.Value)}
			return choice("", func(c *Config) *string { return &c.ExpirationOverflow }, "", "REJECT", "CAP", "CAP_NOWARN").set(c, v, old)
		}, value: func(c *Config) string { return c.ExpirationOverflow }}).byDefault("REJECT").
		says("What happens to a write whose TTL ends too late to be stored: `REJECT`, `CAP` or `CAP_NOWARN`. The latest possible " +
			"expiry is in 2038 or in 2106, depending on `storage_compatibility_mode`."),
	truth("cdc_enabled", func(c *Config) *bool { return &c.CDC.Enabled }).
		says("Turn on [change data capture](cdc.md) for tables that have `cdc = true`."),
	text("cdc_raw_directory", func(c *Config) *string { return &c.CDC.Dir }).
		says("The folder in which captured changes wait for their consumers. By default it is in the data folder."),
	size("cdc_total_space", "cdc_total_space_in_mb", "MiB", func(c *Config) *int64 { return &c.CDC.Bytes }).
		says("The disk space for captured changes. By default 4 GiB, or an eighth of the volume if that is less."),
	truth("cdc_block_writes", func(c *Config) *bool { return &c.CDC.BlockWrites }).byDefault(true).
		says("What happens when `cdc_total_space` is used up. If true, writes to tables with `cdc = true` are refused. If false, the " +
			"oldest captured changes are dropped."),
	tuned(tuning.AutoSnapshot),
	tuned(tuning.AutoSnapshotTTL),
	tuned(tuning.UndoWindow),
	tuned(tuning.SnapshotLinks),
	tuned(tuning.IncrementalBackups),
}}

// syncPeriod declares commitlog_sync_period. Whoever names a period and no mode has asked for the mode "periodic".
func syncPeriod() setting {
	s := duration("commitlog_sync_period", "commitlog_sync_period_in_ms", func(c *Config) *time.Duration { return &c.CommitlogSyncPeriod }).
		byDefault(commitlog.DefaultPeriod).
		says("How often the commit log is synced if no write waits for that. If `commitlog_sync` is not set, this chooses `periodic`.")
	setPeriod := s.set
	s.set = func(c *Config, v *yaml.Node, old bool) error {
		if c.Given["commitlog_sync"] == "" {
			c.CommitlogSync = "periodic"
		}
		return setPeriod(c, v, old)
	}
	return s
}
