--- Guardrails on SELECT.
CREATE ROLE guarded WITH LOGIN = true AND PASSWORD = 'guarded';
GRANT ALL ON ALL KEYSPACES TO guarded;
-- login guarded
CREATE KEYSPACE o_guard_reads WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_guard_reads;

CREATE TABLE t (k int, j int, c int, d int, s int STATIC, v int, w int, x int, PRIMARY KEY ((k, j), c, d));
CREATE INDEX ON t (x);
INSERT INTO t (k, j, c, d, v, w, x) VALUES (1, 1, 1, 1, 1, 1, 1);
-- prepare as filter
SELECT v FROM o_guard_reads.t WHERE v = 1 ALLOW FILTERING;

-- nodetool setguardrailsconfig page_size_threshold 10 5
-- page 5
SELECT v FROM t;
-- page 6
SELECT v FROM t;
-- page 11
SELECT v FROM t WHERE k = 1 AND j = 1;
-- page 11
SELECT v FROM t LIMIT 11;
-- page 6
SELECT count(*) FROM t;
SELECT v FROM t;
-- nodetool setguardrailsconfig page_size_threshold null null

-- nodetool setguardrailsconfig partition_keys_in_select_threshold 3 1
SELECT v FROM t WHERE k IN (1, 1) AND j = 1;
SELECT v FROM t WHERE k IN (1, 2) AND j = 1;
SELECT v FROM t WHERE k IN (1, 2) AND j IN (1, 2);
-- nodetool setguardrailsconfig partition_keys_in_select_threshold null null

-- nodetool setguardrailsconfig in_select_cartesian_product_threshold 5 2
SELECT v FROM t WHERE k IN (1, 2) AND j IN (1, 2);
SELECT v FROM t WHERE k IN (1, 2, 3) AND j = 1;
SELECT v FROM t WHERE k = 1 AND j IN (1, 1, 1);
SELECT v FROM t WHERE k IN (1, 2, 3) AND j IN (1, 2);
SELECT v FROM t WHERE k = 1 AND j = 1 AND c IN (1, 2) AND d IN (1, 2, 3);
SELECT v FROM t WHERE k = 1 AND j = 1 AND c IN (1, 2, 3, 4, 5, 6);
SELECT v FROM t WHERE k = 1 AND j = 1 AND (c, d) IN ((1, 1), (1, 2), (1, 3));
-- values list<int>:[1, 2, 3]
SELECT v FROM t WHERE k = 1 AND j IN ?;
DELETE FROM t WHERE k = 1 AND j = 1 AND c IN (7, 8) AND d IN (1, 2, 3);
DELETE FROM t WHERE k IN (7, 8) AND j IN (1, 2);
-- nodetool setguardrailsconfig in_select_cartesian_product_threshold null null

-- nodetool setguardrailsconfig read_consistency_levels_warned ALL,QUORUM
-- nodetool setguardrailsconfig read_consistency_levels_disallowed SERIAL
-- consistency QUORUM
SELECT v FROM t;
-- consistency SERIAL
SELECT v FROM t WHERE k = 1 AND j = 1;
-- consistency ALL
SELECT key FROM system.local;
-- nodetool setguardrailsconfig read_consistency_levels_warned null
-- nodetool setguardrailsconfig read_consistency_levels_disallowed null

-- nodetool setguardrailsconfig allow_filtering_enabled false
-- nodetool setguardrailsconfig group_by_enabled false
-- nodetool setguardrailsconfig non_partition_restricted_index_query_enabled false
SELECT v FROM t WHERE v = 1;
-- as cassandra
SELECT v FROM t WHERE v = 1;
-- as cassandra
SELECT v FROM t WHERE v = 1 ALLOW FILTERING;
SELECT v FROM t WHERE v = 1 ALLOW FILTERING;
-- execute filter
-- prepare
SELECT w FROM o_guard_reads.t WHERE v = 1 ALLOW FILTERING;
SELECT key FROM system.local WHERE rack = 'none' ALLOW FILTERING;
SELECT v FROM t WHERE k = 1 AND j = 1 GROUP BY c;
-- prepare
SELECT v FROM o_guard_reads.t WHERE k = 1 AND j = 1 GROUP BY c;
SELECT count(*) FROM t WHERE k = 1 AND j = 1;
SELECT v FROM t WHERE x = 1;
-- wait 500
SELECT v FROM t WHERE k = 1 AND j = 1 AND x = 1;
-- nodetool setguardrailsconfig allow_filtering_enabled true
-- nodetool setguardrailsconfig group_by_enabled true
-- nodetool setguardrailsconfig non_partition_restricted_index_query_enabled true

-- consistency ALL
SELECT v FROM t WHERE k = 1 AND j = 1 AND v = 1 AND w = 1 ALLOW FILTERING;
ALTER KEYSPACE o_guard_reads WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2};
-- consistency ALL
SELECT v FROM t WHERE k = 1 AND j = 1 AND v = 1 AND w = 1 ALLOW FILTERING;
-- nodetool setguardrailsconfig intersect_filtering_query_warned false
-- consistency ALL
SELECT v FROM t WHERE k = 1 AND j = 1 AND v = 1 AND w = 1 ALLOW FILTERING;
-- nodetool setguardrailsconfig intersect_filtering_query_enabled false
-- consistency ALL
SELECT v FROM t WHERE k = 1 AND j = 1 AND s > 1 AND s < 5 ALLOW FILTERING;
-- consistency ALL
SELECT v FROM t WHERE k = 1 AND j = 1 AND v > 1 AND v < 5 ALLOW FILTERING;
SELECT v FROM t WHERE k = 1 AND j = 1 AND v = 1 AND w = 1 ALLOW FILTERING;
-- nodetool setguardrailsconfig intersect_filtering_query_warned true
-- nodetool setguardrailsconfig intersect_filtering_query_enabled true

-- login cassandra
DROP ROLE guarded;
