--- Guardrails on schema statements.
CREATE ROLE guarded WITH LOGIN = true AND PASSWORD = 'guarded';
GRANT ALL ON ALL KEYSPACES TO guarded;
-- login guarded
CREATE KEYSPACE o_guard_schema WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_guard_schema;

-- nodetool setguardrailsconfig keyspaces_threshold 2 1
CREATE KEYSPACE o_guard_schema_2 WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE KEYSPACE o_guard_schema_3 WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE KEYSPACE IF NOT EXISTS o_guard_schema_2 WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
-- nodetool setguardrailsconfig keyspaces_threshold null null

-- nodetool setguardrailsconfig minimum_replication_factor_threshold 1 2
-- nodetool setguardrailsconfig maximum_replication_factor_threshold 3 2
CREATE KEYSPACE o_guard_schema_3 WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 4};
CREATE KEYSPACE o_guard_schema_3 WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 1};
ALTER KEYSPACE o_guard_schema_3 WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 0};
ALTER KEYSPACE o_guard_schema_3 WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3};
ALTER KEYSPACE o_guard_schema_3 WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 4};
ALTER KEYSPACE o_guard_schema_3 WITH durable_writes = false;
-- nodetool setguardrailsconfig minimum_replication_factor_threshold null null
-- nodetool setguardrailsconfig maximum_replication_factor_threshold null null

-- nodetool setguardrailsconfig simplestrategy_enabled false
-- nodetool setguardrailsconfig drop_keyspace_enabled false
ALTER KEYSPACE o_guard_schema_3 WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
DROP KEYSPACE o_guard_schema_3;
-- as cassandra
DROP KEYSPACE o_guard_schema_3;
DROP KEYSPACE IF EXISTS o_guard_schema_3;
CREATE KEYSPACE o_guard_schema_3 WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
-- nodetool setguardrailsconfig simplestrategy_enabled true
-- nodetool setguardrailsconfig drop_keyspace_enabled true

-- nodetool setguardrailsconfig tables_threshold 2 1
-- nodetool setguardrailsconfig columns_per_table_threshold 4 2
CREATE TABLE a (k int PRIMARY KEY, v int);
CREATE TABLE b (k int PRIMARY KEY, v int, w int, x int, y int);
CREATE TABLE b (k int PRIMARY KEY, v int, w int);
CREATE TABLE c (k int PRIMARY KEY);
ALTER TABLE b ADD x int;
ALTER TABLE b ADD y int;
-- nodetool setguardrailsconfig tables_threshold null null
-- nodetool setguardrailsconfig columns_per_table_threshold null null

-- nodetool setguardrailsconfig secondary_indexes_per_table_threshold 2 1
CREATE INDEX ON b (v);
CREATE INDEX ON b (w);
CREATE INDEX third ON b (x);
-- nodetool setguardrailsconfig secondary_indexes_enabled false
CREATE INDEX ON a (v);
-- nodetool setguardrailsconfig secondary_indexes_per_table_threshold null null
-- nodetool setguardrailsconfig secondary_indexes_enabled true

-- nodetool setguardrailsconfig materialized_views_per_table_threshold 2 1
CREATE MATERIALIZED VIEW v1 AS SELECT * FROM a WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k);
CREATE MATERIALIZED VIEW v2 AS SELECT * FROM a WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k);
CREATE MATERIALIZED VIEW v3 AS SELECT * FROM a WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k);
-- nodetool setguardrailsconfig materialized_views_per_table_threshold null null

