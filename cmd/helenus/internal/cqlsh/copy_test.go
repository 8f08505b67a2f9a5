package cqlsh

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

func TestCSVAsPeopleSaveIt(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k int, c int, a text, b text, PRIMARY KEY (k, c))", 0)
	const text = "k,c,a,b\n1,1,\"say \"\"hi\"\", twice\",café\n1,2,\"two\n\nlines\",C:\\new\\dir\n"
	const want = "1,1,\"say \"\"hi\"\", twice\",café\r\n1,2,\"two\n\nlines\",C:\\new\\dir\r\n"
	ends := func(end string) string {
		return strings.Replace(strings.ReplaceAll(text, "\n", end), "two"+end+end, "two\n\n", 1)
	}
	semicolons := strings.Replace(strings.ReplaceAll(text, ",", ";"), "; twice", ", twice", 1)
	for _, v := range [][2]string{
		{text}, {"\ufeff" + ends("\r\n")}, {ends("\r")}, {utf16(ends("\r\n"))}, {strings.TrimSpace(text)}, {"\n" + ends("\n,,,\n\n")}, {ends(",\n")},
		{"sep=;\n" + semicolons}, {semicolons, "AND DELIMITER = ';'"}, {semicolons}, {strings.ReplaceAll(semicolons, ";", "; ")},
		{strings.ReplaceAll(text, "é", "\xe9"), "AND ENCODING = 'cp1252'"}, {strings.ReplaceAll(text, "é", "\xe9"), "AND ENCODING = 'Latin-9'"},
		{strings.ReplaceAll(text, "é", "\x82"), "AND ENCODING = 'IBM850'"}, {utf16(text)[2:], "AND ENCODING = 'utf-16-le'"},
		{"Orders\n" + text, "AND SKIPROWS = 1"}, {text + "1,3,,\n", "AND MAXROWS = 2"},
		{"B,A,C,K\ncafé,\"say \"\"hi\"\", twice\",1,1\nC:\\new\\dir,\"two\n\nlines\", 2 ,1\n"},
	} {
		u.write("in.csv", v[0])
		u.run("TRUNCATE k.t; COPY k.t FROM 'in.csv' WITH HEADER = true "+v[1], 0, "2 rows imported")
		if got := u.run(`COPY k.t TO STDOUT WITH ESCAPE = '"'`, 0); got != want {
			t.Errorf("%q is loaded as %q", v[0], got)
		}
	}
	u.write("in.csv", "1,x,1\n")
	u.run("COPY k.t (k, more, c) FROM 'in.csv' WITH SKIPCOLS = 'more' AND TTL = 3600", 0, "with columns [k, c]", "1 rows imported")
	u.write("in.csv", "5,1,\"a\" ,\"b\" \n")
	u.run("COPY k.t (k, c, a, b) FROM 'in.csv'; SELECT toJson(a), toJson(b) FROM k.t WHERE k = 5", 0, `"a "`, `"b "`)
	for saved, cause := range map[string]string{
		strings.Replace(semicolons, "k;", "key;", 1): "Is DELIMITER = ';' missing?",
		strings.ReplaceAll(text, "é", "\xe9"):        "ENCODING = 'cp1252',  given up without retries (line 2 of in.csv)",
		"k,c,a,b,more\n1,1,a,b,m\n":                  "also in SKIPCOLS",
		"Orders\n" + text:                            "The row names the columns",
		"k,c,b,other\n1,1,a,b\n":                     "its header has b in another place",
		text + "1,3,C:\\dir\\,b\n":                   `add ESCAPE = '"',  given up without retries (line 6 of in.csv)`,
		text + "1,3,\"open,b\n1,4,a,b\n":             "not closed before the end of the file",
		text + "1,3,\"open,b\n1,4,a,b\n1,5,a,b\n":    "Failed to process 3 rows",
		text + "1,3,\"5\" nails\",b\n":               "Text follows a closing quote",
		"k\n1,1,\"" + strings.Repeat("x", 17<<20):    "is a quote not closed?",
	} {
		u.write("in.csv", saved)
		u.run("COPY k.t FROM 'in.csv' WITH HEADER = true", exitFailed, cause)
	}
}

