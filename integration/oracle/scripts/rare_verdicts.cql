--- Rare statements that Cassandra accepts or refuses by accident.
CREATE KEYSPACE o_rare_verdicts WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_rare_verdicts;
CREATE TYPE two (a int, b int);
CREATE TABLE t (k int, c int, d int, v int, f frozen<list<int>>, u two, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC);
CREATE TABLE sets (k int, c frozen<set<int>>, v int, PRIMARY KEY (k, c)) WITH CLUSTERING ORDER BY (c DESC);
CREATE TABLE blobs (k int, c blob, v int, PRIMARY KEY (k, c));
INSERT INTO t (k, c, d, v) VALUES (1, 1, 1, 1);
INSERT INTO sets (k, c, v) VALUES (1, {1, 2}, 1);
UPDATE t SET v = 2 WHERE k = 1 AND c = 1 AND d = 1 IF f[-1] = 1;
-- values unset
UPDATE t SET v = 2 WHERE k = 1 AND c = 1 AND d = 1 IF u = {a: 1, b: ?};
-- values 0x00*65536
UPDATE blobs SET v = 2 WHERE k = 1 AND c = ? IF v = 1;
-- values 0x
SELECT v FROM t WHERE k = 1 AND (c, d) = ?;
-- values 0x0000000400000001
SELECT v FROM t WHERE k = 1 AND (c, d) > ?;
SELECT (vector<int, 3>)[c, d] FROM t WHERE k = 2;
SELECT v FROM sets WHERE c CONTAINS 1 ALLOW FILTERING;
-- values 0x0000000200000004000000020000000400000001
SELECT v FROM sets WHERE k = 1 AND c = ?;
