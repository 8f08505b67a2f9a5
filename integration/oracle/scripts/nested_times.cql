--- The write times and TTLs of parts of parts of columns.
CREATE KEYSPACE o_nested_times WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_nested_times;
CREATE TYPE inner_type (a int, m frozen<map<int, int>>);
CREATE TABLE t (k int PRIMARY KEY, mm map<int, frozen<map<int, int>>>, mu map<int, frozen<inner_type>>, m map<int, int>, u inner_type, f frozen<map<int, frozen<set<int>>>>, l list<frozen<set<int>>>);
-- now 2000000000
INSERT INTO t (k, mm, m, u, f) VALUES (1, {1: {7: 0}}, {1: 0, 3: 0}, {a: 1}, {1: {2, 3}, 2: {}}) USING TIMESTAMP 10;
-- now 2000000000
UPDATE t USING TIMESTAMP 20 AND TTL 200 SET mm[2] = {1: 0}, mu[2] = {a: 5}, m[4] = 0, u.m = {1: 1} WHERE k = 1;
-- now 2000000000
UPDATE t USING TIMESTAMP 30 AND TTL 300 SET m[5] = 0, mu[3] = {m: {1: 1}} WHERE k = 1;
INSERT INTO t (k) VALUES (2);
-- now 2000000000
SELECT writetime(mm[2][1]), writetime(mm[1][7]), writetime(mm[1][1]), writetime(mm[3][1]), ttl(mm[2][1]), ttl(mm[1][7]) FROM t;
-- now 2000000000
SELECT writetime(mm[1][1..9]), writetime(mm[1][8..]), maxwritetime(mm[2][..1]), writetime(mm[2..][2][1]) FROM t;
-- now 2000000000
SELECT writetime(mu[2].a), writetime(mu[2].m), writetime(mu[3].m[1]), ttl(mu[3].m[1]), writetime(mu[3].m[2]) FROM t;
-- now 2000000000
SELECT writetime(m[1..4][3..]), maxwritetime(m[1..4][3..]), ttl(m[3..][..4]), writetime(m[3..][1..][..9]), writetime(m[..3][4..]) FROM t;
-- now 2000000000
SELECT writetime(m[3..][4]), writetime(m[3..][1]) FROM t;
-- now 2000000000
SELECT writetime(u.m[1]), ttl(u.m[1]), writetime(u.m[2]), writetime(u.m[2..]) FROM t;
-- now 2000000000
SELECT writetime(f[1][2]), writetime(f[1][4]), writetime(f[2][1..]), writetime(f[1..][2]), writetime(f[1..][3..]) FROM t;
-- values int:3, int:1
SELECT writetime(m[?..4][?..]) FROM t WHERE k = 1;
-- values unset, int:3
SELECT writetime(m[?..4][?..]) FROM t WHERE k = 1;
-- values int:3, unset
SELECT writetime(m[?..4][?..]) FROM t WHERE k = 1;
SELECT writetime(m[1][1]) FROM t;
SELECT writetime(mu[1].nope) FROM t;
SELECT writetime(l[0][1]) FROM t;
