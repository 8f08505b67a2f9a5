package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// This file has the steps that change the members of the ring, or the replicas of the keyspace.

const (
	// mostNodes bounds the first data center, and with it the cost of a week.
	mostNodes = 5
	// moveTime is about how long a move of few rows takes.
	moveTime = 2500 * time.Millisecond
)

// launchNew starts a node with an empty folder at a new address.
func (w *week) launchNew(dc string, words ...string) *node {
	n := w.newNode(dc, w.newAddress())
	w.launch(n, append(seeds(w.anyNode()), words...)...)
	return n
}

func (w *week) growTo(size int) {
	for len(w.in(firstDC)) < size {
		w.ready(w.launchNew(firstDC))
		w.settle()
		w.chooseLevel()
	}
}

func (w *week) makeRoom() {
	if nodes := w.in(firstDC); len(nodes) >= mostNodes {
		w.decommission(pick(w.rand, nodes))
	}
}

// join adds a node. Sometimes another one restarts meanwhile.
func (w *week) join() {
	w.makeRoom()
	n := w.launchNew(firstDC)
	if w.chance(3) && len(w.members) >= 3 {
		w.linger(moveTime)
		w.restart()
	}
	w.ready(n)
	w.settle()
	w.chooseLevel()
}

// joinBare adds a node that copies no data. Quorums mean nothing until a repair has filled it, so the load waits.
func (w *week) joinBare() {
	w.makeRoom()
	w.load.hold(func() {
		w.auditBank()
		w.repairAll(true)
		first := w.members[0]
		w.ready(w.launchNew(firstDC, "HELENUS_AUTO_BOOTSTRAP=false"))
		w.settle()
		if !w.chance(3) {
			w.end(first, syscall.SIGTERM)
			w.start(first)
			w.settle()
		}
		w.repairAll(true)
		for _, n := range w.members { // the former owners have kept their rows, as in Cassandra
			n.tool("cleanup", operations.Names{Keyspace: keyspace})
		}
		w.chooseLevel()
	})
}

// joinAndDie kills a joining node. It is started again, or removed as nodetool status advises.
func (w *week) joinAndDie() {
	w.makeRoom()
	n := w.launchNew(firstDC)
	through, status, joiner := w.anyNode(), admin.Status{}, admin.Member{}
	look := func() error {
		status = admin.Status{}
		err := through.call("status", admin.Nothing{}, &status)
		i := slices.IndexFunc(status.Members, func(m admin.Member) bool { return m.Address == n.address })
		if joiner = (admin.Member{}); i >= 0 {
			joiner = status.Members[i]
		}
		return err
	}
	await("a node begins to join", func() error {
		if err := look(); err != nil || joiner.HostID != "" {
			return err
		}
		return fmt.Errorf("%v does not know %v: %s", through, n, n.said(2))
	})
	w.linger(moveTime / 2)
	w.end(n, syscall.SIGKILL)
	if w.chance(2) {
		w.launch(n, seeds(through)...)
		w.ready(n)
		return
	}
	await("a dead joiner is taken out", func() error {
		if err := look(); err != nil || joiner.HostID == "" {
			return err
		}
		if advice := "nodetool removenode " + joiner.HostID; joiner.State == "JOINING" && !strings.Contains(fmt.Sprint(status.Waits), advice) {
			return fmt.Errorf("the status of %v does not advise %s: %q", through, advice, status.Waits)
		}
		return through.call("removenode", admin.RemoveArguments{Node: joiner.HostID}, nil)
	})
}

func (w *week) leave() {
	w.growTo(4)
	w.decommission(pick(w.rand, w.in(firstDC)))
}

func (w *week) decommission(n *node) {
	w.note("  %v is decommissioned", n)
	n.tool("decommission", admin.DecommissionArguments{})
	w.end(n, syscall.SIGTERM)
	w.dismiss(n)
	w.settle()
}

// killForGood kills a node of the first data center for good, and waits until the others have noticed.
func (w *week) killForGood() *node {
	n := pick(w.rand, w.in(firstDC))
	w.end(n, syscall.SIGKILL)
	w.settle()
	w.load.burst(5)
	return n
}

func (w *week) remove() {
	w.growTo(4)
	dead := w.killForGood()
	w.anyNode().tool("removenode", admin.RemoveArguments{Node: dead.id})
	w.dismiss(dead)
}

// replace gives the place of a dead node to a new one. Sometimes the first attempt is killed.
func (w *week) replace() {
	dead := w.killForGood()
	flags := append(seeds(w.anyNode()), "--replace-address", dead.address)
	n := w.newNode(dead.dc, pick(w.rand, []string{dead.address, w.newAddress()}))
	w.launch(n, flags...)
	if w.chance(3) {
		w.linger(moveTime / 2)
		w.end(n, syscall.SIGKILL)
		w.launch(n, flags...)
	}
	w.ready(n)
	w.dismiss(dead)
}

// disaster loses two nodes at once, and perhaps with them the majority of the metadata log. A repair comes first, so
// that the third replica has everything.
func (w *week) disaster() {
	w.replicate(firstDC, 3)
	w.load.hold(func() {
		w.auditBank()
		w.repairAll(true)
		w.awaitView()
		w.tables.locks.leavePaxos(w.tables.locks.keys()...)
		dead := slices.DeleteFunc(w.shuffled(), func(n *node) bool { return n.dc != firstDC })[:2]
		for _, n := range dead {
			w.end(n, syscall.SIGKILL)
		}
		survivor := w.anyNode()
		w.end(survivor, syscall.SIGTERM)
		w.command(append([]string{"metadata", "recover", "--yes", "--data-dir", w.spell(survivor.dir)}, w.keyFlags()...)...)
		w.start(survivor)
		for _, n := range dead {
			w.settle()
			w.ready(w.launchNew(firstDC, "--replace-address", n.address))
			w.dismiss(n)
		}
		w.settle()
	})
}

// command runs helenus with some arguments.
func (w *week) command(args ...string) {
	w.note("  helenus %v", args)
	await("helenus "+args[0], func() error {
		cmd := exec.Command(w.programs.current, args...)
		cmd.Dir, cmd.SysProcAttr = w.dir, endWithParent()
		timer := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
		defer timer.Stop()
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

// dataCenter adds a second data center, or removes it.
func (w *week) dataCenter() {
	if nodes := w.in(secondDC); len(nodes) > 0 {
		w.replicate(secondDC, 0)
		w.decommission(nodes[0])
		return
	}
	n := w.launchNew(secondDC)
	w.ready(n)
	w.settle()
	w.replicate(secondDC, 1)
	n.tool("rebuild", operations.RebuildOptions{Keyspace: keyspace})
}

// replication changes between two and three replicas.
func (w *week) replication() { w.replicate(firstDC, 5-w.copies[firstDC]) }

// replicate sets the replication factor of a data center, and waits until the data have moved.
func (w *week) replicate(dc string, copies int) {
	if w.copies[dc] == copies {
		return
	}
	w.copies[dc] = copies
	w.define("ALTER KEYSPACE week WITH " + w.replicationOption())
	for _, n := range w.members {
		n.tool("cleanup", operations.Names{Keyspace: keyspace})
	}
}

func (w *week) replicationOption() string {
	text := fmt.Sprintf("replication = {'class': 'NetworkTopologyStrategy', '%s': %d", firstDC, w.copies[firstDC])
	if len(w.in(secondDC)) > 0 {
		text += fmt.Sprintf(", '%s': %d", secondDC, w.copies[secondDC])
	}
	return text + "}"
}
