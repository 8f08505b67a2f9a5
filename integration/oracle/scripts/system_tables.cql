--- What drivers read of the system keyspaces: names and types of all columns, and the values that do not vary: cql.md 3, system-tables.md.
CREATE KEYSPACE o_system_tables WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
SELECT keyspace_name, durable_writes, replication FROM system_schema.keyspaces WHERE keyspace_name IN ('system', 'system_schema', 'system_auth', 'system_distributed', 'system_traces');
SELECT keyspace_name, table_name, column_name, clustering_order, kind, position, type FROM system_schema.columns WHERE keyspace_name = 'system';
SELECT keyspace_name, table_name, column_name, clustering_order, kind, position, type FROM system_schema.columns WHERE keyspace_name = 'system_schema';
SELECT keyspace_name, table_name, column_name, clustering_order, kind, position, type FROM system_schema.columns WHERE keyspace_name = 'system_traces';
SELECT keyspace_name, table_name, column_name, clustering_order, kind, position, type FROM system_schema.columns WHERE keyspace_name = 'system_auth';
SELECT keyspace_name, table_name, column_name, clustering_order, kind, position, type FROM system_schema.columns WHERE keyspace_name = 'system_distributed';
SELECT table_name, comment, gc_grace_seconds, flags, compaction, default_time_to_live FROM system_schema.tables WHERE keyspace_name = 'system_schema';
SELECT table_name, comment FROM system_schema.tables WHERE keyspace_name = 'system';
SELECT id, table_name FROM system_schema.tables WHERE keyspace_name = 'system_schema';
SELECT key, bootstrapped, cluster_name, cql_version, data_center, native_protocol_version, partitioner, rack, release_version FROM system.local;
SELECT key, bootstrapped, cluster_name, cql_version, data_center, native_protocol_version, partitioner, rack, release_version FROM system.local WHERE key = 'local';
-- mask rows
SELECT * FROM system.local WHERE key = 'local';
SELECT * FROM system.peers;
SELECT * FROM system.peers_v2;
SELECT peer, data_center, host_id FROM system.peers WHERE peer = '127.0.0.99';
SELECT * FROM system.local WHERE key = 'nope';
SELECT * FROM system.nope;
SELECT * FROM system_schema.vertices;
SELECT * FROM system_schema.scylla_tables;
SELECT prepared_id FROM system.prepared_statements WHERE prepared_id = 0x00;
SELECT * FROM system_schema.keyspaces WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.tables WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.columns WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.types WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.indexes WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.views WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.functions WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.aggregates WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.triggers WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.dropped_columns WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system_schema.column_masks WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system.size_estimates WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system.table_estimates WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system.built_views WHERE keyspace_name = 'o_system_tables';
SELECT * FROM system."IndexInfo" WHERE table_name = 'o_system_tables';
SELECT * FROM system_traces.sessions WHERE session_id = 12345678-1234-5678-1234-567812345678;
SELECT * FROM system_traces.events WHERE session_id = 12345678-1234-5678-1234-567812345678;
SELECT keyspace_name FROM system_virtual_schema.keyspaces;
SELECT keyspace_name, table_name, comment FROM system_virtual_schema.tables WHERE keyspace_name = 'system_virtual_schema';
SELECT * FROM system_virtual_schema.columns WHERE keyspace_name = 'system_virtual_schema';
SELECT peer, peer_port FROM system.peers_v2 WHERE peer = '127.0.0.99' AND peer_port = 7000;
-- values peer=inet:127.0.0.99, port=int:7000
SELECT * FROM system.peers_v2 WHERE peer = :peer and peer_port = :port;
-- protocol 3
-- mask rows
SELECT * FROM system.local;
-- protocol 4
-- mask rows
SELECT * FROM system.local;
-- prepare
-- values ['o_system_tables']
SELECT keyspace_name, replication, durable_writes FROM system_schema.keyspaces where keyspace_name in ?;
-- consistency QUORUM
SELECT key FROM system.local;
-- consistency ALL
SELECT key FROM system.local;
-- consistency TWO
SELECT key FROM system.local;
-- consistency SERIAL
SELECT key FROM system.local;
SELECT cluster_name FROM system.local;
SELECT schema_version FROM system.peers;
-- mask uuid
SELECT schema_version FROM system.local;
SELECT count(*) FROM system.local;
SELECT JSON key, cluster_name FROM system.local;
SELECT cql_version AS v FROM system.local LIMIT 1;
SELECT keyspace_name FROM system_schema.keyspaces WHERE durable_writes = false ALLOW FILTERING;
INSERT INTO system_virtual_schema.keyspaces (keyspace_name) VALUES ('x');
TRUNCATE system_virtual_schema.keyspaces;
DELETE FROM system_virtual_schema.keyspaces WHERE keyspace_name = 'x';
UPDATE system_virtual_schema.tables SET comment = 'x' WHERE keyspace_name = 'x' AND table_name = 'y';
CREATE TABLE o_system_tables.t (k int PRIMARY KEY);
-- mask uuid
SELECT * FROM system_schema.tables WHERE keyspace_name = 'o_system_tables' AND table_name = 't';
SELECT * FROM system_schema.columns WHERE keyspace_name = 'o_system_tables' AND table_name = 't';
SELECT username, connection_stage, protocol_version FROM system_views.clients WHERE protocol_version = 5 LIMIT 1 ALLOW FILTERING;
