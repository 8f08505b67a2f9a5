package main

import (
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
)

// This file has the steps that make wall clocks wrong, and right again.

const day, year = 24 * time.Hour, 365 * 24 * time.Hour

// wrongClock draws how far a clock is ahead: seconds, hours or years in either direction, or back to 1970.
func (w *week) wrongClock() time.Duration {
	if w.chance(7) {
		return time.Minute - time.Since(time.Unix(0, 0))
	}
	unit := pick(w.rand, []time.Duration{4 * time.Second, 3 * time.Hour, year})
	return unit * time.Duration((1+w.rand.IntN(9))*(1-2*w.rand.IntN(2)))
}

// oneOrAll returns one member, or all of them.
func (w *week) oneOrAll() []*node {
	if w.chance(3) {
		return w.shuffled()
	}
	return w.shuffled()[:1]
}

// setClock sets how far a node's clock is ahead. The clock of a running node jumps at once. A stopped node gets the offset at its next
// start.
func (w *week) setClock(n *node, ahead time.Duration) {
	if n.machine.Clock == ahead {
		return
	}
	w.note("  the clock of %v is %v ahead", n, ahead)
	if n.machine.Clock = ahead; ahead != 0 {
		n.injure("wrong clock")
	} else {
		n.cure("wrong clock")
	}
	n.blurOutage()
	w.load.skewed.Store(true)
	n.obey()
}

// setClocks gives some running nodes one time. With reboot they are down meanwhile.
func (w *week) setClocks(nodes []*node, ahead time.Duration, reboot bool) {
	for _, n := range nodes {
		if reboot {
			w.bringDown(n)
		}
		w.setClock(n, ahead)
	}
	if reboot {
		hideClocks(nodes, w.members)
		w.start(nodes...)
		w.settle()
	}
	w.letNotice()
}

// foundSkewed starts a cluster whose clocks are wrong from the first start: all alike, or each in its own way.
func (w *week) foundSkewed() {
	nodes, ahead, alike := w.newNodes(pick(w.rand, []int{1, 3, 4})), w.wrongClock(), w.chance(2)
	for _, n := range nodes {
		if w.setClock(n, ahead); !alike {
			ahead = pick(w.rand, []time.Duration{0, w.wrongClock()})
		}
	}
	hideClocks(nodes, nodes)
	w.found(nodes)
	w.letNotice()
}

// skew makes clocks wrong until a later step corrects them. If all were right so far, a node's timestamps must not go
// back. Otherwise the node may take a step back for a correction.
func (w *week) skew() {
	nodes := w.oneOrAll()
	n, h := nodes[0], newHistory("stamped")
	judged := !w.load.skewed.Load()
	w.define("CREATE TABLE IF NOT EXISTS week.stamped (k int PRIMARY KEY, v int)")
	w.insert(n, h, 1, 1, "")
	w.setClocks(nodes, w.wrongClock(), w.chance(3))
	if w.insert(n, h, 1, 2, ""); judged {
		w.mustShow(n, w.everyReplica(), h.name, h)
	}
	w.define("DROP TABLE IF EXISTS week.stamped")
}

// insert writes a row of a table that only one step uses, to all replicas and with the node's own timestamp.
func (w *week) insert(n *node, h *history, key, value int, using string) {
	ack, _ := h.begin(key, value, w.step())
	w.execute(n, w.everyReplica(), fmt.Sprintf("INSERT INTO %s (k, v) VALUES (%d, %d) %s", qualified(h.name), key, value, using))
	ack()
}

// correctClocks makes all clocks right.
func (w *week) correctClocks() {
	if wrong := w.those(func(n *node) bool { return n.machine.Clock != 0 }); len(wrong) > 0 {
		w.setClocks(wrong, 0, w.chance(4))
	}
}

