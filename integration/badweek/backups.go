package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// This file has the steps that save rows and bring them back.

// backup is what a snapshot or a backup holds.
type backup struct {
	name   string
	tables map[*history]*history
	ledger ledger
}

// save runs a command that saves all tables while the load waits.
func (w *week) save(command func(name string) ledger) *backup {
	b := &backup{name: fmt.Sprint("step", w.step()), tables: map[*history]*history{}}
	w.load.hold(func() {
		b.ledger = command(b.name)
		for _, h := range w.tables.all() {
			b.tables[h] = h.save()
		}
	})
	return b
}

func (w *week) snapshotOn(nodes ...*node) *backup {
	return w.save(func(tag string) ledger {
		w.auditBank()
		for _, n := range nodes {
			n.tool("snapshot", admin.SnapshotArguments{Tag: tag})
		}
		return w.load.bank.now()
	})
}

// snapshot makes a snapshot on each node. After more load it empties some tables and imports their snapshots.
func (w *week) snapshot() {
	b := w.snapshotOn(w.members...)
	w.load.burst(15)
	w.load.hold(func() {
		tables := w.someTables()
		w.empty(tables)
		for _, h := range tables {
			for _, n := range w.members {
				w.importSnapshot(n, h.name, b.name)
			}
			h.restore(b.tables[h])
		}
		if b.ledger.open && w.closeBank("TRUNCATE week.accounts") {
			for _, n := range w.members {
				w.importSnapshot(n, "accounts", b.name)
			}
			w.load.bank.restore(b.ledger)
		}
	})
}

func (w *week) importSnapshot(n *node, table, tag string) {
	dirs, err := filepath.Glob(filepath.Join(n.dir, keyspaceFolder, table+"-*", "snapshots", tag))
	if must(err); len(dirs) != 1 {
		panic(faultf(wrong, "%v has %d snapshots %s of %s", n, len(dirs), tag, table))
	}
	options := operations.Import{Directories: []string{w.spell(dirs[0])}, Copy: true}
	await("nodetool import", func() error {
		var r operations.ImportResult
		err := n.call("import", admin.ImportArguments{Keyspace: keyspace, Table: table, Import: options}, &r)
		if len(r.Failed) > 0 {
			// After a join without data, a node has rows that are no longer its own.
			reason := r.Failed[options.Directories[0]]
			options.NoTokens = options.NoTokens || strings.Contains(reason, "--no-tokens")
			return errors.New(reason)
		}
		return err
	})
}

// reimage restores one node from its snapshot while the others run.
func (w *week) reimage() {
	n := w.anyNode()
	b := w.snapshotOn(n)
	w.load.burst(20)
	w.bringDown(n)
	w.putSnapshot(n, b.name)
	w.wounded = true
	w.launch(n, seeds(w.others(n)...)...)
	w.ready(n)
}

// rewind takes the whole cluster back to its snapshots.
func (w *week) rewind() {
	b := w.snapshotOn(w.members...)
	w.load.burst(20)
	w.load.hold(func() {
		for _, n := range w.members {
			w.end(n, syscall.SIGKILL)
			w.putSnapshot(n, b.name)
		}
		for h, saved := range b.tables {
			h.empty(w.step(), true)
			h.restore(saved)
		}
		w.load.bank.restore(b.ledger)
		for _, n := range w.members {
			w.launch(n, seeds(w.members[0])...)
		}
		w.ready(w.members...)
	})
	w.checkSchema() // the restore is complete when the nodes have begun their metadata log anew, and that needs all of them
}

// putSnapshot restores a stopped node as backup tools do. They empty the commit log or the whole disk, and replace
// the folder of each table by the SSTables of its snapshot.
func (w *week) putSnapshot(n *node, tag string) {
	snapshots, err := filepath.Glob(filepath.Join(n.dir, "*", "*", "snapshots", tag))
	must(err)
	saved := func(i int) string { return fmt.Sprint(n.dir, ".table", i) }
	for i, dir := range snapshots {
		must(os.Rename(dir, saved(i)))
		must(errors.Join(os.RemoveAll(filepath.Join(saved(i), "manifest.json")), os.RemoveAll(filepath.Join(saved(i), "schema.cql"))))
	}
	emptied := pick(w.rand, []string{n.dir, filepath.Join(n.dir, "commitlog")})
	w.note("  %s is emptied, and the snapshot put back", emptied)
	must(os.RemoveAll(emptied))
	for i, dir := range snapshots {
		table := filepath.Dir(filepath.Dir(dir))
		must(errors.Join(os.RemoveAll(table), os.MkdirAll(filepath.Dir(table), 0o700), os.Rename(saved(i), table)))
	}
}

func (w *week) store() string { return filepath.Join(w.dir, "backup") }

// backUp replaces the last backup, which is restored first unless a step has done that.
func (w *week) backUp() {
	if w.unrestored {
		w.restore()
		w.check()
		w.openBank()
	}
	must(os.RemoveAll(w.store()))
	w.unrestored = true
	w.backedUp = w.save(func(name string) ledger {
		through := w.anyNode().address
		return w.duringTransfers(func() {
			w.storeCommand("backup", w.spell(w.store()), "--name", name, "--keyspace", keyspace, "--host", through)
		})
	})
}

// restore brings the last backup into empty tables, whatever has become of the ring since.
func (w *week) restore() {
	if w.backedUp == nil {
		w.backUp()
		w.load.burst(15)
	}
	w.load.hold(func() {
		w.dropKeyspace()
		w.define("CREATE KEYSPACE IF NOT EXISTS week WITH " + w.replicationOption())
		w.storeCommand("restore", w.spell(w.store()), "--host", w.anyNode().address)
		w.unrestored = false
		for h, saved := range w.backedUp.tables {
			h.restore(saved)
		}
		w.load.bank.restore(w.backedUp.ledger)
	})
}
