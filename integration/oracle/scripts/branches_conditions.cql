--- Each operator of a condition on each kind of column, for a full, an empty and a missing row, and with null, unset and empty markers.
CREATE KEYSPACE o_branches_conditions WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_conditions;
CREATE TYPE p (a int, b text);
CREATE TYPE pd (d duration);
CREATE TABLE t (k int, c int, z int, v int, l list<int>, s set<int>, m map<int, int>, fl frozen<list<int>>, fs frozen<set<int>>, fm frozen<map<int, int>>, u p, fu frozen<p>, sv int STATIC, d duration, ld list<duration>, td tuple<duration>, ud pd, PRIMARY KEY (k, c));
INSERT INTO t (k, c, v, l, s, m, fl, fs, fm, u, fu, sv) VALUES (1, 1, 2, [2, 4], {2, 4}, {2: 2, 4: 4}, [2, 4], {2, 4}, {2: 2, 4: 4}, {a: 2, b: 'b'}, {a: 2, b: 'b'}, 2);
INSERT INTO t (k, c) VALUES (2, 1);
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = [2];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = [2, 4];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = [2, 4, 6];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = [3];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = [1];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = [];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m = {2: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m = {2: 2, 4: 4};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m = {2: 2, 4: 4, 6: 6};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m = {1: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m = {2: 3};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l != [2];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l != [2, 4];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l != [2, 4, 6];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l != [3];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l != [1];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l != [];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m != {2: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m != {2: 2, 4: 4};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m != {2: 2, 4: 4, 6: 6};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m != {1: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m != {2: 3};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l < [2];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l < [2, 4];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l < [2, 4, 6];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l < [3];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l < [1];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l < [];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m < {2: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m < {2: 2, 4: 4};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m < {2: 2, 4: 4, 6: 6};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m < {1: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m < {2: 3};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l <= [2];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l <= [2, 4];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l <= [2, 4, 6];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l <= [3];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l <= [1];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l <= [];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m <= {2: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m <= {2: 2, 4: 4};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m <= {2: 2, 4: 4, 6: 6};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m <= {1: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m <= {2: 3};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l > [2];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l > [2, 4];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l > [2, 4, 6];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l > [3];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l > [1];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l > [];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m > {2: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m > {2: 2, 4: 4};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m > {2: 2, 4: 4, 6: 6};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m > {1: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m > {2: 3};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l >= [2];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l >= [2, 4];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l >= [2, 4, 6];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l >= [3];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l >= [1];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l >= [];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m >= {2: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m >= {2: 2, 4: 4};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m >= {2: 2, 4: 4, 6: 6};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m >= {1: 2};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m >= {2: 3};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = null;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l != null;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l > null;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s = {};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s != {};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s > {1};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s != {1};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m < {};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s IN ({}, {2, 4});
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l IN (null, [9]);
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m IN ();
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s CONTAINS 9;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m CONTAINS KEY 4;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m CONTAINS KEY 9;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fs CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fm CONTAINS 9;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fm CONTAINS KEY 2;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[1] = 4;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[2] = null;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[7] = null;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl[1] > 3;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl[7] != 1;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[4] >= 4;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[9] = null;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fm[4] IN (1, 4);
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fm[9] = null;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.a = 2;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.b IN ('a', 'b');
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fu.a < 3;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fu.b != null;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u = {a: 2, b: 'b'};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u > {a: 1};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u IN (null, {a: 9});
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF sv = 2 AND v = 2;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF l = null;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF l != null;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF l > null;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF s = {};
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF s != {};
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF s > {1};
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF s != {1};
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF m < {};
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF s IN ({}, {2, 4});
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF l IN (null, [9]);
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF m IN ();
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF l CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF s CONTAINS 9;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF m CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF m CONTAINS KEY 4;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF m CONTAINS KEY 9;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fl CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fs CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fm CONTAINS 9;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fm CONTAINS KEY 2;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF l[1] = 4;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF l[2] = null;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF l[7] = null;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fl[1] > 3;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fl[7] != 1;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF m[4] >= 4;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF m[9] = null;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fm[4] IN (1, 4);
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fm[9] = null;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF u.a = 2;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF u.b IN ('a', 'b');
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fu.a < 3;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF fu.b != null;
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF u = {a: 2, b: 'b'};
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF u > {a: 1};
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF u IN (null, {a: 9});
UPDATE t SET z = 1 WHERE k = 2 AND c = 1 IF sv = 2 AND v = 2;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF l = null;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF l != null;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF l > null;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF s = {};
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF s != {};
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF s > {1};
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF s != {1};
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF m < {};
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF s IN ({}, {2, 4});
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF l IN (null, [9]);
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF m IN ();
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF l CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF s CONTAINS 9;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF m CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF m CONTAINS KEY 4;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF m CONTAINS KEY 9;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fl CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fs CONTAINS 4;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fm CONTAINS 9;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fm CONTAINS KEY 2;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF l[1] = 4;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF l[2] = null;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF l[7] = null;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fl[1] > 3;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fl[7] != 1;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF m[4] >= 4;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF m[9] = null;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fm[4] IN (1, 4);
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fm[9] = null;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF u.a = 2;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF u.b IN ('a', 'b');
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fu.a < 3;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF fu.b != null;
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF u = {a: 2, b: 'b'};
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF u > {a: 1};
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF u IN (null, {a: 9});
UPDATE t SET z = 1 WHERE k = 3 AND c = 1 IF sv = 2 AND v = 2;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v = ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v = ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v = ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v > ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v > ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v > ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v IN ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v IN ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v IN ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v IN (?, 2);
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v IN (?, 2);
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v IN (?, 2);
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l = ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l IN ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l IN ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l IN ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l IN (?, [2, 4]);
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l IN (?, [2, 4]);
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l IN (?, [2, 4]);
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s != ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s != ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s != ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m = ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m = ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m = ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl = ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl = ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl = ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fs IN ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fs IN ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fs IN ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l CONTAINS ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l CONTAINS ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l CONTAINS ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m CONTAINS KEY ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m CONTAINS KEY ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m CONTAINS KEY ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fs CONTAINS ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fs CONTAINS ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fs CONTAINS ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[?] = 2;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[?] = 2;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[?] = 2;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[0] = ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[0] = ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[0] = ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[0] IN ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[0] IN ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[0] IN ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl[?] = 2;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl[?] = 2;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fl[?] = 2;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[?] = 2;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[?] = 2;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[?] = 2;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[2] > ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[2] > ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[2] > ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[2] IN (?, 2);
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[2] IN (?, 2);
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF m[2] IN (?, 2);
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fm[?] = 2;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fm[?] = 2;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fm[?] = 2;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u = ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u = ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u = ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u IN ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u IN ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u IN ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.a = ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.a = ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.a = ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.a IN ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.a IN ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.a IN ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fu = ?;
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fu = ?;
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fu = ?;
-- values null
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fu.a IN (?, 2);
-- values unset
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fu.a IN (?, 2);
-- values 0x
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF fu.a IN (?, 2);
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF d > 1d;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF ld > [1d];
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF ld[0] > 1d;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF td < (1d);
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF ud >= {d: 1d};
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF ud.d > 1d;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF d = 1d;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v CONTAINS 1;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l CONTAINS KEY 1;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF s[2] = 2;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF v[0] = 1;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF u.x = 1;
UPDATE t SET z = 1 WHERE k = 1 AND c = 1 IF l[-1] = 1;
