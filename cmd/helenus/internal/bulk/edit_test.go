package bulk

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/clause"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

func (b *bed) clauses(set, where string) (assignments []clause.Assignment, filter clause.Filter) {
	var err error
	if set != "" {
		assignments, err = clause.ParseSet(set)
		b.must(err)
	}
	if where != "" {
		filter, err = clause.ParseWhere(where)
		b.must(err)
	}
	return assignments, filter
}

// edit returns an update, or a deletion if "set" is empty.
func (b *bed) edit(table, file, set, where string) *Edit {
	e := &Edit{Server: b.server(), TableName: TableName{"k", table}, File: b.path(file), Margin: 3 * time.Second}
	e.Set, e.Where = b.clauses(set, where)
	return e
}

func (b *bed) revert(table, file string) *Revert {
	return &Revert{Server: b.server(), TableName: TableName{"k", table}, File: b.path(file), Revive: true}
}

func (b *bed) pair(from, to, set string) Pair {
	p := Pair{From: b.server(), To: b.server(), Source: TableName{"k", from}, Target: TableName{"k", to}}
	p.Set, _ = b.clauses(set, "")
	return p
}

func (b *bed) copy(from, to, set string) *Copy {
	return &Copy{Pair: b.pair(from, to, set), Rejects: b.path(to + ".rejected")}
}

func (b *bed) withoutPieces() *bed {
	return &bed{Site: b.Site, conn: b.conn, dir: b.dir, user: b.user, hidesPieces: true}
}

type command interface {
	Run(context.Context) (Counts, error)
}

func (b *bed) counts(c command, done, skipped int64) {
	b.T.Helper()
	got, err := c.Run(harness.Context(b.T))
	if b.must(err); got != (Counts{done, skipped}) {
		b.T.Fatalf("%+v, want %d and %d\n%s", got, done, skipped, b.said.Tail(8))
	}
}

func (b *bed) shows(query, want string) {
	b.T.Helper()
	if got := b.json(query); got != want {
		b.T.Fatalf("%s:\n%s\nwant\n%s", query, got, want)
	}
}

func TestEditKeepsTTLs(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, a int, b text, m map<int, int>, l list<int>) WITH default_time_to_live = 9000",
			"INSERT INTO k.t (p, a, l) VALUES (1, 1, [1]) USING TTL 1000", "UPDATE k.t USING TTL 0 SET m[1] = 1, l = l + [1] WHERE p = 1",
			"UPDATE k.t USING TTL 500 SET m[2] = 2 WHERE p = 1", "INSERT INTO k.t (p, a) VALUES (2, 2) USING TTL 2000", "INSERT INTO k.t (p) VALUES (3)")
		const all = "SELECT JSON p, a, b, m, l, (ttl(a) + 50) / 100 AS x, (ttl(b) + 50) / 100 AS y FROM k.t"
		before := b.json(all)
		b.counts(b.edit("t", "f", "a = a + 1, b = 'it''s', m = {3: 3}, l = [7]", ""), 3, 0)
		b.shows(all+" WHERE p = 1", `{"p": 1, "a": 2, "b": "it's", "m": {"3": 3}, "l": [7], "x": 10, "y": null}`)
		b.shows(all+" WHERE p = 2", `{"p": 2, "a": 3, "b": "it's", "m": {"3": 3}, "l": [7], "x": 20, "y": 20}`)
		b.shows(all+" WHERE p = 3", `{"p": 3, "a": null, "b": "it's", "m": {"3": 3}, "l": [7], "x": null, "y": 90}`)
		for range 2 {
			b.counts(b.revert("t", "f"), 3, 0)
			b.shows(all, before)
		}

		b.counts(b.edit("t", "gone", "", "a IS NOT NULL AND p < 3"), 2, 0)
		time.Sleep(1500 * time.Second)
		b.counts(b.revert("t", "gone"), 2, 0)
		b.shows("SELECT JSON a, m, l FROM k.t WHERE p = 1", `{"a": null, "m": {"1": 1}, "l": [1]}`)
	})
}

