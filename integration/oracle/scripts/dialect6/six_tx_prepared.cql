--- Transactions with markers.
CREATE KEYSPACE o_six_tx_prepared WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_six_tx_prepared;
CREATE TABLE t (k int, c int, s int static, v int, w text, PRIMARY KEY (k, c)) WITH transactional_mode = 'full';
CREATE TABLE a (k int PRIMARY KEY, n int, t text, g bigint) WITH transactional_mode = 'mixed_reads';
CREATE TYPE u (a int, b text);
CREATE TABLE z (k int PRIMARY KEY, n int, l list<int>, s set<text>, m map<text, int>, u u, fl frozen<list<int>>, fs frozen<set<text>>, fm frozen<map<text, int>>, fu frozen<u>, p tuple<int, text>, d duration) WITH transactional_mode = 'full';
INSERT INTO t (k, c, s, v, w) VALUES (1, 1, 7, 10, 'a');
INSERT INTO t (k, c, v) VALUES (1, 2, 20);
INSERT INTO t (k, c, v, w) VALUES (2, 1, 30, 'b');
INSERT INTO t (k, s) VALUES (3, 9);
INSERT INTO a (k, n, t, g) VALUES (1, 100, 'one', 5);
INSERT INTO a (k, n) VALUES (2, 50);
INSERT INTO z (k, n, l, s, m, u, fl, fs, fm, fu, p, d) VALUES (1, 1, [1, 2, 3], {'a', 'b'}, {'a': 1, 'b': 2}, {a: 1, b: 'x'}, [4, 5], {'c'}, {'c': 3}, {a: 2, b: 'y'}, (1, 'p'), 1h);
-- prepare
BEGIN TRANSACTION SELECT * FROM a WHERE k = 1; COMMIT TRANSACTION;
-- prepare
-- values 1
BEGIN TRANSACTION SELECT * FROM a WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 1
BEGIN TRANSACTION SELECT * FROM o_six_tx_prepared.a WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values [1, 2]
BEGIN TRANSACTION SELECT n FROM a WHERE k IN ?; COMMIT TRANSACTION;
-- prepare
-- values 1, 1
BEGIN TRANSACTION SELECT v FROM t WHERE k = ? LIMIT ?; COMMIT TRANSACTION;
-- prepare
-- values null
BEGIN TRANSACTION SELECT * FROM a WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values unset
BEGIN TRANSACTION SELECT * FROM a WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 1, 2
BEGIN TRANSACTION LET x = (SELECT * FROM t WHERE k = ? AND c = ?); SELECT x.v, x.w; COMMIT TRANSACTION;
-- prepare
-- values 1, 1
BEGIN TRANSACTION LET x = (SELECT * FROM t WHERE k = ? LIMIT ?); SELECT x.v; COMMIT TRANSACTION;
-- prepare
-- values 1, 2
BEGIN TRANSACTION LET x = (SELECT * FROM t WHERE k = ? LIMIT ?); SELECT x.v; COMMIT TRANSACTION;
-- prepare
-- values 1, unset
BEGIN TRANSACTION LET x = (SELECT * FROM t WHERE k = ? LIMIT ?); SELECT x.v; COMMIT TRANSACTION;
-- prepare
-- values [1, 2]
BEGIN TRANSACTION LET x = (SELECT * FROM a WHERE k IN ?); SELECT x.n; COMMIT TRANSACTION;
-- prepare
-- values 1, 2
BEGIN TRANSACTION LET x = (SELECT * FROM a WHERE k = ?); LET y = (SELECT * FROM a WHERE k = ?); SELECT x.n, y.n; COMMIT TRANSACTION;
-- prepare
-- values 1, 2
BEGIN TRANSACTION LET x = (SELECT * FROM a WHERE k = ?); LET y = (SELECT * FROM t WHERE k = ? AND c = 1); SELECT x.n, y.v; COMMIT TRANSACTION;
-- prepare
-- values 5, 3
BEGIN TRANSACTION UPDATE a SET n = ? WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values unset, 3
BEGIN TRANSACTION UPDATE a SET n = ? WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 2, 3
BEGIN TRANSACTION UPDATE a SET n += ? WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values unset, 3
BEGIN TRANSACTION UPDATE a SET n += ? WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 4, 'four'
BEGIN TRANSACTION INSERT INTO a (k, t) VALUES (?, ?); COMMIT TRANSACTION;
-- prepare
-- values '{"k": 5}'
BEGIN TRANSACTION INSERT INTO a JSON ?; COMMIT TRANSACTION;
-- prepare
-- values 5
BEGIN TRANSACTION DELETE FROM a WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 1, 5
BEGIN TRANSACTION SELECT n FROM a WHERE k = ?; DELETE FROM a WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 5
BEGIN TRANSACTION SELECT n FROM a WHERE k = 1; DELETE FROM a WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 1
BEGIN TRANSACTION SELECT n FROM a WHERE k = ?; DELETE FROM a WHERE k = 5; COMMIT TRANSACTION;
-- prepare
-- values 5
BEGIN TRANSACTION DELETE FROM a WHERE k = 6; DELETE FROM a WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 5, 5
BEGIN TRANSACTION DELETE FROM a WHERE k = ?; DELETE FROM t WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 1, 5
BEGIN TRANSACTION LET x = (SELECT * FROM t WHERE k = ? LIMIT 1); DELETE FROM a WHERE k = ?; COMMIT TRANSACTION;
SELECT * FROM a WHERE k IN (1, 2, 3, 4);
-- prepare as move
BEGIN TRANSACTION LET x = (SELECT n FROM a WHERE k = :source); SELECT x.n; IF x.n >= :amount THEN UPDATE a SET n -= :amount WHERE k = :source; UPDATE a SET n += :amount WHERE k = :target; END IF COMMIT TRANSACTION;
-- values 1, 60, 60, 1, 60, 2
-- execute move
-- values 1, 60, 60, 1, 60, 2
-- execute move
-- skip-metadata
-- values 1, 1, 1, 1, 1, 2
-- execute move
-- protocol 4
-- prepare
-- values 1, 1, 1
BEGIN TRANSACTION LET x = (SELECT n FROM a WHERE k = ?); SELECT x.n; IF ? < x.n THEN UPDATE a SET n -= 1 WHERE k = ?; END IF COMMIT TRANSACTION;
SELECT * FROM a WHERE k IN (1, 2, 3, 4);
-- prepare
-- values null
BEGIN TRANSACTION LET a = (SELECT * FROM a WHERE k = 1); IF a.n = ? THEN DELETE FROM a WHERE k = 8; END IF COMMIT TRANSACTION;
-- prepare
-- values unset
BEGIN TRANSACTION LET a = (SELECT * FROM a WHERE k = 1); IF a.n = ? THEN DELETE FROM a WHERE k = 8; END IF COMMIT TRANSACTION;
-- prepare
-- values 0x00
BEGIN TRANSACTION LET a = (SELECT * FROM a WHERE k = 1); IF a.n = ? THEN DELETE FROM a WHERE k = 8; END IF COMMIT TRANSACTION;
-- prepare
-- values 1
BEGIN TRANSACTION LET a = (SELECT * FROM a WHERE k = 1); IF a.k = ? THEN UPDATE a SET n = 4 WHERE k = 4; END IF COMMIT TRANSACTION;
-- prepare
-- values 'a', 1
BEGIN TRANSACTION LET z = (SELECT * FROM z WHERE k = 1); IF z.m[?] = ? THEN UPDATE a SET g = 4 WHERE k = 4; END IF COMMIT TRANSACTION;
-- prepare
-- values 1, [1, 2, 3]
BEGIN TRANSACTION LET z = (SELECT * FROM z WHERE k = 1); IF z.u.a = ? AND z.l = ? THEN UPDATE a SET g += 1 WHERE k = 4; END IF COMMIT TRANSACTION;
-- prepare
-- values 'b'
BEGIN TRANSACTION LET z = (SELECT * FROM z WHERE k = 1); SELECT z.m[?]; COMMIT TRANSACTION;
-- prepare
-- values unset
BEGIN TRANSACTION LET z = (SELECT * FROM z WHERE k = 1); SELECT z.m[?]; COMMIT TRANSACTION;
-- prepare
-- values 'b', 8
BEGIN TRANSACTION LET z = (SELECT * FROM z WHERE k = 1); UPDATE a SET n = z.m[?] WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 'k', 8
BEGIN TRANSACTION LET z = (SELECT * FROM z WHERE k = 1); UPDATE z SET m[?] = z.n WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values [9], 1
BEGIN TRANSACTION UPDATE z SET l += ? WHERE k = ?; COMMIT TRANSACTION;
-- prepare
-- values 0, 7, 1
BEGIN TRANSACTION UPDATE z SET l[?] = ? WHERE k = ?; COMMIT TRANSACTION;
SELECT * FROM a WHERE k IN (1, 2, 3, 4);
SELECT l, m FROM z WHERE k = 1;
-- values int:1
BEGIN TRANSACTION SELECT n FROM a WHERE k = ?; COMMIT TRANSACTION;
BEGIN TRANSACTION SELECT n FROM a WHERE k = ?; COMMIT TRANSACTION;
-- prepare as all
BEGIN TRANSACTION SELECT * FROM a WHERE k = 1; COMMIT TRANSACTION;
-- prepare
BEGIN TRANSACTION SELECT * FROM a; COMMIT TRANSACTION;
-- prepare
BEGIN TRANSACTION LET a = (SELECT * FROM a WHERE k = 1); SELECT a.nope; COMMIT TRANSACTION;
