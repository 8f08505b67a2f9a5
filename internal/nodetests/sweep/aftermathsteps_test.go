package sweep

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
)

const (
	rowColumns = "(k int PRIMARY KEY, v bigint, g int)"
	// rowKeys and counterKeys are the numbers of keys that clients write.
	rowKeys, counterKeys = 40, 4
)

// goOn takes the innocent steps. Each seed increments, deletes, purges and then restarts, because that order wakes most leftovers. A few
// drawn steps come anywhere in between, and another restart comes last.
func (a *aftermath) goOn() {
	// After a full disk, a node refuses writes for a while. An increment cannot be repeated, so rows with the counters' keys go first.
	for k := range counterKeys {
		a.rows[k] = a.insert("t", k)
	}
	steps := []func(){a.increment, a.deleteSome, a.purge, a.restart}
	// A step that empties the tables would also remove the evidence, so a check comes first.
	checked := func(step func()) func() { return func() { a.check(); step() } }
	others := []func(){a.write, a.write, a.increment, a.deleteSome, a.purge, checked(a.truncate), checked(a.recreate), checked(a.backUpAndRestore)}
	for range 3 {
		steps = slices.Insert(steps, a.rand.IntN(len(steps)+1), oneOf(a.rand, others...))
	}
	for _, step := range steps {
		step()
	}
	a.restart()
	a.check()
}

func (a *aftermath) createTables() {
	a.execute("CREATE TABLE IF NOT EXISTS ks.t " + rowColumns)
	a.execute("CREATE TABLE IF NOT EXISTS ks.c (k int PRIMARY KEY, v counter)")
	if a.index != "" {
		a.execute(a.index)
	}
}

// insert writes a row, and returns its value.
func (a *aftermath) insert(table string, k int) int64 {
	a.written++
	a.execute(fmt.Sprintf("INSERT INTO ks.%s (k, v, g) VALUES (%d, %d, %d)", table, k, a.written, a.written%2))
	return a.written
}

func (a *aftermath) write() {
	a.note("write")
	for range 8 {
		k := a.rand.IntN(rowKeys)
		a.rows[k] = a.insert("t", k)
	}
}

func (a *aftermath) deleteSome() {
	a.note("delete")
	for _, k := range slices.Sorted(maps.Keys(a.rows)) {
		if a.chance(2) {
			a.execute(fmt.Sprint("DELETE FROM ks.t WHERE k = ", k))
			delete(a.rows, k)
		}
	}
}

// increment adds to each counter through each node, so that each replica leads updates.
func (a *aftermath) increment() {
	a.note("increment")
	for _, m := range a.running() {
		for k := range counterKeys {
			by := 1 + a.rand.Int64N(1000)
			a.await("an increment", func() error {
				_, err := m.query(a.level(), fmt.Sprintf("UPDATE ks.c SET v = v + %d WHERE k = %d", by, k))
				if refusal, ok := errors.AsType[*cql.Error](err); !ok || refusal.Code != cql.CodeUnavailable {
					a.must(err) // after any other error, the increment may have been applied
				}
				return err
			})
			a.counters[k] += by
		}
	}
}

// purge removes the tombstones without a repair. That is safe, because all replicas have them.
func (a *aftermath) purge() {
	a.note("purge")
	a.execute("ALTER TABLE ks.t WITH gc_grace_seconds = 0")
	time.Sleep(2 * time.Second)
	a.onEach("flush", "ks")
	a.onEach("compact", "ks")
}

func (a *aftermath) truncate() { a.clear("TRUNCATE") }

func (a *aftermath) drop() { a.clear("DROP TABLE IF EXISTS") }

func (a *aftermath) clear(verb string) {
	a.note("%s", verb)
	a.execute(verb + " ks.t")
	a.execute(verb + " ks.c")
	clear(a.rows)
	clear(a.counters)
}

// empty makes room for a restore.
func (a *aftermath) empty() { oneOf(a.rand, a.truncate, a.drop)() }

func (a *aftermath) recreate() {
	a.drop()
	a.createTables()
	a.write()
}

func (a *aftermath) backUpAndRestore() {
	s := a.mustBackUp(fmt.Sprint("after-", a.written))
	a.write()
	a.increment()
	a.empty()
	a.mustRestore(s)
}

// takeDown kills a node or shuts it down.
func (a *aftermath) takeDown(m *machine) {
	if a.chance(2) {
		a.note("stop %s", m.name)
		a.must(m.stop())
		return
	}
	a.note("kill %s", m.name)
	m.halt()
}

// restart restarts the victim. It does not read the counters afterwards, because the read would repair them.
func (a *aftermath) restart() {
	if a.fault == byFailedSync && !a.periodic {
		a.note("cut the power of %s", a.victim.name)
		a.victim.cutPower(a.rand)
	} else {
		a.takeDown(a.victim)
	}
	a.settle()
	a.checkRows()
}

// read returns the values of a table by their keys. It repeats a read that fails.
func (a *aftermath) read(m *machine, level cql.Consistency, from string) (rows map[int]int64) {
	a.t.Helper()
	a.await("a read", func() (err error) {
		rows, err = rowsOn(m.node, level, "SELECT k, v FROM "+from)
		return err
	})
	return rows
}

// expect ends the test unless the first answer to a read is right.
func (a *aftermath) expect(m *machine, level cql.Consistency, from string, want map[int]int64) {
	a.t.Helper()
	if got := a.read(m, level, from); !maps.Equal(got, want) {
		a.t.Fatalf("%s reads %s at %v as\n%v, but the model has\n%v", m.name, from, level, got, want)
	}
}

// checkRows reads at ONE first, because a read of all replicas would hide and repair the gaps of one.
func (a *aftermath) checkRows() {
	a.t.Helper()
	for _, m := range a.members {
		if !a.uneven {
			a.expect(m, cql.One, "ks.t", a.rows)
		}
	}
	a.expect(a.victim, a.level(), "ks.t", a.rows)
	if a.index != "" {
		even := maps.Clone(a.rows)
		maps.DeleteFunc(even, func(_ int, v int64) bool { return v%2 != 0 })
		a.expect(a.victim, a.level(), "ks.t WHERE g = 0", even)
	}
}

func (a *aftermath) check() {
	a.t.Helper()
	a.checkRows()
	a.expect(a.victim, a.level(), "ks.c", a.counters)
}