func TestDryRunWritesNothing(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, a int)", "CREATE TABLE k.u (p int PRIMARY KEY, a int)")
		for p := range 30 {
			b.run(fmt.Sprintf("INSERT INTO k.t (p, a) VALUES (%d, 0)", p))
		}
		b.counts(b.edit("t", "f", "a = p", ""), 29, 0)
		before := b.json("SELECT JSON * FROM k.t")
		var shown strings.Builder
		e, r, c := b.edit("t", "g", "", "a > 9"), b.revert("t", "f"), b.copy("t", "u", "")
		e.Preview, r.Preview, c.Preview = &shown, &shown, &shown
		b.counts(e, 20, 0)
		b.counts(r, 29, 0)
		b.counts(c, 30, 0)
		b.shows("SELECT JSON * FROM k.t", before)
		b.shows("SELECT JSON * FROM k.u", "")
		if lines := strings.Count(shown.String(), "}\n"); lines != 3*previewLines || b.read("g") != "" {
			t.Errorf("%d lines:\n%s", lines, &shown)
		}
	})
}

func TestRefusalsBeforeTheFirstWrite(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBedWith(t, 1, "materialized_views_enabled: true\ndynamic_data_masking_enabled: true\nauthenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer")
		b.run("CREATE TABLE k.t (p int, c int, s int STATIC, a int, PRIMARY KEY (p, c))", "INSERT INTO k.t (p, c, a) VALUES (1, 1, 1)",
			"CREATE TABLE k.n (p int PRIMARY KEY, n counter)", "CREATE TABLE k.keys (p int PRIMARY KEY)",
			"CREATE TABLE k.brief (p int PRIMARY KEY, a int) WITH gc_grace_seconds = 0",
			"CREATE TABLE k.old (p int PRIMARY KEY, a int)", "INSERT INTO k.old (p, a) VALUES (1, 1) USING TIMESTAMP 1700000000000",
			"CREATE TABLE k.m (p int PRIMARY KEY, a text MASKED WITH DEFAULT)", "INSERT INTO k.m (p, a) VALUES (1, 'secret')",
			"CREATE MATERIALIZED VIEW k.v AS SELECT * FROM k.old WHERE p IS NOT NULL AND a IS NOT NULL PRIMARY KEY (a, p)",
			"CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'ann'", "GRANT SELECT, MODIFY, SELECT_MASKED ON KEYSPACE k TO ann")
		b.user = "cassandra"
		b.counts(b.edit("m", "done", "a = a + 's'", ""), 1, 0)
		weak := b.edit("t", "f", "a = 2", "")
		weak.Level = cql.One
		b.user = "ann"
		masked := b.edit("m", "f", "a = a + 'x'", "")
		b.user = "cassandra"
		for text, c := range map[string]command{
			"has counters":         b.edit("n", "f", "n = 1", ""),
			"is a view":            b.edit("v", "f", "", "a = 1"),
			"primary key":          b.edit("t", "f", "c = 2", ""),
			"no column x":          b.edit("t", "f", "x = 2", ""),
			"cannot be the value":  b.edit("t", "f", "a = 'text'", ""),
			"has the type":         b.edit("t", "f", "a = writetime(a)", ""),
			"is an aggregate":      b.edit("t", "f", "a = max(a)", ""),
			"--where does not fit": b.edit("t", "f", "a = 2", "a = 1 LIMIT 1"),
			"--where: k.t":         b.edit("t", "f", "a = 2", "x IS NULL"),
			"cannot depend on a":   b.edit("t", "f", "s = a", ""),
			"give --conditional":   b.edit("brief", "f", "a = 2", ""),
			"before the year 2000": b.edit("old", "f", "a = 2", ""),
			"needed for a revert":  b.edit("m", "done", "a = a + 's'", ""),
			"LOCAL_QUORUM":         weak,
			"UNMASK":               masked,
			"it is about k.m":      b.revert("old", "done"),
			"into itself":          b.copy("t", "t", ""),
			"--columns names":      b.copy("t", "old", ""),
			"--set gives it":       b.copy("old", "t", ""),
			"--partial-times":      b.withoutPieces().copy("keys", "old", ""),
			"k.n has counters":     b.copy("old", "n", "n = 1"),
		} {
			if _, err := c.Run(harness.Context(t)); err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("%v, want %q", err, text)
			}
		}
		b.shows("SELECT JSON a FROM k.t", `{"a": 1}`)

		b.run("GRANT UNMASK ON KEYSPACE k TO ann")
		time.Sleep(time.Minute)
		b.counts(masked, 1, 0)
		b.shows("SELECT JSON a FROM k.m", `{"a": "secretsx"}`)

		for _, step := range [][2]string{{"ALTER TABLE k.m WITH gc_grace_seconds = 30", "older than gc_grace_seconds"}, {"TRUNCATE k.m", "was truncated"}} {
			b.run(step[0])
			r := b.revert("m", "done")
			r.Revive = false
			b.fails(r, step[1])
		}
	})
}

