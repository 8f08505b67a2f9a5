package bulk

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/internal/harness"
)

func TestFilesAsPeopleSaveThem(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (order_id int PRIMARY KEY, v text)")
		const want = `{"order_id": 1, "v": "C:\\é"}`
		for content, says := range map[string]string{
			"order_id,v\n1,C:\\é":                             "",
			"\ufeffV;Order ID\r\n\r\n\"C:\\é\";1.0\r\n;\r\n":  "",
			"sep=|\rorder_id|v\r1|C:\\é\r":                    "",
			",order_id,v\n0,1,old\n1,1,C:\\é\n":               "",
			"order_id, v\n1, C:\\é\n":                         "",
			want + "\r\n\n":                                   "",
			"[\n {\n  \"order_id\": 1\n },\n " + want + "\n]": "",
			"Orders\norder_id,v\n1,a\n":                       "--skip-lines",
			"order_id,v,w\n1,a,b\n":                           "--skip-columns",
			"order_id,v,V\n1,a,b\n":                           "twice",
			"v\na\n":                                          "lacks the column order_id",
			"order_id,v\n1,\xe9\n":                            "--encoding",
			"\xff\xfev\x00\x3d\xd8\n\x00":                     "damaged",
			"order_id,v\nNA,a\n":                              "--null",
			"order_id,v\n1,a\\\"b\n":                          "COPY FROM",
			"order_id,v\n1\n":                                 `"line":2,"reason":"the row has 1 fields`,
			"order_id,v\n1,\"a\n2,b\n":                        "cut off",
			"order_id,v\n1," + strings.Repeat("a", 2<<20):     "--max-row-size",
			`{"v": "` + strings.Repeat("a", 2<<20):            "--max-row-size",
			`{"v": [` + strings.Repeat("1,", 1<<16) + "1]}":   "--max-row-size",
			`{"order_id": 1, "v": "\ud83d"}`:                  "surrogate",
			"{\"order_id\": 2\n" + want:                       `"line":1,"reason":"the JSON ends too early"`,
			"[" + want:                                        "cut off",
			want[:20]:                                         "cut off",
			"":                                                "empty",
		} {
			b.run("TRUNCATE k.t")
			b.write("in", content)
			if got, rows := b.outcome(b.load("t", "in")), b.json("SELECT JSON * FROM k.t"); !strings.Contains(got, says) || says == "" && got+rows != want {
				t.Errorf("%.60q gives %s: %.300s", content, rows, got)
			}
		}
	})
}

func TestCutFilesAreRefused(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, v text)", "INSERT INTO k.t (k, v) VALUES (1, 'a whole value')")
		for _, file := range []string{"a.parquet", "a.csv.gz", "a.jsonl.zst"} {
			u := b.unload("t", file)
			_, err := u.Run(harness.Context(t))
			b.must(err)
			whole := b.read(file)
			head, _ := rowfile.Layout{Format: u.Format, Columns: b.run("SELECT * FROM k.t").Metadata.Columns}.Head()
			for size := 1; size < len(whole); size += 1 + size/200*16 {
				if size == len(head) && u.Format.Compression != "" { // that is a whole file of gzip or zstd
					continue
				}
				b.write(file, whole[:size])
				if got := b.outcome(b.load("t", file)); got == "" || b.json("SELECT JSON v FROM k.t") != `{"v": "a whole value"}` {
					t.Errorf("%s with %d of %d bytes: %s", file, size, len(whole), got)
				}
			}
		}
	})
}

func TestNullsDeleteOnlyOnRequest(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, a int, b int)", "INSERT INTO k.t (k, a, b) VALUES (1, 2, 3)")
		b.write("a.csv", "k,a\n1,\n")
		for i, want := range []string{`{"a": 2, "b": 3}`, `{"a": null, "b": 3}`} {
			l := b.load("t", "a.csv")
			l.DeleteNulls = i == 1
			if got := b.outcome(l) + b.json("SELECT JSON a, b FROM k.t"); got != want {
				t.Error(got)
			}
		}
	})
}

