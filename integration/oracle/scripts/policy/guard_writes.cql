--- Guardrails on INSERT, UPDATE, DELETE and BATCH.
CREATE ROLE guarded WITH LOGIN = true AND PASSWORD = 'guarded';
GRANT ALL ON ALL KEYSPACES TO guarded;
-- login guarded
CREATE KEYSPACE o_guard_writes WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_guard_writes;

CREATE TABLE t (k int PRIMARY KEY, v text, l list<int>, s set<text>, m map<text, text>, f frozen<list<int>>);

-- nodetool setguardrailsconfig column_value_size_threshold 24B 20B
UPDATE t SET v = 'xxxxxxxxxxxxxxxxxxxx' WHERE k = 1;
UPDATE t SET v = 'xxxxxxxxxxxxxxxxxxxxx' WHERE k = 1;
UPDATE t SET v = 'xxxxxxxxxxxxxxxxxxxxxxxxx' WHERE k = 1;
UPDATE t SET s = {'xxxxxxxxxxxxxxxxxxxxx', 'xxxxxxxxxxxxxxxxxxxxxx'} WHERE k = 1;
UPDATE t SET s = s - {'xxxxxxxxxxxxxxxxxxxxxxxxx'} WHERE k = 1;
UPDATE t SET m['xxxxxxxxxxxxxxxxxxxxx'] = 'xxxxxxxxxxxxxxxxxxxxxx' WHERE k = 1;
UPDATE t SET f = [1, 2, 3] WHERE k = 1;
UPDATE t SET v = 'xxxxxxxxxxxxxxxxxxxxxx' WHERE k = 1 IF EXISTS;
UPDATE t SET v = 'xxxxxxxxxxxxxxxxxxxxxxxxx' WHERE k = 1 IF EXISTS;
UPDATE t SET v = 'xxxxxxxxxxxxxxxxxxxxxxxxx' WHERE k = 1 IF v = 'other';
INSERT INTO t JSON '{"k": 1, "v": "xxxxxxxxxxxxxxxxxxxxxxxxx"}';
-- batch logged
UPDATE t SET v = 'xxxxxxxxxxxxxxxxxxxxx' WHERE k = 1;
UPDATE t SET v = 'xxxxxxxxxxxxxxxxxxxxxxxxx' WHERE k = 1;
-- end
SELECT v FROM t;
-- nodetool setguardrailsconfig column_value_size_threshold null null

-- nodetool setguardrailsconfig items_per_collection_threshold 3 1
UPDATE t SET l = [1, 2] WHERE k = 1;
UPDATE t SET l = l + [1, 2, 3, 4] WHERE k = 1;
UPDATE t SET l = [1, 2, 3, 4] + l WHERE k = 1;
UPDATE t SET s = {'a', 'a'} WHERE k = 1;
UPDATE t SET m = m + {'a': 'b', 'c': 'd'} WHERE k = 1;
UPDATE t SET f = [1, 2, 3, 4] WHERE k = 1;
UPDATE t SET l = null WHERE k = 1;
-- nodetool setguardrailsconfig items_per_collection_threshold null null

-- nodetool setguardrailsconfig collection_size_threshold 100B 30B
UPDATE t SET l = [1, 2] WHERE k = 1;
UPDATE t SET l = [1, 2, 3] WHERE k = 1;
UPDATE t SET s = {'a', 'bc'} WHERE k = 1;
UPDATE t SET m = {'a': 'b', 'c': 'de'} WHERE k = 1;
UPDATE t SET f = [1, 2] WHERE k = 1;
UPDATE t SET s = {} WHERE k = 1;
-- nodetool setguardrailsconfig collection_size_threshold null null

-- nodetool setguardrailsconfig read_before_write_list_operations_enabled false
UPDATE t SET l[0] = 1 WHERE k = 1;
UPDATE t SET l = l - [1] WHERE k = 1;
UPDATE t SET l = l + [1] WHERE k = 1;
DELETE l[0] FROM t WHERE k = 1;
-- nodetool setguardrailsconfig read_before_write_list_operations_enabled true

