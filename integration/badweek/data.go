package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
)

// This file has the steps that remove and repair rows.

func (w *week) createKeyspace() {
	w.besideNamesake(func() {
		w.define("CREATE KEYSPACE IF NOT EXISTS week WITH " + w.replicationOption())
		for _, h := range w.tables.all() {
			w.define(w.tables.create(h)...)
		}
		if w.tables.marked {
			w.define(createMarked...)
		}
	})
}

// someTables returns one table or all.
func (w *week) someTables() []*history {
	if w.chance(2) {
		return w.tables.all()
	}
	return []*history{pick(w.rand, w.tables.all())}
}

func (w *week) truncate() {
	w.load.hold(func() {
		w.empty(w.someTables())
		w.closeBank("TRUNCATE week.accounts")
	})
}

func (w *week) empty(tables []*history) {
	for _, h := range tables {
		w.define("TRUNCATE week." + h.name)
		h.empty(w.step(), false)
	}
}

// recreate drops a table or the keyspace, and creates it again.
func (w *week) recreate() {
	w.load.hold(func() {
		if w.chance(3) {
			w.dropKeyspace()
			w.createKeyspace()
		} else {
			h := pick(w.rand, w.tables.all())
			if slices.Contains(fedTables, h.name) {
				w.dropFeed()
			}
			w.define(append(w.tables.drop(h), w.tables.create(h)...)...)
			h.empty(w.step(), true)
		}
		w.checkSchema()
		w.closeBank("DROP TABLE IF EXISTS week.accounts")
	})
}

func (w *week) dropKeyspace() {
	w.dropFeed()
	w.define("DROP KEYSPACE IF EXISTS week")
	w.load.bank.close()
	for _, h := range w.tables.all() {
		h.empty(w.step(), true)
	}
}

func (w *week) flush() {
	n := w.anyNode()
	n.tool("flush", operations.Names{})
	if w.chance(2) {
		n.tool("compact", operations.Names{Keyspace: keyspace})
	}
}

// changeCompressor gives tables ColumnCompressor, or takes it away again. One node rewrites its files at once, and the others as they compact.
func (w *week) changeCompressor() {
	class := pick(w.rand, []string{"ColumnCompressor", "ColumnCompressor", "LZ4Compressor"})
	for _, h := range w.someTables() {
		w.define("ALTER TABLE week." + h.name + " WITH compression = {'class': '" + class + "'}")
	}
	n := w.anyNode()
	n.tool("flush", operations.Names{})
	n.tool("recompress_sstables", operations.Names{Keyspace: keyspace})
}

func (w *week) repair() { w.repairAll(w.wounded || w.chance(2)) }

// repairAll repairs each range once. All replicas then have what was acknowledged before.
func (w *week) repairAll(full bool) {
	if len(w.members) == 1 {
		return
	}
	w.note("  repair (full: %v)", full)
	before := w.tables.plain.acknowledged()
	for _, n := range w.members {
		await("nodetool repair", func() error {
			return repairOn(n, operations.RepairOptions{Names: operations.Names{Keyspace: keyspace}, PrimaryRange: true, Full: full})
		})
	}
	w.tables.plain.everywhere, w.wounded = before, false
}

func repairOn(n *node, o operations.RepairOptions) error {
	var started admin.RepairStarted
	if err := n.call("repair", o, &started); err != nil {
		return err
	}
	for lines, begun := 0, time.Now(); time.Since(begun) < patience; time.Sleep(20 * time.Millisecond) {
		var p operations.RepairProgress
		switch err := n.call("repairprogress", admin.RepairArguments{ID: started.ID, Lines: lines}, &p); {
		case err != nil:
			return err
		case p.Error != "":
			return fmt.Errorf("%v: %s", n, p.Error)
		case p.Ended:
			return nil
		}
		lines += len(p.Lines)
	}
	return fmt.Errorf("it does not end on %v", n)
}

// awaitView waits until the view has caught up with its table.
func (w *week) awaitView() {
	w.willShow(w.anyNode(), cql.All, "by_value", w.tables.viewed, w.tables.viewed.acknowledged)
}

// purge deletes rows, and does all that lets their tombstones go.
func (w *week) purge() {
	deleted := w.load.deleteLocks()
	w.outlastGrace()
	w.repairAll(true)
	w.compact(w.members)
	w.checkLocks(deleted)
}

func (w *week) outlastGrace() {
	if w.tables.grace == shortGrace {
		time.Sleep((shortGrace + 1) * time.Second)
	}
}

// compact flushes and compacts some tables, or all.
func (w *week) compact(nodes []*node, tables ...string) {
	for _, n := range nodes {
		n.tool("flush", operations.Names{Keyspace: keyspace, Tables: tables})
		n.tool("compact", operations.Names{Keyspace: keyspace, Tables: tables})
	}
}

// away keeps a node down while rows are deleted, for longer than a short gc_grace_seconds. The others must keep the tombstones.
func (w *week) away() {
	w.dropFeed() // a feed would keep the tombstones while a node is down, and hide a purge that comes too early
	w.replicate(firstDC, 3)
	n := pick(w.rand, w.in(firstDC))
	w.bringDown(n)
	w.load.hold(func() {
		for range 10 {
			w.load.through(w.load.deletePartition)
		}
		w.outlastGrace()
		w.compact(w.running(), "plain")
		w.startAll()
		w.mustShow(n, cql.All, "plain", w.tables.plain)
	})
}

// closeWeek brings out what single replicas and Paxos still hide.
func (w *week) closeWeek() {
	w.checkSchema()
	w.repairAll(true)
	w.checkLocks(w.tables.locks.keys())
	w.openFeed()
	w.load.hold(w.checkFeed)
	if w.unrestored {
		w.check()
		w.restore()
	}
	if w.tables.marked {
		w.checkMarker()
	}
}
