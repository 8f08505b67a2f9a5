--- Filters on several columns, with static rows, limits and small pages. On a ring, replicas can apply only one of the filters.
CREATE KEYSPACE o_filtering_paged WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_filtering_paged;
CREATE TABLE t (a int, b int, s int static, c int, d int, PRIMARY KEY (a, b));
INSERT INTO t (a, s) VALUES (0, 0);
INSERT INTO t (a, b, c, d) VALUES (0, 0, 0, 0);
INSERT INTO t (a, b, c, d) VALUES (0, 1, 1, 1);
INSERT INTO t (a, b, c, d) VALUES (0, 2, 2, 2);
INSERT INTO t (a, b, c, d) VALUES (0, 3, 3, 3);
INSERT INTO t (a, s) VALUES (1, 1);
INSERT INTO t (a, b, c, d) VALUES (1, 0, 0, 1);
INSERT INTO t (a, b, c, d) VALUES (1, 1, 1, 2);
INSERT INTO t (a, b, c, d) VALUES (1, 2, 2, 3);
INSERT INTO t (a, b, c, d) VALUES (1, 3, 3, 4);
INSERT INTO t (a, s) VALUES (2, 2);
INSERT INTO t (a, b, c, d) VALUES (2, 0, 0, 2);
INSERT INTO t (a, b, c, d) VALUES (2, 1, 1, 3);
INSERT INTO t (a, b, c, d) VALUES (2, 2, 2, 4);
INSERT INTO t (a, b, c, d) VALUES (2, 3, 3, 5);
INSERT INTO t (a, s) VALUES (3, 3);
INSERT INTO t (a, b, c, d) VALUES (3, 0, 0, 3);
INSERT INTO t (a, b, c, d) VALUES (3, 1, 1, 4);
INSERT INTO t (a, b, c, d) VALUES (3, 2, 2, 5);
INSERT INTO t (a, b, c, d) VALUES (3, 3, 3, 6);
INSERT INTO t (a, s) VALUES (4, 4);
INSERT INTO t (a, b, c, d) VALUES (4, 0, 0, 4);
INSERT INTO t (a, b, c, d) VALUES (4, 1, 1, 5);
INSERT INTO t (a, b, c, d) VALUES (4, 2, 2, 6);
INSERT INTO t (a, b, c, d) VALUES (4, 3, 3, 7);
-- page 1
SELECT * FROM t WHERE a = 0 AND c >= 1 AND d = 1 ALLOW FILTERING;
-- page 2
SELECT * FROM t WHERE a = 0 AND c >= 1 AND d = 1 ALLOW FILTERING;
-- page 3
SELECT * FROM t WHERE a = 0 AND c >= 1 AND d = 1 ALLOW FILTERING;
-- page 1
SELECT * FROM t WHERE a = 0 AND c >= 1 AND d = 1 LIMIT 5 ALLOW FILTERING;
-- page 2
SELECT * FROM t WHERE a = 0 AND c >= 1 AND d = 1 LIMIT 5 ALLOW FILTERING;
-- page 3
SELECT * FROM t WHERE a = 0 AND c >= 1 AND d = 1 LIMIT 5 ALLOW FILTERING;
-- page 1
SELECT * FROM t WHERE a IN (0, 1, 2) AND c >= 1 AND d = 3 ALLOW FILTERING;
-- page 2
SELECT * FROM t WHERE a IN (0, 1, 2) AND c >= 1 AND d = 3 ALLOW FILTERING;
-- page 3
SELECT * FROM t WHERE a IN (0, 1, 2) AND c >= 1 AND d = 3 ALLOW FILTERING;
-- page 1
SELECT * FROM t WHERE a = 1 AND s = 1 AND c < 3 AND d > 1 ORDER BY b DESC ALLOW FILTERING;
-- page 2
SELECT * FROM t WHERE a = 1 AND s = 1 AND c < 3 AND d > 1 ORDER BY b DESC ALLOW FILTERING;
-- page 3
SELECT * FROM t WHERE a = 1 AND s = 1 AND c < 3 AND d > 1 ORDER BY b DESC ALLOW FILTERING;
-- page 1
SELECT * FROM t WHERE s > 0 AND c >= 1 AND d < 6 PER PARTITION LIMIT 2 ALLOW FILTERING;
-- page 2
SELECT * FROM t WHERE s > 0 AND c >= 1 AND d < 6 PER PARTITION LIMIT 2 ALLOW FILTERING;
-- page 3
SELECT * FROM t WHERE s > 0 AND c >= 1 AND d < 6 PER PARTITION LIMIT 2 ALLOW FILTERING;
