--- The guardrail on disk usage. Cassandra must be new: it warns once in 30 minutes.
CREATE ROLE guarded WITH LOGIN = true AND PASSWORD = 'guarded';
GRANT ALL ON ALL KEYSPACES TO guarded;
-- login guarded
CREATE KEYSPACE o_guard_disk WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_guard_disk;

CREATE TABLE t (k int PRIMARY KEY);
INSERT INTO t (k) VALUES (1);
-- nodetool setguardrailsconfig data_disk_usage_max_disk_size 1B
-- nodetool setguardrailsconfig data_disk_usage_percentage_threshold -1 50
-- wait 1000
INSERT INTO t (k) VALUES (2);
INSERT INTO t (k) VALUES (3);
-- nodetool setguardrailsconfig data_disk_usage_percentage_threshold 99 98
-- wait 1000
INSERT INTO t (k) VALUES (4);
BEGIN BATCH DELETE FROM t WHERE k = 1 APPLY BATCH;
-- as cassandra
INSERT INTO t (k) VALUES (5);
-- nodetool setguardrailsconfig data_disk_usage_max_disk_size null

-- wait 1000
INSERT INTO t (k) VALUES (6);
-- nodetool setguardrailsconfig data_disk_usage_percentage_threshold -1 -1

-- login cassandra
DROP ROLE guarded;
