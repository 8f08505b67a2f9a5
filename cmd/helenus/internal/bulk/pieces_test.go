package bulk

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

func TestRevertLeavesClaimedRowAlone(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		const all = "SELECT JSON * FROM k.t"
		b.createBoth("(p int PRIMARY KEY, secret text, admin boolean)", "INSERT INTO %s (p, secret, admin) VALUES (1, 'first', true)")
		b.differs(b.mistake("DELETE FROM k.t WHERE p = 1"), Differences{Listed: 1})
		b.run("INSERT INTO k.t (p, secret) VALUES (1, 'second') IF NOT EXISTS")
		r := b.revert("t", "diff")
		b.counts(r, 0, 1)
		b.shows(all, `{"p": 1, "admin": null, "secret": "second"}`)
		r.Force = true
		b.counts(r, 0, 1)
		b.shows(all, `{"p": 1, "admin": true, "secret": "second"}`)
	})
}

// TestEarlierMistakeIsListedAfterRevert undoes the later of two mistakes first, and then follows the advice.
func TestEarlierMistakeIsListedAfterRevert(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, v int)", "INSERT INTO %s (p, v) VALUES (1, 5)")
		first := b.mistake("UPDATE k.t SET v = 50 WHERE p = 1")
		b.run("CREATE TABLE k.between (p int PRIMARY KEY, v int)")
		b.counts(b.copy("t", "between", ""), 1, 0)
		second := b.mistake("UPDATE k.t SET v = 500 WHERE p = 1")
		second.Source.Table = "between"
		b.differs(second, Differences{Listed: 1})
		b.counts(b.revert("t", "diff"), 1, 0)

		b.differs(first, Differences{Listed: 1, Kinds: Kinds{}})
		if line := b.read("diff"); !strings.Contains(line, "as a later revert has left it") {
			t.Fatal(line)
		}
		first.Until = second.Until.Add(time.Second)
		b.differs(first, Differences{Listed: 1, Kinds: Kinds{Updates: 1}})
		b.counts(b.revert("t", "diff"), 1, 0)
		b.shows("SELECT JSON v FROM k.t", `{"v": 5}`)
	})
}

// TestCopyKeepsOrderOfLists copies a list to whose ends an application has added elements in both tables. One of them is in the list twice.
func TestCopyKeepsOrderOfLists(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, l list<int>)")
		b.run("INSERT INTO k.old (p, l) VALUES (1, [1, 2, 3])")
		time.Sleep(time.Second)
		for _, table := range []string{"k.old", "k.t"} {
			b.run("UPDATE "+table+" SET l = l + [1] WHERE p = 1", "UPDATE "+table+" SET l = [0] + l WHERE p = 1")
		}
		for range 2 {
			b.counts(b.copy("old", "t", ""), 1, 0)
			b.shows("SELECT JSON l FROM k.t", `{"l": [0, 1, 2, 3, 1]}`)
		}
	})
}

func TestDiffCountsWhatItLeavesOut(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, v int)", "UPDATE %s SET v = 1 WHERE p IN (1, 2, 3)")
		b.run("DELETE FROM k.t WHERE p = 1")
		d := b.mistake("DELETE FROM k.t WHERE p = 2")
		b.run("UPDATE k.t SET v = 2 WHERE p = 3")
		if found, err := d.Run(harness.Context(t)); err != nil || found.Listed != 1 || found.LeftOut != 2 {
			t.Errorf("%+v, %v", found, err)
		}
	})
}

func TestRowDeletedBeforeTheSpanStaysDeleted(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, v int)", "INSERT INTO %s (p, v) VALUES (1, 1)")
		b.run("DELETE FROM k.t WHERE p = 1")
		b.differs(b.mistake("INSERT INTO k.t (p, v) VALUES (1, 2)"), Differences{Listed: 1, Kinds: Kinds{Insertions: 1}})
		b.counts(b.revert("t", "diff"), 1, 0)
		b.shows("SELECT JSON v FROM k.t", "")
	})
}

// before runs statements once, when the command first sends a request with the given text.
func (b *bed) before(s *Server, text string, statements ...string) {
	b.host(s, func(_ wire.Opcode, body []byte) cql.ErrorCode {
		if statements != nil && bytes.Contains(body, []byte(text)) {
			b.run(statements...)
			statements = nil
		}
		return 0
	})
}

// TestDeleteNoticesRemovedValues changes each row after its read. The last one is deleted by the application, and must stay so.
func TestDeleteNoticesRemovedValues(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int, c int, s int STATIC, other int STATIC, closed int, tags set<int>, PRIMARY KEY (p, c))",
			"UPDATE k.t SET s = 1, closed = 1, tags = {1, 2} WHERE p IN (1, 2, 3, 4, 5) AND c = 1")
		time.Sleep(time.Second)
		e := b.edit("t", "f", "", "s = 1 AND closed = 1 AND tags CONTAINS 1")
		b.before(&e.Server, "DELETE", "UPDATE k.t SET closed = null WHERE p = 1 AND c = 1", "UPDATE k.t SET tags = tags - {1} WHERE p = 2 AND c = 1",
			"UPDATE k.t SET s = 2 WHERE p = 3", "UPDATE k.t SET other = 2 WHERE p = 4", "DELETE FROM k.t WHERE p = 5 AND c = 1")
		b.counts(e, 2, 3)
		b.shows("SELECT JSON p, closed, tags FROM k.t WHERE c = 1 ALLOW FILTERING", `{"p": 1, "closed": null, "tags": [1, 2]}
{"p": 2, "closed": 1, "tags": [2]}
{"p": 3, "closed": 1, "tags": [1, 2]}`)
	})
}

