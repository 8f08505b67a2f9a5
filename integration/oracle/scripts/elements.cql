--- Some elements of large collections: whether the row shows depends on the cells that are not selected.
CREATE KEYSPACE o_elements WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_elements;
CREATE TABLE t (k int, c int, v int, m map<text, int>, s set<int>, sm map<text, int> static, PRIMARY KEY (k, c));
UPDATE t USING TIMESTAMP 10 SET m = m + {'k000': 0, 'k002': 2, 'k004': 4, 'k006': 6, 'k008': 8, 'k010': 10, 'k012': 12, 'k014': 14, 'k016': 16, 'k018': 18, 'k020': 20, 'k022': 22, 'k024': 24, 'k026': 26, 'k028': 28, 'k030': 30, 'k032': 32, 'k034': 34, 'k036': 36, 'k038': 38, 'k040': 40, 'k042': 42, 'k044': 44, 'k046': 46, 'k048': 48, 'k050': 50, 'k052': 52, 'k054': 54, 'k056': 56, 'k058': 58, 'k060': 60, 'k062': 62, 'k064': 64, 'k066': 66, 'k068': 68, 'k070': 70, 'k072': 72, 'k074': 74, 'k076': 76, 'k078': 78, 'k080': 80, 'k082': 82, 'k084': 84, 'k086': 86, 'k088': 88, 'k090': 90, 'k092': 92, 'k094': 94, 'k096': 96, 'k098': 98, 'k100': 100, 'k102': 102, 'k104': 104, 'k106': 106, 'k108': 108, 'k110': 110, 'k112': 112, 'k114': 114, 'k116': 116, 'k118': 118}, s = s + {0, 3, 6, 9, 12, 15, 18, 21, 24, 27, 30, 33, 36, 39, 42, 45, 48, 51, 54, 57, 60, 63, 66, 69, 72, 75, 78, 81, 84, 87, 90, 93, 96, 99, 102, 105, 108, 111, 114, 117, 120, 123, 126, 129, 132, 135, 138, 141, 144, 147, 150, 153, 156, 159, 162, 165, 168, 171, 174, 177, 180, 183, 186, 189, 192, 195, 198, 201, 204, 207, 210, 213, 216, 219, 222, 225, 228, 231, 234, 237, 240, 243, 246, 249, 252, 255, 258, 261, 264, 267, 270, 273, 276, 279, 282, 285, 288, 291, 294, 297}, sm = {'a': 1} WHERE k = 1 AND c = 1;
SELECT m['k000'], m['k032'], m['k118'] FROM t WHERE k = 1 AND c = 1;
SELECT m['k001'] FROM t WHERE k = 1 AND c = 1;
SELECT m[''] FROM t WHERE k = 1 AND c = 1;
SELECT v FROM t WHERE k = 1 AND c = 1;
SELECT c FROM t WHERE k = 1 AND c = 1;
SELECT m['k029'..'k035'], m['k033'..'k038'], m['k034'] FROM t WHERE k = 1 AND c = 1;
SELECT m[..'k003'], m['k115'..] FROM t WHERE k = 1 AND c = 1;
SELECT m['k050'..'k040'] FROM t WHERE k = 1 AND c = 1;
SELECT s[48], s[49], s[290..] FROM t WHERE k = 1 AND c = 1;
SELECT writetime(m['k032']), maxwritetime(m['k030'..'k036']), ttl(s[3]) FROM t WHERE k = 1 AND c = 1;
SELECT collection_count(m), m['k032'] FROM t WHERE k = 1 AND c = 1;
SELECT m['k030'..'k040']['k034'] FROM t WHERE k = 1 AND c = 1;
SELECT sm['a'], m['z'] FROM t WHERE k = 1 AND c = 1;
SELECT count(*) FROM t WHERE k = 1 AND c = 1;
SELECT JSON m['k064'] FROM t WHERE k = 1 AND c = 1;
-- prepare
-- values 'k064', 60, 70
SELECT m[?], s[?..?] FROM t WHERE k = 1 AND c = 1;
-- prepare
-- values null
SELECT m[?] FROM t WHERE k = 1 AND c = 1;
-- prepare
-- values unset
SELECT m[?] FROM t WHERE k = 1 AND c = 1;
UPDATE t USING TIMESTAMP 20 SET m = m - {'k034', 'k036', 'k038', 'k040', 'k042', 'k044', 'k046', 'k048', 'k050', 'k052', 'k054', 'k056', 'k058', 'k060', 'k062', 'k064', 'k066', 'k068', 'k070', 'k072', 'k074', 'k076', 'k078', 'k080', 'k082', 'k084', 'k086', 'k088', 'k090', 'k092', 'k094', 'k096', 'k098', 'k100', 'k102', 'k104', 'k106', 'k108', 'k110', 'k112', 'k114', 'k116', 'k118'}, s = null WHERE k = 1 AND c = 1;
SELECT m['k000'], m['k032'], m['k118'] FROM t WHERE k = 1 AND c = 1;
SELECT m['k001'] FROM t WHERE k = 1 AND c = 1;
SELECT m[''] FROM t WHERE k = 1 AND c = 1;
SELECT v FROM t WHERE k = 1 AND c = 1;
SELECT c FROM t WHERE k = 1 AND c = 1;
SELECT m['k029'..'k035'], m['k033'..'k038'], m['k034'] FROM t WHERE k = 1 AND c = 1;
SELECT m[..'k003'], m['k115'..] FROM t WHERE k = 1 AND c = 1;
SELECT m['k050'..'k040'] FROM t WHERE k = 1 AND c = 1;
SELECT s[48], s[49], s[290..] FROM t WHERE k = 1 AND c = 1;
SELECT writetime(m['k032']), maxwritetime(m['k030'..'k036']), ttl(s[3]) FROM t WHERE k = 1 AND c = 1;
SELECT collection_count(m), m['k032'] FROM t WHERE k = 1 AND c = 1;
SELECT m['k030'..'k040']['k034'] FROM t WHERE k = 1 AND c = 1;
SELECT sm['a'], m['z'] FROM t WHERE k = 1 AND c = 1;
SELECT count(*) FROM t WHERE k = 1 AND c = 1;
SELECT JSON m['k064'] FROM t WHERE k = 1 AND c = 1;
-- prepare
-- values 'k064', 60, 70
SELECT m[?], s[?..?] FROM t WHERE k = 1 AND c = 1;
UPDATE t USING TIMESTAMP 30 SET m = m - {'k000', 'k002', 'k004', 'k006', 'k008', 'k010', 'k012', 'k014', 'k016', 'k018', 'k020', 'k022', 'k024', 'k026', 'k028', 'k030', 'k032'} WHERE k = 1 AND c = 1;
SELECT m['k000'], m['k032'], m['k118'] FROM t WHERE k = 1 AND c = 1;
SELECT m['k001'] FROM t WHERE k = 1 AND c = 1;
SELECT m[''] FROM t WHERE k = 1 AND c = 1;
SELECT v FROM t WHERE k = 1 AND c = 1;
SELECT c FROM t WHERE k = 1 AND c = 1;
SELECT m['k029'..'k035'], m['k033'..'k038'], m['k034'] FROM t WHERE k = 1 AND c = 1;
SELECT m[..'k003'], m['k115'..] FROM t WHERE k = 1 AND c = 1;
SELECT m['k050'..'k040'] FROM t WHERE k = 1 AND c = 1;
SELECT s[48], s[49], s[290..] FROM t WHERE k = 1 AND c = 1;
SELECT writetime(m['k032']), maxwritetime(m['k030'..'k036']), ttl(s[3]) FROM t WHERE k = 1 AND c = 1;
SELECT collection_count(m), m['k032'] FROM t WHERE k = 1 AND c = 1;
SELECT m['k030'..'k040']['k034'] FROM t WHERE k = 1 AND c = 1;
SELECT sm['a'], m['z'] FROM t WHERE k = 1 AND c = 1;
SELECT count(*) FROM t WHERE k = 1 AND c = 1;
SELECT JSON m['k064'] FROM t WHERE k = 1 AND c = 1;
-- prepare
-- values 'k064', 60, 70
SELECT m[?], s[?..?] FROM t WHERE k = 1 AND c = 1;
UPDATE t USING TIMESTAMP 40 SET m['k001'] = 7 WHERE k = 1 AND c = 1;
SELECT m['k000'], m['k032'], m['k118'] FROM t WHERE k = 1 AND c = 1;
SELECT m['k001'] FROM t WHERE k = 1 AND c = 1;
SELECT m[''] FROM t WHERE k = 1 AND c = 1;
SELECT v FROM t WHERE k = 1 AND c = 1;
SELECT c FROM t WHERE k = 1 AND c = 1;
SELECT m['k029'..'k035'], m['k033'..'k038'], m['k034'] FROM t WHERE k = 1 AND c = 1;
SELECT m[..'k003'], m['k115'..] FROM t WHERE k = 1 AND c = 1;
SELECT m['k050'..'k040'] FROM t WHERE k = 1 AND c = 1;
SELECT s[48], s[49], s[290..] FROM t WHERE k = 1 AND c = 1;
SELECT writetime(m['k032']), maxwritetime(m['k030'..'k036']), ttl(s[3]) FROM t WHERE k = 1 AND c = 1;
SELECT collection_count(m), m['k032'] FROM t WHERE k = 1 AND c = 1;
SELECT m['k030'..'k040']['k034'] FROM t WHERE k = 1 AND c = 1;
SELECT sm['a'], m['z'] FROM t WHERE k = 1 AND c = 1;
SELECT count(*) FROM t WHERE k = 1 AND c = 1;
SELECT JSON m['k064'] FROM t WHERE k = 1 AND c = 1;
-- prepare
-- values 'k064', 60, 70
SELECT m[?], s[?..?] FROM t WHERE k = 1 AND c = 1;