// TestMaskWithoutAuthorizer checks that only a superuser may write back what it reads from a masked column.
func TestMaskWithoutAuthorizer(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBedWith(t, 1, "dynamic_data_masking_enabled: true\nauthenticator: PasswordAuthenticator")
		b.run("CREATE TABLE k.m (p int PRIMARY KEY, a text MASKED WITH DEFAULT)", "INSERT INTO k.m (p, a) VALUES (1, 'secret')",
			"CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'ann'")
		b.user = "ann"
		if _, err := b.edit("m", "refused", "a = a + 'x'", "").Run(harness.Context(t)); err == nil || !strings.Contains(err.Error(), "masked columns") {
			t.Errorf("the error is %v", err)
		}
		b.user = "cassandra"
		b.counts(b.edit("m", "done", "a = a + 's'", ""), 1, 0)
		b.shows("SELECT JSON a FROM k.m", `{"a": "secrets"}`)
	})
}

func TestRevertOfInterruptedEdit(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, a int)")
		for p := range 100 {
			b.run(fmt.Sprintf("INSERT INTO k.t (p, a) VALUES (%d, 1)", p))
		}
		e := b.edit("t", "f", "a = a + 1", "")
		e.Rate = 10
		ctx, cancel := context.WithTimeout(harness.Context(t), 18*time.Second)
		defer cancel()
		_, err := e.Run(ctx)
		if sum := b.json("SELECT JSON sum(a) AS s FROM k.t"); err == nil || sum == `{"s": 100}` || sum == `{"s": 200}` {
			t.Fatal(sum, err)
		}
		b.counts(b.revert("t", "f"), 100, 0)
		if _, err := e.Run(harness.Context(t)); err == nil {
			t.Error("the reverted update continues")
		}
		b.shows("SELECT JSON sum(a) AS s FROM k.t", `{"s": 100}`)
	})
}

func TestTransactionalTableIsEditedConditionally(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBedWith(t, 1, "cql_dialect: 6.0")
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, a int, b int) WITH transactional_mode = 'full'", "CREATE TABLE k.u (p int PRIMARY KEY, a int, b int)",
			"INSERT INTO k.t (p, a) VALUES (1, 1)", "INSERT INTO k.t (p) VALUES (2)", "INSERT INTO k.t (p, a, b) VALUES (3, 3, 3)")
		before := b.json("SELECT JSON * FROM k.t")
		b.counts(b.edit("t", "f", "b = 5", "b IS NULL"), 1, 1)
		b.counts(b.edit("t", "g", "", "a = 3"), 1, 0)
		b.shows("SELECT JSON p, b FROM k.t", "{\"p\": 1, \"b\": 5}\n{\"p\": 2, \"b\": null}")
		b.counts(b.revert("t", "f"), 1, 0)
		undecided := b.revert("t", "g")
		undecided.Revive = false
		if _, err := undecided.Run(harness.Context(t)); err == nil || !strings.Contains(err.Error(), "--revive") {
			t.Error(err)
		}
		b.counts(b.revert("t", "g"), 1, 0)
		b.shows("SELECT JSON * FROM k.t", before)

		b.differs(b.diff("u", "t", ""), Differences{Listed: 3})
		for _, c := range []command{b.copy("u", "t", ""), b.revert("t", "diff")} {
			if _, err := c.Run(harness.Context(t)); err == nil || !strings.Contains(err.Error(), "is transactional") {
				t.Error(err)
			}
		}
	})
}

func TestEditOfStaticColumn(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int, c int, s int STATIC, PRIMARY KEY (p, c))", "INSERT INTO k.t (p, s) VALUES (1, 1)",
			"INSERT INTO k.t (p, c, s) VALUES (2, 1, 1)", "INSERT INTO k.t (p, c) VALUES (2, 2)")
		for _, conditional := range []bool{false, true} {
			e := b.edit("t", fmt.Sprint(conditional), "s = s + p", "s > 0")
			e.Conditional = conditional
			b.counts(e, 2, 0)
			b.shows("SELECT JSON s FROM k.t PER PARTITION LIMIT 1", "{\"s\": 2}\n{\"s\": 3}")
			b.counts(b.revert("t", fmt.Sprint(conditional)), 2, 0)
			b.shows("SELECT JSON s FROM k.t PER PARTITION LIMIT 1", "{\"s\": 1}\n{\"s\": 1}")
		}
	})
}

