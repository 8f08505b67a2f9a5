-- The tables of storage/testdata/sample, one statement a line. "-- case" begins a table, and "-- flush" ends an SSTable.
-- "-- times N" repeats the next statement with # as 0 to N-1. Nothing expires, so the recorded rows stay true.
-- case scalars
CREATE TABLE golden.scalars (a text, b int, c timeuuid, big bigint, bytes blob, day date, dec decimal, dur duration, ip inet, real double, yes boolean, v vector<float, 2>, PRIMARY KEY ((a, b), c)) WITH CLUSTERING ORDER BY (c DESC) AND comment = 'it''s a sample';
INSERT INTO golden.scalars (a, b, c, big, bytes, day, dec, dur, ip, real, yes, v) VALUES ('ä', -1, 50554d6e-29bb-11e5-b345-feff819cdc9f, -9223372036854775808, 0x00ff, '1969-12-31', -1.50, 1mo2d3ns, '::1', 1e300, true, [1.5, -2]) USING TIMESTAMP 1000;
INSERT INTO golden.scalars (a, b, c, bytes, yes) VALUES ('ä', -1, 00000000-0000-1000-8080-808080808080, 0x, null) USING TIMESTAMP 1001;
INSERT INTO golden.scalars (a, b, c) VALUES ('', 0, 50554d6e-29bb-11e5-b345-feff819cdc9f) USING TIMESTAMP 1002;
-- case collections
CREATE TYPE golden.place (city text, zip int);
CREATE TABLE golden.collections (k int PRIMARY KEY, l list<int>, m map<text, frozen<set<int>>>, p place, s set<text>, t tuple<int, frozen<place>>);
-- times 3
INSERT INTO golden.collections (k, l, m, p, s, t) VALUES (#, [3, #], {'a': {1, 2}, 'b': {}}, {city: 'Troy', zip: #}, {'x', 'y'}, (#, {zip: 7})) USING TIMESTAMP 1000;
-- flush
UPDATE golden.collections USING TIMESTAMP 2000 SET l = l + [9], m['c'] = {5}, p.city = 'Ilion', s = s - {'x'} WHERE k = 0;
UPDATE golden.collections USING TIMESTAMP 2000 SET s = {'z'}, m = null WHERE k = 1;
-- case wide
CREATE TABLE golden.wide (k int, c int, s int static, v text, PRIMARY KEY (k, c)) WITH compression = {'class': 'ZstdCompressor', 'chunk_length_in_kb': 4};
-- times 60
INSERT INTO golden.wide (k, c, v) VALUES (0, #, 'row # of a partition that is long enough for an index of rows') USING TIMESTAMP 1000;
-- times 3
UPDATE golden.wide USING TIMESTAMP 1000 SET s = # WHERE k = #;
-- flush
DELETE FROM golden.wide USING TIMESTAMP 2000 WHERE k = 0 AND c > 10 AND c <= 40;
UPDATE golden.wide USING TIMESTAMP 3000 SET v = 'after the deletion' WHERE k = 0 AND c = 20;
DELETE FROM golden.wide USING TIMESTAMP 2000 WHERE k = 0 AND c = 50;
DELETE FROM golden.wide USING TIMESTAMP 2000 WHERE k = 1;
-- case many_partitions
CREATE TABLE golden.many_partitions (k int PRIMARY KEY, again int, v int) WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'min_threshold': 6};
-- times 40
INSERT INTO golden.many_partitions (k, again, v) VALUES (#, 1, #) USING TIMESTAMP 1000;
-- flush
ALTER TABLE golden.many_partitions DROP again USING TIMESTAMP 1500;
ALTER TABLE golden.many_partitions ADD again int;
UPDATE golden.many_partitions USING TIMESTAMP 2000 SET again = 2 WHERE k = 7;
-- case counters
CREATE TABLE golden.counters (k int PRIMARY KEY, n counter);
-- times 3
UPDATE golden.counters SET n = n + # WHERE k = #;
UPDATE golden.counters SET n = n - 10 WHERE k = 2;
-- case viewed
CREATE TABLE golden.viewed (k int PRIMARY KEY, v int);
CREATE INDEX by_value ON golden.viewed (v);
CREATE MATERIALIZED VIEW golden.by_v AS SELECT * FROM golden.viewed WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k);
