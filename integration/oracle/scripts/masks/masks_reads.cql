--- What roles see of masked columns.
CREATE KEYSPACE o_masks_reads WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_masks_reads;
CREATE TYPE u (a int, b text);
CREATE FUNCTION hide (s text, n int) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return s == null ? "none" : s.substring(0, n);';
CREATE TABLE t (k int, c int, s int static MASKED WITH mask_replace(-1), v text MASKED WITH mask_inner(2, 1), n int MASKED WITH DEFAULT, m map<text, int> MASKED WITH mask_replace({'a': 0}), u frozen<u> MASKED WITH DEFAULT, e vector<float, 2> MASKED WITH mask_null(), w int, PRIMARY KEY (k, c));
CREATE INDEX ON t (n);
CREATE INDEX ON t (e) USING 'sai';
CREATE MATERIALIZED VIEW by_n AS SELECT k, c, n, v FROM t WHERE k IS NOT NULL AND c IS NOT NULL AND n IS NOT NULL PRIMARY KEY (n, k, c);
CREATE TABLE p (k text MASKED WITH mask_outer(1, 1), c int MASKED WITH DEFAULT, v int, PRIMARY KEY (k, c));
CREATE TABLE every (k int PRIMARY KEY, c0 ascii MASKED WITH DEFAULT, c1 bigint MASKED WITH DEFAULT, c2 blob MASKED WITH DEFAULT, c3 boolean MASKED WITH DEFAULT, c4 date MASKED WITH DEFAULT, c5 decimal MASKED WITH DEFAULT, c6 double MASKED WITH DEFAULT, c7 duration MASKED WITH DEFAULT, c8 float MASKED WITH DEFAULT, c9 inet MASKED WITH DEFAULT, c10 int MASKED WITH DEFAULT, c11 smallint MASKED WITH DEFAULT, c12 text MASKED WITH DEFAULT, c13 time MASKED WITH DEFAULT, c14 timestamp MASKED WITH DEFAULT, c15 timeuuid MASKED WITH DEFAULT, c16 tinyint MASKED WITH DEFAULT, c17 uuid MASKED WITH DEFAULT, c18 varint MASKED WITH DEFAULT, c19 list<int> MASKED WITH DEFAULT, c20 set<text> MASKED WITH DEFAULT, c21 map<int, text> MASKED WITH DEFAULT, c22 frozen<list<int>> MASKED WITH DEFAULT, c23 tuple<int, text> MASKED WITH DEFAULT, c24 u MASKED WITH DEFAULT, c25 frozen<u> MASKED WITH DEFAULT, c26 vector<float, 2> MASKED WITH DEFAULT);
CREATE TABLE counts (k int PRIMARY KEY, n counter MASKED WITH DEFAULT);
CREATE TABLE f (k int PRIMARY KEY, v text MASKED WITH hide(2), b blob MASKED WITH mask_hash('MD5'));
-- wait 1500
INSERT INTO t (k, c, s, v, n, m, u, e, w) VALUES (1, 1, 5, 'secret one', 11, {'a': 1, 'b': 2}, {a: 1, b: 'x'}, [1, 0], 1) USING TIMESTAMP 1;
INSERT INTO t (k, c, v, n, e) VALUES (1, 2, 'secret two', 12, [0, 1]) USING TIMESTAMP 2;
INSERT INTO t (k, c, w) VALUES (2, 3, 1);
INSERT INTO t (k, s) VALUES (3, 6);
INSERT INTO p (k, c, v) VALUES ('alice', 1, 1);
INSERT INTO p (k, c, v) VALUES ('alice', 3, 3);
INSERT INTO p (k, c, v) VALUES ('bob', 2, 2);
INSERT INTO every (k, c1, c12) VALUES (1, 5, 'five');
UPDATE counts SET n = n + 5 WHERE k = 1;
INSERT INTO f (k, v, b) VALUES (1, 'hidden', 0x01);
INSERT INTO f (k) VALUES (2);
DROP ROLE IF EXISTS m_plain;
CREATE ROLE m_plain WITH LOGIN = true AND PASSWORD = 'm_plain';
GRANT SELECT ON KEYSPACE o_masks_reads TO m_plain;
GRANT MODIFY ON KEYSPACE o_masks_reads TO m_plain;
DROP ROLE IF EXISTS m_tests;
CREATE ROLE m_tests WITH LOGIN = true AND PASSWORD = 'm_tests';
GRANT SELECT ON KEYSPACE o_masks_reads TO m_tests;
GRANT MODIFY ON KEYSPACE o_masks_reads TO m_tests;
DROP ROLE IF EXISTS m_sees;
CREATE ROLE m_sees WITH LOGIN = true AND PASSWORD = 'm_sees';
GRANT SELECT ON KEYSPACE o_masks_reads TO m_sees;
GRANT MODIFY ON KEYSPACE o_masks_reads TO m_sees;
GRANT SELECT_MASKED ON KEYSPACE o_masks_reads TO m_tests;
GRANT UNMASK ON KEYSPACE o_masks_reads TO m_sees;
-- login m_plain
SELECT count(*), v, n, m FROM t WHERE k = 99;
SELECT k, writetime(m['b']), ttl(u.b) FROM t WHERE k = 1;
SELECT * FROM t;
SELECT JSON * FROM t;
SELECT v FROM t;
SELECT v AS x, v, n FROM t;
SELECT k, c, s FROM t;
SELECT DISTINCT k, s FROM t;
SELECT count(v), count(n), max(n), min(v), sum(n), avg(n) FROM t;
SELECT n + 1, -n, cast(n AS text), to_json(v), text_as_blob(v) FROM t;
SELECT [n, c], {v: n}, (v, n) FROM t;
SELECT m['a'], m['a'..'b'], u.b, map_keys(m), collection_count(m) FROM t;
SELECT writetime(v), ttl(v), maxwritetime(m) FROM t;
SELECT mask_null(v), mask_inner(v, 0, 0) FROM t;
SELECT (text) v FROM t;
SELECT k, c, max(n) FROM t GROUP BY k, c;
SELECT * FROM t WHERE k IN (1, 2) ORDER BY c DESC;
SELECT v FROM t WHERE k = 1 AND c = 1;
SELECT k FROM t WHERE v = 'secret one' ALLOW FILTERING;
SELECT k FROM t WHERE n = 11;
SELECT k FROM t WHERE n > 11 ALLOW FILTERING;
SELECT k FROM t WHERE m CONTAINS 1 ALLOW FILTERING;
SELECT k FROM t WHERE m['a'] = 1 ALLOW FILTERING;
SELECT k FROM t WHERE s = 5 ALLOW FILTERING;
SELECT k, e FROM t ORDER BY e ANN OF [1, 0] LIMIT 2;
SELECT * FROM by_n;
SELECT * FROM by_n WHERE n = 11;
SELECT * FROM p;
SELECT token(k) FROM p;
SELECT * FROM p WHERE k = 'alice';
SELECT * FROM p WHERE token(k) > 0;
SELECT * FROM p WHERE c > 0 ALLOW FILTERING;
SELECT k, c, count(*) FROM p GROUP BY k, c;
SELECT c FROM p WHERE k IN ('alice', 'bob') ORDER BY c;
SELECT * FROM every;
SELECT JSON * FROM every;
SELECT * FROM counts;
SELECT * FROM f;
-- page 1
SELECT * FROM p;
-- page 1
SELECT * FROM by_n;

