package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// This file has the steps in which disks are full, fail or stall for a while.

// trouble is a fault of the disks of some nodes.
type trouble struct {
	*week
	victims []*node
	disk    faults.Condition
	only    string // see faults.Order
	stall   time.Duration
	began   time.Time
	dropped *history // the table that may be missing
}

func (w *week) fullDisk() { (&trouble{week: w, disk: faults.Full}).run() }

func (w *week) noInodes() { (&trouble{week: w, disk: faults.NoInodes}).run() }

// failingDisk makes writes or syncs fail, either for all files or only for one kind of file. The second case is needed because a failing
// commit log stops the node, which would hide failures of the other kinds.
func (w *week) failingDisk() {
	only := pick(w.rand, []string{"", "", "metadata", "metadata", "manifest", ".db"})
	(&trouble{week: w, disk: pick(w.rand, []faults.Condition{faults.FailingWrites, faults.FailingSyncs}), only: only}).run()
}

// stallingDisk stalls for less than a write may take, or for longer than that, or until peers give the node up.
func (w *week) stallingDisk() {
	(&trouble{week: w, stall: pick(w.rand, []time.Duration{time.Second, 3 * time.Second, 12 * time.Second})}).run()
}

func (t *trouble) run() {
	t.victims, t.began = t.oneOrAll(), time.Now()
	t.note("  the disks of %v: %s %s, stalled for %v", t.victims, t.disk, t.only, t.stall)
	for _, n := range t.victims {
		n.machine.Disk, n.machine.Only, n.machine.Stall = t.disk, t.only, t.stall
		n.injure(t.kind())
		n.obey()
		n.machine.Stall = 0
	}
	if t.stall == 0 {
		t.load.burst(5)
		for _, n := range t.victims {
			if !t.chance(3) {
				t.note("  flush: %v", n.call("flush", operations.Names{}, nil))
			}
		}
		t.load.burst(5)
		t.letNotice()
	}
	t.load.hold(func() {
		if t.disk == faults.Full && len(t.victims) == 1 && len(t.in(firstDC)) >= 3 && t.copies[firstDC] == 3 {
			t.othersServe()
		}
		work := []func() func(){t.createTable, t.createTable, t.truncateTable, t.dropTable, t.restartVictim, t.joinBeside}
		if t.disk == faults.Full {
			work = append(work, t.truncateTable, t.truncateTable)
		} else if t.disk == faults.NoInodes {
			work = append(work, t.dropTable, t.dropTable, t.dropTable)
		}
		afterwards := pick(t.rand, work)()
		t.heal()
		t.awaitRecovery()
		afterwards()
	})
}

// kind returns the trouble's key in faultSubjects.
func (t *trouble) kind() string {
	switch {
	case t.stall > 0:
		return "slow disk"
	case t.disk == faults.Full || t.disk == faults.NoInodes:
		return "full disk"
	}
	return "failing disk"
}

// stopsNodes reports whether the commit log fails, for which commit_failure_policy stops a node.
func (t *trouble) stopsNodes() bool {
	return t.disk != faults.Full && t.disk != faults.NoInodes && t.stall == 0 && t.only == ""
}

func (t *trouble) heal() {
	time.Sleep(t.stall - time.Since(t.began))
	t.note("  the disks are sound")
	for _, n := range t.victims {
		n.machine.Disk = faults.Sound
		n.obey()
		n.cure(t.kind())
	}
}

// othersServe ends the week if a request at QUORUM through a sound node fails. Only a busy machine may delay it.
func (t *trouble) othersServe() {
	l := t.load
	read := func(address string) (*fault, error) {
		return lookUp(l.session, address, cql.Quorum, t.tables.plain, l.used(t.tables.plain))
	}
	for _, n := range t.others(t.victims[0]) {
		for _, operation := range []func(string) (*fault, error){l.writePlain, l.writeBatch, l.writeBatch, read} {
			t.mustRead(func() (*fault, error) {
				f, err := operation(n.address)
				if hasCode(err, cql.CodeServer, cql.CodeOverloaded, cql.CodeReadFailure, cql.CodeWriteFailure) {
					f = faultf(wrong, "only the disk of %v is full: %v", t.victims[0], err)
				}
				return f, err
			})
		}
	}
}