-- nodetool setguardrailsconfig table_properties_warned gc_grace_seconds,caching,read_repair
-- nodetool setguardrailsconfig table_properties_ignored COMMENT
-- nodetool setguardrailsconfig table_properties_disallowed crc_check_chance cdc
CREATE TABLE c (k int PRIMARY KEY) WITH crc_check_chance = 0.5 AND comment = 'x';
CREATE TABLE c (k int PRIMARY KEY) WITH gc_grace_seconds = 5 AND comment = 'x' AND read_repair = 'NONE';
ALTER TABLE c WITH comment = 'y';
-- as cassandra
ALTER TABLE b WITH comment = 'superuser';
ALTER MATERIALIZED VIEW v1 WITH crc_check_chance = 0.5;
CREATE MATERIALIZED VIEW v3 AS SELECT * FROM a WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k) WITH comment = 'x';
SELECT table_name, comment, gc_grace_seconds FROM system_schema.tables WHERE keyspace_name = 'o_guard_schema';
-- nodetool setguardrailsconfig table_properties_warned null
-- nodetool setguardrailsconfig table_properties_ignored null
-- nodetool setguardrailsconfig table_properties_disallowed null

-- nodetool setguardrailsconfig alter_table_enabled false
-- nodetool setguardrailsconfig drop_truncate_table_enabled false
-- nodetool setguardrailsconfig uncompressed_tables_enabled false
-- nodetool setguardrailsconfig compact_tables_enabled false
ALTER TABLE b ADD z int;
ALTER TABLE b DROP x;
ALTER TABLE b RENAME k TO j;
ALTER TABLE IF EXISTS missing ADD z int;
ALTER TABLE b WITH comment = 'allowed';
DROP TABLE c;
DROP TABLE IF EXISTS missing;
TRUNCATE c;
TRUNCATE missing;
DROP MATERIALIZED VIEW v3;
CREATE TABLE d (k int PRIMARY KEY) WITH compression = {'enabled': false};
ALTER TABLE c WITH compression = {'enabled': false};
CREATE TABLE d (k int PRIMARY KEY, v int) WITH COMPACT STORAGE;
-- nodetool setguardrailsconfig alter_table_enabled true
-- nodetool setguardrailsconfig drop_truncate_table_enabled true
-- nodetool setguardrailsconfig uncompressed_tables_enabled true
-- nodetool setguardrailsconfig compact_tables_enabled true

CREATE TABLE d (k int PRIMARY KEY) WITH compaction = {'class': 'TimeWindowCompactionStrategy'};
CREATE TABLE e (k int PRIMARY KEY) WITH compaction = {'class': 'TimeWindowCompactionStrategy'} AND default_time_to_live = 100;
ALTER TABLE e WITH compaction = {'class': 'TimeWindowCompactionStrategy'};
ALTER TABLE e WITH default_time_to_live = 0;
-- nodetool setguardrailsconfig zero_ttl_on_twcs_warned false
ALTER TABLE c WITH compaction = {'class': 'TimeWindowCompactionStrategy'};
-- nodetool setguardrailsconfig zero_ttl_on_twcs_enabled false
ALTER TABLE b WITH compaction = {'class': 'TimeWindowCompactionStrategy'};
-- nodetool setguardrailsconfig zero_ttl_on_twcs_warned true
-- nodetool setguardrailsconfig zero_ttl_on_twcs_enabled true

-- nodetool setguardrailsconfig fields_per_udt_threshold 3 1
-- nodetool setguardrailsconfig vector_dimensions_threshold 4 2
CREATE TYPE u (a int, b int, c int, d int);
CREATE TYPE u (a int, b vector<float, 3>);
ALTER TYPE u ADD c vector<float, 5>;
ALTER TYPE u ADD c int;
ALTER TYPE u ADD d int;
CREATE TABLE f (k int PRIMARY KEY, v map<int, frozen<tuple<vector<float, 5>>>>);
CREATE TABLE f (k int PRIMARY KEY, v vector<float, 3>);
ALTER TABLE f ADD w vector<float, 5>;
-- nodetool setguardrailsconfig vector_type_enabled false
ALTER TABLE f ADD w vector<float, 1>;
-- nodetool setguardrailsconfig fields_per_udt_threshold null null
-- nodetool setguardrailsconfig vector_dimensions_threshold null null
-- nodetool setguardrailsconfig vector_type_enabled true

-- login cassandra
DROP ROLE guarded;
