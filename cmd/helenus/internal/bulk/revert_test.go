package bulk

import (
	"fmt"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// mistake runs statements, and returns the diff of k.old and k.t for their time.
func (b *bed) mistake(statements ...string) *Diff {
	d := b.diff("old", "t", "")
	time.Sleep(5 * time.Second)
	d.Since = time.Now()
	time.Sleep(time.Second)
	b.run(statements...)
	time.Sleep(time.Second)
	d.Until = time.Now()
	time.Sleep(time.Second)
	return d
}

// createBoth gives k.old and k.t the same definition, and runs the same writes on both. Each write has a place for the table's name.
func (b *bed) createBoth(definition string, writes ...string) {
	for _, table := range []string{"k.old", "k.t"} {
		b.run("CREATE TABLE " + table + definition)
		for _, text := range writes {
			b.run(fmt.Sprintf(text, table))
		}
	}
}

// TestRevertTakesBackOneKind deletes a partition by mistake, while the application inserts and updates others.
func TestRevertTakesBackOneKind(t *testing.T) {
	onBothServers(t, func(_ *testing.T, b *bed) {
		const insert, all = "INSERT INTO %s (p, c, s, v) VALUES ", "SELECT JSON * FROM k.t"
		b.createBoth("(p int, c int, s int STATIC, v int, PRIMARY KEY (p, c))", insert+"(1, 1, 1, 1)", insert+"(2, 1, 2, 2)")
		d := b.mistake("DELETE FROM k.t WHERE p = 1", fmt.Sprintf(insert, "k.t")+"(3, 1, 3, 3)", "UPDATE k.t SET s = 5, v = 5 WHERE p = 2 AND c = 1")
		b.differs(d, Differences{Listed: 6, Kinds: Kinds{Deletions: 2, Insertions: 2, Updates: 2}})
		spoilt, r := b.json(all), b.revert("t", "diff")
		b.fails(r, "2 deletions, 2 insertions, 2 updates")
		b.shows(all, spoilt)

		const first = `{"p": 1, "c": 1, "s": 1, "v": 1}` + "\n"
		r.Only = []string{Deletions}
		b.counts(r, 2, 0)
		b.shows(all, first+spoilt)

		// Taking back the static value of an insertion must not delete its whole partition.
		b.run("INSERT INTO k.t (p, c, v) VALUES (3, 2, 4) USING TIMESTAMP 1")
		r.Only = []string{Insertions, Updates}
		b.counts(r, 4, 0)
		b.shows(all, first+`{"p": 2, "c": 1, "s": 2, "v": 2}`+"\n"+`{"p": 3, "c": 2, "s": null, "v": 4}`)
	})
}

func TestAddedColumnIsNullInTheSource(t *testing.T) {
	onBothServers(t, func(_ *testing.T, b *bed) {
		b.createBoth("(p int PRIMARY KEY, a int, v int)", "UPDATE %s SET v = 1 WHERE p IN (1, 2)")
		d := b.mistake("DELETE FROM k.t WHERE p = 1")
		b.run("ALTER TABLE k.t ADD (note text, z int)", "UPDATE k.t SET note = 'later' WHERE p = 2")
		d.Columns = []string{"v"}
		b.differs(d, Differences{Listed: 1, Kinds: Kinds{}})
		for _, d.Columns = range [][]string{{"a", "v"}, nil} {
			b.differs(d, Differences{Listed: 1, Kinds: Kinds{Deletions: 1}})
		}
		b.counts(b.revert("t", "diff"), 1, 0)
		b.shows("SELECT JSON v, note FROM k.t", `{"v": 1, "note": "later"}`+"\n"+`{"v": 1, "note": null}`)
		b.differs(b.diff("old", "t", ""), Differences{Listed: 1})
	})
}

func TestBackdatedDifferenceIsListed(t *testing.T) {
	onBothServers(t, func(_ *testing.T, b *bed) {
		b.createBoth("(p int PRIMARY KEY, a int, v int)", "UPDATE %s SET a = 1, v = 1 WHERE p IN (1, 2, 3)")
		d := b.mistake(fmt.Sprint("UPDATE k.t USING TIMESTAMP ", time.Now().Add(time.Second).UnixMicro(), " SET v = 2 WHERE p = 1"), "UPDATE k.t SET v = 2 WHERE p = 2")
		b.run("UPDATE k.t SET v = 2 WHERE p = 3")
		b.differs(d, Differences{Listed: 1}) // the source may be an older backup
		b.run("ALTER TABLE k.old WITH comment = 'Copy of k.t as of " + d.Since.UTC().Format(time.RFC3339Nano) + "'")
		b.differs(d, Differences{Listed: 2, Kinds: Kinds{Updates: 1}})
		b.counts(b.revert("t", "diff"), 1, 1)
		b.shows("SELECT JSON p FROM k.t WHERE v = 1 ALLOW FILTERING", `{"p": 2}`)
	})
}

func TestReviveOverridesGrace(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := newBed(t, 1)
		b.createBoth("(p int PRIMARY KEY, v int) WITH gc_grace_seconds = 0", "INSERT INTO %s (p, v) VALUES (1, 1)")
		b.differs(b.mistake("DELETE FROM k.t WHERE p = 1"), Differences{Listed: 1})
		r := b.revert("t", "diff")
		r.Revive = false
		b.fails(r, "--revive")
		r.Revive = true
		b.counts(r, 1, 0)
		b.shows("SELECT JSON v FROM k.t", `{"v": 1}`)
	})
}