func TestRejectsAreListedOnce(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k text PRIMARY KEY, v int)")
		b.write("a.csv", "k,v\n"+strings.Repeat("a,1\nb,x\n\"\",1\n", 20)) // only the server refuses an empty key
		l := b.load("t", "a.csv")
		if l.Rejects = l.Paths[0]; !strings.Contains(b.outcome(l), "something else") {
			t.Fatal("the input is taken for the rejected rows")
		}
		l.Rate, l.Rejects = 10, b.path("rejects")
		b.kill("*.progress", func(ctx context.Context) error { _, err := l.Run(ctx); return err })
		if l.MaxRejects = 30; !strings.Contains(b.outcome(l), "--max-rejects") {
			t.Error("the load does not stop")
		}
		l.MaxRejects = 40
		if counts, err := l.Run(harness.Context(t)); err != nil || counts != (Counts{20, 40}) || strings.Count(b.read("rejects"), "\n") != 40 {
			t.Error(counts, err, b.read("rejects"))
		}
	})
}

func TestCreate(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.write("in/year=2024/a.csv", "Order ID,zip,price,at,tags,ok\n1,01234,1,2024-01-31 10:00:00,\"[\"\"a\"\"]\",true\n2,5,2.5,,,\n")
		b.run("CREATE TYPE k.u (a int)", "CREATE TABLE k.t (k tinyint PRIMARY KEY, l list<frozen<u>>, v vector<float, 2>)", "INSERT INTO k.t (k, l) VALUES (1, [{a: 2}])")
		_, err := b.unload("t", "a.parquet").Run(harness.Context(t))
		b.must(err)
		for _, c := range [][4]string{
			{"a", "in", "(year), Order ID", "order_id bigint, zip text, price double, at timestamp, tags list<text>, ok boolean, year bigint, PRIMARY KEY ((year), order_id)"},
			{"b", "a.parquet", "k", "k.b_l_1 (a int); CREATE TABLE k.b ( k tinyint, l list<frozen<b_l_1>>, v vector<float, 2>,"},
		} {
			l := b.load(c[0], c[1])
			l.Key = c[2]
			if got := b.outcome(l); got != "" || !strings.Contains(strings.Join(strings.Fields(b.said.String()), " "), c[3]) {
				t.Error(got, b.said.String())
			}
		}
		if got := b.json("SELECT JSON zip FROM k.a WHERE year = 2024") + b.json("SELECT JSON l FROM k.b"); got != "{\"zip\": \"01234\"}\n"+`{"zip": "5"}{"l": [{"a": 2}]}` {
			t.Error(got)
		}
	})
}

func TestDoubtsAreNamed(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, v text, at timestamp)")
		for _, c := range []struct{ content, null, warning, stored string }{
			{"k,v\n1,\"\"\n", "", "", `{"v": ""}`},
			{"\"k\",\"v\"\n\"1\",\"\"\n", "", "may mean null", `{"v": ""}`},
			{"\"k\",\"v\"\n\"1\",\"\"\n", `""`, "", `{"v": null}`},
			{"k,v\n1,a", "", "no line end", `{"v": "a"}`},
			{"k,at\n1,2024-01-31 10:00:00.1234\n", "", "milliseconds", `{"v": null}`},
			{"k,v\n", "", "no rows", ""},
		} {
			b.run("TRUNCATE k.t")
			b.write("a.csv", c.content)
			l, before := b.load("t", "a.csv"), b.said.String()
			l.Read.Null = c.null
			got := b.outcome(l) + b.json("SELECT JSON v FROM k.t")
			if said := b.said.String()[len(before):]; got != c.stored || !strings.Contains(said, c.warning) || c.warning == "" && said != "" {
				t.Errorf("%q gives %s: %s", c.content, got, said)
			}
		}
	})
}

// numbered returns one line for each number below n.
func numbered(n int, line func(i int) string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(line(i) + "\n")
	}
	return b.String()
}

func TestGuessBindsOnlyItsCommand(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.own (k bigint PRIMARY KEY, v bigint)")
		content := "k,v\n" + strings.Repeat("1,1\n", 50) + "2,1.0\n3,007\n"
		for _, c := range []struct {
			table, key string
			rejected   int64
		}{{"made", "k", 1}, {"made", "k", 1}, {"made", "", 0}, {"own", "k", 0}} {
			l := b.load(c.table, "")
			l.Paths, l.Stdin, l.Key, l.Memory = []string{"-"}, strings.NewReader(content), c.key, 8<<10
			if counts, err := l.Run(harness.Context(t)); err != nil || counts.Rejected != c.rejected {
				t.Error(c, counts, err)
			}
		}
	})
}