// TestCopyValues checks that a value is read right or refused, where cqlsh guesses.
func TestCopyValues(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k int PRIMARY KEY, b boolean, d double, day date, ts timestamp, l list<double>, x blob, i tinyint,"+
		"n list<int>, s set<text>, m map<text, double>, v vector<float, 2>)", 0)
	const german, days = "DECIMALSEP = ',' AND THOUSANDSSEP = '.'", "DATETIMEFORMAT = '%d.%m.%Y'"
	const commas, zoned = "THOUSANDSSEP = ','", "DATETIMEFORMAT = '%b %d %I:%M %p %Z %Y'"
	for _, v := range []struct{ column, options, field, want string }{
		{"b", "", "TRUE", "True"}, {"b", "", "1", ""}, {"i", "", "128", ""}, {"x", "", "cafe", ""},
		{"d", "", "1,5", ""}, {"d", german, "-1.234,5", "-1234.5"}, {"d", german, "1.5", ""}, {"d", "DECIMALSEP = ','", "1.234", ""},
		{"l", german, "[1,5, 2]", "[1.5, 2]"}, {"l", "", "[1,,2]", ""}, {"l", "", "[1, [2]", ""},
		{"day", "", "45000", ""}, {"day", "", "20240131", ""}, {"day", "", "2023-02-29", ""},
		{"ts", "", "2024-01-02T03:04:05+02:00", "2024-01-02 01:04:05.000000+0000"}, {"ts", "", "01/02/2024", ""}, {"ts", "", "2024-02-30", ""},
		{"ts", days, "1.3.2024", "2024-03-01 00:00:00.000000+0000"}, {"ts", days, "31.04.2024", ""},
		{"n", commas, "[100,200,300]", "[100, 200, 300]"}, {"n", commas, "[1,000, 2]", "[1000, 2]"}, {"n", german, "[1,2, 3]", "[1, 2, 3]"}, {"n", "", "[1,2,]", "[1, 2]"},
		{"s", german, "{10115,10117}", "{'10115', '10117'}"}, {"m", german, "{'a': 1,5}", "{'a': 1.5}"}, {"v", "DECIMALSEP = ','", "[0.5, 0,25]", "[0.5, 0.25]"},
		{"s", "", `["a", "b"]`, ""}, {"m", "", `{"a": 1}`, ""}, {"s", "", `{'"a"'}`, `{'"a"'}`},
		{"s", "", "{it's, he's}", ""}, {"s", "", "{rock'n'roll, a}", "{'a', 'rock''n''roll'}"}, {"n", "", "[,]", ""},
		{"day", "", "2024-3-1", "2024-03-01"}, {"day", "", "2023-2-29", ""}, {"ts", "", "2024-2-30", ""}, {"ts", "", "2024-13-01", ""},
		{"ts", days, "3.4.21", ""}, {"ts", zoned, "Apr  6 10:19 pm gmt 2009", "2009-04-06 22:19:00.000000+0000"}, {"ts", zoned, "Apr 6 10:19 PM PDT 2009", ""},
		{"ts", zoned, "Feb 30 10:30 PM UTC 2030", ""}, {"ts", "DATETIMEFORMAT = '%Y%j %z'", "2024061 +01:00", "2024-02-29 23:00:00.000000+0000"},
		{"ts", "", "2024-07-01 10:00:00 BST", ""}, {"ts", "", "2024-01-15 10:00:00 CST", ""}, {"ts", "", "2024-07-01 10:00:00 EST", ""},
		{"ts", "ZONES = 'Asia/Shanghai, Europe/London'", "2024-01-15 10:00:00 CST", "2024-01-15 02:00:00.000000+0000"},
		{"ts", "", "2024-01-15 10:00:00 EST", "2024-01-15 15:00:00.000000+0000"}, {"ts", "", "2024-01-15 10:00:00 GMT", "2024-01-15 10:00:00.000000+0000"},
		{"ts", "", "2024-1-2  3:04:05.5+0100", "2024-01-02 02:04:05.500000+0000"},
	} {
		u.write("in.csv", "1|"+v.field)
		load := fmt.Sprintf("COPY k.t (k, %s) FROM 'in.csv' WITH DELIMITER = '|'%s;", v.column, strings.TrimSuffix(" AND "+v.options, " AND "))
		if v.want == "" {
			u.run(load, exitFailed, "Failed to parse "+v.field, "in column "+v.column, "0 rows imported")
		} else {
			u.run(load+"SELECT "+v.column+" FROM k.t", 0, " "+v.want+"\n")
		}
	}
}

