package main

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/testutil/faults"
)

// This file has the step that cuts the power.

// powerCut ends one node or all, and drops any of what they have not synced. With commitlog_sync batch or group that
// loses no acknowledged write. With periodic a node may lose its last writes, so a repair comes before the next read, unless
// the other replicas surely have those writes.
func (w *week) powerCut() {
	nodes := w.oneOrAll()
	if w.commitSync != periodic {
		if w.chance(2) {
			w.failSyncs(nodes)
		}
		w.beforeCut()
		w.load.burst(5)
		w.cut(nodes)
		w.start(nodes...)
		return
	}
	if len(nodes) == 1 && w.copies[firstDC] >= 3 && w.everyReplica() == cql.All && !w.chance(3) {
		w.cutWithoutRepair(nodes[0])
		return
	}
	all, durable := len(nodes) == len(w.members), map[*history]mark{}
	var durableTransfers int
	if all {
		w.load.hold(func() {
			for _, n := range nodes {
				n.tool("flush", operations.Names{})
			}
			if w.chance(3) {
				w.empty(w.someTables())
			}
			for _, h := range w.tables.all() {
				durable[h] = h.acknowledged()
			}
			durableTransfers = w.load.bank.now().acked
		})
	} else {
		w.beforeCut()
	}
	w.load.burst(10)
	w.cut(nodes)
	w.load.hold(func() {
		for h, since := range durable {
			h.doubt(since)
		}
		if len(w.members) == 1 { // only in a cluster does a transaction sync the commit log itself
			w.load.bank.doubt(durableTransfers)
		}
		w.start(nodes...)
		w.settle()
		w.repairAll(true)
		if all && len(nodes) > 1 { // a view may keep its part of a write that all replicas have lost
			w.empty([]*history{w.tables.viewed})
		}
	})
}

// failSyncs fails a sync of the commit log on some nodes, and restarts them on disks that are sound again. What those syncs have dropped can
// still be read, until the power is cut.
func (w *week) failSyncs(nodes []*node) {
	w.note("  the commit logs of %v fail to sync", nodes)
	w.audit["power cuts after a failed sync"]++
	for _, n := range nodes {
		n.machine.Disk, n.machine.Only = faults.FailingSyncs, "commitlog-"
		n.injure("failing disk")
		n.obey()
	}
	await("the commit logs fail", func() error {
		w.load.burst(5)
		if i := slices.IndexFunc(nodes, func(n *node) bool { return n.healthy() == nil }); i >= 0 {
			return fmt.Errorf("%v is healthy", nodes[i])
		}
		return nil
	})
	for _, n := range nodes {
		dropped := n.obey().Dropped
		w.bringDown(n)
		n.machine.Disk, n.machine.Dropped = faults.Sound, dropped
		n.cure("failing disk")
	}
	w.start(nodes...)
	for _, n := range nodes {
		n.machine.Dropped = nil
	}
	w.settle()
}

// cutWithoutRepair lets a node lose only writes that all other replicas have acknowledged. A quorum then still has each write, so all
// checks hold, and whatever the cut has left stays for the later steps.
func (w *week) cutWithoutRepair(n *node) {
	w.note("  no repair will follow the power cut")
	w.audit["power cuts without a repair"]++
	w.beforeCut()
	w.load.hold(func() {
		n.tool("flush", operations.Names{})
		w.load.level.Store(uint32(cql.All))
	})
	w.load.burst(30)
	w.cut([]*node{n})
	w.chooseLevel()
	w.start(n)
	w.settle()
	w.load.burst(30)
}

// beforeCut sometimes does what must be durable as soon as it is answered.
func (w *week) beforeCut() {
	pick(w.rand, []func(){w.truncate, w.recreate, w.checkSchema, func() {}, func() {}})()
}

// cut cuts the power of some nodes, often in the middle of a flush or a compaction.
func (w *week) cut(nodes []*node) {
	var work sync.WaitGroup
	defer work.Wait()
	if !w.chance(3) {
		for _, n := range nodes {
			n.machine.Fuse = 1 + w.rand.IntN(pick(w.rand, []int{20, 300}))
			n.obey()
			n.machine.Fuse = 0
			work.Go(func() {
				if n.call("flush", operations.Names{Keyspace: keyspace}, nil) == nil {
					_ = n.call("compact", operations.Names{Keyspace: keyspace}, nil) // the cut ends it
				}
			})
		}
		time.Sleep(300 * time.Millisecond)
	}
	for _, n := range nodes {
		w.note("  %v loses its power: %s", n, n.cutPower(1+w.rand.Uint64N(1000)))
		w.session.forget(n.address)
	}
}
