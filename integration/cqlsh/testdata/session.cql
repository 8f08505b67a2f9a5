DROP KEYSPACE IF EXISTS shell_check;
CREATE KEYSPACE shell_check WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE KEYSPACE shell_check WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
COPY wide TO STDOUT;
SELECT * FROM wide;
USE missing;
USE 1;
use "shell_check";
DESC TABLES
CREATE TYPE address (street text, "Zip" int);
CREATE TABLE wide (
    k int, c int,   -- the key; it's short
    s text STATIC,  /* a comment;
    over lines */ v text,
    PRIMARY KEY (k, c)
) WITH CLUSTERING ORDER BY (c DESC);
CREATE TABLE wide (k int PRIMARY KEY);
CREATE TABLE bad (k int PRIMARY KEY) WITH compaction = {'class': 'Nothing'};
CREATE INDEX by_v ON wide (v);
CREATE TABLE a_table_with_a_long_name_that_fills_a_line (k int PRIMARY KEY, n counter);
CREATE TABLE "Another_Table_With_A_Long_Name" (k text PRIMARY KEY);
CREATE TABLE sheet (k int, c int, b boolean, d double, f float, l list<text>, m map<text, int>, t text, ts timestamp, u frozen<address>, x blob, PRIMARY KEY (k, c));
-- DRAWN
BEGIN BATCH
  INSERT INTO wide (k, c, s, v) VALUES (1, 1, 'shared', 'one');
  INSERT INTO wide (k, c, v) VALUES (1, 2, 'two; APPLY BATCH;');
APPLY BATCH;
begin unlogged batch insert into wide (k, c) values (1, 3) apply batch;
SELECT * FROM wide; SELECT * FROM wide WHERE k = 2; // two on a line
SELECT count(*) FROM wide;
SELECT JSON * FROM wide WHERE k = 1;
SELECT k AS "a
b", token(k), ttl(v), blobAsInt(0x) FROM wide WHERE k = 1 LIMIT 1;
INSERT INTO wide (k, c) VALUES (1, 1) IF NOT EXISTS;
UPDATE wide SET v = 'new' WHERE k = 1 AND c = 3 IF v = null;
UPDATE a_table_with_a_long_name_that_fills_a_line SET n = n - 5 WHERE k = 1;
SELECT * FROM a_table_with_a_long_name_that_fills_a_line;
EXPAND ON
SELECT * FROM wide WHERE k = 2;
DELETE FROM wide WHERE k = 1 AND c = 9 IF EXISTS;
EXPAND
EXPAND OFF
EXPAND maybe
PAGING
PAGING 3
SELECT c FROM wide WHERE k = 1;
PAGING -1
PAGING OFF
PAGING
PAGING ON
SELECT * FROM wide WHERE s = 'x';
SELEC 1;
;
SELECT @ FROM wide;
SELECT k FROM wide
  WHERE k = “1”;
CONSISTENCY THREE
SELECT * FROM wide WHERE k = 1;
CONSISTENCY any
SELECT * FROM wide WHERE k = 1;
CONSISTENCY none
consistency one;
SERIAL CONSISTENCY
SERIAL CONSISTENCY local_serial
SERIAL CONSISTENCY ONE
SERIAL
LIST ROLES;
DESCRIBE TABLES
DESCRIBE TYPES;
DESC FUNCTIONS
DESC AGGREGATES
DESC KEYSPACE
DESC ONLY KEYSPACE shell_check
DESC TABLE shell_check."Another_Table_With_A_Long_Name"
DESC INDEX by_v
DESC TYPE address
DESC missing
DESC TABLE missing
DESC MATERIALIZED VIEW missing
DESC TABLE
DESC one two
DESC
SHOW VERSION
SHOW HOST
SHOW REPLICAS -5
SHOW REPLICAS 5 missing
SHOW SESSION nothing
SHOW
TRACING
TRACING ON
TRACING ON
SELECT v FROM wide WHERE k = 1 AND c = 1;
TRACING OFF
SOURCE 'sourced.cql'
SOURCE 'missing.cql';
SOURCE missing
SELECT v FROM wide WHERE k = 1 AND c = 1;
HELP nothing
LOGIN somebody 'secret'
LOGIN
COPY sheet FROM STDIN;
1,1,True,1.123456789012345,0.1,"['a', 'it''s']","{'x': 1, 'y': 2}","say \"hi\", twice",2024-01-02 03:04:05.678+0000,"{street: 'Main', Zip: 1}",0xcafe
1,2,false,-1e300,1e10,,,café,1700000000000,,
1,3,,1234567.5,,[b],{z:3},,2024-01-02 03:04:05+0000,{street: 'Side'},0x
.
COPY sheet (k, c, b, d, t) FROM STDIN WITH DELIMITER = ';' AND HEADER = true AND BOOLSTYLE = 'yes,no' AND DECIMALSEP = ',' AND NULL = 'none';
k;c;b;d;t
1;4;yes;1,5;none
.
COPY a_table_with_a_long_name_that_fills_a_line FROM STDIN;
1,12
.
COPY a_table_with_a_long_name_that_fills_a_line TO STDOUT;
SELECT * FROM sheet;
COPY sheet TO STDOUT WITH FLOATPRECISION = 5 AND DOUBLEPRECISION = 12;
COPY sheet (c, b, d, t, ts) TO STDOUT WITH HEADER = TRUE AND DELIMITER = '|' AND ESCAPE = '"' AND NULL = '-' AND BOOLSTYLE = '1,0'
  AND DOUBLEPRECISION = 2 AND DATETIMEFORMAT = '%d/%m/%Y %H:%M' AND DECIMALSEP = ',';
COPY sheet (t) TO STDOUT;
COPY every (c, bi, bl, bo, da, de, do, f, i, ip, si, ti, ts, tu, ty, u, vi, ld, s, sip, mu, ml, v) TO 'out.csv' WITH FLOATPRECISION = 5 AND DOUBLEPRECISION = 12;
COPY sheet (k, missing) TO STDOUT;
COPY sheet (k) FROM 'out.csv';
COPY sheet TO STDOUT WITH COLOUR = 'red';
COPY missing TO STDOUT;
COPY missing.sheet TO STDOUT;
COPY sheet FROM 'missing.csv';
COPY sheet;
CAPTURE
CAPTURE OFF
CAPTURE 'captured.txt'
CAPTURE
CAPTURE 'other.txt'
SELECT * FROM wide WHERE k = 1;
DESC TYPE address
SELECT * FROM wide WHERE k = 1
