--- Literals of collections, tuples, user types and vectors as selectors, inside each other and beside bound elements.
CREATE KEYSPACE o_branches_literals WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_literals;
CREATE TYPE ut (a int, "B" text);
CREATE TYPE w (l frozen<list<bigint>>, n bigint, i int);
CREATE TABLE t (k int, c int, v int, x text, m map<int, int>, s set<int>, l list<int>, fm frozen<map<int, int>>, u ut, fu frozen<ut>, mu map<int, frozen<ut>>, mm map<int, frozen<map<int, int>>>, d duration, PRIMARY KEY (k, c));
INSERT INTO t (k, c, v, x, m, s, l, fm, u, fu, mu, mm, d) VALUES (1, 1, 5, 'x', {1: 10, 2: 20, 3: 30}, {1, 2, 3}, [1], {1: 10, 2: 20}, {a: 1, "B": 'b'}, {a: 2}, {1: {a: 3}}, {1: {2: 3}}, 1h) USING TIMESTAMP 7;
INSERT INTO t (k, c, v) VALUES (1, 2, 6) USING TIMESTAMP 8;
-- values int:2
SELECT (list<int>)[m[?], 1], k FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT (list<int>)[m[?], 1], k FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT (list<int>)[v, 1], c, m[?] FROM t WHERE k = 1 AND c = 1;
SELECT to_json((list<int>)[v, 1]), to_json((list<int>)[2, 1]), c FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT to_json((list<int>)[(int)?, 1]), c FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT to_json((list<int>)[(int)?, 1]), c FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT to_json((list<int>)[(int)?, 1]), c FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT to_json((list<int>)[(int)?, 1]), c FROM t WHERE k = 1 AND c = 1;
SELECT (list<int>)[max(v), 1], count(c) FROM t WHERE k = 1;
-- values int:2
SELECT (set<int>){m[?], 1}, k FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT (set<int>){m[?], 1}, k FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT (set<int>){v, 1}, c, m[?] FROM t WHERE k = 1 AND c = 1;
SELECT to_json((set<int>){v, 1}), to_json((set<int>){2, 1}), c FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT to_json((set<int>){(int)?, 1}), c FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT to_json((set<int>){(int)?, 1}), c FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT to_json((set<int>){(int)?, 1}), c FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT to_json((set<int>){(int)?, 1}), c FROM t WHERE k = 1 AND c = 1;
SELECT (set<int>){max(v), 1}, count(c) FROM t WHERE k = 1;
-- values int:2
SELECT (map<int, int>){m[?]: 1}, k FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT (map<int, int>){m[?]: 1}, k FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT (map<int, int>){v: 1}, c, m[?] FROM t WHERE k = 1 AND c = 1;
SELECT to_json((map<int, int>){v: 1}), to_json((map<int, int>){2: 1}), c FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT to_json((map<int, int>){(int)?: 1}), c FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT to_json((map<int, int>){(int)?: 1}), c FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT to_json((map<int, int>){(int)?: 1}), c FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT to_json((map<int, int>){(int)?: 1}), c FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){max(v): 1}, count(c) FROM t WHERE k = 1;
-- values int:2
SELECT (map<int, int>){1: m[?]}, k FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT (map<int, int>){1: m[?]}, k FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT (map<int, int>){1: v}, c, m[?] FROM t WHERE k = 1 AND c = 1;
SELECT to_json((map<int, int>){1: v}), to_json((map<int, int>){1: 2}), c FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT to_json((map<int, int>){1: (int)?}), c FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT to_json((map<int, int>){1: (int)?}), c FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT to_json((map<int, int>){1: (int)?}), c FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT to_json((map<int, int>){1: (int)?}), c FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){1: max(v)}, count(c) FROM t WHERE k = 1;
-- values int:2
SELECT (tuple<int, int>)(m[?], 1), k FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT (tuple<int, int>)(m[?], 1), k FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT (tuple<int, int>)(v, 1), c, m[?] FROM t WHERE k = 1 AND c = 1;
SELECT to_json((tuple<int, int>)(v, 1)), to_json((tuple<int, int>)(2, 1)), c FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT to_json((tuple<int, int>)((int)?, 1)), c FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT to_json((tuple<int, int>)((int)?, 1)), c FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT to_json((tuple<int, int>)((int)?, 1)), c FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT to_json((tuple<int, int>)((int)?, 1)), c FROM t WHERE k = 1 AND c = 1;
SELECT (tuple<int, int>)(max(v), 1), count(c) FROM t WHERE k = 1;
-- values int:2
SELECT (ut){a: m[?]}, k FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT (ut){a: m[?]}, k FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT (ut){a: v}, c, m[?] FROM t WHERE k = 1 AND c = 1;
SELECT to_json((ut){a: v}), to_json((ut){a: 2}), c FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT to_json((ut){a: (int)?}), c FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT to_json((ut){a: (int)?}), c FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT to_json((ut){a: (int)?}), c FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT to_json((ut){a: (int)?}), c FROM t WHERE k = 1 AND c = 1;
SELECT (ut){a: max(v)}, count(c) FROM t WHERE k = 1;
-- values int:2
SELECT (vector<int, 2>)[m[?], 1], k FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT (vector<int, 2>)[m[?], 1], k FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT (vector<int, 2>)[v, 1], c, m[?] FROM t WHERE k = 1 AND c = 1;
SELECT to_json((vector<int, 2>)[v, 1]), to_json((vector<int, 2>)[2, 1]), c FROM t WHERE k = 1 AND c = 1;
-- values int:2
SELECT to_json((vector<int, 2>)[(int)?, 1]), c FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT to_json((vector<int, 2>)[(int)?, 1]), c FROM t WHERE k = 1 AND c = 1;
-- values unset
SELECT to_json((vector<int, 2>)[(int)?, 1]), c FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT to_json((vector<int, 2>)[(int)?, 1]), c FROM t WHERE k = 1 AND c = 1;
SELECT (vector<int, 2>)[max(v), 1], count(c) FROM t WHERE k = 1;
SELECT (map<bigint, int>){writetime(v): 1}, c FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, bigint>){1: writetime(v)}, c FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){ttl(v): 1}, c FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){1: ttl(v)}, c FROM t WHERE k = 1 AND c = 1;
SELECT (w){n: writetime(v)}, c FROM t WHERE k = 1 AND c = 1;
SELECT (w){i: ttl(v)}, c FROM t WHERE k = 1 AND c = 1;
SELECT (w){l: writetime(m)}, c FROM t WHERE k = 1 AND c = 1;
SELECT (w){n: maxwritetime(m)}, c FROM t WHERE k = 1 AND c = 1;
SELECT (tuple<bigint, int>)(maxwritetime(s), ttl(v)), c FROM t WHERE k = 1 AND c = 1;
SELECT (vector<bigint, 1>)[writetime(v)], c FROM t WHERE k = 1 AND c = 1;
-- values int:1
SELECT abs(m[?]), u.a, writetime(v), CAST(v AS text) FROM t WHERE k = 1 AND c = 1;
-- values int:9
SELECT abs(m[?]), u.a, writetime(v), CAST(v AS text) FROM t WHERE k = 1 AND c = 1;
-- values null
SELECT abs(m[?]), u.a, writetime(v), CAST(v AS text) FROM t WHERE k = 1 AND c = 1;
-- values 0x
SELECT abs(m[?]), u.a, writetime(v), CAST(v AS text) FROM t WHERE k = 1 AND c = 1;
-- values int:1, int:2, int:1, int:1, int:1
SELECT fm[?], fm[?..], mm[?][2], mm[1][?..], mu[?].a FROM t WHERE k = 1 AND c = 1;
-- values int:9, unset, int:9, unset, int:9
SELECT fm[?], fm[?..], mm[?][2], mm[1][?..], mu[?].a FROM t WHERE k = 1 AND c = 1;
-- values 0x, 0x, 0x, 0x, 0x
SELECT fm[?], fm[?..], mm[?][2], mm[1][?..], mu[?].a FROM t WHERE k = 1 AND c = 1;
-- values int:2, int:2
SELECT m[1..?], s[?..2] FROM t WHERE k = 1 AND c = 1;
-- values unset, unset
SELECT m[1..?], s[?..2] FROM t WHERE k = 1 AND c = 1;
-- values null, int:1
SELECT m[1..?], s[?..2] FROM t WHERE k = 1 AND c = 1;
-- values 0x, 0x
SELECT m[1..?], s[?..2] FROM t WHERE k = 1 AND c = 1;
-- values int:0, int:3
SELECT m[1..?], s[?..2] FROM t WHERE k = 1 AND c = 1;
-- values unset, unset, unset, unset
SELECT m[?..?], fm[?..?] FROM t WHERE k = 1 AND c = 1;
-- values int:3, int:1, int:3, int:1
SELECT m[?..?], fm[?..?] FROM t WHERE k = 1 AND c = 1;
SELECT writetime(m[0..]), ttl(s[..9]), writetime(m[8..9]), ttl(s[3..1]) FROM t WHERE k = 1 AND c = 1;
SELECT writetime(m[2..]), writetime(m[..2]), writetime(m[2..2]), writetime(m[9]), maxwritetime(m[2..]) FROM t WHERE k = 1;
SELECT writetime(fm[1..]), writetime(fm[9]), writetime(fu.a), writetime(u."B"), writetime(mu[1].a), writetime(mm[1][2]) FROM t WHERE k = 1;
SELECT to_json(writetime(m)), to_json(m[1..2]), to_json(s[2..]), to_json(s[..2]), to_json(mu[1].a) FROM t WHERE k = 1 AND c = 1;
SELECT m[1..2][2], m[1..][..2], s[1..2][1] FROM t WHERE k = 1 AND c = 1;
SELECT to_json(v[1]) FROM t WHERE k = 1 AND c = 1;
SELECT to_json(v[1..2]) FROM t WHERE k = 1 AND c = 1;
SELECT to_json(v.a) FROM t WHERE k = 1 AND c = 1;
SELECT to_json(u.nope) FROM t WHERE k = 1 AND c = 1;
SELECT to_json(l[0]) FROM t WHERE k = 1 AND c = 1;
SELECT l[0..1] FROM t WHERE k = 1 AND c = 1;
SELECT abs(v[1]) FROM t WHERE k = 1 AND c = 1;
SELECT abs(u.nope) FROM t WHERE k = 1 AND c = 1;
SELECT (int)u.nope FROM t WHERE k = 1 AND c = 1;
SELECT (int)v.a FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>)v[1..2] FROM t WHERE k = 1 AND c = 1;
SELECT m[1..2].a FROM t WHERE k = 1 AND c = 1;
SELECT (vector<int, 2>)m[1..] FROM t WHERE k = 1 AND c = 1;
SELECT (set<duration>){d} FROM t WHERE k = 1 AND c = 1;
SELECT {d} FROM t WHERE k = 1 AND c = 1;
SELECT {d: 1} FROM t WHERE k = 1 AND c = 1;
SELECT {d: v} FROM t WHERE k = 1 AND c = 1;
-- hide @[0-9a-f]+
SELECT (ut){1: v} FROM t WHERE k = 1 AND c = 1;
SELECT (ut){nope: v} FROM t WHERE k = 1 AND c = 1;
SELECT (ut){"B": x, a: v}, c FROM t WHERE k = 1 AND c = 1;
SELECT (ut){"B": v} FROM t WHERE k = 1 AND c = 1;
SELECT (ut){}, (set<int>){}, (map<int, int>){}, (list<int>)[], c FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){x: 1} FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){1: x} FROM t WHERE k = 1 AND c = 1;
SELECT (map<int, int>){1, 2} FROM t WHERE k = 1 AND c = 1;
SELECT (set<int>){1: 2} FROM t WHERE k = 1 AND c = 1;
SELECT (int)[v] FROM t WHERE k = 1 AND c = 1;
SELECT (vector<int, 1>)[x] FROM t WHERE k = 1 AND c = 1;
SELECT (tuple<int>)(v), (int)(v), ((v)), (tuple<tuple<int>>)((v)) FROM t WHERE k = 1 AND c = 1;
SELECT to_json((v, 1)), to_json(((1, 'a'), v)) FROM t WHERE k = 1 AND c = 1;
SELECT to_json((v)) FROM t WHERE k = 1 AND c = 1;
SELECT to_json([]) FROM t WHERE k = 1 AND c = 1;
SELECT to_json({}) FROM t WHERE k = 1 AND c = 1;
SELECT to_json([null]) FROM t WHERE k = 1 AND c = 1;
SELECT to_json({1: null}) FROM t WHERE k = 1 AND c = 1;
SELECT to_json({null: 1}) FROM t WHERE k = 1 AND c = 1;
-- values int:1
SELECT to_json([?]) FROM t WHERE k = 1 AND c = 1;
-- values int:1
SELECT to_json({?}) FROM t WHERE k = 1 AND c = 1;
-- values int:1
SELECT to_json({?: 1}) FROM t WHERE k = 1 AND c = 1;
-- values int:1
SELECT to_json({1: ?}) FROM t WHERE k = 1 AND c = 1;
SELECT to_json([1, 2.5]) FROM t WHERE k = 1 AND c = 1;
SELECT to_json([-NaN, Infinity, -Infinity, NaN]) FROM t WHERE k = 1 AND c = 1;
SELECT collection_max([v, 7]), collection_sum({v, 7}), map_keys({v: x}), map_values({1: 2}), collection_count([[v], []]) FROM t WHERE k = 1 AND c = 1;
SELECT count(1, 2) FROM t;
SELECT count(null) FROM t WHERE k = 1;
-- values int:1
SELECT count((int)?) FROM t WHERE k = 1;
-- values null
SELECT count((int)?) FROM t WHERE k = 1;
-- values unset
SELECT count((int)?) FROM t WHERE k = 1;
-- values int:1, int:2
SELECT count(m[?]), max(m[?]) FROM t WHERE k = 1;
SELECT v, maxwritetime(v) FROM t WHERE k = 1;
--- A frozen collection as a descending column.
CREATE TABLE r (k int, m frozen<map<int, text>>, s frozen<set<int>>, PRIMARY KEY (k, m, s)) WITH CLUSTERING ORDER BY (m DESC, s DESC);
INSERT INTO r (k, m, s) VALUES (1, {1: 'a', 2: 'b'}, {1, 2});
SELECT m[1], m[2..], s[1], s[..1] FROM r;
-- values int:2, int:2
SELECT m[?], s[?..] FROM r;
-- values 0x, unset
SELECT m[?], s[?..] FROM r;
--- Terms that are no constants, inside literals.
INSERT INTO t (k, c, l, s, m) VALUES (2, 1, [abs(-1)], {abs(-2)}, {abs(-3): 1, 4: abs(-4)});
-- values int:1
INSERT INTO t (k, c, l) VALUES (2, 2, [(int)?]);
-- values int:1
INSERT INTO t (k, c, m) VALUES (2, 2, {1: (int)?});
-- values int:1
INSERT INTO t (k, c, m) VALUES (2, 2, {abs((int)?): 1});
-- values null
INSERT INTO t (k, c, m) VALUES (2, 2, {abs((int)?): 1});
-- values unset
INSERT INTO t (k, c, m) VALUES (2, 2, {abs((int)?): 1});
-- values null
INSERT INTO t (k, c, m) VALUES (2, 3, {1: abs((int)?)});
-- values unset
INSERT INTO t (k, c, m) VALUES (2, 3, {1: abs((int)?)});
-- values null
INSERT INTO t (k, c, s) VALUES (2, 3, {abs((int)?)});
-- values int:1
INSERT INTO t (k, c, l) VALUES (2, 3, [(1, ?)]);
-- values int:1
INSERT INTO t (k, c, mu) VALUES (2, 4, {1: {a: ?}});
INSERT INTO t (k, c, m) VALUES (2, 5, {1: blob_as_int(null)});
INSERT INTO t (k, c, m) VALUES (2, 5, {null: 1});
INSERT INTO t (k, c, v) VALUES (2, 5, (int)'a');
INSERT INTO t (k, c, v) VALUES (2, 5, (int)[1]);
INSERT INTO t (k, c, v) VALUES (2, 5, (1));
INSERT INTO t (k, c, m) VALUES (2, 5, (map<int, int>){'a': 1});
INSERT INTO t (k, c, m) VALUES (2, 5, (map<int, int>){1: 'a'});
INSERT INTO t (k, c, m) VALUES (2, 5, (map<int, int>){});
INSERT INTO t (k, c, x) VALUES (2, 6, to_json({1: [2], 3: []}));
INSERT INTO t (k, c, x) VALUES (2, 7, to_json({(int)1: (text)'a'}));
INSERT INTO t (k, c, x) VALUES (2, 8, to_json((vector<int, 2>)[1, 2]));
INSERT INTO t (k, c, x) VALUES (2, 9, to_json((vector<int, 2>)[1]));
INSERT INTO t (k, c, x) VALUES (2, 9, to_json((vector<int, 1>)['a']));
INSERT INTO t (k, c, x) VALUES (2, 9, to_json((vector<int, 1>)[]));
INSERT INTO t (k, c, x) VALUES (2, 10, to_json({1: 'a', 2: 'b'}));
INSERT INTO t (k, c, v) VALUES (2, 11, collection_count({(int)1: (text)'a'}));
INSERT INTO t (k, c, v) VALUES (2, 12, collection_count([{(int)1: (int)2}]));
INSERT INTO t (k, c, m) VALUES (2, 13, {1: 1} + {2: 2});
SELECT c, v, x, l, s, m, mu FROM t WHERE k = 2;
--- Operations that do not go together.
UPDATE t SET u.a = 1, u."B" = 'c' WHERE k = 3 AND c = 1;
UPDATE t SET u.a = 1, u.a = 2 WHERE k = 3 AND c = 1;
UPDATE t SET u.a = 1, u = null WHERE k = 3 AND c = 1;
UPDATE t SET u.a = 1, u[1] = 1 WHERE k = 3 AND c = 1;
UPDATE t SET m[1] = 1, m = {} WHERE k = 3 AND c = 1;
UPDATE t SET m[1] = 1, m[2] = 2 WHERE k = 3 AND c = 1;
UPDATE t SET l = l - [1], l = [] WHERE k = 3 AND c = 1;
UPDATE t SET l = l - [1], l = l + [2] WHERE k = 3 AND c = 1;
UPDATE t SET l = [1] + l, l = [] WHERE k = 3 AND c = 1;
UPDATE t SET l = [1] + l, l = l + [3] WHERE k = 3 AND c = 1;
UPDATE t SET fm = {1: 1} + fm WHERE k = 3 AND c = 1;
UPDATE t SET x = x + 'a' WHERE k = 3 AND c = 1;
UPDATE t SET x = x + 'a', v = v + 1 WHERE k = 3 AND c = 1 IF EXISTS;
UPDATE t SET d = d + 1h WHERE k = 3 AND c = 1 IF EXISTS;
UPDATE t SET x = x + 'y', v = v + 1 WHERE k = 1 AND c = 2 IF v = 6;
UPDATE t SET x = x + 'y' WHERE k = 1 AND c = 1 IF EXISTS;
UPDATE t SET x = x + 'y', v = v + 1 WHERE k = 1 AND c = 3 IF v = null;
SELECT c, x, v FROM t WHERE k = 1;
DELETE l[-1] FROM t WHERE k = 3 AND c = 1;
DELETE v.a FROM t WHERE k = 3 AND c = 1;
SELECT u, m, l FROM t WHERE k = 3;
-- values list<map<int, int>>:[{1: 1, 2: 2}]
UPDATE t SET v = 1 WHERE k = 3 AND c = 1 IF m IN ?;
-- values unset
UPDATE t SET v = 1 WHERE k = 3 AND c = 1 IF m IN ?;
-- values null
UPDATE t SET v = 1 WHERE k = 3 AND c = 1 IF m IN ?;
-- values 0x00000001ffffffff
UPDATE t SET v = 1 WHERE k = 3 AND c = 1 IF m IN ?;
-- values list<list<int>>:[[9], [1, 2, 3]]
UPDATE t SET v = 2 WHERE k = 3 AND c = 1 IF l IN ?;
-- values list<set<int>>:[{1}, {}]
UPDATE t SET v = 3 WHERE k = 3 AND c = 1 IF s IN ?;
-- values list<tuple<int, text>>:[(1, 'c')]
UPDATE t SET v = 4 WHERE k = 3 AND c = 1 IF u IN ?;
-- values list<int>:[1, 2]
UPDATE t SET v = 5 WHERE k = 3 AND c = 1 IF m[1] IN ?;
-- values unset
UPDATE t SET v = 5 WHERE k = 3 AND c = 1 IF m[1] IN ?;
-- values list<int>:[1, 2]
UPDATE t SET v = 6 WHERE k = 3 AND c = 1 IF u.a IN ?;
-- values unset
UPDATE t SET v = 6 WHERE k = 3 AND c = 1 IF u.a IN ?;
UPDATE t SET v = 7 WHERE k = 9 AND c = 1 IF m[1] = null AND u.a = null AND l[0] = null;
SELECT v FROM t WHERE k IN (3, 9);