func TestKeysAreRoundedOnRequest(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (at timestamp PRIMARY KEY)")
		b.write("a.csv", "at\n2024-01-31 10:00:00.0001\n")
		l := b.load("t", "a.csv")
		refusal := b.outcome(l)
		l.RoundKeys = true
		if got := b.outcome(l) + b.json("SELECT JSON * FROM k.t"); !strings.Contains(refusal, "--round-keys") || got != `{"at": "2024-01-31 10:00:00.000Z"}` {
			t.Error(refusal, got)
		}
	})
}

func TestWholeNumbersAreRoundedOutsideOfKeys(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k float PRIMARY KEY, v float)")
		b.write("a.csv", "k,v\n1,16777217\n16777217,1\n")
		b.counts(b.load("t", "a.csv"), 1, 1)
		b.shows("SELECT JSON v FROM k.t", `{"v": 1.6777216E7}`)
		if b.said.Count("numbers are rounded") == 0 {
			t.Error("there is no warning")
		}
	})
}

func TestCreatedTableLosesNoRows(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.write("a.csv", "Customer,item\n1,a\n2,a\n2,a\n1,b\n")
		b.write("days/day=1/a.csv", "customer,item\n1,a\n")
		b.write("days/day=2/a.csv", "customer,item\n1,a\n")
		b.run("CREATE TABLE k.own (customer int, item text, PRIMARY KEY (customer, item))", "CREATE TABLE k.last (customer int PRIMARY KEY, item text)")
		b.outcome(b.load("own", "a.csv"))
		_, err := b.unload("own", "a.parquet").Run(harness.Context(t))
		b.must(err)
		for _, c := range []struct{ table, path, key, says string }{
			{"a", "a.csv", "customer", "line 5 of " + b.path("a.csv") + " has the key of line 2"},
			{"a", "a.parquet", "customer", "would overwrite"},
			{"a", "a.csv", "customer, item", ""}, // the refusals have left no table
			{"last", "a.csv", "customer", ""},
			{"b", "days", "customer", `"reason":"line 2 of`},
			{"c", "days", "customer, day", ""},
		} {
			l := b.load(c.table, c.path)
			l.Key = c.key
			if _, err := l.Propose(harness.Context(t)); err != nil {
				t.Error(c, err)
			}
			if got := b.outcome(l); !strings.Contains(got, c.says) || c.says == "" && got != "" {
				t.Error(c, got)
			}
		}
		if rows := len(b.run("SELECT * FROM k.a").Rows); rows != 3 {
			t.Error(rows)
		}
	})
}

func TestKeyWatchBeyondItsMemory(t *testing.T) {
	const keys = 3 * mostWatched
	w, from, names := newKeyWatch([]string{"k"}), new(input), []string{"k", "v"}
	for _, v := range []string{"first", "second"} {
		clashes := 0
		for k := range keys {
			values := []valuetext.Datum{{Kind: valuetext.Text, Text: fmt.Sprint(k)}, {Kind: valuetext.Text, Text: v}}
			if w.check(&rowfile.Record{Names: names, Values: values}, from) != nil {
				clashes++
			}
		}
		if len(w.seen) > mostWatched || v == "first" && clashes > 0 || v == "second" && clashes < keys/5 {
			t.Errorf("%s pass: %d clashes among %d watched keys", v, clashes, len(w.seen))
		}
	}
}

