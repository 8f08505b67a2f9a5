--- A conditional batch deletes a partition or a range, and writes new rows into it.
CREATE KEYSPACE o_lwt_replace WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_lwt_replace;
CREATE TABLE t (k int, c int, v int, l list<int>, s int static, PRIMARY KEY (k, c));
CREATE TABLE one (k int PRIMARY KEY, v int, w int);
CREATE INDEX ON t (v) USING 'sai';
-- wait 1000
INSERT INTO t (k, c, v, l, s) VALUES (1, 1, 1, [1], 1) IF NOT EXISTS;
BEGIN BATCH
  DELETE FROM t WHERE k = 1;
  INSERT INTO t (k, c, v, l) VALUES (1, 2, 2, [2]);
  UPDATE t SET s = 2 WHERE k = 1 IF s = 1;
APPLY BATCH;
SELECT * FROM t WHERE k = 1;
SELECT k, c FROM t WHERE v > 0;
--- The order of the statements does not matter, and a row can replace itself.
BEGIN BATCH
  UPDATE t SET l = l + [3] WHERE k = 1 AND c = 2 IF v = 2;
  INSERT INTO t (k, c) VALUES (1, 3);
  DELETE FROM t WHERE k = 1 AND c >= 2;
APPLY BATCH;
SELECT * FROM t WHERE k = 1;
SELECT k, c FROM t WHERE v > 0;
--- The deletion of one row wins.
BEGIN BATCH
  DELETE FROM t WHERE k = 1 AND c = 2 IF EXISTS;
  INSERT INTO t (k, c, v) VALUES (1, 2, 4);
APPLY BATCH;
SELECT * FROM t WHERE k = 1;
--- So does any deletion in a batch without conditions.
BEGIN BATCH
  DELETE FROM t WHERE k = 1;
  INSERT INTO t (k, c, v) VALUES (1, 2, 5);
APPLY BATCH;
SELECT * FROM t WHERE k = 1;
--- Without clustering columns, the row is the partition.
INSERT INTO one (k, v, w) VALUES (1, 1, 1) IF NOT EXISTS;
BEGIN BATCH
  DELETE FROM one WHERE k = 1 IF v = 1;
  INSERT INTO one (k, v) VALUES (1, 2);
APPLY BATCH;
SELECT * FROM one;
--- The timestamps of the statements have no effect.
INSERT INTO t (k, c, v, l, s) VALUES (2, 1, 1, [1], 1) IF NOT EXISTS;
BEGIN BATCH
  DELETE FROM t USING TIMESTAMP 1 WHERE k = 2 AND c = 1;
  INSERT INTO t (k, c, v) VALUES (2, 1, 2);
  UPDATE t USING TIMESTAMP 3 SET v = 3, l = [3] WHERE k = 2 AND c = 2;
  UPDATE t USING TIMESTAMP 2 SET v = 4, l = [4] WHERE k = 2 AND c = 2;
  DELETE FROM t USING TIMESTAMP 9 WHERE k = 2 AND c >= 2;
  UPDATE t SET s = 2 WHERE k = 2 IF s = 1;
APPLY BATCH;
-- mask timestamps
SELECT c, v, l, s, writetime(v) FROM t WHERE k = 2;
--- A restriction on the token leaves no partition.
DELETE FROM one WHERE k = 1 AND token(k) > token(1) IF EXISTS;
BEGIN BATCH
  DELETE FROM one WHERE k = 1 AND token(k) > token(1);
  UPDATE one SET v = 3 WHERE k = 1 IF EXISTS;
APPLY BATCH;
SELECT * FROM one;