// acceptClocks tells the nodes that their clocks are right, which those that once started with a fast one cannot know.
func (w *week) acceptClocks() {
	if !w.load.skewed.Load() {
		return
	}
	for _, n := range w.members {
		n.tool("acceptclock", admin.Nothing{})
	}
	for _, n := range w.members {
		await("the clocks count as right", func() error {
			var status admin.Status
			if err := n.call("status", admin.Nothing{}, &status); err != nil || len(status.Clocks) == 0 {
				return err
			}
			return fmt.Errorf("%v says %q", n, status.Clocks)
		})
	}
	time.Sleep(2 * time.Second) // each node asks three peers a second for their time
}

// glitch makes clocks wrong for one operation that leaves a record of its time.
func (w *week) glitch() {
	nodes := w.oneOrAll()
	w.setClocks(nodes, w.wrongClock(), false)
	w.load.burst(5)
	pick(w.rand, []func(){w.truncate, w.truncate, w.recreate, w.repair, w.repair, w.purge})()
	w.setClocks(nodes, 0, false)
	w.load.burst(15)
}

// leap lets clocks run far ahead while nodes repair and compact. Rows with a TTL must be back when the clocks are.
func (w *week) leap() {
	w.correctClocks()
	w.acceptClocks()
	h := newHistory("expiring")
	w.define(fmt.Sprintf("CREATE TABLE IF NOT EXISTS week.expiring (k int PRIMARY KEY, v int) WITH gc_grace_seconds = %d AND default_time_to_live = %d",
		w.tables.grace, pick(w.rand, []int{0, 3600})))
	for k := range 8 {
		w.insert(w.anyNode(), h, k, k+1, "USING TTL 3600")
	}
	nodes := w.oneOrAll()
	if w.chance(2) {
		nodes[0].tool("flush", operations.Names{Keyspace: keyspace})
	}
	// Nodes that all start with a fast clock cannot know it.
	w.setClocks(nodes, pick(w.rand, []time.Duration{20 * day, 3 * year}), len(nodes) < len(w.members) && w.chance(3))
	w.execute(nodes[0], w.everyReplica(), "SELECT k FROM week.expiring")
	if w.chance(2) {
		w.repairAll(true)
	}
	w.compact(nodes, h.name)
	w.correctClocks()
	for _, n := range w.members {
		w.mustShow(n, cql.One, h.name, h)
	}
	w.define("DROP TABLE IF EXISTS week.expiring")
}

// joinSkewed adds a node whose clock is wrong at its first start.
func (w *week) joinSkewed() *node {
	w.makeRoom()
	n := w.newNode(firstDC, w.newAddress())
	w.setClock(n, w.wrongClock())
	w.launch(n, seeds(w.anyNode())...)
	w.ready(n)
	w.settle()
	hideClocks([]*node{n}, w.members)
	w.letNotice()
	w.chooseLevel()
	return n
}

// latecomer joins with a wrong clock after a TRUNCATE, and later gets a copy of its folder back. The table has one
// replica, because others would hide that the node takes the TRUNCATE for a missed one.
func (w *week) latecomer() {
	h := newHistory("single.rows")
	w.makeRoom()
	w.define("CREATE KEYSPACE IF NOT EXISTS single WITH replication = {'class': 'NetworkTopologyStrategy', '"+firstDC+"': 1}",
		"CREATE TABLE IF NOT EXISTS single.rows (k int PRIMARY KEY, v int)", "TRUNCATE single.rows")
	n := w.joinSkewed()
	if w.chance(2) {
		w.setClock(n, 0)
	}
	for k := range 30 {
		w.insert(n, h, k, k+1, "")
	}
	w.folders[n] = w.copyOf(n)
	time.Sleep(noticedAge)
	w.putBackOn(n)
	// No other replica can confirm the rows of the copy, so the node refuses them until the operator accepts them.
	await("the rows of the copy are accepted", func() error {
		if err := n.call("scrub", operations.Names{Keyspace: "single"}, nil); err != nil {
			return err
		}
		_, err := scan(w.session, n.address, cql.One, h.name, h, h.acknowledged())
		return err
	})
	w.mustShow(n, cql.One, h.name, h)
	w.define("DROP KEYSPACE IF EXISTS single")
}

// noticedAge is an age at which peers know a copy of a folder to be older.
const noticedAge = 4500 * time.Millisecond
