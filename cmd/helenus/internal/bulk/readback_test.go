package bulk

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// ahead returns the clause for a write by a clock that is a minute ahead.
func ahead() string { return fmt.Sprint(" USING TIMESTAMP ", time.Now().Add(time.Minute).UnixMicro()) }

func TestRevertListsRowsWithoutEffect(t *testing.T) {
	onBothServers(t, func(t *testing.T, b *bed) {
		const insert = "INSERT INTO %s (p, v) VALUES "
		b.createBoth("(p int PRIMARY KEY, v int)", insert+"(1, 1)", insert+"(2, null)", insert+"(3, 1)", insert+"(4, 1)", insert+"(5, 1) USING TTL 20")
		d := b.mistake("DELETE FROM k.t"+ahead()+" WHERE p IN (1, 2)", "UPDATE k.t SET v = 2 WHERE p IN (3, 6)", "DELETE FROM k.t WHERE p IN (4, 5)")
		b.differs(d, Differences{Listed: 6})
		b.run("UPDATE k.t SET v = 3 WHERE p IN (3, 6)")
		time.Sleep(time.Minute) // a row that has expired need not come back
		r := b.revert("t", "diff")
		r.Only = AllKinds
		b.counts(r, 2, 4)
		byFastClock := map[bool]string{true: "stays deleted", false: "was deleted in the span"}[b.hidesPieces]
		for reason, want := range map[string]int{byFastClock: 2, "column v does not have": 1, "the row stays,": 1} {
			listed := b.read("diff.revert" + rejectsSuffix)
			hasReason := func(line string) bool { return strings.Contains(line, reason) }
			if sliceutil.Count(strings.Split(listed, "\n"), hasReason) != want {
				t.Errorf("%q is not %d times in\n%s", reason, want, listed)
			}
		}
	})
}

func TestUpdateListsValueThatStaysNull(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, a int, b int)", "UPDATE k.t SET a = 1 WHERE p IN (1, 2)", "DELETE b FROM k.t"+ahead()+" WHERE p = 1")
		b.counts(b.edit("t", "f", "a = 2, b = 2", ""), 1, 1)
		b.counts(b.revert("t", "f"), 2, 0)
		b.shows("SELECT JSON a, b FROM k.t WHERE p = 1", `{"a": 1, "b": null}`)
	})
}

func TestCopyListsRowsWithoutEffect(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, v text)", "UPDATE %s SET v = 'first' WHERE p IN (1, 2, 3, 4)")
		time.Sleep(time.Second)
		b.run("DELETE FROM k.t WHERE p = 1", "UPDATE k.t SET v = 'later' WHERE p = 2")
		b.counts(b.copy("old", "t", ""), 2, 2)

		// Neither the writes of an application to both tables nor rows that merge are faults.
		b.run("CREATE TABLE k.both (p int PRIMARY KEY, v text)", "CREATE TABLE k.merged (q int PRIMARY KEY, v text)")
		c, changed := b.copy("old", "both", ""), false
		c.From.Jobs = 1
		b.host(&c.To, func(op wire.Opcode, body []byte) cql.ErrorCode {
			if op == wire.OpExecute && !changed && bytes.Contains(body, []byte("first")) {
				changed = true
				b.run("UPDATE k.old SET v = 'second' WHERE p IN (1, 2, 3, 4)", "UPDATE k.both SET v = 'second' WHERE p IN (1, 2, 3, 4)")
			}
			return 0
		})
		b.counts(c, 4, 0)
		c = b.copy("t", "merged", "q = 1")
		c.Columns = []string{"v"}
		b.counts(c, 3, 0)
	})
}

func TestCopyFillsColumnThatWasAddedAgain(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, a int, v int, l list<int>)", "UPDATE %s SET a = 1, v = 1, l = [1, 2] WHERE p IN (1, 2, 3)")
		time.Sleep(time.Second)
		b.run("DELETE FROM k.t WHERE p = 2")
		time.Sleep(time.Second)
		b.run("ALTER TABLE k.t DROP (v, l)", "ALTER TABLE k.t ADD (v int, l list<int>)")
		time.Sleep(time.Second)
		b.run("UPDATE k.t SET v = 5 WHERE p = 3")
		c := b.copy("old", "t", "")
		c.Columns = []string{"v", "l"}
		b.counts(c, 1, 2)
		b.shows("SELECT JSON p, v, l FROM k.t", `{"p": 1, "v": 1, "l": [1, 2]}`+"\n"+`{"p": 3, "v": 5, "l": [1, 2]}`)
	})
}

// TestWrappedNumberIsSkipped lets the server compute a wrong int, as Cassandra does on an overflow.
func TestWrappedNumberIsSkipped(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, v int)", "INSERT INTO %s (p, v) VALUES (1, 0)", "INSERT INTO %s (p, v) VALUES (2, -5)")
		b.run("TRUNCATE k.old")
		e, c := b.edit("t", "f", "v = v * 3 + 1", ""), b.copy("t", "old", "v = v * 3 + 1")
		for _, s := range []*Server{&e.Server, &c.From} {
			b.host(s, func(_ wire.Opcode, body []byte) cql.ErrorCode {
				copy(body, bytes.Replace(body, []byte("v * 3"), []byte("v * 2"), 1))
				return 0
			})
		}
		b.counts(c, 1, 1)
		b.counts(e, 1, 1)
		b.shows("SELECT JSON v FROM k.old", `{"v": 1}`)
		b.shows("SELECT JSON v FROM k.t", `{"v": -5}`+"\n"+`{"v": 1}`)
	})
}
