--- Sums and averages of collections of each type of number, at the limits of floating point, and of counters.
CREATE KEYSPACE o_branches_sums WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_sums;
CREATE TABLE t (k int PRIMARY KEY, l_tinyint list<tinyint>, l_smallint list<smallint>, l_int list<int>, l_bigint list<bigint>, l_varint list<varint>, l_float list<float>, l_double list<double>, l_decimal list<decimal>, m map<int, int>, v int);
INSERT INTO t (k, l_tinyint, l_smallint, l_int, l_bigint, l_varint, l_float, l_double, l_decimal) VALUES (1, [1, 3, 8], [1, 3, 8], [1, 3, 8], [1, 3, 8], [1, 3, 8], [1, 3, 8], [1, 3, 8], [1, 3, 8]);
INSERT INTO t (k, l_int, l_bigint, l_varint, l_float, l_double, l_decimal) VALUES (2, [2, 4], [2, 4], [2, 4], [2, 4], [2, 4], [2, 4]);
-- values 0x, 0x, 0x, 0x, 0x, 0x
UPDATE t SET l_int[0] = ?, l_bigint[0] = ?, l_varint[0] = ?, l_float[0] = ?, l_double[0] = ?, l_decimal[0] = ? WHERE k = 2;
INSERT INTO t (k) VALUES (3);
SELECT collection_sum(l_tinyint), collection_avg(l_tinyint), collection_min(l_tinyint), collection_max(l_tinyint) FROM t WHERE k IN (1, 3);
SELECT collection_sum(l_smallint), collection_avg(l_smallint), collection_min(l_smallint), collection_max(l_smallint) FROM t WHERE k IN (1, 3);
SELECT collection_sum(l_int), collection_avg(l_int), collection_min(l_int), collection_max(l_int) FROM t WHERE k IN (1, 3);
SELECT collection_sum(l_bigint), collection_avg(l_bigint), collection_min(l_bigint), collection_max(l_bigint) FROM t WHERE k IN (1, 3);
SELECT collection_sum(l_varint), collection_avg(l_varint), collection_min(l_varint), collection_max(l_varint) FROM t WHERE k IN (1, 3);
SELECT collection_sum(l_float), collection_avg(l_float), collection_min(l_float), collection_max(l_float) FROM t WHERE k IN (1, 3);
SELECT collection_sum(l_double), collection_avg(l_double), collection_min(l_double), collection_max(l_double) FROM t WHERE k IN (1, 3);
SELECT collection_sum(l_decimal), collection_avg(l_decimal), collection_min(l_decimal), collection_max(l_decimal) FROM t WHERE k IN (1, 3);
SELECT collection_sum(l_int), collection_avg(l_int), collection_min(l_int) FROM t WHERE k = 2;
SELECT collection_sum(l_bigint), collection_avg(l_bigint), collection_min(l_bigint) FROM t WHERE k = 2;
SELECT collection_sum(l_varint), collection_avg(l_varint), collection_min(l_varint) FROM t WHERE k = 2;
SELECT collection_sum(l_float), collection_avg(l_float), collection_min(l_float) FROM t WHERE k = 2;
SELECT collection_sum(l_double), collection_avg(l_double), collection_min(l_double) FROM t WHERE k = 2;
SELECT collection_sum(l_decimal), collection_avg(l_decimal), collection_min(l_decimal) FROM t WHERE k = 2;
SELECT collection_sum(m) FROM t;
SELECT collection_min(m) FROM t;
SELECT collection_min(v) FROM t;
SELECT collection_sum(v) FROM t;
SELECT map_keys(v) FROM t;
SELECT to_json(v, v) FROM t;
-- values int:1
SELECT -? FROM t;
-- values int:1
UPDATE t SET v = -? WHERE k = 4;
UPDATE t SET v = abs(nope(1)) WHERE k = 4;
UPDATE t SET v = collection_count(nope(1)) WHERE k = 4;
UPDATE t SET v = 'a' + 1 WHERE k = 4;
UPDATE t SET v = abs(token(1)) WHERE k = 4;
UPDATE t SET l_int = map_values((map<int, int>)null) WHERE k = 4;
SELECT v, l_int FROM t WHERE k = 4;
CREATE TABLE f (k int, c int, d double, f float, PRIMARY KEY (k, c));
BEGIN UNLOGGED BATCH INSERT INTO f (k, c, d, f) VALUES (1, 1, Infinity, -Infinity) INSERT INTO f (k, c, d, f) VALUES (1, 2, 1, 1) INSERT INTO f (k, c, d, f) VALUES (2, 1, Infinity, NaN) INSERT INTO f (k, c, d, f) VALUES (2, 2, -Infinity, 1) INSERT INTO f (k, c, d, f) VALUES (3, 1, 1.5e308, 3e38) INSERT INTO f (k, c, d, f) VALUES (3, 2, 1.5e308, 3e38) INSERT INTO f (k, c, d, f) VALUES (3, 3, 1.5e308, 3e38) APPLY BATCH;
SELECT sum(d), avg(d), sum(f), avg(f) FROM f WHERE k IN (1, 2, 3) GROUP BY k;
CREATE TABLE n (k int, c int, a counter, b counter, PRIMARY KEY (k, c));
BEGIN COUNTER BATCH UPDATE n SET a = a + 5 WHERE k = 1 AND c = 1 UPDATE n SET a = a + 2 WHERE k = 1 AND c = 2 UPDATE n SET a = a + 7 WHERE k = 1 AND c = 3 APPLY BATCH;
SELECT min(a), max(a), min(b), max(b), avg(b), sum(b) FROM n WHERE k = 1;
SELECT c FROM n WHERE b > 0 ALLOW FILTERING;
SELECT collection_min([a, a]), collection_max([a]) FROM n WHERE k = 1;