// try sends a statement once.
func (t *trouble) try(text string) error {
	n := t.anyNode()
	_, err := t.session.query(n.address, cql.One, text)
	t.note("  %v: %.60s: %v", n, text, errors.Unwrap(err))
	return err
}

// The next methods do something during the trouble. Each returns what remains to do after it.

// createTable changes the schema by more than a file's last block has room for.
func (t *trouble) createTable() (afterwards func()) {
	err := t.try("CREATE TABLE week.extra (k int PRIMARY KEY) WITH comment = '" + strings.Repeat("x", 5000) + "'")
	return func() {
		for _, n := range t.members {
			t.mustRead(func() (*fault, error) {
				rows, failed := t.session.query(n.address, cql.One, "SELECT gc_grace_seconds FROM system_schema.tables WHERE keyspace_name = 'week' AND table_name = 'extra'")
				switch {
				case failed == nil && err == nil && len(rows) == 0:
					return faultf(lost, "%v lacks a table that was created", n), nil
				case err != nil && strings.Contains(err.Error(), "was not made") && len(rows) > 0:
					return faultf(wrong, "%v has a table that was refused: %v", n, errors.Unwrap(err)), nil
				}
				return nil, failed
			})
		}
		t.define("DROP TABLE IF EXISTS week.extra")
	}
}

// truncateTable must work on a full disk, with its snapshot if those are on. On a broken one, the operator repeats it.
func (t *trouble) truncateTable() (afterwards func()) {
	h := pick(t.rand, t.tables.all())
	if t.disk == faults.Full {
		n := t.victims[0]
		sstables := func(folder string) int {
			names, err := filepath.Glob(filepath.Join(n.dir, keyspaceFolder, h.name+"-*", folder, "*-Data.db"))
			must(err)
			return len(names)
		}
		const saved = "snapshots/truncated-*"
		live, before, refused := sstables(""), sstables(saved), false
		t.mustRead(func() (*fault, error) {
			err := t.try("TRUNCATE week." + h.name)
			// Without hard links the snapshot is a copy, which the reserve may be too small for.
			if refused = t.system.NoLinks && err != nil && strings.Contains(err.Error(), "allow_auto_snapshot = false"); refused {
				return nil, nil
			}
			if hasCode(err, cql.CodeTruncate, cql.CodeServer, cql.CodeOverloaded) {
				return faultf(wrong, "on a full disk: %v", err), nil
			}
			return nil, err
		})
		if refused {
			return func() { t.empty([]*history{h}) }
		}
		if t.autoSnapshot && live > 0 && h.hasRows() && sstables(saved) == before {
			panic(faultf(lost, "%v has truncated %s on a full disk without a snapshot", n, h.name))
		}
	} else if t.try("TRUNCATE week."+h.name) != nil {
		return func() { t.empty([]*history{h}) }
	}
	h.empty(t.step(), false)
	return func() {}
}

// dropTable and clearsnapshot must work on a full disk.
func (t *trouble) dropTable() (afterwards func()) {
	h := pick(t.rand, t.tables.all())
	if t.mirror.begun { // no other table can be dropped while it has a feed
		h = t.tables.viewed
	}
	checkSaved := t.expectSaved(t.victims[0], h)
	if t.dropped = h; t.disk == faults.Full {
		t.define(t.tables.drop(h)...)
		checkSaved()
		t.victims[0].tool("clearsnapshot", admin.ClearArguments{All: true})
	} else {
		for _, text := range t.tables.drop(h) { // a table's view goes first
			if t.try(text) != nil {
				break
			}
		}
	}
	return func() {
		t.define(append(t.tables.drop(h), t.tables.create(h)...)...)
		if t.disk != faults.Full {
			checkSaved()
		}
		h.empty(t.step(), true)
		t.checkSchema()
	}
}