-- nodetool setguardrailsconfig user_timestamps_enabled false
INSERT INTO t (k) VALUES (2) USING TIMESTAMP 1;
DELETE FROM t USING TIMESTAMP 1 WHERE k = 2;
BEGIN BATCH INSERT INTO t (k) VALUES (2) USING TIMESTAMP 1 APPLY BATCH;
BEGIN BATCH USING TIMESTAMP 1 INSERT INTO t (k) VALUES (2) APPLY BATCH;
-- timestamp 5
INSERT INTO t (k) VALUES (2);
-- nodetool setguardrailsconfig user_timestamps_enabled true

-- nodetool setguardrailsconfig maximum_timestamp_threshold 36500d 1d
-- nodetool setguardrailsconfig minimum_timestamp_threshold 15000d 1d
-- hide threshold \d+
INSERT INTO t (k) VALUES (5) USING TIMESTAMP 4000000000000000;
-- hide threshold \d+
INSERT INTO t (k) VALUES (5) USING TIMESTAMP 9000000000000000;
-- hide threshold \d+
INSERT INTO t (k) VALUES (5) USING TIMESTAMP 1700000000000000;
-- hide threshold \d+
INSERT INTO t (k) VALUES (5) USING TIMESTAMP 1;
BEGIN BATCH INSERT INTO t (k) VALUES (2) USING TIMESTAMP 1 APPLY BATCH;
-- timestamp 5
INSERT INTO t (k) VALUES (2);
-- nodetool setguardrailsconfig maximum_timestamp_threshold null null
-- nodetool setguardrailsconfig minimum_timestamp_threshold null null

-- nodetool setguardrailsconfig write_consistency_levels_warned ALL SERIAL
-- nodetool setguardrailsconfig write_consistency_levels_disallowed ANY,LOCAL_SERIAL
-- consistency ALL
INSERT INTO t (k) VALUES (2);
-- consistency ANY
BEGIN BATCH INSERT INTO t (k) VALUES (2) APPLY BATCH;
-- serial LOCAL_SERIAL
INSERT INTO t (k) VALUES (2) IF NOT EXISTS;
-- nodetool setguardrailsconfig write_consistency_levels_warned null
-- nodetool setguardrailsconfig write_consistency_levels_disallowed null

CREATE TABLE i (k int, j text, c text, v text, m map<text, text>, f frozen<list<int>>, e vector<float, 3>, PRIMARY KEY ((k, j), c));
-- mask warnings
CREATE INDEX ON i (j) USING 'sai';
-- mask warnings
CREATE INDEX ON i (c) USING 'sai';
-- mask warnings
CREATE INDEX ON i (v) USING 'sai';
-- mask warnings
CREATE INDEX ON i (entries(m)) USING 'sai';
-- mask warnings
CREATE INDEX ON i (full(f)) USING 'sai';
-- mask warnings
CREATE INDEX ON i (e) USING 'sai';
-- values 0x61*1025
INSERT INTO i (k, j, c, v) VALUES (1, 'j', 'c', ?);
-- values 0x61*8193
INSERT INTO i (k, j, c, v) VALUES (1, 'j', 'c', ?);
-- as cassandra
-- values 0x61*2000
INSERT INTO i (k, j, c, v) VALUES (1, 'j', 'c', ?);
-- nodetool setguardrailsconfig sai_string_term_size_threshold 12B 4B
-- nodetool setguardrailsconfig sai_frozen_term_size_threshold 12B 4B
-- nodetool setguardrailsconfig sai_vector_term_size_threshold 12B 4B
INSERT INTO i (k, j, c) VALUES (1, 'jjjjj', 'c');
INSERT INTO i (k, j, c) VALUES (1, 'j', 'xxxxxxxxxxxxx');
INSERT INTO i (k, j, c, m) VALUES (1, 'j', 'c', {'a': 'b'});
INSERT INTO i (k, j, c, f) VALUES (1, 'j', 'c', [1]);
INSERT INTO i (k, j, c, f) VALUES (1, 'j', 'c', [1, 2]);
INSERT INTO i (k, j, c, e) VALUES (1, 'j', 'c', [1, 2, 3]);
-- nodetool setguardrailsconfig sai_string_term_size_threshold 8KiB 1KiB
-- nodetool setguardrailsconfig sai_frozen_term_size_threshold 8KiB 1KiB
-- nodetool setguardrailsconfig sai_vector_term_size_threshold 32KiB 16KiB

-- login cassandra
DROP ROLE guarded;