func TestCopyCompactTable(t *testing.T) {
	u := newUser(t)
	u.write("in.csv", "1,a\n")
	u.run(keyspace+"CREATE TABLE k.t (id int PRIMARY KEY, name text) WITH COMPACT STORAGE; COPY k.t FROM 'in.csv'", 0, "1 rows imported")
	if got := u.run("COPY k.t TO STDOUT WITH HEADER = true", 0); got != "id,name\r\n1,a\r\n" {
		t.Errorf("the copy is %q", got)
	}
}

func TestRCValuesAreText(t *testing.T) {
	for _, password := range []string{"`a`b", "`open", `"""a"""`, "a#b;c"} {
		name := t.TempDir() + "/cqlshrc"
		if err := os.WriteFile(name, []byte("[authentication]\npassword = "+password+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if rc, err := readRC(name); err != nil || rc.get("authentication", "password") != password {
			t.Errorf("%s is misread: %v", password, err)
		}
	}
}

func TestCopyKeepsEveryValue(t *testing.T) {
	u := newUser(t)
	const columns = " (k text PRIMARY KEY, v text, d double, du duration, da date, ts timestamp, m map<time, frozen<set<text>>>, u frozen<u>, vec vector<float, 2>, " +
		"zeros tuple<duration, list<duration>>);"
	u.run(keyspace+`USE k; CREATE TYPE u ("A b" tuple<int, text>, c inet); CREATE TABLE a`+columns+"CREATE TABLE b"+columns+
		`INSERT INTO a (k, v, d, du, da, ts, m, u, vec) VALUES ('"\', 'a\n`+"\r\n\t"+`''=1', 0.12345678901234568, -1y2ns, 0, 999999999999999,
			{'01:02:03': {'', 'None', 'a'', b: }'}, '04:05:06': {}}, {"A b": (null, 'null'), c: '::1'}, [0.1, 1e-30]);
		INSERT INTO a (k, v, du, zeros, ts, u) VALUES (' ', '', 0s, (0s, [0s]), -62135596799999, {c: null})`, 0)
	for _, options := range []string{";", " WITH NULL = '<null>' AND DOUBLEPRECISION = 17 AND FLOATPRECISION = 17 AND ENCODING = 'utf16';"} {
		u.run("TRUNCATE k.b; COPY k.a TO 'a.csv'"+options+"COPY k.b FROM 'a.csv'"+options, 0, "2 rows exported", "2 rows imported")
		if a, b := u.run("SELECT JSON * FROM k.a", 0), u.run("SELECT JSON * FROM k.b", 0); a != b {
			t.Errorf("before:%safter:%s", a, b)
		}
	}
}

func TestCopyRoundsOnlyOnRequest(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k int PRIMARY KEY, a float, b float, c double, l list<double>);"+
		"INSERT INTO k.t (k, a, b, c, l) VALUES (1, 1234567, 1e6, 0.1234567890123456, [1e-7, 1.2345678e20])", 0)
	for options, want := range map[string]string{
		"":                         `1,1234567,1e+06,0.1234567890123456,"[1e-07, 1.2345678e+20]"`,
		"WITH FLOATPRECISION = 5":  `1,1.2346e+06,1e+06,0.1234567890123456,"[1e-07, 1.2346e+20]"`,
		"WITH DOUBLEPRECISION = 2": `1,1234567,1e+06,0.123,"[1e-07, 1.2345678e+20]"`,
		"WITH THOUSANDSSEP = '_'":  `1,1_234_567,1_000_000,0.1234567890123456,"[0.0000001, 123_456_780_000_000_000_000]"`,
	} {
		if got := u.run("COPY k.t TO STDOUT "+options+";", 0); got != want+"\r\n" {
			t.Errorf("%s gives %s", options, got)
		}
	}
}