// expectSaved returns a check that a node still has the SSTables of a table after its DROP, as auto_snapshot promises: in a
// snapshot, or renamed if that could not be made. It checks nothing unless each node has every row.
func (t *trouble) expectSaved(n *node, h *history) (check func()) {
	live, err := filepath.Glob(filepath.Join(n.dir, keyspaceFolder, h.name+"-*", "*-Data.db"))
	if must(err); !t.autoSnapshot || len(live) == 0 || !h.hasRows() || len(t.members) > t.copies[firstDC] {
		return func() {}
	}
	return func() {
		await("the SSTables of a dropped table are saved", func() error {
			for _, pattern := range []string{"snapshots/dropped-*/*-Data.db", "dropped.*-Data.db"} {
				if found, _ := filepath.Glob(filepath.Join(filepath.Dir(live[0]), pattern)); len(found) > 0 {
					return nil
				}
			}
			return faultf(lost, "%v has dropped %s without a snapshot", n, h.name)
		})
	}
}

// restartVictim must work on a full disk. On a broken one, the node may wait or refuse.
func (t *trouble) restartVictim() (afterwards func()) {
	n := t.victims[0]
	t.bringDown(n)
	if t.disk == faults.Full {
		t.start(n)
		return func() {}
	}
	t.launch(n, seeds(t.members[0])...)
	t.linger(time.Second)
	t.heal()
	t.restartStopped(n)
	if t.admit(n) != "" {
		t.start(n)
	}
	return func() {}
}

// joinBeside lets a node join, which must go on when the trouble is over.
func (t *trouble) joinBeside() (afterwards func()) {
	if len(t.in(firstDC)) >= mostNodes || t.stopsNodes() {
		return t.createTable()
	}
	n := t.launchNew(firstDC)
	t.linger(2 * moveTime)
	t.heal()
	t.ready(n)
	t.chooseLevel()
	return func() {}
}

// awaitRecovery ends the week unless each node goes on by itself, or has stopped serving and shows that. The
// operator restarts those. The promise is ten seconds; a busy machine gets more.
func (t *trouble) awaitRecovery() {
	healed := time.Now()
	for restarted := true; restarted; {
		awaitFor(patience/3, "after the fault of the disk", func() error {
			// A node that is about to go on by itself gets the time for that.
			if restarted = (t.stopsNodes() || time.Since(healed) > 10*time.Second) && t.restartStopped(nil); restarted {
				return nil
			}
			return t.allServe()
		})
	}
	t.settle()
}

// restartStopped restarts the victims, except one, that have stopped serving as /health and their peers show.
func (t *trouble) restartStopped(except *node) bool {
	stopped := slices.DeleteFunc(slices.Clone(t.victims), func(n *node) bool { return n == except || n.healthy() == nil })
	for _, peer := range t.those(func(n *node) bool { return n != except && !slices.Contains(stopped, n) }) {
		var status admin.Status
		if len(stopped) == 0 || peer.call("status", admin.Nothing{}, &status) != nil || slices.ContainsFunc(status.Members, func(m admin.Member) bool {
			return m.Up && slices.ContainsFunc(stopped, func(n *node) bool { return n.id == m.HostID })
		}) {
			return false
		}
	}
	for _, n := range stopped {
		t.note("  %v has stopped serving: %v", n, n.healthy())
		t.bringDown(n)
	}
	t.start(stopped...)
	return len(stopped) > 0
}

// allServe returns an error unless each node is healthy, learns of a schema change and takes a write.
func (t *trouble) allServe() error {
	for _, n := range t.members {
		if err := n.healthy(); err != nil {
			return fmt.Errorf("%v neither serves nor is shown as down: %w", n, err)
		}
	}
	table, write := "plain", "DELETE FROM week.plain WHERE p = -1"
	if t.dropped == t.tables.plain {
		table, write = "viewed", "DELETE FROM week.viewed WHERE k = -1"
	}
	_, err := t.session.query(t.victims[0].address, cql.One, t.nextSchemaChange(table))
	for _, n := range t.members {
		if err == nil {
			err = t.hasSchemaChange(n, table)
		}
		if err == nil {
			_, err = t.session.query(n.address, t.everyReplica(), write)
		}
	}
	return err
}