func TestConditionalEditKeepsTTLs(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TYPE k.pair (x int, y int)", "CREATE TABLE k.t (p int PRIMARY KEY, a int, u pair)",
			"INSERT INTO k.t (p, u) VALUES (1, {y: 1}) USING TTL 1000", "UPDATE k.t USING TTL 2000 SET a = 1 WHERE p = 1")
		const all = "SELECT JSON a, u, (ttl(a) + 50) / 100 AS x, ttl(u.y) / 100 AS y FROM k.t"
		time.Sleep(time.Second)
		for set, want := range map[string]string{"a = 2, u = {y: 2}": `{"a": 2, "u": {"x": null, "y": 2}, "x": 20, "y": 9}`, "": ""} {
			e := b.edit("t", fmt.Sprint(len(set)), set, "a = 1")
			e.Conditional = true
			b.counts(e, 1, 0)
			b.shows(all, want)
			b.counts(b.revert("t", fmt.Sprint(len(set))), 1, 0)
			b.shows(all, `{"a": 1, "u": {"x": null, "y": 1}, "x": 20, "y": 9}`)
		}
	})
}

// refuse makes the server refuse the writes that have one of the values, as a guardrail does.
func (b *bed) refuse(s *Server, values ...string) {
	b.host(s, func(op wire.Opcode, body []byte) cql.ErrorCode {
		if op == wire.OpExecute && slices.ContainsFunc(values, func(v string) bool { return bytes.Contains(body, []byte(v)) }) {
			return cql.CodeInvalid
		}
		return 0
	})
}

func TestRowWithRefusedWriteIsNotHalfChanged(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		// The TTL makes each column a write of its own.
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, a text, b text)", "UPDATE k.t SET a = 'old a' WHERE p = 1",
			"UPDATE k.t USING TTL 9000 SET b = 'old b' WHERE p = 1")
		const all, old = "SELECT JSON a, b FROM k.t", `{"a": "old a", "b": "old b"}`
		e := b.edit("t", "f", "a = a + '!', b = b + '!'", "")
		b.refuse(&e.Server, "old b!")
		b.counts(e, 0, 1)
		b.shows(all, old)
		b.counts(b.revert("t", "f"), 0, 0)

		// If the server also refuses the old value, the change file keeps the row.
		e = b.edit("t", "g", "a = 'new a', b = b + '!'", "")
		b.refuse(&e.Server, "old b!", "old a")
		b.counts(e, 0, 1)
		b.shows(all, `{"a": "new a", "b": "old b"}`)
		b.counts(b.revert("t", "g"), 1, 0)
		b.shows(all, old)
	})
}

func TestRevertCompletesRowThatWasNotPutBack(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, a text, b text)", "INSERT INTO k.t (p, a) VALUES (123456, 'old a')")
		e := b.edit("t", "f", "", "p > 0")
		b.host(&e.Server, func(op wire.Opcode, body []byte) cql.ErrorCode {
			if op == wire.OpPrepare && bytes.Contains(body, []byte("DELETE")) {
				b.run("UPDATE k.t SET b = 'paid' WHERE p = 123456")
			}
			if bytes.Contains(body, []byte("old a")) {
				return cql.CodeInvalid
			}
			return 0
		})
		b.counts(e, 0, 1)
		b.counts(b.revert("t", "f"), 1, 0)
		b.shows("SELECT JSON a, b FROM k.t", `{"a": "old a", "b": "paid"}`)
	})
}

func TestRefusedRevertLetsEditContinue(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 1)
		b.run("CREATE TABLE k.other (p int PRIMARY KEY)")
		e := b.edit("t", "f", "a = 'after'", "")
		e.Rate = 3
		b.interrupt(e, 18*time.Second)
		b.fails(b.revert("other", "f"), "it is about k.t")
		b.counts(e, emptiedRows, 0)
	})
}

func TestRevertChecksEachLineFirst(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 1)
		b.counts(b.edit("t", "f", "", "p >= 0"), emptiedRows, 0)
		b.write("f", b.read("f")+`{"p": 1}`+"\n")
		b.fails(b.revert("t", "f"), "changed nothing")
		b.shows("SELECT JSON * FROM k.t", "")
	})
}

