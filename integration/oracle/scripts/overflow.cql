--- Integers whose result does not fit their type.
CREATE KEYSPACE o_overflow WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_overflow;
CREATE TABLE t (k int, c int, i int, b bigint, l list<tinyint>, PRIMARY KEY (k, c));
CREATE TABLE counted (k int PRIMARY KEY, n counter);
INSERT INTO t (k, c, i, b, l) VALUES (1, 1, 2147483647, 9223372036854775807, [127, 1]);
INSERT INTO t (k, c, i, b, l) VALUES (1, 2, 2147483647, 9223372036854775807, [127, 1, -1]);
INSERT INTO t (k, c, i, b) VALUES (1, 3, -2147483648, -9223372036854775808);
--- Only the total counts.
SELECT sum(i), sum(b), avg(i), avg(b) FROM t;
SELECT collection_sum(l) FROM t WHERE k = 1 AND c = 2;
SELECT sum(i) FROM t WHERE k = 1 AND c < 3;
SELECT sum(b) FROM t WHERE k = 1 AND c < 3;
SELECT collection_sum(l) FROM t WHERE k = 1 AND c = 1;
SELECT i + 1 FROM t WHERE k = 1 AND c = 1;
SELECT -i FROM t WHERE k = 1 AND c = 3;
UPDATE t SET i = 2147483647 * 2 WHERE k = 2 AND c = 1;
--- The advice of the errors works, and casts and counters keep their low bits.
SELECT sum(CAST(i AS bigint)), sum(CAST(b AS varint)) FROM t WHERE k = 1 AND c < 3;
SELECT CAST(i AS bigint) + 1, CAST(b AS varint) * 2, CAST(b AS int) FROM t WHERE k = 1 AND c = 1;
UPDATE counted SET n = n + 9223372036854775807 WHERE k = 1;
UPDATE counted SET n = n + 1 WHERE k = 1;
SELECT n FROM counted;
