package bulk

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

func (b *bed) diff(from, to, set string) *Diff {
	return &Diff{Pair: b.pair(from, to, set), Destination: Destination{Path: b.path("diff"), Overwrite: true}}
}

func (b *bed) differs(d *Diff, want Differences) {
	b.T.Helper()
	got, err := d.Run(harness.Context(b.T))
	b.must(err)
	if got.Listed != want.Listed || got.Unlisted != want.Unlisted || (want.Kinds != nil && !maps.Equal(got.Kinds, want.Kinds)) {
		b.T.Fatalf("%+v, want %+v:\n%.3000s", got, want, b.read("diff"))
	}
}

// TestRandomTablesAreCopiedAndReverted copies a table with all types, and then takes back a deletion and a TRUNCATE of the copy.
func TestRandomTablesAreCopiedAndReverted(t *testing.T) {
	for seed := range harness.Seeds(t, harness.ByTier(1, 1, 100)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			onBothServers(t, func(_ *testing.T, b *bed) {
				definition, times := (&generator{Rand: harness.Rand(seed), bed: b}).table(12)
				b.run("CREATE TABLE k.target " + definition)
				c := b.copy("source", "target", "")
				rows := int64(len(b.run("SELECT p FROM k.source").Rows))
				if b.hidesPieces {
					b.counts(c, rows-1, 1)
					c.PartialTimes, c.Rejects = true, b.path("other")
				}
				b.counts(c, rows, 0)
				b.compare("copy", "*")
				b.compare("times", strings.Join(times, ", "))
				b.differs(b.diff("source", "target", ""), Differences{})

				b.run("TRUNCATE k.target")
				b.differs(b.diff("source", "target", ""), Differences{Listed: rows + 1}) // one partition has both rows and a static value
				b.counts(b.revert("target", "diff"), rows+1, 0)
				b.compare("revert of a diff", "*")

				time.Sleep(time.Second)
				b.counts(b.edit("target", "gone", "", "p IS NOT NULL"), rows-1, 0)
				b.shows("SELECT JSON p FROM k.target", "{\"p\": -1}\n{\"p\": 0}")
				b.counts(b.revert("target", "gone"), rows-1, 0)
				b.compare("revert of a deletion", "*")
			})
		})
	}
}

// TestDiffUnderEachKey plants a changed, a missing and an extra row. The second table has the same order, or another one.
func TestDiffUnderEachKey(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		g := &generator{Rand: harness.Rand(1), bed: b}
		kinds := sliceutil.Map(slices.DeleteFunc(slices.Sorted(maps.Keys(literals)), func(name string) bool { return name == "duration" }), g.native)
		for range 8 {
			kinds = append(kinds, g.frozen(2, true))
		}
		for n, kind := range kinds {
			order := []string{"ASC", "DESC"}
			for i, name := range []string{"a", "b"} {
				b.run(fmt.Sprintf("CREATE TABLE k.%s%d (i int, p %s, c %[3]s, d int, v int, PRIMARY KEY ((i, p), c, d)) WITH CLUSTERING ORDER BY (c %s, d ASC)",
					name, n, kind.name, order[(n+i*(n%3/2))%2]))
			}
			p := kind.literal()
			var keys []string
			for d := range 12 {
				keys = append(keys, fmt.Sprintf("i = %d AND p = %s AND c = %s AND d = %d", d%2, p, kind.literal(), d))
				b.run(fmt.Sprintf("UPDATE k.a%d SET v = 1 WHERE %s", n, keys[d]), fmt.Sprintf("UPDATE k.b%d SET v = 1 WHERE %s", n, keys[d]))
			}
			d := b.diff(fmt.Sprint("a", n), fmt.Sprint("b", n), "")
			b.differs(d, Differences{})
			b.run(fmt.Sprintf("UPDATE k.b%d SET v = 2 WHERE %s", n, keys[0]), fmt.Sprintf("DELETE FROM k.b%d WHERE %s", n, keys[1]),
				fmt.Sprintf("DELETE FROM k.a%d WHERE %s", n, keys[2]))
			b.differs(d, Differences{Listed: 3})
			for _, want := range []string{`"d":0,"(change)":"update"`, `"d":1,"(change)":"delete"`, `"d":2,"(change)":"insert"`} {
				if !strings.Contains(b.read("diff"), want) {
					t.Fatalf("%s: %s is missing in\n%s", kind.name, want, b.read("diff"))
				}
			}
		}
	})
}

