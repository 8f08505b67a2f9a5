--- Combinations of features in which random statements found differences.
CREATE KEYSPACE o_crossings WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_crossings;
CREATE TYPE u (a int);
CREATE TABLE t (k int, c int, s int static, m map<int, int>, PRIMARY KEY (k, c)) WITH CLUSTERING ORDER BY (c DESC);
INSERT INTO t (k, c, s, m) VALUES (1, 1, 7, {1: 1});
INSERT INTO t (k, c) VALUES (1, 3);
INSERT INTO t (k, c) VALUES (2, 2);
INSERT INTO t (k, s) VALUES (3, 9);
--- Literals beside static columns.
SELECT s, (int)1 FROM t WHERE k = 1 AND c = 1;
SELECT s, (list<int>)[1] FROM t WHERE k = 1 AND c = 1;
SELECT s, (set<int>){1} FROM t WHERE k = 1 AND c = 1;
SELECT s, (tuple<int, int>)(1, 2) FROM t WHERE k = 1 AND c = 1;
SELECT s, (map<int, int>){} FROM t WHERE k = 1 AND c = 1;
SELECT s, (map<int, int>){1: 2} FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){1: s} FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){s: s} FROM t WHERE k = 1 AND c = 1;
SELECT s, (u){a: 1} FROM t WHERE k = 1 AND c = 1;
SELECT (u){a: s} FROM t WHERE k = 1 AND c = 1;
SELECT s, (list<frozen<u>>)[{a: 1}] FROM t WHERE k = 1 AND c = 1;
SELECT s, (u){a: 1} FROM t WHERE k = 3;
--- A cast to the column's own type.
SELECT CAST(k AS int), CAST(c AS int), CAST(s AS int) FROM t WHERE k = 1;
SELECT JSON CAST(c AS int) FROM t WHERE k = 1;
SELECT CAST(CAST(c AS int) AS int), max(CAST(c AS int)) FROM t WHERE k = 1;
--- Order across partitions.
SELECT JSON k, c FROM t WHERE k IN (1, 2) ORDER BY c ASC;
SELECT JSON * FROM t WHERE k IN (1, 2) ORDER BY c ASC;
--- A condition on a map whose keys and values have different types.
CREATE TABLE m (k int PRIMARY KEY, m map<uuid, int>);
INSERT INTO m (k, m) VALUES (1, {50554d6e-29bb-11e5-b345-feff819cdc9f: 1});
DELETE FROM m WHERE k = 1 IF m[50554d6e-29bb-11e5-b345-feff819cdc9f] = 3;
--- A list operation on no partition.
CREATE TABLE f (k int PRIMARY KEY, v int, m frozen<map<text, int>>, l list<int>);
INSERT INTO f (k, v, m) VALUES (1, 1, {'b': 1});
UPDATE f SET l[0] = 1 WHERE k IN ();
--- A filter on a frozen collection, without and with an index on another column.
SELECT k FROM f WHERE v = 1 AND m CONTAINS KEY 'b' ALLOW FILTERING;
CREATE INDEX ON f (v) USING 'sai';
-- wait 1000
SELECT k, v FROM f WHERE v = 1 AND m CONTAINS KEY 'b' ALLOW FILTERING;
