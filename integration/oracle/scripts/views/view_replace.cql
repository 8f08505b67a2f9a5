--- A conditional batch replaces the rows of a table that has a view.
CREATE KEYSPACE o_view_replace WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_view_replace;
CREATE TABLE t (k int, c int, v int, w int, PRIMARY KEY (k, c));
CREATE MATERIALIZED VIEW by_v AS SELECT * FROM t WHERE k IS NOT NULL AND c IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k, c);
INSERT INTO t (k, c, v, w) VALUES (1, 1, 1, 1) IF NOT EXISTS;
INSERT INTO t (k, c, v, w) VALUES (1, 2, 2, 2) IF NOT EXISTS;
BEGIN BATCH
  DELETE FROM t WHERE k = 1;
  UPDATE t SET v = 1 WHERE k = 1 AND c = 1 IF w = 1;
  INSERT INTO t (k, c, v) VALUES (1, 3, 3);
APPLY BATCH;
SELECT * FROM by_v;
BEGIN BATCH
  DELETE FROM t WHERE k = 1 AND c > 1;
  UPDATE t SET v = 4, w = 4 WHERE k = 1 AND c = 3 IF EXISTS;
APPLY BATCH;
SELECT * FROM by_v;
