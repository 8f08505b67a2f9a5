--- Restrictions with null, unset and empty markers, and all pairs of restrictions on one part of the key.
CREATE KEYSPACE o_branches_where WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_where;
CREATE TYPE p (a int);
CREATE TABLE t (a int, b int, c int, d int, e int, v int, s int STATIC, l list<int>, m map<int, int>, f frozen<set<int>>, u p, du duration, PRIMARY KEY ((a, b), c, d, e)) WITH CLUSTERING ORDER BY (c ASC, d DESC, e ASC);
CREATE TABLE x (k int, c int, d int, v int, w int, m map<int, int>, PRIMARY KEY (k, c, d));
CREATE INDEX ON x (v);
CREATE INDEX ON x (d);
CREATE INDEX ON x (ENTRIES(m));
CREATE INDEX ON x (KEYS(m));
CREATE INDEX ON x (m);
INSERT INTO t (a, b, c, d, e, v, s, l, m, f) VALUES (1, 1, 1, 1, 1, 1, 1, [1], {1: 1}, {1});
INSERT INTO x (k, c, d, v, w, m) VALUES (1, 1, 1, 1, 1, {1: 1});
INSERT INTO t (a, b, c, d, e, v, s, l, m, f) VALUES (1, 1, 1, 2, 1, 2, 1, [1], {1: 2}, {1});
INSERT INTO x (k, c, d, v, w, m) VALUES (1, 1, 2, 1, 2, {1: 2});
INSERT INTO t (a, b, c, d, e, v, s, l, m, f) VALUES (1, 1, 2, 1, 1, 1, 1, [2], {2: 1}, {2});
INSERT INTO x (k, c, d, v, w, m) VALUES (1, 2, 1, 2, 1, {2: 1});
INSERT INTO t (a, b, c, d, e, v, s, l, m, f) VALUES (1, 1, 2, 2, 1, 2, 1, [2], {2: 2}, {2});
INSERT INTO x (k, c, d, v, w, m) VALUES (1, 2, 2, 2, 2, {2: 2});
-- wait 1500
SELECT c FROM x WHERE k = 2;
-- values null
SELECT c, d FROM t WHERE a = ? AND b = 1;
-- values unset
SELECT c, d FROM t WHERE a = ? AND b = 1;
-- values 0x
SELECT c, d FROM t WHERE a = ? AND b = 1;
-- values null
SELECT c, d FROM t WHERE a IN ? AND b = 1;
-- values unset
SELECT c, d FROM t WHERE a IN ? AND b = 1;
-- values 0x
SELECT c, d FROM t WHERE a IN ? AND b = 1;
-- values null
SELECT c, d FROM t WHERE a IN (?, 1) AND b = 1;
-- values unset
SELECT c, d FROM t WHERE a IN (?, 1) AND b = 1;
-- values 0x
SELECT c, d FROM t WHERE a IN (?, 1) AND b = 1;
-- values null
SELECT c, d FROM t WHERE a > ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE a > ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE a > ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE token(a, b) > ?;
-- values unset
SELECT c, d FROM t WHERE token(a, b) > ?;
-- values 0x
SELECT c, d FROM t WHERE token(a, b) > ?;
-- values null
SELECT c, d FROM t WHERE token(a, b) = ?;
-- values unset
SELECT c, d FROM t WHERE token(a, b) = ?;
-- values 0x
SELECT c, d FROM t WHERE token(a, b) = ?;
-- values null
SELECT c, d FROM t WHERE token(a, b) <= token(?, 1);
-- values unset
SELECT c, d FROM t WHERE token(a, b) <= token(?, 1);
-- values 0x
SELECT c, d FROM t WHERE token(a, b) <= token(?, 1);
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = ?;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN ?;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (?, 1);
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (?, 1);
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (?, 1);
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > ?;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND d <= ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND d <= ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND d <= ?;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = ?;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, ?);
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, ?);
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, ?);
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ?;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN (?, (1, 1));
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN (?, (1, 1));
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN (?, (1, 1));
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, ?));
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, ?));
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, ?));
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) > ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) > ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) > ?;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, ?);
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, ?);
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, ?);
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (?, 1, 1);
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (?, 1, 1);
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (?, 1, 1);
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d = ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d = ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d = ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d IN ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d IN ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d IN ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE v = ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE v = ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE v = ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE v IN ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE v IN ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE v IN ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE v IN (?, 1) ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE v IN (?, 1) ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE v IN (?, 1) ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE v < ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE v < ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE v < ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE s = ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE s = ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE s = ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE l CONTAINS ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE l CONTAINS ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE l CONTAINS ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE m CONTAINS KEY ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE m CONTAINS KEY ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE m CONTAINS KEY ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE m[?] = 1 ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE m[?] = 1 ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE m[?] = 1 ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE m[1] = ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE m[1] = ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE m[1] = ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE f = ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE f = ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE f = ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE f CONTAINS ? ALLOW FILTERING;
-- values unset
SELECT c, d FROM t WHERE f CONTAINS ? ALLOW FILTERING;
-- values 0x
SELECT c, d FROM t WHERE f CONTAINS ? ALLOW FILTERING;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 LIMIT ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 LIMIT ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 LIMIT ?;
-- values null
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 PER PARTITION LIMIT ?;
-- values unset
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 PER PARTITION LIMIT ?;
-- values 0x
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 PER PARTITION LIMIT ?;
-- values null
SELECT c, d FROM x WHERE v = ?;
-- values unset
SELECT c, d FROM x WHERE v = ?;
-- values 0x
SELECT c, d FROM x WHERE v = ?;
-- values null
SELECT c, d FROM x WHERE d = ?;
-- values unset
SELECT c, d FROM x WHERE d = ?;
-- values 0x
SELECT c, d FROM x WHERE d = ?;
-- values null
SELECT c, d FROM x WHERE m[?] = 1;
-- values unset
SELECT c, d FROM x WHERE m[?] = 1;
-- values 0x
SELECT c, d FROM x WHERE m[?] = 1;
-- values null
SELECT c, d FROM x WHERE m[1] = ?;
-- values unset
SELECT c, d FROM x WHERE m[1] = ?;
-- values 0x
SELECT c, d FROM x WHERE m[1] = ?;
-- values null
SELECT c, d FROM x WHERE m CONTAINS ?;
-- values unset
SELECT c, d FROM x WHERE m CONTAINS ?;
-- values 0x
SELECT c, d FROM x WHERE m CONTAINS ?;
-- values null
SELECT c, d FROM x WHERE m CONTAINS KEY ?;
-- values unset
SELECT c, d FROM x WHERE m CONTAINS KEY ?;
-- values 0x
SELECT c, d FROM x WHERE m CONTAINS KEY ?;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c = 1 AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c IN (1, 2) AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c > 1 AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND c <= 2 AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c) > (1) AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) = (1, 1) AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) IN ((1, 1), (2, 2)) AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d) >= (1, 2) AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (c, d, e) < (2, 1, 2) AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) = (1, 1) AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND (d, e) > (1, 0) AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND d > 1 AND e = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND c = 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND c IN (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND c > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND c <= 2;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND (c) > (1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND (c, d) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND (c, d) IN ((1, 1), (2, 2));
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND (c, d) >= (1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND (c, d, e) < (2, 1, 2);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND (d, e) = (1, 1);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND (d, e) > (1, 0);
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND d > 1;
SELECT c, d FROM t WHERE a = 1 AND b = 1 AND e = 1 AND e = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND token(a, b) > token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND token(a, b) >= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND token(a, b) < token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND token(a, b) <= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND token(a, b) = token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND a = 1 AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND a IN (1, 2) AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) > token(1, 1) AND a > 0 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND token(a, b) > token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND token(a, b) >= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND token(a, b) < token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND token(a, b) <= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND token(a, b) = token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND a = 1 AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND a IN (1, 2) AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) >= token(1, 1) AND a > 0 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND token(a, b) > token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND token(a, b) >= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND token(a, b) < token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND token(a, b) <= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND token(a, b) = token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND a = 1 AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND a IN (1, 2) AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) < token(1, 1) AND a > 0 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND token(a, b) > token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND token(a, b) >= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND token(a, b) < token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND token(a, b) <= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND token(a, b) = token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND a = 1 AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND a IN (1, 2) AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) <= token(1, 1) AND a > 0 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND token(a, b) > token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND token(a, b) >= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND token(a, b) < token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND token(a, b) <= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND token(a, b) = token(1, 1);
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND a = 1 AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND a IN (1, 2) AND b = 1;
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE token(a, b) = token(1, 1) AND a > 0 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND token(a, b) > token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND token(a, b) >= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND token(a, b) < token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND token(a, b) <= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND token(a, b) = token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND a = 1 AND b = 1;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND a IN (1, 2) AND b = 1;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND b = 1 AND a > 0 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND token(a, b) > token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND token(a, b) >= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND token(a, b) < token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND token(a, b) <= token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND token(a, b) = token(1, 1);
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND a = 1 AND b = 1;
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND a IN (1, 2) AND b = 1;
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a IN (1, 2) AND b = 1 AND a > 0 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND token(a, b) > token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND token(a, b) >= token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND token(a, b) < token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND token(a, b) <= token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND token(a, b) = token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND a = 1 AND b = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND a IN (1, 2) AND b = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a = 1 AND a > 0 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND token(a, b) > token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND token(a, b) >= token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND token(a, b) < token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND token(a, b) <= token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND token(a, b) = token(1, 1) ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND a = 1 AND b = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND a IN (1, 2) AND b = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND a = 1 ALLOW FILTERING;
SELECT DISTINCT a, b FROM t WHERE a > 0 AND a > 0 ALLOW FILTERING;
SELECT c, d FROM x WHERE (c, d) = (1, 1);
SELECT c, d FROM x WHERE (c, d) = (1, 1) ALLOW FILTERING;
SELECT c, d FROM x WHERE (d) = (1);
SELECT c, d FROM x WHERE (d) = (1) ALLOW FILTERING;
SELECT c, d FROM x WHERE (d) IN ((1));
SELECT c, d FROM x WHERE (d) IN ((1)) ALLOW FILTERING;
SELECT c, d FROM x WHERE (c, d) > (1, 1) AND v = 1;
SELECT c, d FROM x WHERE (c, d) > (1, 1) AND v = 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE k = 1 AND (c, d) IN ((1, 1)) AND v = 1;
SELECT c, d FROM x WHERE k = 1 AND (c, d) IN ((1, 1)) AND v = 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE k IN (1, 2) AND v = 1;
SELECT c, d FROM x WHERE k IN (1, 2) AND v = 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE v IN (1, 2);
SELECT c, d FROM x WHERE v IN (1, 2) ALLOW FILTERING;
SELECT c, d FROM x WHERE v IN (1);
SELECT c, d FROM x WHERE v IN (1) ALLOW FILTERING;
SELECT c, d FROM x WHERE v = 1 AND w = 1;
SELECT c, d FROM x WHERE v = 1 AND w = 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE v = 1 AND d = 1;
SELECT c, d FROM x WHERE v = 1 AND d = 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE v > 1;
SELECT c, d FROM x WHERE v > 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE c > 1 AND d = 1;
SELECT c, d FROM x WHERE c > 1 AND d = 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE token(k) > 0 AND v = 1;
SELECT c, d FROM x WHERE token(k) > 0 AND v = 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE token(k) < 0 AND v = 1;
SELECT c, d FROM x WHERE token(k) < 0 AND v = 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE m CONTAINS 1 AND m CONTAINS KEY 1;
SELECT c, d FROM x WHERE m CONTAINS 1 AND m CONTAINS KEY 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE m[1] = 1 AND m CONTAINS 1;
SELECT c, d FROM x WHERE m[1] = 1 AND m CONTAINS 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE m = {1: 1};
SELECT c, d FROM x WHERE m = {1: 1} ALLOW FILTERING;
SELECT c, d FROM x WHERE v = 1 ORDER BY c DESC;
SELECT c, d FROM x WHERE v = 1 ORDER BY c DESC ALLOW FILTERING;
SELECT c, d FROM x WHERE v LIKE 1;
SELECT c, d FROM x WHERE v LIKE 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE v != 1;
SELECT c, d FROM x WHERE v != 1 ALLOW FILTERING;
SELECT c, d FROM x WHERE v IS NOT NULL;
SELECT c, d FROM x WHERE v IS NOT NULL ALLOW FILTERING;
SELECT c, d FROM x WHERE expr(x_v_idx, 'a');
SELECT c, d FROM x WHERE expr(x_v_idx, 'a') ALLOW FILTERING;
SELECT c, d FROM x WHERE expr(none, 'a');
SELECT c, d FROM x WHERE expr(none, 'a') ALLOW FILTERING;
SELECT c, d FROM t WHERE du > 1d ALLOW FILTERING;
SELECT c, d FROM t WHERE u = {a: 1} ALLOW FILTERING;
SELECT c, d FROM t WHERE l = [1] ALLOW FILTERING;
SELECT c, d FROM t WHERE l > [1] ALLOW FILTERING;
SELECT c, d FROM t WHERE l CONTAINS 1 AND l = [1] ALLOW FILTERING;
SELECT c, d FROM t WHERE f CONTAINS 1 AND f = {1} ALLOW FILTERING;
SELECT c, d FROM t WHERE f = {1} AND f CONTAINS 1 ALLOW FILTERING;
SELECT c, d FROM t WHERE f > {1} AND f CONTAINS 1 ALLOW FILTERING;
SELECT c, d FROM t WHERE f IN ({1}) AND f > {1} ALLOW FILTERING;
SELECT c, d FROM t WHERE v CONTAINS 1 ALLOW FILTERING;
SELECT c, d FROM t WHERE l CONTAINS KEY 1 ALLOW FILTERING;
SELECT c, d FROM t WHERE l[0] = 1 ALLOW FILTERING;
SELECT c, d FROM t WHERE (a, b) = (1, 1) ALLOW FILTERING;
SELECT c, d FROM t WHERE (c, v) = (1, 1) ALLOW FILTERING;
SELECT c, d FROM t WHERE (d, c) = (1, 1) ALLOW FILTERING;
SELECT c, d FROM t WHERE (c, c) = (1, 1) ALLOW FILTERING;
SELECT c, d FROM t WHERE (c, e) = (1, 1) ALLOW FILTERING;
SELECT c, d FROM t WHERE (c, d) != (1, 1) ALLOW FILTERING;
SELECT c, d FROM t WHERE token(b, a) > 0 ALLOW FILTERING;
SELECT c, d FROM t WHERE token(a) > 0 ALLOW FILTERING;
SELECT c, d FROM t WHERE token(a, b, c) > 0 ALLOW FILTERING;
SELECT c, d FROM t WHERE token(a, a) > 0 ALLOW FILTERING;
SELECT c, d FROM t WHERE token(a, b) != 0 ALLOW FILTERING;
