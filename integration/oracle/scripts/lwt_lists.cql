--- Lists that a conditional batch changes by their stored elements, in rows that no condition tests.
CREATE KEYSPACE o_lwt_lists WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_lwt_lists;
CREATE TABLE t (k int, c int, v int, l list<int>, sl list<int> static, PRIMARY KEY (k, c));
UPDATE t USING TIMESTAMP 1 SET v = 1, l = [1, 2], sl = [1, 2] WHERE k IN (1, 2, 3, 4) AND c = 1;
UPDATE t USING TIMESTAMP 1 SET l = [1, 2] WHERE k IN (1, 2, 3, 4) AND c = 2;
BEGIN BATCH
  UPDATE t SET l[0] = 7 WHERE k = 1 AND c = 2;
  UPDATE t SET v = 2 WHERE k = 1 AND c = 1 IF v = 1;
APPLY BATCH;
BEGIN BATCH
  UPDATE t SET l = l - [1] WHERE k = 2 AND c = 2;
  UPDATE t SET v = 2 WHERE k = 2 AND c = 1 IF v = 1;
APPLY BATCH;
BEGIN BATCH
  UPDATE t SET sl[0] = 7 WHERE k = 3;
  UPDATE t SET v = 2 WHERE k = 3 AND c = 1 IF v = 1;
APPLY BATCH;
DELETE l, l[0] FROM t WHERE k = 4 AND c = 2;
SELECT k, l, sl FROM t WHERE k IN (1, 2, 3, 4) AND c = 2;