func TestFoldersAroundAFile(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, country text)")
		for _, file := range []string{"run=5/k=9/sales/country=de/a.csv", "ice/data/country=de/a.csv", "ice/exports/country=de/a.csv", "delta/country=de/a.csv"} {
			b.write(file, "k\n1\n")
		}
		b.write("ice/metadata/v1.metadata.json", "{}")
		b.write("delta/_delta_log/0.json", "{}")
		const loaded = `{"k": 1, "country": "de"}`
		for path, want := range map[string]string{
			"run=5/k=9/sales": loaded, "run=5/k=9/sales/country=de": loaded, "run=5/k=9/sales/country=de/a.csv": loaded,
			"ice": "Iceberg", "ice/data": "Iceberg", "ice/data/country=de": "Iceberg", "ice/data/country=de/a.csv": loaded, "ice/exports": loaded,
			"delta": "Delta Lake", "delta/country=de": "Delta Lake",
		} {
			b.run("TRUNCATE k.t")
			if got := b.outcome(b.load("t", path)) + b.json("SELECT JSON * FROM k.t"); !strings.Contains(got, want) {
				t.Errorf("%s: %s", path, got)
			}
		}
	})
}

func TestShrinkingFileIsAnError(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, v text)")
		long := strings.Repeat("a", 10_000)
		b.write("a.csv", "k,v\n"+numbered(100, func(i int) string { return fmt.Sprint(i, ",", long) }))
		l := b.load("t", "a.csv")
		l.Rate = 10
		time.AfterFunc(time.Second, func() { os.Truncate(b.path("a.csv"), 555_555) })
		if got := b.outcome(l); !strings.Contains(got, "shrunk") {
			t.Error(got)
		}
		for _, row := range b.run("SELECT v FROM k.t").Rows {
			if string(row[0]) != long {
				t.Error("a cut row is stored")
			}
		}
	})
}

func TestMendedRejectsAreLoaded(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY)")
		b.write("a.jsonl", numbered(90, func(i int) string { return fmt.Sprintf(`{"k": %d%s}`, i, strings.Repeat(`, "v": 1`, min(i/30, 1))) }))
		l := b.load("t", "a.jsonl")
		if l.Rate, l.MaxRejects = 90, 15; !strings.Contains(b.outcome(l), "--max-rejects") {
			t.Error("the load does not stop")
		}
		b.run("ALTER TABLE k.t ADD v int")
		counts, err := l.Run(harness.Context(t))
		if err != nil || counts != (Counts{Loaded: 90}) || len(b.run("SELECT k FROM k.t").Rows) != 90 || b.said.Count("Continuing after 30 rows") != 1 {
			t.Error(counts, err, b.said.Tail(3))
		}
	})
}

func TestLaterRowWinsInTransactions(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		b := newBedWith(t, 1, "cql_dialect: '6.0'")
		b.write("a.csv", "k,c,v\n"+numbered(300, func(i int) string { return fmt.Sprintf("%d,%d,%d", i%7, i%2, i) }))
		for i, static := range []string{"", "STATIC"} {
			for _, mode := range []string{"off", "full"} {
				b.run(fmt.Sprintf("CREATE TABLE k.%s%d (k int, c int, v int %s, PRIMARY KEY (k, c)) WITH transactional_mode = '%[1]s'", mode, i, static))
				l := b.load(fmt.Sprint(mode, i), "a.csv")
				l.Memory = 160 << 10 // for several chunks at a time
				if got := b.outcome(l); got != "" {
					t.Fatal(got)
				}
			}
			if got, want := b.json(fmt.Sprint("SELECT JSON * FROM k.full", i)), b.json(fmt.Sprint("SELECT JSON * FROM k.off", i)); got != want {
				t.Errorf("%s\ninstead of\n%s", got, want)
			}
		}
	})
}

func TestEscapesOfCopyNeedADecision(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, v text, w text)")
		for rows, doubtful := range map[string]bool{
			`1,a\\b,c`: true, `1,a\\b,""`: true, `1,a\\b,c\d`: false, `1,a\\b,"c""d"`: false, "1,a\\b,c\n" + `1,a\\b,c`: false,
		} {
			b.run("TRUNCATE k.t")
			b.write("a.csv", "k,v,w\r\n"+rows+"\r\n")
			l := b.load("t", "a.csv")
			if got := b.outcome(l); strings.Contains(got, "--keep-backslashes") != doubtful {
				t.Errorf("%s: %s", rows, got)
			}
			if doubtful {
				b.shows("SELECT JSON v FROM k.t", "")
				l.Read.KeepBackslashes = true
				b.counts(l, 1, 0)
			}
			b.shows("SELECT JSON v FROM k.t", `{"v": "a\\\\b"}`)
		}
	})
}