func TestCopyTellsEmptyTextFromNull(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k text, c text, v text, PRIMARY KEY ((k, c)))", 0)
	for content, want := range map[string]string{
		"a,b,\"\"\n": "a,b,\"\"", "a,b,\n": "a,b,", `"","",""`: `"","",""`, `"a,","b,",""`: `"a,","b,",""`,
		`"a","b",""`: "a,b,", "\"a,\",\"b,\",\"c\"\n\"\",\"\",\"\"\n\"a,\",\"b,\",\"\"": `"a,","b,",`,
	} {
		u.write("in.csv", content)
		u.run("TRUNCATE k.t; COPY k.t FROM 'in.csv'", 0)
		if got := u.run("COPY k.t TO STDOUT", 0); got != want+"\r\n" {
			t.Errorf("%q comes back as %q", content, got)
		}
	}
}

func TestCopyDropsNoForeignBackslash(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k int PRIMARY KEY, v text)", 0)
	for _, c := range []struct{ content, options, stored string }{
		{`1,\\host\share`, "", ""}, {"2,C:\\dir\n1,\\\\host", "", ""}, {"1,\\\\host\n2,C:\\dir", "", ""}, {`1,"a\,b"`, "", ""}, {`1,"""a\\"`, "", ""},
		{`1,\\host\share`, `WITH ESCAPE = '"'`, `\\host\share`}, {`1,\\host\share`, `WITH ESCAPE = '\'`, `\host\share`},
		{`1,C:\dir`, "", `C:\dir`}, {`1,C:\\dir`, "", `C:\dir`}, {`1,a\,b`, "", `"a,b"`},
	} {
		u.write("in.csv", c.content)
		load := "TRUNCATE k.t; COPY k.t FROM 'in.csv' " + c.options + ";"
		if c.stored == "" {
			u.run(load, exitFailed, "COPY TO has not written it")
			continue
		}
		u.run(load, 0)
		if got := u.run(`COPY k.t TO STDOUT WITH ESCAPE = '"'`, 0); got != "1,"+c.stored+"\r\n" {
			t.Errorf("%+v gives %s", c, got)
		}
	}
}

// TestCopyManyRows has bad rows, a key that comes again and a restart of the server, among several chunks and pages.
func TestCopyManyRows(t *testing.T) {
	harness.Tier2(t)
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k text PRIMARY KEY, l list<int>, v int); CREATE TABLE k.again (k text PRIMARY KEY, l list<int>, v int)", 0)
	var want []string
	for i := range 6000 {
		want = append(want, fmt.Sprintf("%d,[%[1]d],1\r\n", i))
	}
	bad := "x,[],y\n" + strings.Repeat("k", 1<<16) + ",,\n"
	rows := "7,[0],9\n8,[0],9\n" + bad + strings.Join(want, "")
	restart := func() { u.db.Node(0).Kill(); u.db.Node(0).Revive() }
	in := io.MultiReader(strings.NewReader("COPY k.t FROM STDIN WITH CHUNKSIZE = 100 AND NUMPROCESSES = 2 AND MAXATTEMPTS = 20;\n"+rows[:len(rows)-30000]),
		event(restart), strings.NewReader(rows[len(rows)-30000:]+".\nSHOW HOST"))
	u.expect(in, nil, exitFailed, "ParseError", "(line 3 of STDIN)", "InvalidRequest", "(line 4 of STDIN)", "6002 rows imported", "Connected to")
	if kept, err := os.ReadFile("import_k_t.err"); string(kept) != bad {
		t.Errorf("the failed rows are %.50q, %v", kept, err)
	}
	u.run("COPY k.t TO 'part' WITH PAGESIZE = 100 AND MAXOUTPUTSIZE = 2500; COPY k.again FROM 'part, part.*'", 0, "6000 rows exported to 3 files", "6000 rows imported from 3 files")
	halves := u.run("COPY k.again TO STDOUT WITH ENDTOKEN = 0; COPY k.again TO STDOUT WITH BEGINTOKEN = 0", 0)
	if slices.Sort(want); !slices.Equal(slices.Sorted(strings.Lines(halves)), want) {
		t.Errorf("the rows have changed: %d bytes, want %d", len(halves), len(strings.Join(want, "")))
	}
	u.expect(strings.NewReader("COPY k.t FROM STDIN WITH CHUNKSIZE = 1 AND MAXPARSEERRORS = 1;\n"+strings.Repeat("DROP TABLE k.t;\n", 50)+".\nDESC k.t"),
		nil, exitFailed, "Exceeded maximum number of parse errors 1", "CREATE TABLE k.t")
	u.run("CONSISTENCY TWO; COPY k.t TO 'none' WITH MAXATTEMPTS = 1; COPY k.t FROM 'part' WITH MAXATTEMPTS = 1", exitFailed,
		"The export is incomplete", "Failed to import 2500 rows: Unavailable", "(lines 1 to 2500 of part)", "0 rows imported")
}