// TestCopyMatchesFields copies between user types of other names.
func TestCopyMatchesFields(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		for name, fields := range map[string]string{"first": "street text, city text", "same": "street text, city text", "swapped": "city text, street text"} {
			b.run("CREATE TYPE k."+name+" ("+fields+")", "CREATE TABLE k."+name+" (p int PRIMARY KEY, v list<frozen<"+name+">>)")
		}
		b.run("INSERT INTO k.first (p, v) VALUES (1, [{street: 'Main', city: 'Oslo'}])")
		b.counts(b.copy("first", "same", ""), 1, 0)
		b.shows("SELECT JSON v FROM k.same", `{"v": [{"street": "Main", "city": "Oslo"}]}`)
		_, copyErr := b.copy("first", "swapped", "").Run(harness.Context(t))
		_, diffErr := (&Diff{Pair: b.pair("first", "swapped", ""), Destination: Destination{Path: b.path("differences")}}).Run(harness.Context(t))
		for _, err := range []error{copyErr, diffErr} {
			if err == nil || !strings.Contains(err.Error(), "the values have the fields (street, city)") {
				t.Errorf("the error is %v", err)
			}
		}
	})
}

func TestEditKeepsTheBytesOfItsKey(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p frozen<tuple<int, text>>, n varint, v int, PRIMARY KEY ((p, n)))")
		shortTuple, paddedNumber := []byte{0, 0, 0, 4, 0, 0, 0, 1}, []byte{0, 7}
		q := wire.Query{Text: []byte("INSERT INTO k.t (p, n, v) VALUES (?, ?, 1)")}
		q.Consistency, q.Values = cql.One, bound([][]byte{shortTuple, paddedNumber})
		_, err := b.conn.Do(wire.OpQuery, q.Append(nil, b.conn.Version()))
		b.must(err)
		b.counts(b.edit("t", "f", "v = 2", ""), 1, 0)
		b.shows("SELECT JSON v FROM k.t", `{"v": 2}`)
		b.counts(b.edit("t", "g", "", "v = 2"), 1, 0)
		b.shows("SELECT JSON v FROM k.t", "")
		b.write("edited", strings.Replace(b.read("g"), `"n":7`, `"n":8`, 1))
		b.fails(b.revert("t", "edited"), "differs from the key")
		b.counts(b.revert("t", "g"), 1, 0)
		b.shows("SELECT JSON v FROM k.t", `{"v": 2}`)
	})
}

func TestNewValueExpiresWithItsOrigin(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, lasting int, brief int, renamed int, computed int)",
			"UPDATE k.t SET lasting = 1 WHERE p = 1", "UPDATE k.t USING TTL 1000 SET brief = 2 WHERE p = 1")
		b.counts(b.edit("t", "f", "renamed = brief, computed = brief + p, lasting = brief", ""), 1, 0)
		b.shows("SELECT JSON ttl(renamed) / 100 AS a, ttl(computed) / 100 AS b, ttl(lasting) AS c FROM k.t", `{"a": 9, "b": 9, "c": null}`)
	})
}

func TestChangeFilesArePrivate(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, v int)", "UPDATE %s SET v = 1 WHERE p IN (1, 2)")
		b.counts(b.edit("t", "whole", "v = 2", ""), 2, 0)
		b.run("UPDATE k.t" + ahead() + " SET v = 3 WHERE p = 1")
		b.counts(b.edit("t", "part", "v = 4", ""), 1, 1)
		b.differs(b.diff("old", "t", ""), Differences{Listed: 2})
		for _, file := range []string{"whole", "part", "part" + rejectsSuffix, "diff"} {
			info, err := os.Stat(b.path(file))
			b.must(err)
			if info.Mode().Perm() != 0o600 && runtime.GOOS != "windows" {
				t.Errorf("%s has the mode %v", file, info.Mode())
			}
		}
	})
}

func TestSerialLevelFitsConsistency(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBedWith(t, 1, "cql_dialect: 6.0")
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, v text) WITH transactional_mode = 'full'", "INSERT INTO k.t (p, v) VALUES (1, 'old')")
		for level, serial := range map[cql.Consistency]cql.Consistency{cql.LocalQuorum: cql.LocalSerial, cql.Quorum: cql.Serial} {
			e, fits := b.edit("t", fmt.Sprint(level), "v = v + '!'", ""), false
			e.Level = level
			b.host(&e.Server, func(op wire.Opcode, body []byte) cql.ErrorCode {
				if op == wire.OpExecute && bytes.Contains(body, []byte("old!")) {
					fits = bytes.HasSuffix(body, wire.AppendShort(nil, uint16(serial)))
				}
				return 0
			})
			b.counts(e, 1, 0)
			if !fits {
				t.Errorf("%v does not use %v", level, serial)
			}
		}
	})
}
