package bulk

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/helenusdb/helenus/internal/harness"
)

func TestStaleUnloadBeginsAnew(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, v text)")
		fill := func(v string) {
			b.write("in.csv", "k,v\n"+numbered(70, func(i int) string { return fmt.Sprint(i, ",", v) }))
			b.outcome(b.load("t", "in.csv"))
		}
		for _, pause := range []time.Duration{50 * time.Minute, 20 * time.Hour} {
			fill("old")
			file := fmt.Sprint(pause, ".csv")
			u := b.unload("t", file)
			u.Rate, u.Memory = 10, 1<<9
			b.kill(file+".progress", func(ctx context.Context) error { _, err := u.Run(ctx); return err })
			var s unloadState
			_, err := readProgress(b.path(file+".progress"), &s)
			s.Began, s.Saved = s.Began.Add(-pause), s.Saved.Add(-pause)
			b.must(err)
			b.must(saveProgress(b.path(file+".progress"), s))
			fill("new")
			_, err = u.Run(harness.Context(t))
			if got := b.read(file); err != nil || strings.Count(got, "\n") != 71 || strings.Contains(got, "old") != (pause < time.Hour) {
				t.Error(pause, err, got)
			}
		}
	})
}

func TestFlagsForOtherTools(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		const definition = " (k int PRIMARY KEY, v text, m map<uuid, time>)"
		b.run("CREATE TABLE k.source"+definition, "CREATE TABLE k.target"+definition, "INSERT INTO k.source (k, v) VALUES (-1, 'a=1')")
		unload := func(file string, change func(*Unload)) (said string) {
			u, before := b.unload("source", file), len(b.said.String())
			u.Overwrite = true
			change(u)
			_, err := u.Run(harness.Context(t))
			b.must(err)
			return b.said.String()[before:]
		}
		quiet := unload("a.csv", func(*Unload) {}) + unload("a.parquet", func(u *Unload) { u.Columns = []string{"v"} })
		b.run("UPDATE k.source SET v = ' =1,2', m = {f47ac10b-58cc-4372-a567-0e02b2c3d479: '09:30:00.000000001'} WHERE k = -1")
		if said := unload("a.csv", func(u *Unload) { u.KeepFormulas = true }); said != "" || !strings.Contains(b.read("a.csv"), `," =1,2"`) {
			t.Error(said, b.read("a.csv"))
		}
		quiet += unload("a.csv", func(u *Unload) { u.EscapeFormulas = true })
		if got := b.read("a.csv"); !strings.Contains(got, `,"' =1,2"`) || !strings.Contains(got, "\n-1,") {
			t.Error(got)
		}
		if said := unload("a.parquet", func(*Unload) {}); !strings.Contains(said, "--plain-types") {
			t.Error(said)
		}
		quiet += unload("a.parquet", func(u *Unload) { u.PlainTypes, u.Format.Compression = true, "none" })
		if got := quiet + b.outcome(b.load("target", "a.parquet")); got != "" || !strings.Contains(b.read("a.parquet"), "09:30:00.000000001") {
			t.Error(got)
		}
		b.compare("plain types", "*")
	})
}

func TestFormulasNeedADecision(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (k int PRIMARY KEY, v text)")
		for live, texts := range map[bool][]string{
			true:  {"=1+1", "+1+1", "-1+1", "@SUM(1,1)", "\t=A1", "-2+cmd|x!A0", "+A1", "＝1"},
			false: {"-5", "+1.5e-3", "-12,5%", "+1 (555) 010-9999 x12", "+49 30/1234", "-", "--", "=", "a=1", "\nword", "\t"},
		} {
			for i, text := range texts {
				b.run("INSERT INTO k.t (k, v) VALUES (-1, '" + text + "')")
				file := fmt.Sprint(live, i, ".csv")
				u := b.unload("t", file)
				_, err := u.Run(harness.Context(t))
				if stops := strings.Contains(fmt.Sprint(err), "--keep-formulas"); stops != live || (b.read(file) == "") != live {
					t.Errorf("%q: %v", text, err)
				}
				if u.KeepFormulas = true; live {
					_, err = u.Run(harness.Context(t))
				}
				if err != nil || strings.Count(b.read(file), "\n-1,") != 1 || !strings.Contains(b.read(file), text) {
					t.Errorf("%q: %v, %q", text, err, b.read(file))
				}
			}
		}
	})
}

