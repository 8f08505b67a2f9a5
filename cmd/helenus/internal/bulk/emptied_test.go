package bulk

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

const (
	createEmptied = "CREATE TABLE k.t (p int PRIMARY KEY, a text, l list<int>)"
	emptiedRows   = 30
)

// emptyings has the statements that remove all rows of k.t without a tombstone, by a word of the error that they cause.
var emptyings = map[string][]string{"truncated": {"TRUNCATE k.t"}, "dropped": {"DROP TABLE k.t", createEmptied}}

func newFilledBed(t *testing.T, nodes int) *bed {
	b := newBed(t, nodes)
	b.run(createEmptied)
	for p := range emptiedRows {
		b.run(fmt.Sprintf("INSERT INTO k.t (p, a, l) VALUES (%d, 'before', [1])", p))
	}
	time.Sleep(time.Second)
	return b
}

func (b *bed) fails(c command, text string) {
	b.T.Helper()
	if _, err := c.Run(harness.Context(b.T)); err == nil || !strings.Contains(err.Error(), text) {
		b.T.Errorf("%v, want %q", err, text)
	}
}

// interrupt stops a command after some time.
func (b *bed) interrupt(c command, after time.Duration) {
	b.T.Helper()
	ctx, cancel := context.WithTimeout(harness.Context(b.T), after)
	defer cancel()
	if _, err := c.Run(ctx); err == nil {
		b.T.Fatal("the command has ended")
	}
}

// beforeWrite runs statements just before the server gets the tenth request that has the given value.
func (b *bed) beforeWrite(s *Server, value string, statements ...string) {
	seen := 0
	b.host(s, func(op wire.Opcode, body []byte) cql.ErrorCode {
		if op == wire.OpExecute && bytes.Contains(body, []byte(value)) {
			if seen++; seen == 10 {
				b.run(statements...)
			}
		}
		return 0
	})
}

func TestEmptiedTableStaysEmpty(t *testing.T) {
	for word, statements := range emptyings {
		for name, run := range map[string]func(*bed){
			"before a revert": func(b *bed) {
				b.counts(b.edit("t", "f", "", "p >= 0"), emptiedRows, 0)
				b.run(statements...)
				b.fails(b.revert("t", "f"), word)
			},
			"during a revert": func(b *bed) {
				b.counts(b.edit("t", "f", "", "p >= 0"), emptiedRows, 0)
				r := b.revert("t", "f")
				r.Rate = 50
				b.beforeWrite(&r.Server, "before", statements...)
				b.fails(r, word)
				b.fails(r, word)
			},
			"during an update": func(b *bed) {
				e := b.edit("t", "f", "a = a + 'after', l = [2]", "")
				e.Rate = 50
				b.beforeWrite(&e.Server, "beforeafter", statements...)
				b.fails(e, word)
				b.fails(e, map[string]string{"truncated": word, "dropped": "another command"}[word])
				b.fails(b.revert("t", "f"), word)
			},
		} {
			t.Run(word+" "+name, func(t *testing.T) {
				harness.Bubble(t, func(t *testing.T) {
					b := newFilledBed(t, 1)
					run(b)
					b.shows("SELECT JSON * FROM k.t", "")
				})
			})
		}
	}
}

// TestTruncatedTableComesBackWhole restores the snapshot of a table that was truncated in the middle of an update.
func TestTruncatedTableComesBackWhole(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				b := newFilledBed(t, nodes)
				e := b.edit("t", "f", "a = a + 'after'", "")
				e.Jobs = 1
				b.beforeWrite(&e.Server, "beforeafter", "TRUNCATE k.t")
				b.fails(e, "truncated")
				b.shows("SELECT JSON * FROM k.t", "")
				tag := regexp.MustCompile(`truncated-\d+-t\b`).FindString(b.Tool(0, "listsnapshots"))
				b.Tool(0, "--all-nodes import --snapshot "+tag+" k t")
				values := map[string]int{}
				for _, row := range b.run("SELECT a FROM k.t").Rows {
					values[string(row[0])]++
				}
				if values["beforeafter"] != 9 || values["before"] != emptiedRows-9 {
					t.Errorf("the restored table has the values %v", values)
				}
			})
		})
	}
}

