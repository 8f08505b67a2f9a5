--- Each option of a view at its default, at its bounds and just beyond them.
CREATE KEYSPACE o_view_options WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_view_options;
CREATE TABLE t (k int PRIMARY KEY, v int);
CREATE MATERIALIZED VIEW defaults AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH additional_write_policy = '99p' AND speculative_retry = '99p' AND allow_auto_snapshot = true AND incremental_backups = true AND cdc = false AND bloom_filter_fp_chance = 0.01 AND crc_check_chance = 1.0 AND comment = '' AND extensions = {} AND memtable = 'default' AND read_repair = 'BLOCKING' AND default_time_to_live = 0 AND gc_grace_seconds = 864000 AND memtable_flush_period_in_ms = 0 AND min_index_interval = 128 AND max_index_interval = 2048 AND caching = {'keys': 'ALL', 'rows_per_partition': 'NONE'} AND compression = {'chunk_length_in_kb': '16', 'class': 'org.apache.cassandra.io.compress.LZ4Compressor'} AND compaction = {'class': 'org.apache.cassandra.db.compaction.SizeTieredCompactionStrategy', 'max_threshold': '32', 'min_threshold': '4'};
DESCRIBE MATERIALIZED VIEW defaults;
--- additional_write_policy
ALTER MATERIALIZED VIEW defaults WITH additional_write_policy = '0p';
SELECT additional_write_policy FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH additional_write_policy = '0.1p';
SELECT additional_write_policy FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH additional_write_policy = '99.999p';
SELECT additional_write_policy FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH additional_write_policy = '100p';
SELECT additional_write_policy FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH additional_write_policy = '0ms';
SELECT additional_write_policy FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH additional_write_policy = '-1ms';
SELECT additional_write_policy FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH additional_write_policy = '99p';
SELECT additional_write_policy FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- speculative_retry
ALTER MATERIALIZED VIEW defaults WITH speculative_retry = '0p';
SELECT speculative_retry FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH speculative_retry = '0.1p';
SELECT speculative_retry FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH speculative_retry = '99.999p';
SELECT speculative_retry FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH speculative_retry = '100p';
SELECT speculative_retry FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH speculative_retry = '0ms';
SELECT speculative_retry FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH speculative_retry = '-1ms';
SELECT speculative_retry FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH speculative_retry = '99p';
SELECT speculative_retry FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- allow_auto_snapshot
ALTER MATERIALIZED VIEW defaults WITH allow_auto_snapshot = false;
SELECT allow_auto_snapshot FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH allow_auto_snapshot = true;
SELECT allow_auto_snapshot FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- incremental_backups
ALTER MATERIALIZED VIEW defaults WITH incremental_backups = false;
SELECT incremental_backups FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH incremental_backups = true;
SELECT incremental_backups FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- cdc
ALTER MATERIALIZED VIEW defaults WITH cdc = false;
SELECT cdc FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- bloom_filter_fp_chance
ALTER MATERIALIZED VIEW defaults WITH bloom_filter_fp_chance = 0;
SELECT bloom_filter_fp_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH bloom_filter_fp_chance = 0.00006;
SELECT bloom_filter_fp_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH bloom_filter_fp_chance = 0.00007;
SELECT bloom_filter_fp_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH bloom_filter_fp_chance = 1;
SELECT bloom_filter_fp_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH bloom_filter_fp_chance = 1.001;
SELECT bloom_filter_fp_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH bloom_filter_fp_chance = 0.01;
SELECT bloom_filter_fp_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- crc_check_chance
ALTER MATERIALIZED VIEW defaults WITH crc_check_chance = -0.001;
SELECT crc_check_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH crc_check_chance = 0;
SELECT crc_check_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH crc_check_chance = 1.001;
SELECT crc_check_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH crc_check_chance = 1.0;
SELECT crc_check_chance FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- comment
ALTER MATERIALIZED VIEW defaults WITH comment = '';
SELECT comment FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- extensions
ALTER MATERIALIZED VIEW defaults WITH extensions = {};
SELECT extensions FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- memtable
ALTER MATERIALIZED VIEW defaults WITH memtable = '';
SELECT memtable FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH memtable = 'default';
SELECT memtable FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- read_repair
ALTER MATERIALIZED VIEW defaults WITH read_repair = 'NONE';
SELECT read_repair FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH read_repair = '';
SELECT read_repair FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH read_repair = 'BLOCKING';
SELECT read_repair FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- default_time_to_live
CREATE MATERIALIZED VIEW de0 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH default_time_to_live = 0;
CREATE MATERIALIZED VIEW de1 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH default_time_to_live = '0';
CREATE MATERIALIZED VIEW de2 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH default_time_to_live = -1;
CREATE MATERIALIZED VIEW de3 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH default_time_to_live = 1;
CREATE MATERIALIZED VIEW de4 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH default_time_to_live = 630720000;
CREATE MATERIALIZED VIEW de5 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH default_time_to_live = 630720001;
ALTER MATERIALIZED VIEW defaults WITH default_time_to_live = '0';
SELECT default_time_to_live FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH default_time_to_live = -1;
SELECT default_time_to_live FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH default_time_to_live = 1;
SELECT default_time_to_live FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH default_time_to_live = 630720000;
SELECT default_time_to_live FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH default_time_to_live = 630720001;
SELECT default_time_to_live FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH default_time_to_live = 0;
SELECT default_time_to_live FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- gc_grace_seconds
CREATE MATERIALIZED VIEW gc0 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH gc_grace_seconds = 864000;
CREATE MATERIALIZED VIEW gc1 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH gc_grace_seconds = -1;
CREATE MATERIALIZED VIEW gc2 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH gc_grace_seconds = 0;
CREATE MATERIALIZED VIEW gc3 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH gc_grace_seconds = 1;
CREATE MATERIALIZED VIEW gc4 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH gc_grace_seconds = 2147483647;
CREATE MATERIALIZED VIEW gc5 AS SELECT * FROM t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH gc_grace_seconds = 2147483648;
ALTER MATERIALIZED VIEW defaults WITH gc_grace_seconds = -1;
SELECT gc_grace_seconds FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH gc_grace_seconds = 0;
SELECT gc_grace_seconds FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH gc_grace_seconds = 1;
SELECT gc_grace_seconds FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH gc_grace_seconds = 2147483647;
SELECT gc_grace_seconds FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH gc_grace_seconds = 2147483648;
SELECT gc_grace_seconds FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH gc_grace_seconds = 864000;
SELECT gc_grace_seconds FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- memtable_flush_period_in_ms
ALTER MATERIALIZED VIEW defaults WITH memtable_flush_period_in_ms = -1;
SELECT memtable_flush_period_in_ms FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH memtable_flush_period_in_ms = 2147483647;
SELECT memtable_flush_period_in_ms FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH memtable_flush_period_in_ms = 2147483648;
SELECT memtable_flush_period_in_ms FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH memtable_flush_period_in_ms = 0;
SELECT memtable_flush_period_in_ms FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- min_index_interval
ALTER MATERIALIZED VIEW defaults WITH min_index_interval = 0;
SELECT min_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH min_index_interval = 1;
SELECT min_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH min_index_interval = 2048;
SELECT min_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH min_index_interval = 2049;
SELECT min_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH min_index_interval = 128;
SELECT min_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- max_index_interval
ALTER MATERIALIZED VIEW defaults WITH max_index_interval = 127;
SELECT max_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH max_index_interval = 128;
SELECT max_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH max_index_interval = 2147483647;
SELECT max_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH max_index_interval = 2147483648;
SELECT max_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH max_index_interval = 2048;
SELECT max_index_interval FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- caching
ALTER MATERIALIZED VIEW defaults WITH caching = {};
SELECT caching FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH caching = {'rows_per_partition': '-1'};
SELECT caching FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH caching = {'keys': 'ALL', 'rows_per_partition': 'NONE'};
SELECT caching FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- compression
ALTER MATERIALIZED VIEW defaults WITH compression = {};
SELECT compression FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH compression = {'class': 'LZ4Compressor', 'chunk_length_in_kb': 0};
SELECT compression FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH compression = {'chunk_length_in_kb': '16', 'class': 'org.apache.cassandra.io.compress.LZ4Compressor'};
SELECT compression FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
--- compaction
ALTER MATERIALIZED VIEW defaults WITH compaction = {};
SELECT compaction FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 1};
SELECT compaction FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
ALTER MATERIALIZED VIEW defaults WITH compaction = {'class': 'org.apache.cassandra.db.compaction.SizeTieredCompactionStrategy', 'max_threshold': '32', 'min_threshold': '4'};
SELECT compaction FROM system_schema.views WHERE keyspace_name = 'o_view_options' AND view_name = 'defaults';