func TestDecimalsArriveAsNumbers(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		const definition = " (k decimal PRIMARY KEY, price decimal, n varint, rates map<text, decimal>, unused decimal)"
		b.run("CREATE TABLE k.source"+definition, "CREATE TABLE k.target"+definition)
		for i := range 70 {
			b.run(fmt.Sprintf("INSERT INTO k.source (k, price, n, rates) VALUES (%d.5, -%[1]d.90, 1%037[1]d, {'a': 0.00001})", i))
		}
		unload := func(file string) *Unload {
			u := b.unload("source", file)
			u.Scale = MeasuredScale
			return u
		}
		expect := func(u *Unload, says string, columns ...string) {
			t.Helper()
			if _, err := u.Run(harness.Context(t)); !strings.Contains(fmt.Sprint(err), says) {
				t.Fatal(err)
			}
			content := b.read(strings.TrimPrefix(u.Path, b.dir))
			file, err := parquet.OpenFile(strings.NewReader(content), int64(len(content)))
			for _, want := range columns {
				if b.must(err); !strings.Contains(file.Schema().String(), want) {
					t.Errorf("%s is not in %v", want, file.Schema())
				}
			}
		}
		u := unload("a.parquet")
		u.Rate, u.Memory = 20, 1<<9
		ctx, stop := context.WithTimeout(harness.Context(t), 5*time.Second) // the first pass takes less
		defer stop()
		if _, err := u.Run(ctx); !strings.Contains(fmt.Sprint(err), "continues it") {
			t.Fatal(err)
		}
		expect(u, "<nil>", "k (DECIMAL(38,1))", "price (DECIMAL(38,2))", "n (DECIMAL(38,0))", "value (DECIMAL(38,5))")
		if got := b.outcome(b.load("target", "a.parquet")); got != "" || b.said.Count("Reading the decimals") != 1 {
			t.Error(got, b.said.String())
		}
		b.compare("equal scales", "*")

		b.run("UPDATE k.source SET price = 0.125 WHERE k = 0.5", "UPDATE k.source SET price = 1e3 WHERE k = 1.5")
		expect(unload("b.parquet"), "<nil>", "price (DECIMAL(38,3))")
		u = unload("query.parquet")
		u.Query = "SELECT price FROM k.source WHERE k = 2.5"
		expect(u, "<nil>", "price (DECIMAL(38,2))")
		comesBack := func(u *Unload, columns ...string) {
			t.Helper()
			expect(u, "<nil>", columns...)
			b.run("TRUNCATE k.target")
			b.counts(b.load("target", strings.TrimPrefix(u.Path, b.dir)), 71, 0)
			b.compare(u.Path, "*")
		}
		b.run("INSERT INTO k.source (k, rates) VALUES (7, {'a': 0e5, 'b': 1.50, 'c': -2})")
		comesBack(unload("c.parquet"), "k (DECIMAL(38,1))", "scale(k)", "scale(price)", "scale(rates)")
		if strings.Contains(b.read("a.parquet"), "scale(") || strings.Contains(b.read("c.parquet"), "scale(unused)") {
			t.Error("a column with one scale has a column of scales")
		}
		u = unload("chosen.parquet")
		u.Scale = 6
		comesBack(u, "price (DECIMAL(38,6))")
		b.run("UPDATE k.source SET price = 1e35 WHERE k = 1.5")
		comesBack(unload("d.parquet"), "price (STRING)", "k (DECIMAL(38,1))")
		if b.said.Count("column price needs 39 digits") != 1 {
			t.Error(b.said.String())
		}
	})
}

func TestUnseenTTLsNeedADecision(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		const columns = "(p int, c int, s int STATIC, v set<int>, PRIMARY KEY (p, c))"
		const expiring, permanent, bare = "(p, c, v) VALUES (1, 1, {1}) USING TTL 900", "(p, c, v) VALUES (1, 1, {1})", "(p, c) VALUES (2, 2)"
		for i, c := range []struct {
			definition string
			rows       []string
			stops      bool
		}{
			{"(p int, c int, PRIMARY KEY (p, c))", []string{bare}, true},
			{columns, []string{expiring, bare}, true},
			{columns, []string{permanent, bare}, false},
			{columns, []string{expiring, "(p, s) VALUES (2, 2)"}, false},
		} {
			table := fmt.Sprint("t", i)
			b.run("CREATE TABLE k." + table + c.definition)
			for _, values := range c.rows {
				b.run("INSERT INTO k." + table + values)
			}
			u := b.unload(table, table+".jsonl")
			u.WriteTimes = true
			rows, err := u.Run(harness.Context(t))
			if stops := strings.Contains(fmt.Sprint(err), "--partial-times"); stops != c.stops {
				t.Error(c, err)
			}
			if u.PartialTimes = true; c.stops {
				rows, err = u.Run(harness.Context(t))
			}
			if err != nil || rows != int64(len(c.rows)) {
				t.Error(c, rows, err)
			}
		}
	})
}
