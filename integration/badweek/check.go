package main

import (
	"fmt"

	"github.com/helenusdb/helenus/cql"
)

// check compares the cluster with the model. An error is tried again, since the machine may be busy. A wrong answer is
// not, unless the promise is only that it becomes right.
func (w *week) check() {
	t, level, through := w.tables, w.load.consistency(), w.anyNode()
	for _, h := range t.all() {
		w.mustShow(through, level, h.name, h)
	}
	w.mustShow(through, level, "viewed WHERE tag = 1", t.viewed)
	w.mustShow(through, level, "plain WHERE v > 0", t.plain)
	w.willShow(through, level, "by_value", t.viewed, t.viewed.acknowledged)
	for _, n := range w.running() {
		w.checkReplicas(n, "plain")
	}
	w.checkVectors(through)
	w.mustRead(func() (*fault, error) { return scanLists(w.session, through.address, level, t.locks) })
	if keys := t.locks.keys(); len(keys) > 0 {
		w.checkLocks([]int{pick(w.rand, keys)})
	}
	w.auditBank()
	w.checkWrites()
	w.watch()
}

func (w *week) checkVectors(n *node) {
	if len(w.tables.plain.keys()) < 900 { // a search gives at most 1,000 rows, and the load goes on
		w.checkReplicas(n, "plain ORDER BY e ANN OF [1, 1] LIMIT 1000")
	}
}

// checkReplicas reads the table plain at ONE, which must show what all replicas have.
func (w *week) checkReplicas(n *node, from string) {
	h := w.tables.plain
	if everywhere := func() mark { return h.everywhere }; w.wounded {
		w.willShow(n, cql.One, from, h, everywhere)
	} else {
		w.mustRead(func() (*fault, error) { return scan(w.session, n.address, cql.One, from, h, everywhere()) })
	}
}

// mustRead ends the week unless the first answer to a read is right.
func (w *week) mustRead(read func() (*fault, error)) {
	await("a read", func() error {
		f, err := read()
		if f != nil {
			panic(f)
		}
		return err
	})
}

func (w *week) mustShow(n *node, level cql.Consistency, from string, h *history) {
	w.mustRead(func() (*fault, error) { return scan(w.session, n.address, level, from, h, h.acknowledged()) })
}

// willShow ends the week unless a scan becomes right.
func (w *week) willShow(n *node, level cql.Consistency, from string, h *history, since func() mark) {
	await("a scan", func() error {
		f, err := scan(w.session, n.address, level, from, h, since())
		if f != nil {
			return f
		}
		return err
	})
}

// checkLocks reads rows at SERIAL, which brings out what Paxos remembers of them.
func (w *week) checkLocks(keys []int) {
	for _, key := range keys {
		n := w.anyNode()
		w.mustRead(func() (*fault, error) { return lookUp(w.session, n.address, cql.Serial, w.tables.locks, key) })
	}
}

// everyReplica returns ALL if all replicas are up, or else the level of the load.
func (w *week) everyReplica() cql.Consistency {
	if len(w.running()) == len(w.members) && len(w.in(firstDC)) >= w.copies[firstDC] {
		return cql.All
	}
	return w.load.consistency()
}

// checkWrites ends the week unless each node takes a write.
func (w *week) checkWrites() {
	for _, n := range w.running() {
		w.execute(n, w.everyReplica(), fmt.Sprintf("DELETE FROM week.plain WHERE p = %d", -1-w.rand.IntN(20)))
	}
}

// checkSchema ends the week unless the schema can change, and each running node learns of it.
func (w *week) checkSchema() {
	w.define(w.nextSchemaChange("plain"))
	for _, n := range w.running() {
		await("a schema change spreads", func() error { return w.hasSchemaChange(n, "plain") })
	}
}

// nextSchemaChange returns a statement that gives a table an option which it never had.
func (w *week) nextSchemaChange(table string) string {
	w.comments++
	return fmt.Sprintf("ALTER TABLE week.%s WITH max_index_interval = %d", table, 2048+w.comments)
}

func (w *week) hasSchemaChange(n *node, table string) error {
	rows, err := w.session.query(n.address, cql.One, "SELECT max_index_interval FROM system_schema.tables WHERE keyspace_name = 'week' AND table_name = '"+table+"'")
	if err == nil && (len(rows) != 1 || rows[0][0] != 2048+w.comments) {
		err = fmt.Errorf("%v does not have the last schema change", n)
	}
	return err
}

// execute repeats a statement until it succeeds.
func (w *week) execute(n *node, level cql.Consistency, text string) {
	await("a statement", func() error {
		_, err := w.session.query(n.address, level, text)
		return err
	})
}

// define runs statements that change the schema or empty a table.
func (w *week) define(statements ...string) {
	n := w.anyNode()
	for _, text := range statements {
		w.note("  %v: %s", n, text)
		w.execute(n, cql.One, text)
	}
}