func TestEmptyElementIsSkipped(t *testing.T) {
	onBothServers(t, func(_ *testing.T, b *bed) {
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, l list<timestamp>, m map<int, timestamp>)", "INSERT INTO k.t (p, l) VALUES (1, [''])",
			"INSERT INTO k.t (p, m) VALUES (2, {1: ''})", "INSERT INTO k.t (p, l) VALUES (3, [1])")
		time.Sleep(time.Second)
		before := b.json("SELECT JSON * FROM k.t")
		b.counts(b.edit("t", "f", "", "p > 0"), 1, 2)
		_, err := b.revert("t", "f").Run(harness.Context(b.T))
		b.must(err)
		b.shows("SELECT JSON * FROM k.t", before)
	})
}

func TestNewMaskStopsTheCommands(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBedWith(t, 1, "dynamic_data_masking_enabled: true\nauthenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer")
		b.createBoth("(p int PRIMARY KEY, v text)", "INSERT INTO %s (p, v) VALUES (1, '%[1]s')")
		b.run("CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'ann'", "GRANT SELECT, MODIFY ON KEYSPACE k TO ann")
		b.user = "ann"
		time.Sleep(time.Second)
		e, c, d := b.edit("old", "f", "v = v + '!'", ""), b.copy("old", "t", ""), b.diff("old", "t", "")
		for server, run := range map[*Server]func() error{
			&e.Server: func() error { _, err := e.Run(harness.Context(t)); return err },
			&c.From:   func() error { _, err := c.Run(harness.Context(t)); return err },
			&d.From:   func() error { _, err := d.Run(harness.Context(t)); return err },
		} {
			b.before(server, "WHERE token", "ALTER TABLE k.old ALTER v MASKED WITH DEFAULT")
			if err := run(); err == nil || !strings.Contains(err.Error(), "UNMASK") {
				t.Error(err)
			}
			b.run("ALTER TABLE k.old ALTER v DROP MASKED")
		}
		b.shows("SELECT JSON v FROM k.old", `{"v": "k.old"}`)
		b.shows("SELECT JSON v FROM k.t", `{"v": "k.t"}`)
	})
}

// TestEmptyingCountsOnlyInTheSpan removes values without a tombstone: before the span, within it, and after it.
func TestEmptyingCountsOnlyInTheSpan(t *testing.T) {
	for _, emptying := range [][]string{{"TRUNCATE k.t"}, {"ALTER TABLE k.t DROP v", "ALTER TABLE k.t ADD v int"}} {
		for when, listed := range map[string]int64{"before": 0, "within": 1, "after": 0} {
			harness.Bubble(t, func(t *testing.T) {
				b := newBed(t, 1)
				b.createBoth("(p int PRIMARY KEY, v int)", "UPDATE %s SET v = 1 WHERE p = 1")
				statements := map[string][]string{when: emptying}
				time.Sleep(time.Second)
				b.run(statements["before"]...)
				d := b.mistake(statements["within"]...)
				b.run(statements["after"]...)
				b.differs(d, Differences{Listed: listed})
				b.counts(b.revert("t", "diff"), listed, 0)
				if rows := b.run("SELECT p FROM k.t WHERE v = 1 ALLOW FILTERING").Rows; int64(len(rows)) != listed {
					t.Errorf("%s %s the span: %d values are back", emptying[0], when, len(rows))
				}
			})
		}
	}
}

func TestRevertKeepsElementBesideEqualOne(t *testing.T) {
	onBothServers(t, func(_ *testing.T, b *bed) {
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, l list<int>)", "UPDATE k.t SET l = [10, 20] WHERE p = 1")
		time.Sleep(time.Second)
		b.counts(b.edit("t", "f", "l = [99]", ""), 1, 0)
		b.run("UPDATE k.t SET l = [10] + l WHERE p = 1")
		for range 2 {
			b.counts(b.revert("t", "f"), 0, 1)
			b.shows("SELECT JSON l FROM k.t", `{"l": [10, 10, 20]}`)
		}
	})
}

func TestTransactionalRevertKeepsLaterTTL(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBedWith(t, 1, "cql_dialect: '6.0'\n")
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, e set<int>) WITH transactional_mode = 'full'", "CREATE TABLE k.old (p int PRIMARY KEY, e set<int>)",
			"UPDATE k.t USING TTL 500 SET e = {4} WHERE p IN (1, 2)")
		b.counts(b.copy("t", "old", ""), 2, 0)
		b.differs(b.mistake("UPDATE k.t USING TTL 500 SET e = e + {2} WHERE p IN (1, 2)"), Differences{Listed: 2})
		b.run("UPDATE k.t SET e = e + {4} WHERE p = 1")
		b.counts(b.revert("t", "diff"), 1, 1)
		time.Sleep(time.Hour)
		b.shows("SELECT JSON p, e FROM k.t", `{"p": 1, "e": [4]}`)
	})
}
