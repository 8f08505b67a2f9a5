--- Reads that merge a flushed file with newer writes, and indexes on tables with each type of key. The creation of an index flushes the table.
CREATE KEYSPACE o_branches_stored WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_stored;
CREATE TABLE t0 (k int, c bigint, d bigint, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t0 (k, c, d, v) VALUES (1, -1, -1, 1) INSERT INTO t0 (k, c, d, v) VALUES (1, 0, 0, 1) INSERT INTO t0 (k, c, d, v) VALUES (1, 9000000000, 9000000000, 1) APPLY BATCH;
-- values 0x, 0x
INSERT INTO t0 (k, c, d, v) VALUES (1, ?, ?, 1);
CREATE INDEX ON t0 (v) USING 'sai';
CREATE TABLE t1 (k int, c varint, d varint, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t1 (k, c, d, v) VALUES (1, -123456789012345678901234567890, -123456789012345678901234567890, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, -70000000000000, -70000000000000, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, -300, -300, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, 0, 0, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, 1, 1, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, 70000, 70000, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, 8000000, 8000000, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, 2000000000, 2000000000, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, 500000000000, 500000000000, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, 140000000000000, 140000000000000, 1) INSERT INTO t1 (k, c, d, v) VALUES (1, 123456789012345678901234567890, 123456789012345678901234567890, 1) APPLY BATCH;
-- values 0x, 0x
INSERT INTO t1 (k, c, d, v) VALUES (1, ?, ?, 1);
CREATE INDEX ON t1 (v) USING 'sai';
CREATE TABLE t2 (k int, c decimal, d decimal, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t2 (k, c, d, v) VALUES (1, -1e300, -1e300, 1) INSERT INTO t2 (k, c, d, v) VALUES (1, -1.5, -1.5, 1) INSERT INTO t2 (k, c, d, v) VALUES (1, -0.001, -0.001, 1) INSERT INTO t2 (k, c, d, v) VALUES (1, 0, 0, 1) INSERT INTO t2 (k, c, d, v) VALUES (1, 1e-300, 1e-300, 1) INSERT INTO t2 (k, c, d, v) VALUES (1, 12.5, 12.5, 1) APPLY BATCH;
-- values 0x, 0x
INSERT INTO t2 (k, c, d, v) VALUES (1, ?, ?, 1);
CREATE INDEX ON t2 (v) USING 'sai';
CREATE TABLE t3 (k int, c uuid, d uuid, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t3 (k, c, d, v) VALUES (1, 11111111-1111-1111-8111-111111111111, 11111111-1111-1111-8111-111111111111, 1) INSERT INTO t3 (k, c, d, v) VALUES (1, 11111111-1111-4111-8111-111111111111, 11111111-1111-4111-8111-111111111111, 1) APPLY BATCH;
-- values 0x, 0x
INSERT INTO t3 (k, c, d, v) VALUES (1, ?, ?, 1);
CREATE INDEX ON t3 (v) USING 'sai';
CREATE TABLE t4 (k int, c timeuuid, d timeuuid, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t4 (k, c, d, v) VALUES (1, 11111111-1111-1111-8111-111111111111, 11111111-1111-1111-8111-111111111111, 1) APPLY BATCH;
-- values 0x, 0x
INSERT INTO t4 (k, c, d, v) VALUES (1, ?, ?, 1);
CREATE INDEX ON t4 (v) USING 'sai';
CREATE TABLE t5 (k int, c boolean, d boolean, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t5 (k, c, d, v) VALUES (1, true, true, 1) INSERT INTO t5 (k, c, d, v) VALUES (1, false, false, 1) APPLY BATCH;
-- values 0x, 0x
INSERT INTO t5 (k, c, d, v) VALUES (1, ?, ?, 1);
CREATE INDEX ON t5 (v) USING 'sai';
CREATE TABLE t6 (k int, c frozen<map<int, text>>, d frozen<map<int, text>>, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t6 (k, c, d, v) VALUES (1, {1: 'a'}, {1: 'a'}, 1) INSERT INTO t6 (k, c, d, v) VALUES (1, {1: '', 2: 'b'}, {1: '', 2: 'b'}, 1) APPLY BATCH;
CREATE INDEX ON t6 (v) USING 'sai';
CREATE TABLE t7 (k int, c frozen<list<int>>, d frozen<list<int>>, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t7 (k, c, d, v) VALUES (1, [], [], 1) INSERT INTO t7 (k, c, d, v) VALUES (1, [1, 2], [1, 2], 1) APPLY BATCH;
CREATE INDEX ON t7 (v) USING 'sai';
CREATE TABLE t8 (k int, c tuple<int, text>, d tuple<int, text>, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t8 (k, c, d, v) VALUES (1, (1), (1), 1) INSERT INTO t8 (k, c, d, v) VALUES (1, (null, 'a'), (null, 'a'), 1) INSERT INTO t8 (k, c, d, v) VALUES (1, (1, 'a'), (1, 'a'), 1) APPLY BATCH;
-- values 0x, 0x
INSERT INTO t8 (k, c, d, v) VALUES (1, ?, ?, 1);
CREATE INDEX ON t8 (v) USING 'sai';
CREATE TABLE t9 (k int, c vector<int, 2>, d vector<int, 2>, v int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
BEGIN UNLOGGED BATCH INSERT INTO t9 (k, c, d, v) VALUES (1, [1, 2], [1, 2], 1) INSERT INTO t9 (k, c, d, v) VALUES (1, [-1, 2], [-1, 2], 1) APPLY BATCH;
CREATE INDEX ON t9 (v) USING 'sai';
INSERT INTO t0 (k, c, d, v) VALUES (1, -1, 9000000000, 1);
-- wait 2000
SELECT c, d FROM t0 WHERE v = 1;
INSERT INTO t1 (k, c, d, v) VALUES (1, -123456789012345678901234567890, 123456789012345678901234567890, 1);
SELECT c, d FROM t1 WHERE v = 1;
INSERT INTO t2 (k, c, d, v) VALUES (1, -1e300, 12.5, 1);
SELECT c, d FROM t2 WHERE v = 1;
INSERT INTO t3 (k, c, d, v) VALUES (1, 11111111-1111-1111-8111-111111111111, 11111111-1111-4111-8111-111111111111, 1);
SELECT c, d FROM t3 WHERE v = 1;
INSERT INTO t4 (k, c, d, v) VALUES (1, 11111111-1111-1111-8111-111111111111, 11111111-1111-1111-8111-111111111111, 1);
SELECT c, d FROM t4 WHERE v = 1;
INSERT INTO t5 (k, c, d, v) VALUES (1, true, false, 1);
SELECT c, d FROM t5 WHERE v = 1;
INSERT INTO t6 (k, c, d, v) VALUES (1, {1: 'a'}, {1: '', 2: 'b'}, 1);
SELECT c, d FROM t6 WHERE v = 1;
INSERT INTO t7 (k, c, d, v) VALUES (1, [], [1, 2], 1);
SELECT c, d FROM t7 WHERE v = 1;
INSERT INTO t8 (k, c, d, v) VALUES (1, (1), (1, 'a'), 1);
SELECT c, d FROM t8 WHERE v = 1;
INSERT INTO t9 (k, c, d, v) VALUES (1, [1, 2], [-1, 2], 1);
SELECT c, d FROM t9 WHERE v = 1;
CREATE TYPE ut (a int, b int);
CREATE TABLE r (k int, c int, d int, v int, w int, x int, s int static, m map<int, int>, u ut, gone set<int>, PRIMARY KEY (k, c, d));
BEGIN UNLOGGED BATCH USING TIMESTAMP 10 INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 1, 1, 1, 1, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 1, 2, 1, 2, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 2, 1, 2, 1, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 2, 2, 2, 2, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 3, 1, 3, 1, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 3, 2, 3, 2, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 4, 1, 4, 1, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 4, 2, 4, 2, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 5, 1, 5, 1, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 5, 2, 5, 2, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 6, 1, 6, 1, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) INSERT INTO r (k, c, d, v, w, s, m, u, gone) VALUES (1, 6, 2, 6, 2, 1, {1: 1, 2: 2, 3: 3}, {a: 1, b: 2}, {1}) APPLY BATCH;
DELETE FROM r USING TIMESTAMP 11 WHERE k = 1 AND (c, d) > (1, 1) AND (c, d) <= (2, 1);
DELETE FROM r USING TIMESTAMP 12 WHERE k = 1 AND (c, d) > (2, 1) AND c < 3;
DELETE FROM r USING TIMESTAMP 5 WHERE k = 1 AND c >= 3 AND c < 5;
DELETE m[2], u.a FROM r USING TIMESTAMP 11 WHERE k = 1 AND c = 3 AND d = 1;
UPDATE r USING TIMESTAMP 10 AND TTL 100000 SET v = 9, m[1] = 9 WHERE k = 1 AND c = 4 AND d = 1;
INSERT INTO r (k, c, d, v, s) VALUES (2, 1, 1, 1, 2) USING TIMESTAMP 10;
DELETE FROM r USING TIMESTAMP 10 WHERE k = 3;
CREATE INDEX ON r (x);
-- wait 500
DELETE FROM r USING TIMESTAMP 12 WHERE k = 1 AND c = 5 AND d >= 2;
DELETE FROM r USING TIMESTAMP 9 WHERE k = 1 AND c > 1 AND c <= 4;
DELETE FROM r USING TIMESTAMP 10 WHERE k = 1 AND c = 6 AND d = 1;
UPDATE r USING TIMESTAMP 12 SET m = {4: 4}, u.b = 5, w = null WHERE k = 1 AND c = 3 AND d = 2;
UPDATE r USING TIMESTAMP 10 AND TTL 200000 SET v = 8, m[1] = 8 WHERE k = 1 AND c = 4 AND d = 1;
UPDATE r USING TIMESTAMP 13 SET m[5] = 5, v = 7 WHERE k = 1 AND c = 2 AND d = 1;
DELETE FROM r USING TIMESTAMP 10 WHERE k = 2;
INSERT INTO r (k, c, d, v, s) VALUES (3, 1, 1, 1, 3) USING TIMESTAMP 11;
ALTER TABLE r DROP gone USING TIMESTAMP 10;
ALTER TABLE r ADD gone set<int>;
UPDATE r USING TIMESTAMP 11 SET gone = gone + {2} WHERE k = 1 AND c = 3 AND d = 1;
SELECT * FROM r;
SELECT c, d, v, writetime(v), m[2], m[3..], u.a FROM r WHERE k = 1 ORDER BY c DESC;
SELECT c, d, v, m FROM r WHERE k = 1 AND c IN (1, 2, 3, 5, 6) AND d IN (1, 2);
SELECT c, d, v, s FROM r WHERE k = 1 AND c IN (1, 2, 3, 5, 6) AND d IN (1, 2) ORDER BY c DESC;
SELECT c, d, w FROM r WHERE k = 1 AND c IN (2, 4, 5) AND d > 1 ORDER BY c DESC;
SELECT v, s FROM r WHERE k IN (1, 2, 3) AND c = 2 AND d = 1;
SELECT DISTINCT k, s FROM r;
-- page 2
SELECT c, d, m[1..2] FROM r WHERE k = 1 AND (c, d) >= (2, 1) AND (c, d) < (6, 2) ORDER BY c DESC;
CREATE INDEX ON r (w);
-- wait 500
SELECT * FROM r;
SELECT c, d, v, writetime(v), m[2], m[3..], u.a FROM r WHERE k = 1 ORDER BY c DESC;
SELECT c, d, v, m FROM r WHERE k = 1 AND c IN (1, 2, 3, 5, 6) AND d IN (1, 2);
SELECT c, d, v, s FROM r WHERE k = 1 AND c IN (1, 2, 3, 5, 6) AND d IN (1, 2) ORDER BY c DESC;
SELECT c, d, w FROM r WHERE k = 1 AND c IN (2, 4, 5) AND d > 1 ORDER BY c DESC;
SELECT v, s FROM r WHERE k IN (1, 2, 3) AND c = 2 AND d = 1;
SELECT DISTINCT k, s FROM r;
-- page 2
SELECT c, d, m[1..2] FROM r WHERE k = 1 AND (c, d) >= (2, 1) AND (c, d) < (6, 2) ORDER BY c DESC;
UPDATE r SET v = 1 WHERE k = 1 AND c = 5 AND d = 2 IF v = 5;
UPDATE r SET v = 1 WHERE k = 1 AND c = 3 AND d = 1 IF m[2] = 2 AND u.a = 1;
--- A search for the nearest vectors sends its selection and its filter as a message, even to the node itself.
CREATE TABLE a (k int, c int, e vector<float, 2>, m map<int, int>, s int static, v int, PRIMARY KEY (k, c));
CREATE INDEX ON a (e) USING 'sai';
CREATE INDEX ON a (ENTRIES(m)) USING 'sai';
INSERT INTO a (k, c, e, m, s) VALUES (1, 1, [1, 0], {1: 1, 2: 2}, 1);
INSERT INTO a (k, c, e, m) VALUES (1, 2, [1, 1], {1: 2, 3: 3});
-- wait 1000
SELECT c, m[1], s FROM a ORDER BY e ANN OF [1, 0.1] LIMIT 2;
SELECT c, m[2..3] FROM a ORDER BY e ANN OF [1, 0.1] LIMIT 2;
SELECT c FROM a WHERE m[1] = 2 ORDER BY e ANN OF [1, 0.1] LIMIT 2;
SELECT * FROM a WHERE k = 1 AND c IN (1, 2) ORDER BY e ANN OF [1, 0.1] LIMIT 2;
SELECT c FROM a WHERE k = 1 ORDER BY e ANN OF [1, 0.1], c LIMIT 2;
-- consistency SERIAL
SELECT c FROM a ORDER BY e ANN OF [1, 0.1] LIMIT 2;
-- consistency LOCAL_SERIAL
SELECT c FROM a ORDER BY e ANN OF [1, 0.1] LIMIT 2;
SELECT similarity_cosine(e, [0, 0]) FROM a;
SELECT similarity_cosine((vector<float, 2>)[0, 0], e) FROM a;
SELECT similarity_cosine(e, (list<text>)['a', 'b']) FROM a;
SELECT similarity_cosine(e, (list<float>)[1, 2]) FROM a;
