--- Rare restrictions, groups and pages, traced requests, and statements on virtual tables.
CREATE KEYSPACE o_branches_reads WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_reads;
CREATE TYPE ut (a int, b text);
CREATE TABLE t (k int, c int, d int, ts timestamp, v int, s int static, l list<int>, m map<int, int>, fm frozen<map<int, int>>, fs frozen<set<int>>, sm map<int, int> static, PRIMARY KEY (k, c, d));
INSERT INTO t (k, c, d, v, s, l, m, fm, fs, sm) VALUES (1, 1, 1, 1, 1, [1], {1: 1, 2: 2}, {1: 1}, {1}, {1: 1});
INSERT INTO t (k, c, d, v, m, fm) VALUES (1, 1, 2, 2, {1: 2}, {2: 2});
UPDATE t SET m[3] = 3 WHERE k = 1 AND c = 2 AND d = 1;
INSERT INTO t (k, c, d) VALUES (1, 3, 1);
INSERT INTO t (k, s) VALUES (2, 2);
INSERT INTO t (k, c, d, v) VALUES (3, 1, 1, 3);
INSERT INTO t (k, c, d, v) VALUES (3, 2, 1, 3);
DELETE FROM t WHERE k = 3 AND c = 2 AND d = 1;
INSERT INTO t (k, s) VALUES (4, 4);
DELETE s FROM t WHERE k = 4;
SELECT k, c FROM t WHERE (d) IN ((1), (3)) ALLOW FILTERING;
SELECT k, c FROM t WHERE (c, d) IN ((1, 1)) ALLOW FILTERING;
SELECT k, c FROM t WHERE (c, d) IN ((1, 1)) AND v = 1 ALLOW FILTERING;
SELECT c FROM t WHERE k = 1 AND (c, d) IN ((1, null));
-- values null
SELECT c FROM t WHERE k = 1 AND (c, d) IN ((1, ?));
-- values unset
SELECT c FROM t WHERE k = 1 AND (c, d) IN ((1, ?));
-- values 0x
SELECT c FROM t WHERE k = 1 AND (c, d) IN ((1, ?));
SELECT c FROM t WHERE k = 1 AND (c, d) > (1, 1) AND c IN (1, 2);
SELECT c FROM t WHERE k = 1 AND (c, d) > (1, 1) AND d CONTAINS 1;
SELECT c FROM t WHERE k = 1 AND c IN (1, 2) AND (c, d) > (1, 1);
SELECT c FROM t WHERE k = 1 AND c IN (1, 2) AND d > 2 AND d < 1;
SELECT c FROM t WHERE c > 2 AND c < 1 ALLOW FILTERING;
SELECT c FROM t WHERE c IN () ALLOW FILTERING;
SELECT k FROM t WHERE token(k) > token(1) AND token(k) < token(3) AND k = 2;
SELECT k FROM t WHERE token(k) >= token(1) AND k IN (1, 2) AND token(k) <= token(2);
SELECT k FROM t WHERE k > 0 AND token(k) >= token(1) ALLOW FILTERING;
SELECT c FROM t WHERE fm[1] = 1 ALLOW FILTERING;
SELECT k, c FROM t WHERE sm[1] = 1 AND m[1] = 2 ALLOW FILTERING;
SELECT k, c FROM t WHERE m[1] = 1 AND m[1] = 1 AND m[2] = 2 AND m CONTAINS 1 ALLOW FILTERING;
SELECT k, c FROM t WHERE fm CONTAINS KEY 1 ALLOW FILTERING;
SELECT k, c FROM t WHERE fm CONTAINS 2 AND fs CONTAINS 1 ALLOW FILTERING;
SELECT c FROM t WHERE m[1] > 1 ALLOW FILTERING;
SELECT c FROM t WHERE m[1] LIKE 'a' ALLOW FILTERING;
SELECT c FROM t WHERE l[0] = 1 ALLOW FILTERING;
SELECT c FROM t WHERE expr(other.nope, 'a');
SELECT c FROM t WHERE k = 1 AND (c) IN ((1), (2)) AND (d) IN ((1)) AND v = 1 ALLOW FILTERING;
SELECT c FROM t WHERE k = 1 AND (c, d) > (1, 1) AND c = 1;
SELECT c FROM t WHERE k = 1 AND c = 1 AND (c, d) > (1, 1);
-- values 0x000000010000000c0000000400000001ffffffff
SELECT c FROM t WHERE k = 1 AND (c, d) IN ?;
-- values 0x00000001000000080000000400000001
SELECT c FROM t WHERE k = 1 AND (c, d) IN ?;
-- values tuple<int, int, int>:(1, 1, 1)
SELECT c FROM t WHERE k = 1 AND (c, d) = ?;
SELECT c FROM t WHERE k = 1 AND (c, d) = (1, 'a');
SELECT k, c FROM t WHERE sm[1] = 1 AND c = 1 ALLOW FILTERING;
SELECT k, c FROM t WHERE fs CONTAINS 1 AND fm CONTAINS KEY 9 ALLOW FILTERING;
SELECT s FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT c FROM t WHERE k = ?;
-- values unset
SELECT c FROM t WHERE k = ?;
-- values 0x00*65536
SELECT c FROM t WHERE k = ?;
DELETE FROM t WHERE k = 9 AND c IN (1, 2);
DELETE v FROM t WHERE k = 9 AND c > 1;
DELETE s FROM t WHERE k = 9 AND c > 1;
DELETE s, v FROM t WHERE k = 9 AND c > 1;
DELETE v FROM t WHERE k = 9 AND c = 1 IF v = 1;
DELETE FROM t WHERE k IN (8, 9) AND c = 1 AND d = 1 IF v = 1;
DELETE FROM t WHERE token(k) = 1 AND c = 1 AND d = 1 IF v = 1;
INSERT INTO t (k, s) VALUES (9, 1) IF NOT EXISTS USING TIMESTAMP 1;
INSERT INTO t JSON '{"k": 9, "s": 9}' DEFAULT UNSET;
INSERT INTO t JSON '{"k": 9, "v": 9}' DEFAULT UNSET;
-- values text:'{"k": 9, "c": 1, "d": 1}'
INSERT INTO t JSON ? DEFAULT UNSET;
INSERT INTO t VALUES (1);
BEGIN BATCH UPDATE t SET v = 1 WHERE k IN (9) AND c = 1 AND d = 1 IF v = null APPLY BATCH;
BEGIN BATCH UPDATE t SET v = 1 WHERE k IN (8, 9) AND c = 1 AND d = 1 UPDATE t SET v = 2 WHERE k = 9 AND c = 1 AND d = 1 IF v = 5 APPLY BATCH;
-- prepare
-- hide [0-9a-f]{32}
BEGIN BATCH APPLY BATCH;
DELETE FROM t WHERE k = 9;
CREATE TABLE two (a int, b frozen<list<int>>, c frozen<list<int>>, PRIMARY KEY ((a, b), c)) WITH gc_grace_seconds = 0;
CREATE TABLE zero (k int PRIMARY KEY, v int) WITH gc_grace_seconds = 0;
-- mask warnings
BEGIN BATCH INSERT INTO two (a, b, c) VALUES (1, [1], [1]) INSERT INTO zero (k) VALUES (1) APPLY BATCH;
BEGIN BATCH INSERT INTO zero (k) VALUES (1) IF NOT EXISTS INSERT INTO system_distributed.view_build_status (keyspace_name, view_name, host_id) VALUES ('a', 'b', 11111111-1111-4111-8111-111111111111) APPLY BATCH;
SELECT a FROM two WHERE a = 1 AND token(a, b) > 0 ALLOW FILTERING;
SELECT a FROM two WHERE b CONTAINS 1 AND token(a, b) > -9223372036854775807 ALLOW FILTERING;
SELECT a FROM two WHERE a = 1 AND b = [1] AND c CONTAINS 1;
SELECT a FROM two WHERE a = 1 AND b = [1] AND c CONTAINS 1 ALLOW FILTERING;
CREATE INDEX ON two (FULL(b));
-- wait 500
SELECT a FROM two WHERE b = [1] AND c CONTAINS 1;
DELETE FROM two WHERE a = 1 AND c = [1] IF EXISTS;
--- The order across partitions, with an empty clustering value.
-- values 0x
INSERT INTO t (k, c, d) VALUES (5, ?, 1);
SELECT k, c, s FROM t WHERE k IN (1, 2, 5) ORDER BY c;
SELECT k, c, s FROM t WHERE k IN (2, 3, 5) ORDER BY c DESC, d DESC;
INSERT INTO t (k, s) VALUES (6, 6);
SELECT k, c, s FROM t WHERE k IN (2, 3, 6) ORDER BY c;
--- Groups and pages.
SELECT * FROM t GROUP BY k;
-- page 1
SELECT k, c, count(*) FROM t GROUP BY k, c PER PARTITION LIMIT 1;
-- page 1
SELECT k, s, count(*) FROM t WHERE k IN (1, 2, 3, 4, 6) GROUP BY k, c LIMIT 5;
-- page 2
SELECT k, count(*) FROM t WHERE k IN (2, 3, 4, 6) GROUP BY k LIMIT 2;
-- page 1
SELECT k, c, d FROM t WHERE k = 1 AND (c, d) IN ((1, 1), (1, 2), (3, 1)) ORDER BY c DESC;
-- page 1
SELECT k, c FROM t WHERE token(k) >= token(1) AND token(k) <= token(1) PER PARTITION LIMIT 1;
-- page 1
SELECT DISTINCT k, s FROM t WHERE token(k) >= token(1) AND token(k) <= token(2);
-- page 1
SELECT k, c FROM t WHERE token(k) >= token(1) AND token(k) < token(3);
-- page 1
SELECT k, c FROM t WHERE token(k) > token(5) AND token(k) < token(3);
-- protocol 3
-- page 1
SELECT k, c, d, m FROM t;
-- protocol 3
-- page 1
SELECT k, c, d FROM t WHERE k IN (1, 2, 5);
-- protocol 3
-- page 1
SELECT k FROM zero;
-- protocol 4
-- page 1
-- pages 1
-- save four
SELECT c, d FROM t WHERE k = 1;
-- protocol 3
-- page 2
-- resume four
SELECT c, d FROM t WHERE k = 1;
CREATE TABLE g (k int, tm time, ts timestamp, s int static, v int, PRIMARY KEY (k, tm, ts));
INSERT INTO g (k, s) VALUES (1, 1);
INSERT INTO g (k, tm, ts, v) VALUES (2, '10:10:00', '2020-01-01', 1);
-- values 0x
INSERT INTO g (k, tm, ts, v) VALUES (2, '10:50:00', ?, 2);
INSERT INTO g (k, tm, ts, v) VALUES (2, '10:50:00', '2020-01-02', 3);
INSERT INTO g (k, tm, ts, v) VALUES (2, '11:00:00', '2020-01-02', 4);
INSERT INTO g (k, s) VALUES (3, 3);
SELECT k, floor(tm, 1h), sum(v) FROM g GROUP BY k, floor(tm, 1h);
-- page 1
SELECT k, floor(tm, 1h), sum(v) FROM g GROUP BY k, floor(tm, 1h);
SELECT k, sum(v) FROM g GROUP BY k, tm, floor(ts, 1d);
-- page 1
SELECT k, sum(v) FROM g GROUP BY k, tm, floor(ts, 1d, '2019-01-01');
SELECT k FROM g GROUP BY k, floor(tm, null);
SELECT k FROM g GROUP BY k, tm, floor((timestamp)'2020-01-01', 1d, ts);
SELECT k FROM g GROUP BY k, tm, floor(ts, 1d, to_timestamp(max_timeuuid(k)));
SELECT floor((time)null, 1h), floor(tm, null) FROM g WHERE k = 1;
CREATE TABLE dense (k int, c int, v int, PRIMARY KEY (k, c)) WITH COMPACT STORAGE;
BEGIN UNLOGGED BATCH INSERT INTO dense (k, c, v) VALUES (1, 1, 1) INSERT INTO dense (k, c) VALUES (1, 2) INSERT INTO dense (k, c, v) VALUES (1, 3, 3) APPLY BATCH;
-- protocol 3
-- page 1
SELECT * FROM dense;
SELECT c FROM dense WHERE v <= 1 ALLOW FILTERING;
--- Filters at a level that needs a second replica.
CREATE KEYSPACE o_branches_reads_2 WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2};
CREATE TABLE o_branches_reads_2.t (k int, c int, v int, w int, x int, s int static, PRIMARY KEY (k, c));
CREATE INDEX ON o_branches_reads_2.t (v) USING 'sai';
CREATE INDEX ON o_branches_reads_2.t (w) USING 'sai';
-- wait 500
-- consistency QUORUM
SELECT c FROM o_branches_reads_2.t WHERE k = 1 AND v = 1 AND w = 1;
-- consistency QUORUM
SELECT c FROM o_branches_reads_2.t WHERE k = 1 AND token(k) >= token(1) AND v = 1 AND w = 1;
-- consistency QUORUM
SELECT c FROM o_branches_reads_2.t WHERE k = 1 AND v > 1 AND v < 5;
-- consistency QUORUM
SELECT c FROM o_branches_reads_2.t WHERE c = 1 AND v = 1 AND x = 1 ALLOW FILTERING;
-- consistency QUORUM
SELECT c FROM o_branches_reads_2.t WHERE s = 1 AND x = 1 ALLOW FILTERING;
-- consistency QUORUM
SELECT c FROM o_branches_reads_2.t WHERE s = 1 ALLOW FILTERING;
-- consistency QUORUM
SELECT k FROM t WHERE v = 1 AND s = 1 ALLOW FILTERING;
--- Paging states that are made up.
-- protocol 3
-- page 5
-- resume 0x00
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x00
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x0400
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x0400
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x04000000010001
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x04000000010001
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x0400000001f0ffffffff00
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x0400000001f0ffffffff00
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x040000000100f0ffffffff00
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x040000000100f0ffffffff00
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x04000000010001f0ffffffff
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x04000000010001f0ffffffff
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x040000000100f1000000000100
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x040000000100f1000000000100
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0xf07fffffff
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0xf07fffffff
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x0004000000010000
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x0004000000010000
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x000400000001000000000005
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x000400000001000000000005
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x0004000000010000ffffffff
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x0004000000010000ffffffff
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x000400000001000000000005ffffffff
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x000400000001000000000005ffffffff
SELECT k, c FROM t WHERE k = 1;
-- protocol 3
-- page 5
-- resume 0x00040000000100000000000500000005
SELECT k, c FROM t WHERE k = 1;
-- protocol 5
-- page 5
-- resume 0x00040000000100000000000500000005
SELECT k, c FROM t WHERE k = 1;
--- A trace prints each bound value.
CREATE TABLE v (k int PRIMARY KEY, l list<text>, s set<int>, m map<int, text>, u frozen<ut>, p tuple<int, text>, e vector<int, 2>, b blob, d duration);
-- prepare as all
INSERT INTO v (k, l, s, m, u, p, e, b, d) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?);
-- trace
-- values 1, ['a', 'b'], {1, 2}, {1: 'a', 2: 'b'}, (1, 'a'), (1, 'a'), [1, 2], 0x00*600, 1/2/3
-- execute all
-- trace
-- values 2, [], {}, {}, (null, 'a'), (null, 'a'), null, 0x, -1/0/0
-- execute all
-- trace
-- values 3, null, null, null, null, null, unset, null, null
-- execute all
-- trace
-- values 4, unset, unset, unset, (1), (1), unset, unset, unset
-- execute all
-- trace
-- values 5, null, null, null, 0x, 0x, null, null, null
-- execute all
-- trace
-- page 2
-- serial LOCAL_SERIAL
-- prepare
SELECT k, l, s, m, u, p, e, d FROM v WHERE k IN (1, 2, 3, 4, 5);
-- trace
-- page 2
SELECT k, m[1], m[2..], m[..1] FROM t WHERE k = 1 AND m[1] = 1 AND fs CONTAINS 1 PER PARTITION LIMIT 2 LIMIT 3 ALLOW FILTERING;
-- trace
SELECT k, count(*) FROM t GROUP BY k, c PER PARTITION LIMIT 2 LIMIT 3;
-- trace
SELECT nope FROM t;
-- trace
-- serial LOCAL_SERIAL
-- batch logged
INSERT INTO v (k) VALUES (6);
-- end
-- skip-metadata
INSERT INTO v (k) VALUES (7);
--- Virtual tables.
SELECT name FROM system_views.settings WHERE value = 'no such value';
SELECT name FROM system_views.settings WHERE name > 'zzz';
SELECT keyspace_name FROM system_views.sstable_tasks WHERE table_name = 'nope';
BEGIN UNLOGGED BATCH UPDATE system_views.settings SET value = 'a' WHERE name = 'nope' UPDATE system_views.settings SET value = 'b' WHERE name = 'nope' APPLY BATCH;
DROP TABLE system_views.settings;