// TestUndoWithinWindow takes back the writes of one minute, and keeps those before and after it.
func TestUndoWithinWindow(t *testing.T) {
	onBothServers(t, func(_ *testing.T, b *bed) {
		b.run("CREATE TABLE k.old (p int PRIMARY KEY, a text, b text)", "CREATE TABLE k.t (p int PRIMARY KEY, a text, b text)")
		for p := range 6 {
			b.run(fmt.Sprintf("INSERT INTO k.t (p, a, b) VALUES (%d, 'first', 'first')", p))
		}
		b.counts(b.copy("t", "old", ""), 6, 0)
		b.run("UPDATE k.t SET b = 'earlier' WHERE p IN (0, 6)")
		d := b.diff("old", "t", "")
		d.Since = time.Now().Add(time.Second)
		time.Sleep(time.Minute)
		b.run("UPDATE k.t SET a = 'wrong' WHERE p IN (0, 1, 2, 6, 7)", "DELETE FROM k.t WHERE p IN (3, 4)")
		d.Until = time.Now().Add(time.Second)
		time.Sleep(time.Minute)
		b.run("UPDATE k.t SET a = 'later' WHERE p IN (1, 4, 8)", "DELETE FROM k.t WHERE p IN (2, 5)")
		var deletedLater int64 // only stored rows tell that these are none of the revert's business
		if b.hidesPieces {
			deletedLater = 2
		}
		b.differs(d, Differences{Listed: 5 + deletedLater})
		r := b.revert("t", "diff")
		r.Only = AllKinds
		b.counts(r, 5, deletedLater)
		b.shows("SELECT JSON * FROM k.t", `{"p": 0, "a": "first", "b": "earlier"}
{"p": 1, "a": "later", "b": "first"}
{"p": 3, "a": "first", "b": "first"}
{"p": 4, "a": "later", "b": "first"}
{"p": 6, "a": null, "b": "earlier"}
{"p": 8, "a": "later", "b": null}`)
	})
}

func TestDiffWithOtherKeys(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.t (p int PRIMARY KEY, v int)", "CREATE TABLE k.u (q int, p int, v int, PRIMARY KEY (q, p))", "CREATE TABLE k.w (q int PRIMARY KEY, v int)")
		for p := range 200 {
			b.run(fmt.Sprintf("INSERT INTO k.t (p, v) VALUES (%d, 1)", p))
		}
		for _, table := range []string{"u", "w"} {
			c := b.copy("t", table, "q = p * 2")
			c.Columns = []string{"v"}
			b.counts(c, 200, 0)
		}
		b.run("INSERT INTO k.u (q, p, v) VALUES (3, 1, 1)", "DELETE FROM k.u WHERE q = 4", "INSERT INTO k.w (q, v) VALUES (3, 1)", "DELETE FROM k.w WHERE q = 4")
		b.differs(b.diff("t", "u", "q = p * 2"), Differences{Listed: 2})
		d := b.diff("t", "w", "q = p * 2")
		d.Columns = []string{"v"}
		b.differs(d, Differences{Listed: 1, Unlisted: 1})
	})
}

func TestKilledDiffListsEachRowOnce(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.run("CREATE TABLE k.a (p int, c int, PRIMARY KEY (p, c))", "CREATE TABLE k.b (p int, c int, PRIMARY KEY (p, c))")
		for c := range 700 {
			b.run(fmt.Sprintf("INSERT INTO k.%c (p, c) VALUES (1, %d)", 'a'+c%2, c))
		}
		d := b.diff("a", "b", "")
		d.Overwrite, d.From.Rate, d.From.Memory = false, 100, 1<<11
		b.kill("diff.progress", func(ctx context.Context) error { _, err := d.Run(ctx); return err })
		d.From.Rate = 0
		b.differs(d, Differences{Listed: 700, Kinds: Kinds{Deletions: 350, Insertions: 350}})
		if b.said.Count("Continuing") != 1 || strings.Count(b.read("diff"), "\n") != 700 {
			t.Error(b.said.Tail(5))
		}
	})
}

// TestDiffIgnoresOrderOfThriftClasses checks that tables with such keys are compared, and that only the content of their sets counts.
func TestDiffIgnoresOrderOfThriftClasses(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		for table, last := range map[string]string{"source": "'1'", "target": "'2'"} {
			b.run("CREATE TABLE k." + table + " (p int, c 'CompositeType(Int32Type)', s set<'CompositeType(Int32Type)'>, PRIMARY KEY (p, c))")
			for _, c := range []string{"'-1'", "'0'", last} {
				b.run("INSERT INTO k." + table + " (p, c, s) VALUES (1, " + c + ", {'-1', '1'})")
			}
		}
		b.differs(b.diff("source", "target", ""), Differences{Listed: 2})

		element, err := types.ParseJavaName("CompositeType(Int32Type)")
		b.must(err)
		set := types.SetOf(element, false)
		one, minusOne := []byte{0, 4, 0, 0, 0, 1, 0}, []byte{0, 4, 255, 255, 255, 255, 0}
		of := func(elements ...[]byte) []byte { return set.AppendCollection(nil, elements) }
		if !differOnlyInOrder(set, of(one, minusOne), of(minusOne, one)) || differOnlyInOrder(set, of(one, minusOne), of(one)) {
			t.Error("the order of a set counts, or its content does not")
		}
	})
}