// TestCopyOnePartition checks batches: the later of two rows wins, and a row that the server refuses takes no other with it.
func TestCopyOnePartition(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k int, c int, v vector<float, 2>, PRIMARY KEY (k, c)); CREATE INDEX ON k.t (v) USING 'sai'", 0)
	u.write("in.csv", "1;1;[9,9]\n1;2;[9,9]\n1;1;[1,1]\n1;3;[0,0]\n1;4;[1,1]\n") // a vector without a direction cannot be indexed
	u.run("COPY k.t FROM 'in.csv' WITH DELIMITER = ';'; COPY k.t TO STDOUT WITH DELIMITER = ';'", exitFailed,
		"Failed to import 1 rows: InvalidRequest", "(line 4 of in.csv)", "1;1;[1, 1]\r\n1;2;[9, 9]\r\n1;4;[1, 1]\r\n")
}

// TestShellNamesOtherCommands checks each hint where it helps, and where it would mislead.
func TestShellNamesOtherCommands(t *testing.T) {
	u := newUser(t)
	u.run(keyspace+"CREATE TABLE k.t (k int PRIMARY KEY, v text, at time)", 0)
	u.write("in.csv", `1,a\\b`)
	u.write("time.csv", "1,0930")
	u.run("COPY k.t (k, v) FROM 'in.csv'", 0, "a backslash in line 1")
	u.run("COPY k.t (k, at) FROM 'time.csv'", exitFailed, "HH:MM:SS")
	u.write("time.csv", "1,500000\n2,999\n")
	u.run("COPY k.t (k, at) FROM 'time.csv'; SELECT at FROM k.t", 0, "00:00:00.000500000")
	u.run("COPY k.t TO 'x.csv.gz'", 0, "use helenus unload")
	u.run("ALTER TABLE k.t WITH read_repair_chance = 0.1", exitFailed, "helenus schema convert")
	quiet := u.run(`COPY k.t (k, v) FROM 'in.csv' WITH ESCAPE = '\'; COPY k.t TO 'x.csv'; ALTER TABLE k.t WITH remark = ''`, exitFailed)
	if strings.Contains(quiet, "helenus ") || !strings.Contains(quiet, "Unknown property") {
		t.Error(quiet)
	}
}

// TestCopyOfStaticList checks that the rows of a partition do not each add to its static list.
func TestCopyOfStaticList(t *testing.T) {
	u := newUser(t)
	u.write("in.csv", "1,1,[7]\n1,2,[7]\n")
	u.run(keyspace+"CREATE TABLE k.t (k int, c int, s list<int> STATIC, PRIMARY KEY (k, c)); COPY k.t FROM 'in.csv'; SELECT s FROM k.t", 0, "[7]")
}
