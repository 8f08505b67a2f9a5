--- Bound values with broken bytes, texts of times and durations, and JSON of the wrong shape.
CREATE KEYSPACE o_branches_bytes WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_branches_bytes;
CREATE TYPE ut (a int, b text);
CREATE TABLE t (k int PRIMARY KEY, x text, l list<int>, s set<int>, m map<int, int>, fl frozen<list<int>>, fs frozen<set<int>>, fm frozen<map<int, int>>, p tuple<int, text>, u ut, fu frozen<ut>, d duration, vt vector<text, 2>, vi vector<int, 2>, tm time, da date, ts timestamp, ms map<frozen<set<int>>, int>, mp map<frozen<tuple<int, text>>, int>, mu map<frozen<ut>, int>, mv map<vector<int, 2>, int>, mm map<frozen<map<int, int>>, int>);
CREATE TABLE n (k int PRIMARY KEY, bi bigint, bo boolean, da date, de decimal, do double, du duration, fl float, ip inet, sm smallint, tm time, ts timestamp, tu timeuuid, ti tinyint, uu uuid, va varint);
-- values 0xc080
UPDATE t SET x = ? WHERE k = 1;
-- values 0xc081
UPDATE t SET x = ? WHERE k = 2;
-- values 0xc181
UPDATE t SET x = ? WHERE k = 3;
-- values 0xc2
UPDATE t SET x = ? WHERE k = 4;
-- values 0xc241
UPDATE t SET x = ? WHERE k = 5;
-- values 0xe0a080
UPDATE t SET x = ? WHERE k = 6;
-- values 0xe08080
UPDATE t SET x = ? WHERE k = 7;
-- values 0xe282ac
UPDATE t SET x = ? WHERE k = 8;
-- values 0xe24182
UPDATE t SET x = ? WHERE k = 9;
-- values 0xe28241
UPDATE t SET x = ? WHERE k = 10;
-- values 0xe282
UPDATE t SET x = ? WHERE k = 11;
-- values 0xeda080
UPDATE t SET x = ? WHERE k = 12;
-- values 0xf09f9880
UPDATE t SET x = ? WHERE k = 13;
-- values 0xf0808080
UPDATE t SET x = ? WHERE k = 14;
-- values 0xf1808080
UPDATE t SET x = ? WHERE k = 15;
-- values 0xf1418080
UPDATE t SET x = ? WHERE k = 16;
-- values 0xf4908080
UPDATE t SET x = ? WHERE k = 17;
-- values 0xf09f41
UPDATE t SET x = ? WHERE k = 18;
-- values 0xf8
UPDATE t SET x = ? WHERE k = 19;
-- values 0x80
UPDATE t SET x = ? WHERE k = 20;
SELECT k, x FROM t WHERE k IN (1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20);
-- values 0x
UPDATE t SET l = ? WHERE k = 21;
-- values 0x00
UPDATE t SET l = ? WHERE k = 22;
-- values 0xffffffff
UPDATE t SET l = ? WHERE k = 23;
-- values 0x00000001000000040000000100
UPDATE t SET l = ? WHERE k = 24;
-- values 0x000000020000000400000001
UPDATE t SET l = ? WHERE k = 25;
-- values 0x0000000100000000
UPDATE t SET l = ? WHERE k = 26;
-- values 0x00000001ffffffff
UPDATE t SET l = ? WHERE k = 27;
SELECT k, l, to_json(l) AS j FROM t WHERE k IN (21, 22, 23, 24, 25, 26, 27);
-- values 0x
UPDATE t SET s = ? WHERE k = 28;
-- values 0x00
UPDATE t SET s = ? WHERE k = 29;
-- values 0xffffffff
UPDATE t SET s = ? WHERE k = 30;
-- values 0x00000001000000040000000100
UPDATE t SET s = ? WHERE k = 31;
-- values 0x000000020000000400000001
UPDATE t SET s = ? WHERE k = 32;
-- values 0x0000000100000000
UPDATE t SET s = ? WHERE k = 33;
-- values 0x00000001ffffffff
UPDATE t SET s = ? WHERE k = 34;
SELECT k, s, to_json(s) AS j FROM t WHERE k IN (28, 29, 30, 31, 32, 33, 34);
-- values 0x
UPDATE t SET fl = ? WHERE k = 35;
-- values 0x00
UPDATE t SET fl = ? WHERE k = 36;
-- values 0xffffffff
UPDATE t SET fl = ? WHERE k = 37;
-- values 0x00000001000000040000000100
UPDATE t SET fl = ? WHERE k = 38;
-- values 0x000000020000000400000001
UPDATE t SET fl = ? WHERE k = 39;
-- values 0x0000000100000000
UPDATE t SET fl = ? WHERE k = 40;
-- values 0x00000001ffffffff
UPDATE t SET fl = ? WHERE k = 41;
SELECT k, fl FROM t WHERE k IN (35, 36, 37, 38, 39, 40, 41);
-- values 0x
UPDATE t SET fs = ? WHERE k = 42;
-- values 0x00
UPDATE t SET fs = ? WHERE k = 43;
-- values 0xffffffff
UPDATE t SET fs = ? WHERE k = 44;
-- values 0x00000001000000040000000100
UPDATE t SET fs = ? WHERE k = 45;
-- values 0x000000020000000400000001
UPDATE t SET fs = ? WHERE k = 46;
-- values 0x0000000100000000
UPDATE t SET fs = ? WHERE k = 47;
-- values 0x00000001ffffffff
UPDATE t SET fs = ? WHERE k = 48;
SELECT k, fs FROM t WHERE k IN (42, 43, 44, 45, 46, 47, 48);
-- values 0x
UPDATE t SET m = ? WHERE k = 49;
-- values 0xffffffff
UPDATE t SET m = ? WHERE k = 50;
-- values 0x000000010000000400000001000000040000000100
UPDATE t SET m = ? WHERE k = 51;
-- values 0x000000010000000400000001
UPDATE t SET m = ? WHERE k = 52;
-- values 0x000000010000000000000000
UPDATE t SET m = ? WHERE k = 53;
-- values 0x000000010000000400000001ffffffff
UPDATE t SET m = ? WHERE k = 54;
-- values 0x00000001ffffffff0000000400000001
UPDATE t SET m = ? WHERE k = 55;
SELECT k, m, to_json(m) AS j FROM t WHERE k IN (49, 50, 51, 52, 53, 54, 55);
-- values 0x
UPDATE t SET fm = ? WHERE k = 56;
-- values 0xffffffff
UPDATE t SET fm = ? WHERE k = 57;
-- values 0x000000010000000400000001000000040000000100
UPDATE t SET fm = ? WHERE k = 58;
-- values 0x000000010000000400000001
UPDATE t SET fm = ? WHERE k = 59;
-- values 0x000000010000000000000000
UPDATE t SET fm = ? WHERE k = 60;
-- values 0x000000010000000400000001ffffffff
UPDATE t SET fm = ? WHERE k = 61;
-- values 0x00000001ffffffff0000000400000001
UPDATE t SET fm = ? WHERE k = 62;
SELECT k, fm FROM t WHERE k IN (56, 57, 58, 59, 60, 61, 62);
-- values 0x
UPDATE t SET p = ? WHERE k = 63;
-- values 0x000000
UPDATE t SET p = ? WHERE k = 64;
-- values 0x0000000400
UPDATE t SET p = ? WHERE k = 65;
-- values 0x0000000400000001
UPDATE t SET p = ? WHERE k = 66;
-- values 0x00000004000000010000
UPDATE t SET p = ? WHERE k = 67;
-- values 0x0000000400000001000000016100
UPDATE t SET p = ? WHERE k = 68;
-- values 0x00000004000000010000000161ffffffff
UPDATE t SET p = ? WHERE k = 69;
-- values 0xfffffffe
UPDATE t SET p = ? WHERE k = 70;
-- values 0x00000000
UPDATE t SET p = ? WHERE k = 71;
UPDATE t SET p = from_json('null') WHERE k = 72;
UPDATE t SET p = from_json('"x"') WHERE k = 73;
UPDATE t SET p = from_json('1') WHERE k = 74;
SELECT k, p FROM t WHERE k IN (63, 64, 65, 66, 67, 68, 69, 70, 71, 72, 73, 74);
-- values 0x
UPDATE t SET u = ? WHERE k = 75;
-- values 0x000000
UPDATE t SET u = ? WHERE k = 76;
-- values 0x0000000400
UPDATE t SET u = ? WHERE k = 77;
-- values 0x0000000400000001
UPDATE t SET u = ? WHERE k = 78;
-- values 0x00000004000000010000
UPDATE t SET u = ? WHERE k = 79;
-- values 0x0000000400000001000000016100
UPDATE t SET u = ? WHERE k = 80;
-- values 0x00000004000000010000000161ffffffff
UPDATE t SET u = ? WHERE k = 81;
-- values 0xfffffffe
UPDATE t SET u = ? WHERE k = 82;
-- values 0x00000000
UPDATE t SET u = ? WHERE k = 83;
UPDATE t SET u = from_json('null') WHERE k = 84;
UPDATE t SET u = from_json('"x"') WHERE k = 85;
UPDATE t SET u = from_json('1') WHERE k = 86;
SELECT k, u, to_json(u) AS j FROM t WHERE k IN (75, 76, 77, 78, 79, 80, 81, 82, 83, 84, 85, 86);
-- values 0x
UPDATE t SET fu = ? WHERE k = 87;
-- values 0x000000
UPDATE t SET fu = ? WHERE k = 88;
-- values 0x0000000400
UPDATE t SET fu = ? WHERE k = 89;
-- values 0x0000000400000001
UPDATE t SET fu = ? WHERE k = 90;
-- values 0x00000004000000010000
UPDATE t SET fu = ? WHERE k = 91;
-- values 0x0000000400000001000000016100
UPDATE t SET fu = ? WHERE k = 92;
-- values 0x00000004000000010000000161ffffffff
UPDATE t SET fu = ? WHERE k = 93;
-- values 0xfffffffe
UPDATE t SET fu = ? WHERE k = 94;
-- values 0x00000000
UPDATE t SET fu = ? WHERE k = 95;
UPDATE t SET fu = from_json('null') WHERE k = 96;
UPDATE t SET fu = from_json('"x"') WHERE k = 97;
UPDATE t SET fu = from_json('1') WHERE k = 98;
SELECT k, fu, to_json(fu) AS j FROM t WHERE k IN (87, 88, 89, 90, 91, 92, 93, 94, 95, 96, 97, 98);
-- values 0x
UPDATE t SET d = ? WHERE k = 99;
-- values 0x0000
UPDATE t SET d = ? WHERE k = 100;
-- values 0x020100
UPDATE t SET d = ? WHERE k = 101;
-- values 0x020001
UPDATE t SET d = ? WHERE k = 102;
-- values 0x000201
UPDATE t SET d = ? WHERE k = 103;
-- values 0x010200
UPDATE t SET d = ? WHERE k = 104;
-- values 0x000102
UPDATE t SET d = ? WHERE k = 105;
-- values 0x010101
UPDATE t SET d = ? WHERE k = 106;
-- values 0xf1000000000000
UPDATE t SET d = ? WHERE k = 107;
-- values 0x00f10000000000
UPDATE t SET d = ? WHERE k = 108;
SELECT k, d, to_json(d) AS j FROM t WHERE k IN (99, 100, 101, 102, 103, 104, 105, 106, 107, 108);
UPDATE t SET d = P1Y WHERE k = 109;
UPDATE t SET d = P1M WHERE k = 110;
UPDATE t SET d = P2D WHERE k = 111;
UPDATE t SET d = PT1H WHERE k = 112;
UPDATE t SET d = PT1M WHERE k = 113;
UPDATE t SET d = PT1S WHERE k = 114;
UPDATE t SET d = P1Y2M3DT4H5M6S WHERE k = 115;
UPDATE t SET d = -P1W WHERE k = 116;
UPDATE t SET d = P0001-02-03T04:05:06 WHERE k = 117;
UPDATE t SET d = 1µs WHERE k = 118;
UPDATE t SET d = 1us WHERE k = 119;
UPDATE t SET d = -1mo WHERE k = 120;
UPDATE t SET d = -1d WHERE k = 121;
UPDATE t SET d = -1ns WHERE k = 122;
UPDATE t SET d = 1d1y WHERE k = 123;
UPDATE t SET d = 1s1m WHERE k = 124;
UPDATE t SET d = 1ms1s WHERE k = 125;
UPDATE t SET d = 1ns1us WHERE k = 126;
UPDATE t SET d = 1us1ms WHERE k = 127;
UPDATE t SET d = 1m1h WHERE k = 128;
UPDATE t SET d = 1h1d WHERE k = 129;
UPDATE t SET d = 1d1w WHERE k = 130;
UPDATE t SET d = 1w1mo WHERE k = 131;
UPDATE t SET d = 1d1d WHERE k = 132;
UPDATE t SET d = 2147483648d WHERE k = 133;
UPDATE t SET d = 178956971y WHERE k = 134;
UPDATE t SET d = 9223372036854775807ns WHERE k = 135;
UPDATE t SET d = 2562048h WHERE k = 136;
UPDATE t SET d = from_json('"P1X"') WHERE k = 137;
UPDATE t SET d = from_json('"P1.5W"') WHERE k = 138;
UPDATE t SET d = from_json('"P1-2-3T4:5:6"') WHERE k = 139;
UPDATE t SET d = from_json('"1x"') WHERE k = 140;
UPDATE t SET d = from_json('"1h "') WHERE k = 141;
UPDATE t SET d = from_json('"P"') WHERE k = 142;
UPDATE t SET d = from_json('"PT"') WHERE k = 143;
UPDATE t SET d = from_json('"-"') WHERE k = 144;
SELECT k, d, to_json(d) AS j FROM t WHERE k IN (109, 110, 111, 112, 113, 114, 115, 116, 117, 118, 119, 120, 121, 122, 123, 124, 125, 126, 127, 128, 129, 130, 131, 132, 133, 134, 135, 136, 137, 138, 139, 140, 141, 142, 143, 144);
-- values 0x
UPDATE t SET vt = ? WHERE k = 145;
-- values 0x0161
UPDATE t SET vt = ? WHERE k = 146;
-- values 0x016101
UPDATE t SET vt = ? WHERE k = 147;
-- values 0x0161016200
UPDATE t SET vt = ? WHERE k = 148;
-- values 0x01610562
UPDATE t SET vt = ? WHERE k = 149;
-- values 0x0000
UPDATE t SET vt = ? WHERE k = 150;
-- values 0x01ff0161
UPDATE t SET vt = ? WHERE k = 151;
UPDATE t SET vt = from_json('["a", null]') WHERE k = 152;
UPDATE t SET vt = from_json('"[\"a\", \"b\"]"') WHERE k = 153;
UPDATE t SET vt = from_json('{}') WHERE k = 154;
UPDATE t SET vt = from_json('["a"]') WHERE k = 155;
SELECT k, vt, to_json(vt) AS j FROM t WHERE k IN (145, 146, 147, 148, 149, 150, 151, 152, 153, 154, 155);
-- values 0x00000001
UPDATE t SET vi = ? WHERE k = 156;
-- values 0x000000010000000200
UPDATE t SET vi = ? WHERE k = 157;
UPDATE t SET vi = from_json('[1, null]') WHERE k = 158;
UPDATE t SET vi = from_json('"[1, 2]"') WHERE k = 159;
UPDATE t SET vi = from_json('1') WHERE k = 160;
SELECT k, vi, to_json(vi) AS j FROM t WHERE k IN (156, 157, 158, 159, 160);
UPDATE t SET tm = '1:2:3' WHERE k = 161;
UPDATE t SET tm = ':1:2' WHERE k = 162;
UPDATE t SET tm = '1::2' WHERE k = 163;
UPDATE t SET tm = '1:2:' WHERE k = 164;
UPDATE t SET tm = '1:2' WHERE k = 165;
UPDATE t SET tm = '-1:0:0' WHERE k = 166;
UPDATE t SET tm = '24:0:0' WHERE k = 167;
UPDATE t SET tm = '1:-1:0' WHERE k = 168;
UPDATE t SET tm = '1:60:0' WHERE k = 169;
UPDATE t SET tm = '1:1:-1' WHERE k = 170;
UPDATE t SET tm = '1:1:60' WHERE k = 171;
UPDATE t SET tm = '1:1:-1.5' WHERE k = 172;
UPDATE t SET tm = '1:1:60.5' WHERE k = 173;
UPDATE t SET tm = '1:1:1.' WHERE k = 174;
UPDATE t SET tm = '1:1:1.+5' WHERE k = 175;
UPDATE t SET tm = '1:1:1.-5' WHERE k = 176;
UPDATE t SET tm = '1:1:1.1234567890' WHERE k = 177;
UPDATE t SET tm = '+1:+1:+1' WHERE k = 178;
UPDATE t SET tm = '86400000000000' WHERE k = 179;
UPDATE t SET tm = '-1' WHERE k = 180;
SELECT k, tm, to_json(tm) AS j FROM t WHERE k IN (161, 162, 163, 164, 165, 166, 167, 168, 169, 170, 171, 172, 173, 174, 175, 176, 177, 178, 179, 180);
UPDATE t SET da = '-5877641-06-23' WHERE k = 181;
UPDATE t SET da = '-5877641-06-22' WHERE k = 182;
UPDATE t SET da = '+5881580-07-11' WHERE k = 183;
UPDATE t SET da = '+5881580-07-12' WHERE k = 184;
UPDATE t SET da = '4294967295' WHERE k = 185;
UPDATE t SET da = '4294967296' WHERE k = 186;
UPDATE t SET da = '-1' WHERE k = 187;
SELECT k, da, to_json(da) AS j FROM t WHERE k IN (181, 182, 183, 184, 185, 186, 187);
UPDATE t SET s = from_json('"[1, 2]"') WHERE k = 188;
UPDATE t SET s = from_json('{}') WHERE k = 189;
UPDATE t SET s = from_json('[null]') WHERE k = 190;
UPDATE t SET s = from_json('"1"') WHERE k = 191;
SELECT k, s, to_json(s) AS j FROM t WHERE k IN (188, 189, 190, 191);
UPDATE t SET m = from_json('"{\"1\": 2}"') WHERE k = 192;
UPDATE t SET m = from_json('{"1": null}') WHERE k = 193;
UPDATE t SET m = from_json('{"null": 1}') WHERE k = 194;
UPDATE t SET m = from_json('{"": 1}') WHERE k = 195;
SELECT k, m, to_json(m) AS j FROM t WHERE k IN (192, 193, 194, 195);
UPDATE t SET p = from_json('"[1, \"a\"]"') WHERE k = 196;
UPDATE t SET p = from_json('[null, "a"]') WHERE k = 197;
UPDATE t SET p = from_json('[null, null]') WHERE k = 198;
UPDATE t SET p = from_json('{}') WHERE k = 199;
SELECT k, p FROM t WHERE k IN (196, 197, 198, 199);
UPDATE t SET u = from_json('"{\"a\": 1}"') WHERE k = 200;
UPDATE t SET u = from_json('{"a": 1, "z": 2}') WHERE k = 201;
UPDATE t SET u = from_json('{"z": null}') WHERE k = 202;
UPDATE t SET u = from_json('{"A": 1}') WHERE k = 203;
UPDATE t SET u = from_json('[]') WHERE k = 204;
SELECT k, u, to_json(u) AS j FROM t WHERE k IN (200, 201, 202, 203, 204);
UPDATE t SET ms = from_json('{"[2, 1]": 1}') WHERE k = 205;
UPDATE t SET ms = from_json('{"[]": 1}') WHERE k = 206;
UPDATE t SET ms = from_json('{"{}": 1}') WHERE k = 207;
SELECT k, ms, to_json(ms) AS j FROM t WHERE k IN (205, 206, 207);
UPDATE t SET mp = from_json('{"[1, null]": 1}') WHERE k = 208;
UPDATE t SET mp = from_json('{"[1]": 1}') WHERE k = 209;
SELECT k, mp, to_json(mp) AS j FROM t WHERE k IN (208, 209);
UPDATE t SET mu = from_json('{"{\"a\": 1}": 1}') WHERE k = 210;
UPDATE t SET mu = from_json('{"{}": 1}') WHERE k = 211;
SELECT k, mu, to_json(mu) AS j FROM t WHERE k IN (210, 211);
UPDATE t SET mv = from_json('{"[1, 2]": 1}') WHERE k = 212;
UPDATE t SET mv = from_json('{"[1]": 1}') WHERE k = 213;
SELECT k, mv, to_json(mv) AS j FROM t WHERE k IN (212, 213);
UPDATE t SET mm = from_json('{"{\"1\": 2}": 1}') WHERE k = 214;
SELECT k, mm, to_json(mm) AS j FROM t WHERE k IN (214);
UPDATE n SET bi = from_json('""') WHERE k = 215;
UPDATE n SET bi = from_json('1.5') WHERE k = 216;
UPDATE n SET bi = from_json('1e3') WHERE k = 217;
UPDATE n SET bi = from_json('9223372036854775808') WHERE k = 218;
SELECT k, bi, to_json(bi) AS j FROM n WHERE k IN (215, 216, 217, 218);
UPDATE n SET bo = from_json('""') WHERE k = 219;
UPDATE n SET bo = from_json('"TRUE"') WHERE k = 220;
UPDATE n SET bo = from_json('"False"') WHERE k = 221;
UPDATE n SET bo = from_json('"no"') WHERE k = 222;
SELECT k, bo, to_json(bo) AS j FROM n WHERE k IN (219, 220, 221, 222);
UPDATE n SET de = from_json('""') WHERE k = 223;
UPDATE n SET de = from_json('"1e400"') WHERE k = 224;
SELECT k, de, to_json(de) AS j FROM n WHERE k IN (223, 224);
UPDATE n SET do = from_json('""') WHERE k = 225;
UPDATE n SET do = from_json('"Infinity"') WHERE k = 226;
UPDATE n SET do = from_json('"NaN"') WHERE k = 227;
SELECT k, do, to_json(do) AS j FROM n WHERE k IN (225, 226, 227);
UPDATE n SET fl = from_json('""') WHERE k = 228;
UPDATE n SET fl = from_json('"-Infinity"') WHERE k = 229;
SELECT k, fl, to_json(fl) AS j FROM n WHERE k IN (228, 229);
UPDATE n SET ip = from_json('""') WHERE k = 230;
SELECT k, ip, to_json(ip) AS j FROM n WHERE k IN (230);
UPDATE n SET sm = from_json('"1"') WHERE k = 231;
UPDATE n SET sm = from_json('true') WHERE k = 232;
UPDATE n SET sm = from_json('1.5') WHERE k = 233;
SELECT k, sm, to_json(sm) AS j FROM n WHERE k IN (231, 232, 233);
UPDATE n SET ti = from_json('"1"') WHERE k = 234;
UPDATE n SET ti = from_json('true') WHERE k = 235;
SELECT k, ti, to_json(ti) AS j FROM n WHERE k IN (234, 235);
UPDATE n SET ts = from_json('""') WHERE k = 236;
UPDATE n SET ts = from_json('1700000000000') WHERE k = 237;
UPDATE n SET ts = from_json('1') WHERE k = 238;
UPDATE n SET ts = from_json('1.5') WHERE k = 239;
SELECT k, ts, to_json(ts) AS j FROM n WHERE k IN (236, 237, 238, 239);
UPDATE n SET tu = from_json('""') WHERE k = 240;
UPDATE n SET tu = from_json('"x"') WHERE k = 241;
UPDATE n SET tu = from_json('"11111111-1111-4111-8111-111111111111"') WHERE k = 242;
SELECT k, tu, to_json(tu) AS j FROM n WHERE k IN (240, 241, 242);
UPDATE n SET uu = from_json('""') WHERE k = 243;
UPDATE n SET uu = from_json('"x"') WHERE k = 244;
SELECT k, uu, to_json(uu) AS j FROM n WHERE k IN (243, 244);
UPDATE n SET va = from_json('""') WHERE k = 245;
UPDATE n SET va = from_json('1.5') WHERE k = 246;
SELECT k, va, to_json(va) AS j FROM n WHERE k IN (245, 246);
UPDATE n SET da = from_json('""') WHERE k = 247;
UPDATE n SET da = from_json('1') WHERE k = 248;
SELECT k, da, to_json(da) AS j FROM n WHERE k IN (247, 248);
UPDATE n SET tm = from_json('""') WHERE k = 249;
UPDATE n SET tm = from_json('1') WHERE k = 250;
SELECT k, tm, to_json(tm) AS j FROM n WHERE k IN (249, 250);
--- An empty text as JSON, for the types that refuse an empty bound value.
INSERT INTO n JSON '{"k": 1, "sm": ""}' DEFAULT UNSET;
UPDATE n SET sm = from_json('""') WHERE k = 2;
INSERT INTO n JSON '{"k": 1, "ti": ""}' DEFAULT UNSET;
UPDATE n SET ti = from_json('""') WHERE k = 2;
INSERT INTO n JSON '{"k": 1, "du": ""}' DEFAULT UNSET;
UPDATE n SET du = from_json('""') WHERE k = 2;
SELECT sm, ti, du FROM n WHERE k = 1;
DELETE FROM n WHERE k IN (1, 2);
--- An empty element of each type, inside a set and inside a frozen list in a map.
CREATE TABLE e (k int PRIMARY KEY, s_bigint set<bigint>, m_bigint map<int, frozen<list<bigint>>>, s_boolean set<boolean>, m_boolean map<int, frozen<list<boolean>>>, s_date set<date>, m_date map<int, frozen<list<date>>>, s_decimal set<decimal>, m_decimal map<int, frozen<list<decimal>>>, s_double set<double>, m_double map<int, frozen<list<double>>>, s_float set<float>, m_float map<int, frozen<list<float>>>, s_inet set<inet>, m_inet map<int, frozen<list<inet>>>, s_smallint set<smallint>, m_smallint map<int, frozen<list<smallint>>>, s_time set<time>, m_time map<int, frozen<list<time>>>, s_timestamp set<timestamp>, m_timestamp map<int, frozen<list<timestamp>>>, s_timeuuid set<timeuuid>, m_timeuuid map<int, frozen<list<timeuuid>>>, s_tinyint set<tinyint>, m_tinyint map<int, frozen<list<tinyint>>>, s_uuid set<uuid>, m_uuid map<int, frozen<list<uuid>>>, s_varint set<varint>, m_varint map<int, frozen<list<varint>>>);
-- values 0x0000000100000000
UPDATE e SET s_bigint = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_bigint[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_boolean = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_boolean[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_date = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_date[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_decimal = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_decimal[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_double = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_double[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_float = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_float[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_inet = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_inet[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_smallint = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_smallint[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_time = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_time[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_timestamp = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_timestamp[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_timeuuid = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_timeuuid[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_tinyint = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_tinyint[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_uuid = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_uuid[1] = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET s_varint = ? WHERE k = 1;
-- values 0x0000000100000000
UPDATE e SET m_varint[1] = ? WHERE k = 1;
SELECT s_bigint, s_boolean, s_date, s_decimal, s_double, s_float, s_inet, s_smallint, s_time, s_timestamp, s_timeuuid, s_tinyint, s_uuid, s_varint FROM e;
SELECT m_bigint, m_boolean, m_date, m_decimal, m_double, m_float, m_inet, m_smallint, m_time, m_timestamp, m_timeuuid, m_tinyint, m_uuid, m_varint FROM e;
SELECT log((varint)0) FROM n LIMIT 1;
SELECT log10((varint)-1) FROM n LIMIT 1;
SELECT log((decimal)0) FROM n LIMIT 1;
SELECT log10((decimal)-1) FROM n LIMIT 1;
SELECT (decimal)1 + (double)NaN FROM n LIMIT 1;
SELECT (decimal)1 * (float)Infinity FROM n LIMIT 1;
SELECT floor((time)'10:20:30', 0h), floor((time)'10:20:30', 1d) FROM n LIMIT 1;
SELECT floor((time)'10:20:30', 0h), floor((timestamp)'2020-05-17', 0ms) FROM n LIMIT 1;
SELECT floor((time)'10:20:30', 25h) FROM n LIMIT 1;
SELECT floor((time)'10:20:30', 1mo) FROM n LIMIT 1;
SELECT floor((timestamp)'2020-05-17', 1mo2d, '2019-01-31'), floor((timestamp)'2020-05-17', 1mo12h, '2000-01-31'), floor((date)'2020-05-17', 2mo20d, '1990-01-01') FROM n LIMIT 1;
SELECT floor((timestamp)'2020-05-17', -1mo) FROM n LIMIT 1;
SELECT floor((timestamp)'2020-05-17', -1d) FROM n LIMIT 1;
-- values 0x, null
SELECT (timestamp)? + 1h, (date)'2020-01-01' - (duration)? FROM n LIMIT 1;
-- values null, duration:0/1/0
SELECT (timestamp)? + 1h, (date)'2020-01-01' - (duration)? FROM n LIMIT 1;
--- Varints with needless leading bytes, and empty values, in the order of a table.
CREATE TABLE o (k int, v varint, PRIMARY KEY (k, v));
-- values 0x000001
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0x000080
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0xffff80
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0xffff7f
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0xff00
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0x0000
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0xffff
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0x
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0x0181
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0x0281
INSERT INTO o (k, v) VALUES (1, ?);
-- values 0x007f
INSERT INTO o (k, v) VALUES (1, ?);
SELECT varint_as_blob(v) FROM o;
