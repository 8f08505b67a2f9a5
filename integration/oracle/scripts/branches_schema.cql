--- Schema statements with rare mistakes, with missing keyspaces, and with names that are qualified or not.
CREATE KEYSPACE o_branches_schema WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_schema;
CREATE TYPE ut (a int);
CREATE TYPE dur (d duration);
CREATE TYPE nested (l list<int>);
CREATE TYPE spare (a int);
CREATE TABLE t (k int PRIMARY KEY, v int, u frozen<dur>, l list<int>, "a b" int);
CREATE TABLE n (k int PRIMARY KEY, c counter);
ALTER TABLE nope.t ADD x int;
ALTER TABLE IF EXISTS nope.t ADD x int;
ALTER TABLE t ADD x ut;
ALTER TABLE t ADD y nested;
ALTER TABLE t RENAME nope TO x;
ALTER TABLE t RENAME IF EXISTS nope TO x;
ALTER TABLE n WITH default_time_to_live = 1;
ALTER TABLE n WITH default_time_to_live = 0;
ALTER TYPE nope.ut ADD b int;
ALTER TYPE o_branches_schema.ut ADD b counter;
ALTER TYPE o_branches_schema.ut ADD b dur;
ALTER TYPE o_branches_schema.ut ADD b int;
DROP TYPE nope.ut;
DROP TYPE IF EXISTS nope.ut;
DROP TYPE o_branches_schema.spare;
DROP AGGREGATE nope.a;
DROP AGGREGATE IF EXISTS nope.a;
DROP AGGREGATE a(frozen<ut>);
DROP AGGREGATE a(frozen<tuple<int>>);
DROP MATERIALIZED VIEW nope.v;
DROP MATERIALIZED VIEW IF EXISTS nope.v;
ALTER MATERIALIZED VIEW nope.v WITH comment = '';
DROP TRIGGER x ON nope.t;
DROP TRIGGER IF EXISTS x ON o_branches_schema.nope;
ALTER KEYSPACE o_branches_schema WITH replication = {'class': 'LocalStrategy'};
CREATE KEYSPACE o_branches_schema_2 WITH durable_writes = true;
CREATE INDEX ON t (nope);
CREATE INDEX ON t (u);
CREATE INDEX ON t (KEYS(l));
CREATE INDEX ON t (ENTRIES(l));
CREATE CUSTOM INDEX ON t (v);
CREATE CUSTOM INDEX ON t (v, v) USING 'sai';
CREATE CUSTOM INDEX ON t ("a b") USING 'sai';
CREATE INDEX ON t (v) USING 'legacy_local_table';
CREATE INDEX o_branches_schema.i ON t (l);
CREATE TABLE x (k int PRIMARY KEY, m map<counter, int>);
CREATE TABLE x (k int PRIMARY KEY, m list<ut>);
CREATE TABLE x (k int PRIMARY KEY, m map<int, list<int>>);
CREATE TABLE x (k int PRIMARY KEY, m nope.ut);
CREATE TABLE x (k int PRIMARY KEY, m frozen<map<ut, vector<int, 1>>>, e 'VectorType(FloatType,2)');
CREATE TABLE y (k int PRIMARY KEY) WITH comment = {'a': 'b'};
CREATE TABLE y (k int PRIMARY KEY) WITH caching = 'ALL';
CREATE TABLE y (k int PRIMARY KEY) WITH dclocal_read_repair_chance = 0.1;
CREATE TYPE self (l list<frozen<self>>);
CREATE TYPE IF NOT EXISTS ut (m map<frozen<ut>, int>);
CREATE TYPE pair (m map<int, frozen<ut>>, k map<frozen<ut>, int>);
--- A user type changes inside each kind of container.
CREATE TABLE c (k int, c frozen<ut>, s set<frozen<ut>>, fs frozen<set<ut>>, fl frozen<list<ut>>, m map<frozen<ut>, int>, p tuple<int, ut>, q tuple<int>, z set<int>, PRIMARY KEY (k, c)) WITH CLUSTERING ORDER BY (c DESC);
INSERT INTO c (k, c, s, fs, fl, m, p) VALUES (1, {a: 1}, {{a: 1}}, {{a: 1}}, [{a: 1}], {{a: 1}: 1}, (1, {a: 1}));
-- prepare as batch
-- mask warnings
-- hide [0-9a-f]{32}
BEGIN BATCH INSERT INTO o_branches_schema.t (k) VALUES (1) INSERT INTO o_branches_schema.c (k, c) VALUES (1, {a: 1}) APPLY BATCH;
ALTER TYPE ut ADD c text;
INSERT INTO c (k, c, s) VALUES (1, {a: 1, c: 'c'}, {{a: 1, c: 'c'}, {a: 1}});
UPDATE c SET s = s + {{a: 1}, {a: 1, c: 'c'}} WHERE k = 1 AND c = {a: 1};
SELECT JSON c, s, fs, fl, m, p FROM c;
-- hide [0-9a-f]{32}
-- execute batch
--- Names without a keyspace, and system keyspaces.
DESCRIBE nope.nope;
-- page 1
-- pages 1
-- hide (?s)^  .*
DESCRIBE SCHEMA;
-- page 1
-- pages 1
-- hide (?s)^  .*
DESCRIBE FULL SCHEMA;
USE system;
-- mask rows
DESCRIBE CLUSTER;
USE system_auth;
-- mask rows
DESCRIBE CLUSTER;
