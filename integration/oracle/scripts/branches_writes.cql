--- Each operation of a write with a null, an unset and an empty marker, and empty parts of values from JSON.
CREATE KEYSPACE o_branches_writes WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_writes;
CREATE TYPE p (a int, b text);
CREATE TABLE t (k int, c int, v int, l list<int>, s set<int>, m map<int, int>, u p, fu frozen<p>, tp tuple<int, text>, ve vector<float, 2>, vt vector<text, 2>, vv vector<varint, 2>, at time, PRIMARY KEY (k, c));
CREATE TABLE n (k int PRIMARY KEY, v counter);
-- values null
UPDATE t SET v = ? WHERE k = 1 AND c = 1;
SELECT v FROM t WHERE k = 1;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (2, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET v = ? WHERE k = 2 AND c = 1;
SELECT v FROM t WHERE k = 2;
-- values 0x
UPDATE t SET v = ? WHERE k = 3 AND c = 1;
SELECT v FROM t WHERE k = 3;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (4, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET l = ? WHERE k = 4 AND c = 1;
SELECT l FROM t WHERE k = 4;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (5, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET l = ? WHERE k = 5 AND c = 1;
SELECT l FROM t WHERE k = 5;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (6, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET l = ? WHERE k = 6 AND c = 1;
SELECT l FROM t WHERE k = 6;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (7, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET l = l + ? WHERE k = 7 AND c = 1;
SELECT l FROM t WHERE k = 7;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (8, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET l = l + ? WHERE k = 8 AND c = 1;
SELECT l FROM t WHERE k = 8;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (9, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET l = l + ? WHERE k = 9 AND c = 1;
SELECT l FROM t WHERE k = 9;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (10, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET l = ? + l WHERE k = 10 AND c = 1;
SELECT l FROM t WHERE k = 10;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (11, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET l = ? + l WHERE k = 11 AND c = 1;
SELECT l FROM t WHERE k = 11;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (12, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET l = ? + l WHERE k = 12 AND c = 1;
SELECT l FROM t WHERE k = 12;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (13, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET l = l - ? WHERE k = 13 AND c = 1;
SELECT l FROM t WHERE k = 13;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (14, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET l = l - ? WHERE k = 14 AND c = 1;
SELECT l FROM t WHERE k = 14;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (15, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET l = l - ? WHERE k = 15 AND c = 1;
SELECT l FROM t WHERE k = 15;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (16, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET l[?] = 9 WHERE k = 16 AND c = 1;
SELECT l FROM t WHERE k = 16;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (17, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET l[?] = 9 WHERE k = 17 AND c = 1;
SELECT l FROM t WHERE k = 17;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (18, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET l[?] = 9 WHERE k = 18 AND c = 1;
SELECT l FROM t WHERE k = 18;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (19, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET l[0] = ? WHERE k = 19 AND c = 1;
SELECT l FROM t WHERE k = 19;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (20, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET l[0] = ? WHERE k = 20 AND c = 1;
SELECT l FROM t WHERE k = 20;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (21, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET l[0] = ? WHERE k = 21 AND c = 1;
SELECT l FROM t WHERE k = 21;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (22, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
DELETE l[?] FROM t WHERE k = 22 AND c = 1;
SELECT l FROM t WHERE k = 22;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (23, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
DELETE l[?] FROM t WHERE k = 23 AND c = 1;
SELECT l FROM t WHERE k = 23;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (24, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
DELETE l[?] FROM t WHERE k = 24 AND c = 1;
SELECT l FROM t WHERE k = 24;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (25, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET s = ? WHERE k = 25 AND c = 1;
SELECT s FROM t WHERE k = 25;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (26, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET s = ? WHERE k = 26 AND c = 1;
SELECT s FROM t WHERE k = 26;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (27, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET s = ? WHERE k = 27 AND c = 1;
SELECT s FROM t WHERE k = 27;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (28, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET s = s + ? WHERE k = 28 AND c = 1;
SELECT s FROM t WHERE k = 28;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (29, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET s = s + ? WHERE k = 29 AND c = 1;
SELECT s FROM t WHERE k = 29;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (30, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET s = s + ? WHERE k = 30 AND c = 1;
SELECT s FROM t WHERE k = 30;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (31, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET s = s - ? WHERE k = 31 AND c = 1;
SELECT s FROM t WHERE k = 31;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (32, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET s = s - ? WHERE k = 32 AND c = 1;
SELECT s FROM t WHERE k = 32;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (33, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET s = s - ? WHERE k = 33 AND c = 1;
SELECT s FROM t WHERE k = 33;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (34, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
DELETE s[?] FROM t WHERE k = 34 AND c = 1;
SELECT s FROM t WHERE k = 34;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (35, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
DELETE s[?] FROM t WHERE k = 35 AND c = 1;
SELECT s FROM t WHERE k = 35;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (36, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
DELETE s[?] FROM t WHERE k = 36 AND c = 1;
SELECT s FROM t WHERE k = 36;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (37, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET m = ? WHERE k = 37 AND c = 1;
SELECT m FROM t WHERE k = 37;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (38, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET m = ? WHERE k = 38 AND c = 1;
SELECT m FROM t WHERE k = 38;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (39, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET m = ? WHERE k = 39 AND c = 1;
SELECT m FROM t WHERE k = 39;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (40, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET m = m + ? WHERE k = 40 AND c = 1;
SELECT m FROM t WHERE k = 40;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (41, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET m = m + ? WHERE k = 41 AND c = 1;
SELECT m FROM t WHERE k = 41;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (42, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET m = m + ? WHERE k = 42 AND c = 1;
SELECT m FROM t WHERE k = 42;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (43, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET m = m - ? WHERE k = 43 AND c = 1;
SELECT m FROM t WHERE k = 43;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (44, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET m = m - ? WHERE k = 44 AND c = 1;
SELECT m FROM t WHERE k = 44;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (45, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET m = m - ? WHERE k = 45 AND c = 1;
SELECT m FROM t WHERE k = 45;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (46, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET m[?] = 9 WHERE k = 46 AND c = 1;
SELECT m FROM t WHERE k = 46;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (47, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET m[?] = 9 WHERE k = 47 AND c = 1;
SELECT m FROM t WHERE k = 47;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (48, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET m[?] = 9 WHERE k = 48 AND c = 1;
SELECT m FROM t WHERE k = 48;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (49, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET m[1] = ? WHERE k = 49 AND c = 1;
SELECT m FROM t WHERE k = 49;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (50, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET m[1] = ? WHERE k = 50 AND c = 1;
SELECT m FROM t WHERE k = 50;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (51, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET m[1] = ? WHERE k = 51 AND c = 1;
SELECT m FROM t WHERE k = 51;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (52, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
DELETE m[?] FROM t WHERE k = 52 AND c = 1;
SELECT m FROM t WHERE k = 52;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (53, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
DELETE m[?] FROM t WHERE k = 53 AND c = 1;
SELECT m FROM t WHERE k = 53;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (54, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
DELETE m[?] FROM t WHERE k = 54 AND c = 1;
SELECT m FROM t WHERE k = 54;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (55, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET u = ? WHERE k = 55 AND c = 1;
SELECT u FROM t WHERE k = 55;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (56, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET u = ? WHERE k = 56 AND c = 1;
SELECT u FROM t WHERE k = 56;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (57, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET u = ? WHERE k = 57 AND c = 1;
SELECT u FROM t WHERE k = 57;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (58, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET u.a = ? WHERE k = 58 AND c = 1;
SELECT u FROM t WHERE k = 58;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (59, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET u.a = ? WHERE k = 59 AND c = 1;
SELECT u FROM t WHERE k = 59;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (60, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET u.a = ? WHERE k = 60 AND c = 1;
SELECT u FROM t WHERE k = 60;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (61, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values null
UPDATE t SET u = {a: ?, b: 'n'} WHERE k = 61 AND c = 1;
SELECT u FROM t WHERE k = 61;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (62, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET u = {a: ?, b: 'n'} WHERE k = 62 AND c = 1;
SELECT u FROM t WHERE k = 62;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (63, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values 0x
UPDATE t SET u = {a: ?, b: 'n'} WHERE k = 63 AND c = 1;
SELECT u FROM t WHERE k = 63;
-- values null
UPDATE t SET fu = {a: ?} WHERE k = 64 AND c = 1;
SELECT fu FROM t WHERE k = 64;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (65, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET fu = {a: ?} WHERE k = 65 AND c = 1;
SELECT fu FROM t WHERE k = 65;
-- values 0x
UPDATE t SET fu = {a: ?} WHERE k = 66 AND c = 1;
SELECT fu FROM t WHERE k = 66;
-- values null
UPDATE t SET tp = ? WHERE k = 67 AND c = 1;
SELECT tp FROM t WHERE k = 67;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (68, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET tp = ? WHERE k = 68 AND c = 1;
SELECT tp FROM t WHERE k = 68;
-- values 0x
UPDATE t SET tp = ? WHERE k = 69 AND c = 1;
SELECT tp FROM t WHERE k = 69;
-- values null
UPDATE t SET tp = (?, 'n') WHERE k = 70 AND c = 1;
SELECT tp FROM t WHERE k = 70;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (71, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET tp = (?, 'n') WHERE k = 71 AND c = 1;
SELECT tp FROM t WHERE k = 71;
-- values 0x
UPDATE t SET tp = (?, 'n') WHERE k = 72 AND c = 1;
SELECT tp FROM t WHERE k = 72;
-- values null
UPDATE t SET ve = ? WHERE k = 73 AND c = 1;
SELECT ve FROM t WHERE k = 73;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (74, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET ve = ? WHERE k = 74 AND c = 1;
SELECT ve FROM t WHERE k = 74;
-- values 0x
UPDATE t SET ve = ? WHERE k = 75 AND c = 1;
SELECT ve FROM t WHERE k = 75;
-- values null
UPDATE t SET ve = [?, 9] WHERE k = 76 AND c = 1;
SELECT ve FROM t WHERE k = 76;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (77, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET ve = [?, 9] WHERE k = 77 AND c = 1;
SELECT ve FROM t WHERE k = 77;
-- values 0x
UPDATE t SET ve = [?, 9] WHERE k = 78 AND c = 1;
SELECT ve FROM t WHERE k = 78;
-- values null
UPDATE t SET vt = [?, 'n'] WHERE k = 79 AND c = 1;
SELECT vt FROM t WHERE k = 79;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (80, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET vt = [?, 'n'] WHERE k = 80 AND c = 1;
SELECT vt FROM t WHERE k = 80;
-- values 0x
UPDATE t SET vt = [?, 'n'] WHERE k = 81 AND c = 1;
SELECT vt FROM t WHERE k = 81;
-- values null
UPDATE t SET vv = [?, 9] WHERE k = 82 AND c = 1;
SELECT vv FROM t WHERE k = 82;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (83, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET vv = [?, 9] WHERE k = 83 AND c = 1;
SELECT vv FROM t WHERE k = 83;
-- values 0x
UPDATE t SET vv = [?, 9] WHERE k = 84 AND c = 1;
SELECT vv FROM t WHERE k = 84;
-- values null
UPDATE t SET v = from_json(?) WHERE k = 85 AND c = 1;
SELECT v FROM t WHERE k = 85;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (86, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET v = from_json(?) WHERE k = 86 AND c = 1;
SELECT v FROM t WHERE k = 86;
-- values 0x
UPDATE t SET v = from_json(?) WHERE k = 87 AND c = 1;
SELECT v FROM t WHERE k = 87;
-- values null
UPDATE t SET v = blob_as_int(?) WHERE k = 88 AND c = 1;
SELECT v FROM t WHERE k = 88;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (89, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET v = blob_as_int(?) WHERE k = 89 AND c = 1;
SELECT v FROM t WHERE k = 89;
-- values 0x
UPDATE t SET v = blob_as_int(?) WHERE k = 90 AND c = 1;
SELECT v FROM t WHERE k = 90;
-- values null
UPDATE t SET v = (int)? + 1 WHERE k = 91 AND c = 1;
SELECT v FROM t WHERE k = 91;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (92, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t SET v = (int)? + 1 WHERE k = 92 AND c = 1;
SELECT v FROM t WHERE k = 92;
-- values 0x
UPDATE t SET v = (int)? + 1 WHERE k = 93 AND c = 1;
SELECT v FROM t WHERE k = 93;
-- values null
UPDATE t USING TTL ? SET v = 9 WHERE k = 94 AND c = 1;
SELECT v, ttl(v) FROM t WHERE k = 94;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (95, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t USING TTL ? SET v = 9 WHERE k = 95 AND c = 1;
SELECT v, ttl(v) FROM t WHERE k = 95;
-- values 0x
UPDATE t USING TTL ? SET v = 9 WHERE k = 96 AND c = 1;
SELECT v, ttl(v) FROM t WHERE k = 96;
-- values null
UPDATE t USING TIMESTAMP ? SET v = 9 WHERE k = 97 AND c = 1;
SELECT v FROM t WHERE k = 97;
INSERT INTO t (k, c, v, l, s, m, u) VALUES (98, 1, 1, [1, 2], {1}, {1: 1}, {a: 1, b: 'b'});
-- values unset
UPDATE t USING TIMESTAMP ? SET v = 9 WHERE k = 98 AND c = 1;
SELECT v FROM t WHERE k = 98;
-- values 0x
UPDATE t USING TIMESTAMP ? SET v = 9 WHERE k = 99 AND c = 1;
SELECT v FROM t WHERE k = 99;
-- values null
UPDATE n SET v = v + ? WHERE k = 1;
-- values unset
UPDATE n SET v = v + ? WHERE k = 1;
-- values 0x
UPDATE n SET v = v + ? WHERE k = 1;
-- values null
UPDATE n SET v = v - ? WHERE k = 1;
-- values unset
UPDATE n SET v = v - ? WHERE k = 1;
-- values 0x
UPDATE n SET v = v - ? WHERE k = 1;
-- values null
INSERT INTO t JSON ?;
-- values unset
INSERT INTO t JSON ?;
-- values 0x
INSERT INTO t JSON ?;
-- values null
INSERT INTO t (k, c) VALUES (?, 1);
-- values unset
INSERT INTO t (k, c) VALUES (?, 1);
-- values 0x
INSERT INTO t (k, c) VALUES (?, 1);
-- values null
INSERT INTO t (k, c) VALUES (0, ?);
-- values unset
INSERT INTO t (k, c) VALUES (0, ?);
-- values 0x
INSERT INTO t (k, c) VALUES (0, ?);
-- values null
DELETE FROM t WHERE k IN ?;
-- values unset
DELETE FROM t WHERE k IN ?;
-- values 0x
DELETE FROM t WHERE k IN ?;
-- values null
DELETE FROM t WHERE k = 0 AND c IN ?;
-- values unset
DELETE FROM t WHERE k = 0 AND c IN ?;
-- values 0x
DELETE FROM t WHERE k = 0 AND c IN ?;
-- values null
DELETE FROM t WHERE k = 0 AND c IN (?, 1);
-- values unset
DELETE FROM t WHERE k = 0 AND c IN (?, 1);
-- values 0x
DELETE FROM t WHERE k = 0 AND c IN (?, 1);
-- values null
UPDATE t SET v = 1 WHERE k = 0 AND (c) IN ?;
-- values unset
UPDATE t SET v = 1 WHERE k = 0 AND (c) IN ?;
-- values 0x
UPDATE t SET v = 1 WHERE k = 0 AND (c) IN ?;
-- values null
BEGIN BATCH USING TIMESTAMP ? INSERT INTO t (k, c) VALUES (-1, 1); APPLY BATCH;
-- values unset
BEGIN BATCH USING TIMESTAMP ? INSERT INTO t (k, c) VALUES (-1, 1); APPLY BATCH;
-- values 0x
BEGIN BATCH USING TIMESTAMP ? INSERT INTO t (k, c) VALUES (-1, 1); APPLY BATCH;
SELECT * FROM n;
INSERT INTO t JSON '{"k": 100, "c": 1, "ve": ["", 1.5]}';
UPDATE t SET ve = from_json('["", 1.5]') WHERE k = 100 AND c = 2;
SELECT c, ve FROM t WHERE k = 100;
INSERT INTO t JSON '{"k": 101, "c": 1, "ve": ["", ""]}';
UPDATE t SET ve = from_json('["", ""]') WHERE k = 101 AND c = 2;
SELECT c, ve FROM t WHERE k = 101;
INSERT INTO t JSON '{"k": 102, "c": 1, "vt": ["", "a"]}';
UPDATE t SET vt = from_json('["", "a"]') WHERE k = 102 AND c = 2;
SELECT c, vt FROM t WHERE k = 102;
INSERT INTO t JSON '{"k": 103, "c": 1, "vv": ["1", 2]}';
UPDATE t SET vv = from_json('["1", 2]') WHERE k = 103 AND c = 2;
SELECT c, vv FROM t WHERE k = 103;
INSERT INTO t JSON '{"k": 104, "c": 1, "l": [""]}';
UPDATE t SET l = from_json('[""]') WHERE k = 104 AND c = 2;
SELECT c, l FROM t WHERE k = 104;
INSERT INTO t JSON '{"k": 105, "c": 1, "s": [""]}';
UPDATE t SET s = from_json('[""]') WHERE k = 105 AND c = 2;
SELECT c, s FROM t WHERE k = 105;
INSERT INTO t JSON '{"k": 106, "c": 1, "m": {"": ""}}';
UPDATE t SET m = from_json('{"": ""}') WHERE k = 106 AND c = 2;
SELECT c, m FROM t WHERE k = 106;
INSERT INTO t JSON '{"k": 107, "c": 1, "tp": ["", ""]}';
UPDATE t SET tp = from_json('["", ""]') WHERE k = 107 AND c = 2;
SELECT c, tp FROM t WHERE k = 107;
INSERT INTO t JSON '{"k": 108, "c": 1, "u": {"a": ""}}';
UPDATE t SET u = from_json('{"a": ""}') WHERE k = 108 AND c = 2;
SELECT c, u FROM t WHERE k = 108;
INSERT INTO t JSON '{"k": 109, "c": 1, "at": " 01:00:00 "}';
UPDATE t SET at = from_json('" 01:00:00 "') WHERE k = 109 AND c = 2;
SELECT c, at FROM t WHERE k = 109;
UPDATE t SET ve = [blob_as_float(0x), 1] WHERE k = -2 AND c = 1;
UPDATE t SET at = ' 01:00:00 ' WHERE k = -2 AND c = 1;
SELECT ve, at FROM t WHERE k = -2;
CREATE TABLE old (k int PRIMARY KEY, u 'LexicalUUIDType', d 'DynamicCompositeType(s=>UTF8Type, i=>Int32Type)', c 'CompositeType(Int32Type,UTF8Type)');
UPDATE old SET u = 12345678-1234-5678-1234-567812345678 WHERE k = 0;
SELECT u FROM old WHERE k = 0;
UPDATE old SET u = 0x01 WHERE k = 1;
SELECT u FROM old WHERE k = 1;
UPDATE old SET u = '' WHERE k = 2;
SELECT u FROM old WHERE k = 2;
UPDATE old SET d = 'i@1:s@a' WHERE k = 3;
SELECT d FROM old WHERE k = 3;
UPDATE old SET d = 'Int32Type@7:!' WHERE k = 4;
SELECT d FROM old WHERE k = 4;
UPDATE old SET d = 's@' WHERE k = 5;
SELECT d FROM old WHERE k = 5;
UPDATE old SET c = '1:a\:b' WHERE k = 6;
SELECT c FROM old WHERE k = 6;
UPDATE old SET c = '1:_' WHERE k = 7;
SELECT c FROM old WHERE k = 7;