-- login m_tests
SELECT * FROM t;
SELECT JSON * FROM t;
SELECT v FROM t;
SELECT v AS x, v, n FROM t;
SELECT k, c, s FROM t;
SELECT DISTINCT k, s FROM t;
SELECT count(v), count(n), max(n), min(v), sum(n), avg(n) FROM t;
SELECT n + 1, -n, cast(n AS text), to_json(v), text_as_blob(v) FROM t;
SELECT [n, c], {v: n}, (v, n) FROM t;
SELECT m['a'], m['a'..'b'], u.b, map_keys(m), collection_count(m) FROM t;
SELECT writetime(v), ttl(v), maxwritetime(m) FROM t;
SELECT mask_null(v), mask_inner(v, 0, 0) FROM t;
SELECT (text) v FROM t;
SELECT k, c, max(n) FROM t GROUP BY k, c;
SELECT * FROM t WHERE k IN (1, 2) ORDER BY c DESC;
SELECT v FROM t WHERE k = 1 AND c = 1;
SELECT k FROM t WHERE v = 'secret one' ALLOW FILTERING;
SELECT k FROM t WHERE n = 11;
SELECT k FROM t WHERE n > 11 ALLOW FILTERING;
SELECT k FROM t WHERE m CONTAINS 1 ALLOW FILTERING;
SELECT k FROM t WHERE m['a'] = 1 ALLOW FILTERING;
SELECT k FROM t WHERE s = 5 ALLOW FILTERING;
SELECT k, e FROM t ORDER BY e ANN OF [1, 0] LIMIT 2;
SELECT * FROM by_n;
SELECT * FROM by_n WHERE n = 11;
SELECT * FROM p;
SELECT token(k) FROM p;
SELECT * FROM p WHERE k = 'alice';
SELECT * FROM p WHERE token(k) > 0;
SELECT * FROM p WHERE c > 0 ALLOW FILTERING;
SELECT k, c, count(*) FROM p GROUP BY k, c;
SELECT c FROM p WHERE k IN ('alice', 'bob') ORDER BY c;
SELECT * FROM every;
SELECT JSON * FROM every;
SELECT * FROM counts;
SELECT * FROM f;
-- page 1
SELECT * FROM p;
-- page 1
SELECT * FROM by_n;

