--- system_views.settings before and after changes, and the effects of cassandra.yaml in this folder.
CREATE ROLE guarded WITH LOGIN = true AND PASSWORD = 'guarded';
GRANT ALL ON ALL KEYSPACES TO guarded;
-- login guarded
CREATE KEYSPACE o_settings WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_settings;

-- login cassandra
SELECT * FROM system_views.settings WHERE name IN ('default_compaction.class_name', 'default_compaction.parameters', 'authenticator.class_name', 'authenticator.parameters', 'coordinator_read_size_warn_threshold');
SELECT * FROM system_views.settings WHERE name IN ('range_request_timeout', 'range_request_timeout_in_ms', 'batch_size_fail_threshold', 'batch_size_fail_threshold_in_kb', 'trace_type_query_ttl', 'tracetype_query_ttl');
UPDATE system_views.settings SET value = 'false' WHERE name = 'group_by_enabled';
SELECT * FROM system_views.settings WHERE name IN ('hinted_handoff_enabled', 'hinted_handoff_disabled_datacenters', 'hinted_handoff_throttle', 'hinted_handoff_throttle_in_kb', 'max_hint_window', 'max_hint_window_in_ms', 'read_request_timeout', 'read_request_timeout_in_ms');
-- nodetool disablehandoff
-- nodetool disablehintsfordc datacenter1
-- nodetool sethintedhandoffthrottlekb 77
-- nodetool setmaxhintwindow 60000
-- nodetool settimeout read 7000
SELECT * FROM system_views.settings WHERE name IN ('hinted_handoff_enabled', 'hinted_handoff_disabled_datacenters', 'hinted_handoff_throttle', 'hinted_handoff_throttle_in_kb', 'max_hint_window', 'max_hint_window_in_ms', 'read_request_timeout', 'read_request_timeout_in_ms');

SELECT * FROM system_views.settings WHERE name IN ('tables_warn_threshold', 'table_count_warn_threshold', 'group_by_enabled', 'partition_size_warn_threshold', 'compaction_large_partition_warning_threshold', 'compaction_large_partition_warning_threshold_mb', 'read_consistency_levels_warned');
-- nodetool setguardrailsconfig tables_threshold 20 10
-- nodetool setguardrailsconfig group_by_enabled false
-- nodetool setguardrailsconfig partition_size_threshold null 5MiB
-- nodetool setguardrailsconfig read_consistency_levels_warned ALL,TWO,QUORUM
SELECT * FROM system_views.settings WHERE name IN ('tables_warn_threshold', 'table_count_warn_threshold', 'group_by_enabled', 'partition_size_warn_threshold', 'compaction_large_partition_warning_threshold', 'compaction_large_partition_warning_threshold_mb', 'read_consistency_levels_warned');
-- nodetool setguardrailsconfig tables_threshold null null
-- nodetool setguardrailsconfig group_by_enabled true
-- nodetool setguardrailsconfig partition_size_threshold null null
-- nodetool setguardrailsconfig read_consistency_levels_warned null

CREATE TABLE t (k int, c int, v blob, PRIMARY KEY (k, c)) WITH memtable = 'trie';
ALTER TABLE t WITH memtable = 'other';
SELECT compaction, bloom_filter_fp_chance, memtable FROM system_schema.tables WHERE keyspace_name = 'o_settings';
-- values 0x00*60000
UPDATE t SET v = ? WHERE k = 1 AND c IN (1, 2, 3, 4, 5, 6);
-- mask rows
SELECT v FROM t WHERE k = 1 LIMIT 2;
-- mask rows
SELECT v FROM t WHERE k IN (1, 2) LIMIT 2;
-- mask rows
SELECT v FROM t LIMIT 2;
-- hide 127[0-9.:]+
SELECT v FROM t WHERE k = 1;

-- login cassandra
DROP ROLE guarded;
