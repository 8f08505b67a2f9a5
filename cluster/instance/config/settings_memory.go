package config

import (
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
)

var memorySettings = section{"Memory and compaction", []setting{
	// memory_limit does not exist in Cassandra, where the JVM's options set the heap size and each kind of off-heap memory has its own
	// setting.
	looseSize("memory_limit", func(c *Config) *int64 { return &c.MemoryLimitBytes }).
		says("The [most memory that the node may use](memory.md), such as `2GiB`. The default sizes of memtables and caches are " +
			"computed from this limit."),
	size("memtable_heap_space", "memtable_heap_space_in_mb", "MiB", func(c *Config) *int64 { return &c.MemtableHeapBytes }).
		says("The memory for memtables is the sum of this setting and `memtable_offheap_space`."),
	size("memtable_offheap_space", "memtable_offheap_space_in_mb", "MiB", func(c *Config) *int64 { return &c.MemtableOffheapBytes }).
		says("The memory for memtables is the sum of this setting and `memtable_heap_space`."),
	fieldOf(func(c *Config) *float64 { return &c.MemtableCleanupThreshold },
		setting{name: "memtable_cleanup_threshold", set: func(c *Config, v *yaml.Node, _ bool) (err error) {
			c.MemtableCleanupThreshold, err = parseNumber(v)
			return err
		}}).
		mustBe(">= 0.01 and <= 0.99, but was %v", func(f float64) bool { return f == 0 || !(f < 0.01 || f > 0.99) }).
		says("When memtables use this fraction of their memory, the largest memtable is flushed. By default 0.5."),
	number("memtable_flush_writers", func(c *Config) *int { return &c.MemtableFlushWriters }).byDefault(storage.DefaultFlushWriters).
		mustBe("at least 1, but was %v", func(n int) bool { return n >= 1 }).
		says("How many memtables can be flushed at the same time. The default is higher on a [large " +
			"machine](memory.md#large-machines)."),
	size("file_cache_size", "file_cache_size_in_mb", "MiB", func(c *Config) *int64 { return &c.FileCacheBytes }).
		says("The node has one cache for both SSTable pages and key positions. The size of that cache is the sum of this setting and " +
			"`key_cache_size`."),
	size("key_cache_size", "key_cache_size_in_mb", "MiB", func(c *Config) *int64 { return &c.KeyCacheBytes }).
		says("The node has one cache for both SSTable pages and key positions. The size of that cache is the sum of this setting and " +
			"`file_cache_size`."),
	size("row_cache_size", "row_cache_size_in_mb", "MiB", func(c *Config) *int64 { return &c.RowCacheBytes }).
		says("The memory for the row cache, which holds rows of tables that set `rows_per_partition`. By default the row cache is off."),
	text("saved_caches_directory", func(c *Config) *string { return &c.SavedCachesDir }).
		says("The folder in which caches are saved for the next start. By default it is in the data folder."),
	seconds("key_cache_save_period", func(c *Config) *time.Duration { return &c.KeyCacheSavePeriod }).byDefault(4 * time.Hour).
		says("How often the key cache is saved. With `0` it is never saved."),
	seconds("row_cache_save_period", func(c *Config) *time.Duration { return &c.RowCacheSavePeriod }).
		says("How often the row cache is saved. With `0` it is never saved."),
	tuned(tuning.KeysToSave),
	tuned(tuning.RowsToSave),
	size("prepared_statements_cache_size", "prepared_statements_cache_size_mb", "MiB",
		func(c *Config) *int64 { return &c.PreparedStatementsBytes }).
		says("How much memory prepared statements may take. The default is 1/128 of `memory_limit`, between 10 and 256 MiB, but at most 1/16 of it."),
	tuned(tuning.CompactionThroughput),
	tuned(tuning.BacklogLimit),
	tuned(tuning.Compactors),
	truth("autocompaction_on_startup_enabled", func(c *Config) *bool { return &c.AutoCompaction }).byDefault(true).
		says("Turn on automatic compaction when the node starts. With `false`, new tables are paused too, until the first `nodetool enableautocompaction`."),
	truth("compaction_stripes", func(c *Config) *bool { return &c.CompactionStripes }).byDefault(true).
		says("Let compaction [adapt to the free space](disks.md#free-space). With `false`, it cuts no SSTable, merges none for its space, " +
			"and slows no write for it. Half of the disk should then stay free, as in Cassandra."),
	choice("disk_access_mode", func(c *Config) *string { return &c.DiskAccessMode }, "", "auto", "standard", "mmap", "mmap_index_only", "legacy").
		byDefault("auto").
		says("With `auto`, compactions, repairs, backups and streams read past the system's file cache, unless it has most of the file. " +
			"With `standard`, all reads use that cache. `mmap`, `mmap_index_only` and `legacy` mean `standard`."),
	tuned(tuning.ColumnIndexSize),
}}