// TestUnguardedWritesAreWithdrawn hides the connection's guard from the server, as if that were Cassandra.
func TestUnguardedWritesAreWithdrawn(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 1)
		e := b.edit("t", "f", "a = a + 'after', l = [2]", "")
		e.Jobs = 1
		writes := 0
		b.host(&e.Server, func(op wire.Opcode, body []byte) cql.ErrorCode {
			if at := bytes.Index(body, []byte(wire.OptionTableGuard)); at >= 0 {
				body[at] = 'X'
			}
			if op == wire.OpExecute && bytes.Contains(body, []byte("beforeafter")) {
				writes++
				if writes == 10 {
					b.run("TRUNCATE k.t")
				}
			}
			return 0
		})
		b.fails(e, "truncated")
		b.shows("SELECT JSON * FROM k.t", "")
		// Only the rows that were written after the TRUNCATE have a tombstone, which hides an older value.
		for p := range emptiedRows {
			b.run(fmt.Sprintf("UPDATE k.t USING TIMESTAMP 1 SET a = 'old' WHERE p = %d", p))
		}
		if rows := b.run("SELECT a FROM k.t").Rows; len(rows) != 9 {
			t.Errorf("%d rows have no tombstone, want 9", len(rows))
		}
	})
}

// TestSlowTruncationLeavesNoRows shows a TRUNCATE only some chunks after its start, as Cassandra does.
func TestSlowTruncationLeavesNoRows(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 1)
		e := b.edit("t", "f", "a = a + 'after'", "")
		e.Jobs, e.Rate = 1, 10
		writes := 0
		b.host(&e.Server, func(op wire.Opcode, body []byte) cql.ErrorCode {
			if at := bytes.Index(body, []byte(wire.OptionTableGuard)); at >= 0 {
				body[at] = 'X'
			}
			if op == wire.OpExecute && bytes.Contains(body, []byte("beforeafter")) {
				writes++
				if writes == 20 { // the table keeps 15 writes of earlier chunks
					kept := b.run("SELECT JSON p, a, writetime(a) AS time FROM k.t WHERE a = 'beforeafter' LIMIT 15 ALLOW FILTERING")
					b.run("TRUNCATE k.t")
					for _, row := range kept.Rows {
						var x struct{ P, Time int64 }
						b.must(json.Unmarshal(row[0], &x))
						b.run(fmt.Sprintf("UPDATE k.t USING TIMESTAMP %d SET a = 'beforeafter' WHERE p = %d", x.Time, x.P))
					}
				}
			}
			return 0
		})
		b.fails(e, "truncated")
		b.shows("SELECT JSON * FROM k.t", "")
	})
}

func TestTruncationOfAnotherTableStopsNothing(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 1)
		b.run("CREATE TABLE k.other (p int PRIMARY KEY)")
		e := b.edit("t", "f", "a = a + 'after'", "")
		b.beforeWrite(&e.Server, "beforeafter", "TRUNCATE k.other", "ALTER TABLE k.t ADD b int")
		b.counts(e, emptiedRows, 0)
		b.counts(b.revert("t", "f"), emptiedRows, 0)
	})
}

// TestRevertThroughNewNode gives the command only a node that has no record of the TRUNCATE, like one that has joined Cassandra since.
func TestRevertThroughNewNode(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 2)
		b.counts(b.edit("t", "f", "", "p >= 0"), emptiedRows, 0)
		b.run("TRUNCATE k.t")
		r := b.revert("t", "f")
		b.host(&r.Server, func(_ wire.Opcode, body []byte) cql.ErrorCode {
			if at := bytes.Index(body, []byte("'local'")); at > 0 && bytes.Contains(body, []byte("truncated_at")) {
				copy(body[at:], "'empty'")
			}
			return 0
		})
		b.fails(r, "truncated")
		b.shows("SELECT JSON * FROM k.t", "")
	})
}

// TestDiffFillsTableThatWasCreatedAgain shows that only the id of the second table counts.
func TestDiffFillsTableThatWasCreatedAgain(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 1)
		b.run("CREATE TABLE k.restored (p int PRIMARY KEY, a text, l list<int>)")
		b.counts(b.copy("t", "restored", ""), emptiedRows, 0)
		b.run(emptyings["dropped"]...)
		b.differs(b.diff("restored", "t", ""), Differences{Listed: emptiedRows})
		b.counts(b.revert("t", "diff"), emptiedRows, 0)
		b.differs(b.diff("restored", "t", ""), Differences{})
	})
}

func TestCopyBeginsAnewAfterTruncation(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newFilledBed(t, 1)
		b.run("CREATE TABLE k.u (p int PRIMARY KEY, a text, l list<int>)")
		c := b.copy("t", "u", "")
		c.From.Rate = 1
		b.interrupt(c, 15*time.Second)
		b.run("TRUNCATE k.u")
		time.Sleep(time.Second)
		b.counts(c, emptiedRows, 0)
		b.differs(b.diff("t", "u", ""), Differences{})

		b.beforeWrite(&c.To, "before", "TRUNCATE k.u")
		b.fails(c, "truncated")
		b.counts(c, emptiedRows, 0)
		b.differs(b.diff("t", "u", ""), Differences{})
	})
}
