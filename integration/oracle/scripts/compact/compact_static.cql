--- Compact tables without clustering columns.
CREATE KEYSPACE o_compact_static WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_compact_static;
CREATE TABLE t (k int PRIMARY KEY, a int, b text, f frozen<map<int, int>>) WITH COMPACT STORAGE;
INSERT INTO t (k) VALUES (1);
INSERT INTO t (k, a) VALUES (1, null);
SELECT * FROM t;
INSERT INTO t (k, a, b, f) VALUES (2, 2, 'b2', {2: 1}) USING TIMESTAMP 2;
INSERT INTO t (k, a, b, f) VALUES (3, 0, 'b3', {3: 1}) USING TIMESTAMP 3;
INSERT INTO t (k, a, b, f) VALUES (4, 1, 'b4', {4: 1}) USING TIMESTAMP 4;
INSERT INTO t (k, a, b, f) VALUES (5, 2, 'b5', {5: 1}) USING TIMESTAMP 5;
INSERT INTO t (k, a, b, f) VALUES (6, 0, 'b6', {6: 1}) USING TIMESTAMP 6;
INSERT INTO t (k, a, b, f) VALUES (7, 1, 'b7', {7: 1}) USING TIMESTAMP 7;
INSERT INTO t (k, a, b, f) VALUES (8, 2, 'b8', {8: 1}) USING TIMESTAMP 8;
UPDATE t SET a = 7 WHERE k IN (9, 10);
DELETE a FROM t WHERE k = 10;
DELETE b FROM t WHERE k = 3;
DELETE FROM t WHERE k = 4;
SELECT * FROM t;
SELECT k FROM t;
SELECT b FROM t;
SELECT k, b FROM t WHERE k = 9;
SELECT k FROM t WHERE k = 10;
SELECT JSON * FROM t;
SELECT count(*) FROM t;
SELECT count(b), max(a) FROM t;
SELECT DISTINCT k FROM t;
SELECT DISTINCT k, a FROM t;
SELECT DISTINCT * FROM t;
SELECT * FROM t LIMIT 2;
SELECT * FROM t PER PARTITION LIMIT 1;
SELECT k, count(*) FROM t GROUP BY k;
SELECT * FROM t WHERE k IN (2, 4, 9, 1);
SELECT * FROM t WHERE a = 2;
SELECT * FROM t WHERE a = 2 ALLOW FILTERING;
SELECT * FROM t WHERE a > 0 AND b < 'b8' ALLOW FILTERING;
SELECT * FROM t WHERE a IN (0, 7) ALLOW FILTERING;
SELECT * FROM t WHERE f CONTAINS KEY 5 ALLOW FILTERING;
SELECT * FROM t WHERE k = 2 AND a = 2 ALLOW FILTERING;
SELECT * FROM t WHERE k = 2 AND a = 1 ALLOW FILTERING;
SELECT * FROM t WHERE token(k) > 0;
SELECT writetime(b), ttl(b), f[5] FROM t;
SELECT * FROM t WHERE k = 2 ORDER BY a;
SELECT * FROM t WHERE a = null ALLOW FILTERING;
-- page 2
SELECT * FROM t;
-- page 2
SELECT k FROM t;
-- page 2
SELECT * FROM t WHERE k IN (2, 3, 4, 5, 9);
-- page 2
SELECT * FROM t WHERE a < 7 ALLOW FILTERING;
-- page 2
SELECT count(*) FROM t;
-- page 2
SELECT * FROM t LIMIT 3;
CREATE INDEX ON t (a);
CREATE INDEX ON t (b) USING 'sai';
-- wait 1500
SELECT * FROM t WHERE a = 2;
SELECT * FROM t WHERE b = 'b5';
SELECT k FROM t WHERE a = 2 AND b = 'b5' ALLOW FILTERING;
-- page 1
SELECT * FROM t WHERE a = 2;
UPDATE t SET a = 1 WHERE k = 2;
SELECT * FROM t WHERE a = 2;
INSERT INTO t JSON '{"k": 20, "a": 1}';
INSERT INTO t JSON '{"k": 20, "a": 1}' DEFAULT UNSET;
INSERT INTO t JSON '{"k": 21, "a": 1, "column1": "x", "value": "0x01"}';
SELECT * FROM t WHERE k IN (20, 21);
SELECT k FROM t WHERE k IN (20, 21);
INSERT INTO t JSON '{"k": 22, "column1": "x", "value": "0x01"}';
SELECT * FROM t WHERE k = 22;
SELECT count(*) FROM t;
INSERT INTO t (k, a) VALUES (30, 1) IF NOT EXISTS;
INSERT INTO t (k, a) VALUES (30, 2) IF NOT EXISTS;
INSERT INTO t (k) VALUES (31) IF NOT EXISTS;
UPDATE t SET b = 'x' WHERE k = 30 IF a = 2;
UPDATE t SET b = 'x' WHERE k = 30 IF a = 1;
UPDATE t SET b = 'x' WHERE k = 31 IF a = 1;
UPDATE t SET b = 'x' WHERE k = 31 IF EXISTS;
UPDATE t SET b = 'y' WHERE k = 30 IF EXISTS;
UPDATE t SET b = 'x' WHERE k = 32 IF a = null;
DELETE b FROM t WHERE k = 30 IF b = 'z';
DELETE b FROM t WHERE k = 30 IF EXISTS;
DELETE FROM t WHERE k = 30 IF a = 5;
DELETE FROM t WHERE k = 30 IF a = 1;
DELETE FROM t WHERE k = 32 IF EXISTS;
DELETE FROM t WHERE k = 33 IF EXISTS;
SELECT * FROM t WHERE k IN (30, 31, 32);
BEGIN BATCH UPDATE t SET a = 1 WHERE k = 5 IF a = 9; UPDATE t SET b = 'q' WHERE k = 5; APPLY BATCH;
BEGIN BATCH INSERT INTO t (k, a) VALUES (5, 1) IF NOT EXISTS; APPLY BATCH;
BEGIN BATCH INSERT INTO t (k, a) VALUES (40, 1); DELETE FROM t WHERE k = 5; APPLY BATCH;
-- prepare
-- values 41, unset
INSERT INTO t (k, a) VALUES (?, ?);
-- now 1000
INSERT INTO t (k, a) VALUES (42, 1) USING TTL 10;
-- now 1005
SELECT k, ttl(a) FROM t WHERE k IN (5, 40, 41, 42);
-- now 1011
SELECT k, ttl(a) FROM t WHERE k IN (5, 40, 41, 42);
CREATE TABLE n (k text PRIMARY KEY, a counter, b counter) WITH COMPACT STORAGE;
UPDATE n SET a = a + 2 WHERE k = 'x';
UPDATE n SET a = a - 5, b = b + 1 WHERE k IN ('x', 'y');
UPDATE n SET a = a + 1 WHERE k = '';
SELECT * FROM n;
SELECT * FROM n WHERE a < -4 ALLOW FILTERING;
DELETE a FROM n WHERE k = 'x';
DELETE FROM n WHERE k = 'y';
SELECT * FROM n;
TRUNCATE n;
SELECT * FROM n;
