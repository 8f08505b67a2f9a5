--- User functions and aggregates with rare signatures, and with a user type that changes.
CREATE KEYSPACE o_branches_functions WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_functions;
CREATE TYPE ut (a int);
CREATE TABLE t (k int, c int, v int, u frozen<ut>, PRIMARY KEY (k, c));
INSERT INTO t (k, c, v, u) VALUES (1, 1, 1, {a: 1});
INSERT INTO t (k, c, v, u) VALUES (1, 2, 2, {a: 2});
CREATE FUNCTION seven() CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return 7;';
CREATE FUNCTION plus(a int, b int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS 'return a + b;';
CREATE OR REPLACE FUNCTION seven() RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS 'return 7;';
CREATE FUNCTION keep(s ut, u ut) CALLED ON NULL INPUT RETURNS ut LANGUAGE java AS 'return u;';
CREATE FUNCTION field(s ut) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return s == null ? null : s.getInt("a");';
CREATE FUNCTION tiny(a tinyint) CALLED ON NULL INPUT RETURNS tinyint LANGUAGE java AS 'return (byte) 1;';
CREATE FUNCTION half(a float) RETURNS NULL ON NULL INPUT RETURNS float LANGUAGE java AS 'return a / 2;';
CREATE FUNCTION half(a double) RETURNS NULL ON NULL INPUT RETURNS double LANGUAGE java AS 'return a / 2;';
CREATE AGGREGATE last(ut) SFUNC keep STYPE ut;
CREATE AGGREGATE last_field(ut) SFUNC keep STYPE ut FINALFUNC field INITCOND {a: 0};
CREATE AGGREGATE total(int) SFUNC plus STYPE int INITCOND 0;
CREATE OR REPLACE AGGREGATE total(int) SFUNC plus STYPE int INITCOND 0;
CREATE AGGREGATE x(frozen<ut>) SFUNC keep STYPE ut;
CREATE AGGREGATE x(int) SFUNC plus STYPE int FINALFUNC nope INITCOND 0;
CREATE AGGREGATE nope.x(int) SFUNC plus STYPE int INITCOND 0;
SELECT seven(), plus(seven(), v), tiny(null), half((float)1), half((double)1) FROM t WHERE k = 1;
-- protocol 3
SELECT seven(), plus(1, 2), plus(c, 2) FROM t WHERE k = 1;
SELECT k FROM t GROUP BY k, plus(c, 1);
-- prepare as batch
BEGIN BATCH UPDATE t SET v = plus(1, 2) WHERE k = 2 AND c = 1 APPLY BATCH;
ALTER TYPE ut ADD b text;
SELECT last(u), last_field(u), total(v) FROM t WHERE k = 1;
DROP FUNCTION tiny;
-- execute batch
DROP FUNCTION half(float);
SELECT v FROM t WHERE k = 2;
--- The first value of an aggregate is stored as a literal.
CREATE FUNCTION same(s tuple<list<int>, set<text>, map<int, text>, ut, vector<int, 2>, tuple<int, blob>, duration>, v int) CALLED ON NULL INPUT RETURNS tuple<list<int>, set<text>, map<int, text>, ut, vector<int, 2>, tuple<int, blob>, duration> LANGUAGE java AS 'return s;';
CREATE OR REPLACE AGGREGATE first(int) SFUNC same STYPE tuple<list<int>, set<text>, map<int, text>, ut, vector<int, 2>, tuple<int, blob>, duration> INITCOND ([1, 2], {'a', 'b'}, {1: 'a', 2: ''}, {a: 1, b: 'b'}, [1, 2], (1, 0x), -1h);
SELECT initcond FROM system_schema.aggregates WHERE keyspace_name = 'o_branches_functions' AND aggregate_name = 'first';
SELECT first(v) FROM t WHERE k = 1;
CREATE OR REPLACE AGGREGATE first(int) SFUNC same STYPE tuple<list<int>, set<text>, map<int, text>, ut, vector<int, 2>, tuple<int, blob>, duration> INITCOND ([], {}, {}, {b: 'b'}, null, (null, 0x01));
SELECT initcond FROM system_schema.aggregates WHERE keyspace_name = 'o_branches_functions' AND aggregate_name = 'first';
SELECT first(v) FROM t WHERE k = 1;
CREATE OR REPLACE AGGREGATE first(int) SFUNC same STYPE tuple<list<int>, set<text>, map<int, text>, ut, vector<int, 2>, tuple<int, blob>, duration> INITCOND (null, null, null, null, null, null, null);
SELECT initcond FROM system_schema.aggregates WHERE keyspace_name = 'o_branches_functions' AND aggregate_name = 'first';
SELECT first(v) FROM t WHERE k = 1;
