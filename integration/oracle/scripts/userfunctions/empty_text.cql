--- An empty text is the same object as the constant "", and no other text is the same as its constant.
CREATE KEYSPACE o_empty_text WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
USE o_empty_text;
CREATE TYPE named (name text);
CREATE TABLE t (k int, c int, s text, a ascii, l list<text>, m map<text, text>, tu tuple<text>, u frozen<named>, PRIMARY KEY (k, c));
INSERT INTO t (k, c, s, a, l, m, tu, u) VALUES (1, 1, '', '', [''], {'': ''}, (''), {name: ''});
INSERT INTO t (k, c, s, a, l, m, tu, u) VALUES (1, 2, 'x', 'x', ['x'], {'x': 'x'}, ('x'), {name: 'x'});
INSERT INTO t (k, c, s, a, l, m, tu, u) VALUES (1, 3, 'y', 'y', ['y'], {'y': 'y'}, ('y'), {name: 'y'});
CREATE FUNCTION same (s text, a ascii) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return (s == "") + " " + (a == "") + " " + (s == "x") + " " + (s == a);';
SELECT same(s, a) FROM t;
SELECT same('', '') FROM t LIMIT 1;
CREATE FUNCTION inside (l list<text>, m map<text, text>, tu tuple<text>, u named) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return (l.get(0) == "") + " " + (m.keySet().iterator().next() == "") + " " + (m.values().iterator().next() == "") + " " + (tu.getString(0) == "") + " " + (u.getString("name") == "");';
SELECT inside(l, m, tu, u) FROM t;
CREATE FUNCTION joined (state text, s text) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return state == "" ? s : state + "," + s;';
CREATE AGGREGATE all_of (text) SFUNC joined STYPE text INITCOND '';
SELECT all_of(s) FROM t WHERE k = 1;
SELECT all_of(s) FROM t WHERE k = 1 AND c > 1;
