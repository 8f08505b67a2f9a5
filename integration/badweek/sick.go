package main

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/testutil/faults"
	"github.com/helenusdb/helenus/internal/testutil/sicknet"
)

// This file has the steps in which one node runs and reports no error, but does its work late or never.

// turnedAway reports whether a sick node has refused a statement. Drivers send such a statement to another node, so it must have had no effect.
func turnedAway(err error) bool { return hasCode(err, cql.CodeBootstrapping) }

func (p plan) hasSickLink() bool {
	return slices.ContainsFunc(p, func(s step) bool { return s.kind.name == "sicklink" })
}

// sickLink disturbs the links between one node and all others, or one other.
func (w *week) sickLink() {
	nodes := w.shuffled()
	link := pick(w.rand, []sicknet.Fault{
		{Delay: 400 * time.Millisecond}, {Loss: 0.2}, {NoLargePackets: true}, {Deaf: true}, {Forgotten: true},
		{NoInbound: true}, {NoOutbound: true}, {NoInbound: true, NoOutbound: true},
	})
	if link.Host = nodes[0].address; w.chance(4) {
		link.Peer = nodes[1].address
	}
	w.note("  the links of %v are sick: %+v", nodes[0], link)
	set := func(f sicknet.Fault) {
		for _, n := range nodes {
			n.machine.Link = f
			n.obey()
		}
	}
	w.endure(nodes[0], "sick link", func(length time.Duration) {
		set(link)
		time.Sleep(length)
		set(sicknet.Fault{})
	})
}

// sickDisk makes the reads, the writes or the syncs of one node slow, or lets them hang.
func (w *week) sickDisk() {
	n, d := w.anyNode(), pick(w.rand, []time.Duration{time.Second, 3 * time.Second, time.Hour, time.Hour})
	delays := pick(w.rand, []faults.Delays{{Read: d}, {Sync: d}, {Write: d}, {Read: d, Write: d, Sync: d}})
	if delays.Read > 0 {
		n.tool("flush", operations.Names{}) // the cache has no page of the new files, so reads need the disk
	}
	w.note("  the disk of %v is sick: %+v", n, delays)
	w.endure(n, "slow disk", func(length time.Duration) {
		n.machine.Delays = delays
		n.obey()
		time.Sleep(length)
		n.machine.Delays = faults.Delays{}
		n.obey()
	})
}

// stutter stops and continues the process of one node several times, as a host does that swaps or moves its virtual machines.
func (w *week) stutter() {
	n := w.anyNode()
	w.note("  %v stutters", n)
	w.endure(n, "pause", func(length time.Duration) {
		for length > 0 {
			stopped, running := time.Duration(200+w.rand.IntN(3000))*time.Millisecond, time.Duration(w.rand.IntN(2000))*time.Millisecond
			if err := freeze(n.process, stopped); !n.hasEnded() {
				must(err)
			}
			time.Sleep(running)
			length -= stopped + running
		}
	})
}

// endure runs a quicker load while suffer keeps a node sick for some time, and then waits until all nodes serve again.
//
// The load sends one statement at a time, so a statement that hangs on the sick node would hold up all others. That is why it mostly spares the sick
// node until the node has had the time to notice its fault.
func (w *week) endure(sick *node, kind string, suffer func(length time.Duration)) {
	length := time.Duration(6000+w.rand.IntN(3000)) * time.Millisecond
	spared := pick(w.rand, []time.Duration{0, length / 2, 3 * length / 4})
	all := w.load.addresses.Load()
	w.load.addresses.Store(new(without(*all, []string{sick.address})))
	time.AfterFunc(spared, func() { w.load.addresses.Store(all) })

	var clients sync.WaitGroup
	defer clients.Wait()
	var healed atomic.Bool
	defer healed.Store(true)
	clients.Go(func() {
		for !healed.Load() {
			w.load.burst(1)
			time.Sleep(usualPace / 4)
		}
	})
	changesSchema := w.chance(3)
	if changesSchema {
		c, change := &colleague{node: pick(w.rand, w.others(sick)), session: session{}}, w.nextSchemaChange("viewed")
		clients.Go(func() {
			defer c.session.close()
			time.Sleep(length / 4)
			w.note("  %v: %s: %v", c.node, change, c.send(change))
		})
	}
	sick.injure(kind)
	suffer(length)
	sick.cure(kind)
	healed.Store(true)
	w.note("  %v is healed", sick)
	w.settle()
	for _, n := range w.members {
		await(n.String()+" is ready after the sickness", func() error { return n.probe("/ready") })
	}
	if changesSchema {
		w.checkSchema()
	}
}