-- login m_sees
SELECT * FROM t;
SELECT JSON * FROM t;
SELECT v FROM t;
SELECT v AS x, v, n FROM t;
SELECT k, c, s FROM t;
SELECT DISTINCT k, s FROM t;
SELECT count(v), count(n), max(n), min(v), sum(n), avg(n) FROM t;
SELECT n + 1, -n, cast(n AS text), to_json(v), text_as_blob(v) FROM t;
SELECT [n, c], {v: n}, (v, n) FROM t;
SELECT m['a'], m['a'..'b'], u.b, map_keys(m), collection_count(m) FROM t;
SELECT writetime(v), ttl(v), maxwritetime(m) FROM t;
SELECT mask_null(v), mask_inner(v, 0, 0) FROM t;
SELECT (text) v FROM t;
SELECT k, c, max(n) FROM t GROUP BY k, c;
SELECT * FROM t WHERE k IN (1, 2) ORDER BY c DESC;
SELECT v FROM t WHERE k = 1 AND c = 1;
SELECT k FROM t WHERE v = 'secret one' ALLOW FILTERING;
SELECT k FROM t WHERE n = 11;
SELECT k FROM t WHERE n > 11 ALLOW FILTERING;
SELECT k FROM t WHERE m CONTAINS 1 ALLOW FILTERING;
SELECT k FROM t WHERE m['a'] = 1 ALLOW FILTERING;
SELECT k FROM t WHERE s = 5 ALLOW FILTERING;
SELECT k, e FROM t ORDER BY e ANN OF [1, 0] LIMIT 2;
SELECT * FROM by_n;
SELECT * FROM by_n WHERE n = 11;
SELECT * FROM p;
SELECT token(k) FROM p;
SELECT * FROM p WHERE k = 'alice';
SELECT * FROM p WHERE token(k) > 0;
SELECT * FROM p WHERE c > 0 ALLOW FILTERING;
SELECT k, c, count(*) FROM p GROUP BY k, c;
SELECT c FROM p WHERE k IN ('alice', 'bob') ORDER BY c;
SELECT * FROM every;
SELECT JSON * FROM every;
SELECT * FROM counts;
SELECT * FROM f;
-- page 1
SELECT * FROM p;
-- page 1
SELECT * FROM by_n;
-- login m_plain
UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF w = 9;
UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF v = 'guess';
INSERT INTO t (k, c) VALUES (1, 1) IF NOT EXISTS;
BEGIN BATCH UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF n > 11; APPLY BATCH;
UPDATE p SET v = 3 WHERE k = 'bob' AND c = 2 IF v = 0;
UPDATE p SET v = 2 WHERE k = 'bob' AND c = 2;
-- login m_tests
UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF w = 9;
UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF v = 'guess';
INSERT INTO t (k, c) VALUES (1, 1) IF NOT EXISTS;
BEGIN BATCH UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF n > 11; APPLY BATCH;
UPDATE p SET v = 3 WHERE k = 'bob' AND c = 2 IF v = 0;
UPDATE p SET v = 2 WHERE k = 'bob' AND c = 2;
-- login m_sees
UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF w = 9;
UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF v = 'guess';
INSERT INTO t (k, c) VALUES (1, 1) IF NOT EXISTS;
BEGIN BATCH UPDATE t SET w = 2 WHERE k = 1 AND c = 1 IF n > 11; APPLY BATCH;
UPDATE p SET v = 3 WHERE k = 'bob' AND c = 2 IF v = 0;
UPDATE p SET v = 2 WHERE k = 'bob' AND c = 2;
-- login m_plain
-- prepare as early
SELECT w FROM t WHERE k = 1;
-- execute early
-- as cassandra
ALTER TABLE t ALTER w MASKED WITH mask_replace(99);
-- prepare as early
SELECT w FROM t WHERE k = 1;
-- execute early
-- as cassandra
GRANT UNMASK ON t TO m_plain;
-- execute early
SELECT * FROM by_n;
-- as cassandra
REVOKE UNMASK ON t FROM m_plain;
-- execute early
ALTER TABLE t ALTER w DROP MASKED;
--- The permissions on functions.
SELECT hide(v, 1) FROM f;
CREATE FUNCTION own (a int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return a;';
DROP FUNCTION hide;
-- as cassandra
GRANT EXECUTE ON FUNCTION hide(text, int) TO m_plain;
SELECT hide(v, 1) FROM f;
-- as cassandra
GRANT CREATE ON ALL FUNCTIONS IN KEYSPACE o_masks_reads TO m_plain;
CREATE FUNCTION own (a int, b int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return b;';
CREATE AGGREGATE last (int) SFUNC own STYPE int;
SELECT own(k, k) FROM f;
SELECT last(k) FROM f;
CREATE OR REPLACE FUNCTION hide (s text, n int) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return s;';
-- as m_tests
SELECT last(k) FROM f;
-- as cassandra
GRANT EXECUTE ON FUNCTION last(int) TO m_tests;
-- as m_tests
SELECT last(k) FROM f;
-- as m_tests
INSERT INTO f (k) VALUES (own(1, 2));
-- login cassandra
LIST ALL PERMISSIONS OF m_plain;
DROP AGGREGATE last;
LIST ALL PERMISSIONS OF m_tests;
DROP ROLE m_plain;
DROP ROLE m_tests;
DROP ROLE m_sees;
