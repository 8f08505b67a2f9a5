--- Functions and restrictions that each work alone, in pairs.
CREATE KEYSPACE o_combined_reads WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_combined_reads;
CREATE TYPE two (a int, b int);
CREATE TABLE t (k int PRIMARY KEY, m map<int, int>, u two);
CREATE INDEX ON t (KEYS(m)) USING 'sai';
-- wait 1000
INSERT INTO t (k, m, u) VALUES (1, {1: 1, 2: 2}, {b: 1}) USING TIMESTAMP 10;
INSERT INTO t (k, m) VALUES (2, {1: 5}) USING TIMESTAMP 10;
INSERT INTO t (k, m) VALUES (3, {4: 2}) USING TIMESTAMP 10;
-- now 2000000000
UPDATE t USING TTL 200 SET m[3] = 3 WHERE k = 1;
-- now 2000000000
UPDATE t USING TTL 300 SET m[4] = 4 WHERE k = 1;
--- The lists of TTLs and of write times have nulls.
-- now 2000000000
SELECT k, collection_min(ttl(m)), collection_max(ttl(m)), collection_sum(ttl(m)), collection_avg(ttl(m)), collection_count(ttl(m)) FROM t;
SELECT collection_min(writetime(u)), collection_count(writetime(u)) FROM t WHERE k = 1;
--- An index for one of the restrictions on a map is enough.
SELECT k FROM t WHERE m CONTAINS KEY 1 AND m CONTAINS 2;
SELECT k FROM t WHERE m[1] = 5 AND m CONTAINS KEY 1;
SELECT k FROM t WHERE m[1] = 5 AND m CONTAINS 5;
