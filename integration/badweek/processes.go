package main

import (
	"slices"
	"syscall"

	"github.com/helenusdb/helenus/cql"
)

// This file has the steps that stop and start nodes: as they were, at other addresses, or in another version.

// found starts a cluster, all nodes at once, and creates the tables.
func (w *week) found(nodes []*node) {
	first := seeds(nodes[:min(1+w.rand.IntN(2), len(nodes))]...)
	for _, n := range nodes {
		w.launch(n, first...)
	}
	w.ready(nodes...)
	w.settle()
	w.createKeyspace()
	w.chooseLevel()
	w.load.burst(40)
}

func (w *week) foundOld() {
	nodes := w.newNodes(3)
	for _, n := range nodes {
		n.old = true
	}
	w.found(nodes)
}

// chooseLevel lets the load use QUORUM as soon as there are two nodes.
func (w *week) chooseLevel() {
	level := cql.Quorum
	if len(w.members) == 1 {
		level = cql.One
	}
	w.load.level.Store(uint32(level))
}

// bringDown stops or kills a node.
func (w *week) bringDown(n *node) {
	w.end(n, pick(w.rand, []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL}))
}

func (w *week) end(n *node, s syscall.Signal) {
	w.note("  %v is %v", n, s)
	n.end(s)
	w.session.forget(n.address)
}

// start starts members again. A member needs no seeds while the others are where they were.
func (w *week) start(nodes ...*node) {
	for _, n := range nodes {
		if w.chance(3) && len(w.members) > 1 {
			w.launch(n)
		} else {
			w.launch(n, seeds(w.members[0])...)
		}
	}
	w.ready(nodes...)
}

func (w *week) startAll() {
	if down := w.those(func(n *node) bool { return !n.up() }); len(down) > 0 {
		w.start(down...)
		w.settle()
	}
}

func (w *week) stop() { w.leaveDown(syscall.SIGTERM) }

func (w *week) kill() { w.leaveDown(syscall.SIGKILL) }

// leaveDown ends a node. It stays down for the next steps if a quorum is left.
func (w *week) leaveDown(s syscall.Signal) {
	n := w.anyNode()
	w.end(n, s)
	if len(w.members) < 3 || w.copies[firstDC]+w.copies[secondDC] < 3 {
		w.start(n)
	}
	w.load.burst(15)
}

func (w *week) restart() {
	n := w.anyNode()
	w.bringDown(n)
	w.load.burst(5)
	w.start(n)
}

// blackout kills all nodes.
func (w *week) blackout() {
	for _, n := range w.members {
		w.end(n, syscall.SIGKILL)
	}
	w.start(w.shuffled()...)
}

func (w *week) shuffled() []*node {
	nodes := slices.Clone(w.members)
	w.rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// readdress restarts a node at a new address.
func (w *week) readdress() { w.relocate(w.shuffled()[:1], []string{w.newAddress()}) }

// swap restarts two or more nodes with each other's addresses.
func (w *week) swap() {
	w.growTo(2)
	nodes := w.shuffled()[:2+w.rand.IntN(len(w.members)-1)]
	var addresses []string
	for i := range nodes {
		addresses = append(addresses, nodes[(i+1)%len(nodes)].address)
	}
	w.relocate(nodes, addresses)
}

// renumber restarts all nodes at new addresses.
func (w *week) renumber() {
	var addresses []string
	for range w.members {
		addresses = append(addresses, w.newAddress())
	}
	w.relocate(w.shuffled(), addresses)
}

func (w *week) relocate(nodes []*node, addresses []string) {
	for i, n := range nodes {
		w.bringDown(n)
		n.address = addresses[i]
	}
	first := seeds(w.members[:min(1+w.rand.IntN(2), len(w.members))]...)
	for _, n := range nodes {
		w.launch(n, first...)
	}
	w.ready(nodes...)
}

// upgrade restarts a node in the version under test.
func (w *week) upgrade() {
	if old := w.those(func(n *node) bool { return n.old }); len(old) > 0 {
		n := pick(w.rand, old)
		w.end(n, syscall.SIGTERM)
		n.old = false
		w.launch(n, seeds(w.members[0])...)
		w.ready(n)
	}
}

func (w *week) upgradeAll() {
	for w.mixed() {
		w.startAll()
		w.upgrade()
		w.settle()
	}
}
