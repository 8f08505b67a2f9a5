--- Parts of collections, literals and groups in selections, also with null, unset and empty markers.
CREATE KEYSPACE o_branches_selectors WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_selectors;
CREATE TYPE p (a int, l frozen<list<int>>);
CREATE TABLE t (k int, c int, ts timestamp, v int, s set<int>, m map<int, int>, fs frozen<set<int>>, fm frozen<map<int, int>>, l list<int>, u p, fu frozen<p>, st map<int, int> STATIC, PRIMARY KEY (k, c, ts));
INSERT INTO t (k, c, ts, v, s, m, fs, fm, l, u, fu, st) VALUES (1, 1, 1000, 1, {1, 3, 5}, {1: 1, 3: 3, 5: 5}, {1, 3, 5}, {1: 1, 3: 3, 5: 5}, [3, 1], {a: 1, l: [1]}, {a: 1}, {1: 1}) USING TIMESTAMP 10;
INSERT INTO t (k, c, ts) VALUES (1, 1, 7200000) USING TIMESTAMP 10;
INSERT INTO t (k, c, ts, v) VALUES (1, 2, 1000, 2) USING TIMESTAMP 10;
UPDATE t USING TIMESTAMP 20 SET m[4] = 4, s = s + {4} WHERE k = 1 AND c = 1 AND ts = 1000;
SELECT s[3], writetime(s[3]), maxwritetime(s[3]), ttl(s[3]) FROM t WHERE k = 1 AND c = 1;
SELECT s[2], writetime(s[2]), maxwritetime(s[2]), ttl(s[2]) FROM t WHERE k = 1 AND c = 1;
SELECT s[9], writetime(s[9]), maxwritetime(s[9]), ttl(s[9]) FROM t WHERE k = 1 AND c = 1;
SELECT s[2..4], writetime(s[2..4]), maxwritetime(s[2..4]), ttl(s[2..4]) FROM t WHERE k = 1 AND c = 1;
SELECT s[..3], writetime(s[..3]), maxwritetime(s[..3]), ttl(s[..3]) FROM t WHERE k = 1 AND c = 1;
SELECT s[3..], writetime(s[3..]), maxwritetime(s[3..]), ttl(s[3..]) FROM t WHERE k = 1 AND c = 1;
SELECT s[..], writetime(s[..]), maxwritetime(s[..]), ttl(s[..]) FROM t WHERE k = 1 AND c = 1;
SELECT s[4..2], writetime(s[4..2]), maxwritetime(s[4..2]), ttl(s[4..2]) FROM t WHERE k = 1 AND c = 1;
SELECT s[6..9], writetime(s[6..9]), maxwritetime(s[6..9]), ttl(s[6..9]) FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT s[?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT s[?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT s[?] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT s[?..3] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT s[?..3] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT s[?..3] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT s[3..?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT s[3..?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT s[3..?] FROM t WHERE k = 1 AND c = 1;
SELECT m[3], writetime(m[3]), maxwritetime(m[3]), ttl(m[3]) FROM t WHERE k = 1 AND c = 1;
SELECT m[2], writetime(m[2]), maxwritetime(m[2]), ttl(m[2]) FROM t WHERE k = 1 AND c = 1;
SELECT m[9], writetime(m[9]), maxwritetime(m[9]), ttl(m[9]) FROM t WHERE k = 1 AND c = 1;
SELECT m[2..4], writetime(m[2..4]), maxwritetime(m[2..4]), ttl(m[2..4]) FROM t WHERE k = 1 AND c = 1;
SELECT m[..3], writetime(m[..3]), maxwritetime(m[..3]), ttl(m[..3]) FROM t WHERE k = 1 AND c = 1;
SELECT m[3..], writetime(m[3..]), maxwritetime(m[3..]), ttl(m[3..]) FROM t WHERE k = 1 AND c = 1;
SELECT m[..], writetime(m[..]), maxwritetime(m[..]), ttl(m[..]) FROM t WHERE k = 1 AND c = 1;
SELECT m[4..2], writetime(m[4..2]), maxwritetime(m[4..2]), ttl(m[4..2]) FROM t WHERE k = 1 AND c = 1;
SELECT m[6..9], writetime(m[6..9]), maxwritetime(m[6..9]), ttl(m[6..9]) FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT m[?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT m[?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT m[?] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT m[?..3] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT m[?..3] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT m[?..3] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT m[3..?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT m[3..?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT m[3..?] FROM t WHERE k = 1 AND c = 1;
SELECT fs[3], writetime(fs[3]), maxwritetime(fs[3]), ttl(fs[3]) FROM t WHERE k = 1 AND c = 1;
SELECT fs[2], writetime(fs[2]), maxwritetime(fs[2]), ttl(fs[2]) FROM t WHERE k = 1 AND c = 1;
SELECT fs[9], writetime(fs[9]), maxwritetime(fs[9]), ttl(fs[9]) FROM t WHERE k = 1 AND c = 1;
SELECT fs[2..4], writetime(fs[2..4]), maxwritetime(fs[2..4]), ttl(fs[2..4]) FROM t WHERE k = 1 AND c = 1;
SELECT fs[..3], writetime(fs[..3]), maxwritetime(fs[..3]), ttl(fs[..3]) FROM t WHERE k = 1 AND c = 1;
SELECT fs[3..], writetime(fs[3..]), maxwritetime(fs[3..]), ttl(fs[3..]) FROM t WHERE k = 1 AND c = 1;
SELECT fs[..], writetime(fs[..]), maxwritetime(fs[..]), ttl(fs[..]) FROM t WHERE k = 1 AND c = 1;
SELECT fs[4..2], writetime(fs[4..2]), maxwritetime(fs[4..2]), ttl(fs[4..2]) FROM t WHERE k = 1 AND c = 1;
SELECT fs[6..9], writetime(fs[6..9]), maxwritetime(fs[6..9]), ttl(fs[6..9]) FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT fs[?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT fs[?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT fs[?] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT fs[?..3] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT fs[?..3] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT fs[?..3] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT fs[3..?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT fs[3..?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT fs[3..?] FROM t WHERE k = 1 AND c = 1;
SELECT fm[3], writetime(fm[3]), maxwritetime(fm[3]), ttl(fm[3]) FROM t WHERE k = 1 AND c = 1;
SELECT fm[2], writetime(fm[2]), maxwritetime(fm[2]), ttl(fm[2]) FROM t WHERE k = 1 AND c = 1;
SELECT fm[9], writetime(fm[9]), maxwritetime(fm[9]), ttl(fm[9]) FROM t WHERE k = 1 AND c = 1;
SELECT fm[2..4], writetime(fm[2..4]), maxwritetime(fm[2..4]), ttl(fm[2..4]) FROM t WHERE k = 1 AND c = 1;
SELECT fm[..3], writetime(fm[..3]), maxwritetime(fm[..3]), ttl(fm[..3]) FROM t WHERE k = 1 AND c = 1;
SELECT fm[3..], writetime(fm[3..]), maxwritetime(fm[3..]), ttl(fm[3..]) FROM t WHERE k = 1 AND c = 1;
SELECT fm[..], writetime(fm[..]), maxwritetime(fm[..]), ttl(fm[..]) FROM t WHERE k = 1 AND c = 1;
SELECT fm[4..2], writetime(fm[4..2]), maxwritetime(fm[4..2]), ttl(fm[4..2]) FROM t WHERE k = 1 AND c = 1;
SELECT fm[6..9], writetime(fm[6..9]), maxwritetime(fm[6..9]), ttl(fm[6..9]) FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT fm[?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT fm[?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT fm[?] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT fm[?..3] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT fm[?..3] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT fm[?..3] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT fm[3..?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT fm[3..?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT fm[3..?] FROM t WHERE k = 1 AND c = 1;
SELECT st[3], writetime(st[3]), maxwritetime(st[3]), ttl(st[3]) FROM t WHERE k = 1 AND c = 1;
SELECT st[2], writetime(st[2]), maxwritetime(st[2]), ttl(st[2]) FROM t WHERE k = 1 AND c = 1;
SELECT st[9], writetime(st[9]), maxwritetime(st[9]), ttl(st[9]) FROM t WHERE k = 1 AND c = 1;
SELECT st[2..4], writetime(st[2..4]), maxwritetime(st[2..4]), ttl(st[2..4]) FROM t WHERE k = 1 AND c = 1;
SELECT st[..3], writetime(st[..3]), maxwritetime(st[..3]), ttl(st[..3]) FROM t WHERE k = 1 AND c = 1;
SELECT st[3..], writetime(st[3..]), maxwritetime(st[3..]), ttl(st[3..]) FROM t WHERE k = 1 AND c = 1;
SELECT st[..], writetime(st[..]), maxwritetime(st[..]), ttl(st[..]) FROM t WHERE k = 1 AND c = 1;
SELECT st[4..2], writetime(st[4..2]), maxwritetime(st[4..2]), ttl(st[4..2]) FROM t WHERE k = 1 AND c = 1;
SELECT st[6..9], writetime(st[6..9]), maxwritetime(st[6..9]), ttl(st[6..9]) FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT st[?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT st[?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT st[?] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT st[?..3] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT st[?..3] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT st[?..3] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT st[3..?] FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT st[3..?] FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT st[3..?] FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT (int)? FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT (int)? FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT (int)? FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT v + (int)? FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT v + (int)? FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT v + (int)? FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT [v, (int)?] FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT [v, (int)?] FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT [v, (int)?] FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT (set<int>){v, ?} FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT (set<int>){v, ?} FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT (set<int>){v, ?} FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT (map<int, int>){v: ?} FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT (map<int, int>){v: ?} FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT (map<int, int>){v: ?} FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT (tuple<int, int>)(v, ?) FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT (tuple<int, int>)(v, ?) FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT (tuple<int, int>)(v, ?) FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT (frozen<p>){a: ?} FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT (frozen<p>){a: ?} FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT (frozen<p>){a: ?} FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT (vector<int, 2>)[v, ?] FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT (vector<int, 2>)[v, ?] FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT (vector<int, 2>)[v, ?] FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT mask_replace(v, ?) FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT mask_replace(v, ?) FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT mask_replace(v, ?) FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT mask_inner('abc', ?, 1) FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT mask_inner('abc', ?, 1) FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT mask_inner('abc', ?, 1) FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT floor(ts, ?) FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT floor(ts, ?) FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT floor(ts, ?) FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT floor(ts, 1h, ?) FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT floor(ts, 1h, ?) FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT floor(ts, 1h, ?) FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT collection_count((list<int>)?) FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT collection_count((list<int>)?) FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT collection_count((list<int>)?) FROM t WHERE k = 1 AND c = 2;
-- values null
SELECT sum((int)?) FROM t WHERE k = 1 AND c = 2;
-- values unset
SELECT sum((int)?) FROM t WHERE k = 1 AND c = 2;
-- values 0x
SELECT sum((int)?) FROM t WHERE k = 1 AND c = 2;
SELECT m[1], m[3], m[1..3] FROM t WHERE k = 1 AND c = 1;
SELECT m, m[1] FROM t WHERE k = 1 AND c = 1;
SELECT m[1..2], m[2..4], m[5] FROM t WHERE k = 1 AND c = 1;
SELECT u.a, u.l, writetime(u.a), writetime(u), maxwritetime(u) FROM t WHERE k = 1 AND c = 1;
SELECT fu.l, writetime(fu.a), ttl(fu.l) FROM t WHERE k = 1 AND c = 1;
SELECT writetime(l), ttl(l), maxwritetime(l) FROM t WHERE k = 1 AND c = 1;
SELECT l[0] FROM t WHERE k = 1 AND c = 1;
SELECT v[0] FROM t WHERE k = 1 AND c = 1;
SELECT v[0..1] FROM t WHERE k = 1 AND c = 1;
SELECT l[0..1] FROM t WHERE k = 1 AND c = 1;
SELECT v.a FROM t WHERE k = 1 AND c = 1;
SELECT u.x FROM t WHERE k = 1 AND c = 1;
SELECT m.a FROM t WHERE k = 1 AND c = 1;
SELECT [] FROM t WHERE k = 1 AND c = 1;
SELECT {} FROM t WHERE k = 1 AND c = 1;
SELECT (list<int>)[] FROM t WHERE k = 1 AND c = 1;
SELECT (set<int>){} FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){} FROM t WHERE k = 1 AND c = 1;
SELECT [v, ts] FROM t WHERE k = 1 AND c = 1;
SELECT {v: c, c: v} FROM t WHERE k = 1;
SELECT {v, c} FROM t WHERE k = 1 AND c = 1;
SELECT (v) FROM t WHERE k = 1 AND c = 1;
SELECT (v, (c, [v])) FROM t WHERE k = 1 AND c = 1;
SELECT (int)[v] FROM t WHERE k = 1 AND c = 1;
SELECT (int){v} FROM t WHERE k = 1 AND c = 1;
SELECT (int){v: v} FROM t WHERE k = 1;
SELECT (int)(v, v) FROM t WHERE k = 1 AND c = 1;
SELECT (tuple<int>)(v, v) FROM t WHERE k = 1 AND c = 1;
SELECT (frozen<p>){x: v} FROM t WHERE k = 1;
SELECT (frozen<p>){a: v, l: [c]}.l FROM t WHERE k = 1;
SELECT (map<text, int>){a: v} FROM t WHERE k = 1;
SELECT [max(v), min(v)] FROM t WHERE k = 1 AND c = 1;
SELECT {max(v): count(*)} FROM t WHERE k = 1 AND c = 1;
SELECT (max(v), c) FROM t WHERE k = 1 AND c = 1;
SELECT (frozen<p>){a: max(v)} FROM t WHERE k = 1;
SELECT max(m[1]) FROM t WHERE k = 1 AND c = 1;
SELECT max(fm)[1] FROM t WHERE k = 1 AND c = 1;
SELECT max(fm)[1..3] FROM t WHERE k = 1 AND c = 1;
SELECT max(fu).a FROM t WHERE k = 1 AND c = 1;
SELECT max(max(v)) FROM t WHERE k = 1 AND c = 1;
SELECT count(u.a), count(m[9]) FROM t WHERE k = 1 AND c = 1;
SELECT [writetime(v), 1] FROM t WHERE k = 1 AND c = 1;
SELECT {ttl(v): v} FROM t WHERE k = 1 AND c = 1;
SELECT (writetime(v), ttl(v)) FROM t WHERE k = 1 AND c = 1;
SELECT CAST(writetime(v) AS text) FROM t WHERE k = 1 AND c = 1;
SELECT writetime(k) FROM t WHERE k = 1 AND c = 1;
SELECT ttl(c) FROM t WHERE k = 1 AND c = 1;
SELECT writetime(v + 1) FROM t WHERE k = 1 AND c = 1;
SELECT map_keys(m), map_values(fm), collection_min(s), collection_max(l), collection_sum(fs), collection_avg(l), collection_count(m) FROM t WHERE k = 1 AND c = 1;
SELECT map_keys(s) FROM t WHERE k = 1 AND c = 1;
SELECT collection_sum(m) FROM t WHERE k = 1 AND c = 1;
SELECT collection_count(v) FROM t WHERE k = 1 AND c = 1;
SELECT map_keys(m)[1..3] FROM t WHERE k = 1 AND c = 1;
SELECT to_json(m[1..3]), to_json(u.l) FROM t WHERE k = 1 AND c = 1;
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, floor(ts, 1h);
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, floor(ts, 1h);
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, floor(ts, 1h, '1970-01-01');
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, floor(ts, 1h, '1970-01-01');
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, floor(ts, 1mo);
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, floor(ts, 1mo);
SELECT c, min(ts), count(*) FROM t GROUP BY k, floor(c, 1h);
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, floor(c, 1h);
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, to_date(ts);
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, to_date(ts);
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, floor(ts, 1h), v;
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, floor(ts, 1h), v;
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, ts + 1h;
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, ts + 1h;
SELECT c, min(ts), count(*) FROM t GROUP BY c;
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY c;
SELECT c, min(ts), count(*) FROM t GROUP BY k, ts;
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, ts;
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, max(ts);
-- page 1
SELECT c, min(ts), count(*) FROM t GROUP BY k, c, max(ts);
-- values null
SELECT c, count(*) FROM t GROUP BY k, c, floor(ts, ?);
-- values unset
SELECT c, count(*) FROM t GROUP BY k, c, floor(ts, ?);
-- values 0x
SELECT c, count(*) FROM t GROUP BY k, c, floor(ts, ?);
-- values duration:0/0/3600000000000
SELECT c, count(*) FROM t GROUP BY k, c, floor(ts, ?);
